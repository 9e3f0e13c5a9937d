import type { HttpExchange } from '../answers/HttpExchange';

/**
 * How long, in ms, a client may keep an NDJSON request open for later appends: less than proxies allow a
 * request.
 */
export const HTTP_KEEP_OPEN_MS = 10_000;

/**
 * The header Mokka-Keep-Open says for how long a client may keep an NDJSON request open for further batches.
 * It also has the client's port as the node sees it, which shows the client whether a proxy is in between.
 */
export function keepOpenHeader({ mayStayOpen, incoming }: HttpExchange): Record<string, string> {
  return mayStayOpen
    ? { 'mokka-keep-open': `${HTTP_KEEP_OPEN_MS}; port=${incoming.socket.remotePort ?? 0}` }
    : {};
}
