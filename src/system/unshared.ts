import type { ListenOptions } from 'node:net';

/**
 * The options for each `listen`. In a worker of node:cluster, as under pm2, the primary would otherwise listen. It shares
 * a port between workers without an error, and frees it only some time after `close`.
 */
export function unshared(options: ListenOptions): ListenOptions {
  return { ...options, exclusive: true };
}
