import type { ServedNode } from '../../api';

/** The header Mokka-Role lets a client find the leader. */
export function roleHeader({ orderedApi }: ServedNode): Record<string, string> {
  return { 'mokka-role': orderedApi.leads ? 'leader' : 'follower' };
}
