import type { RouteContext } from '../contract/Route';

/**
 * The header Mokka-Role lets a client find the leader. It also shows that the node knows the header Prefer.
 */
export function roleHeader({ orderedApi }: RouteContext['node']): Record<string, string> {
  return orderedApi === undefined ? {} : { 'mokka-role': orderedApi.leads ? 'leader' : 'follower' };
}
