import type { ListenOptions } from 'node:net';

/**
 * Makes the options of a `listen` exclusive. Use it for every `listen`. In a worker of node:cluster, as under
 * pm2, the primary would otherwise listen. The primary shares a port between workers without an error, and
 * frees it only some time after `close`.
 */
export function unshared(options: ListenOptions): ListenOptions {
  return { ...options, exclusive: true };
}
