import { HTTP_KEEP_OPEN_MS } from '../../limits/http';
import type { HttpExchange } from '../answers/HttpExchange';

/**
 * Mokka-Keep-Open offers a request of lines that stays open. Its port shows a client whether a proxy is in
 * between.
 */
export function keepOpenHeader({ mayStayOpen, incoming }: HttpExchange): Record<string, string> {
  return mayStayOpen
    ? { 'mokka-keep-open': `${HTTP_KEEP_OPEN_MS}; port=${incoming.socket.remotePort ?? 0}` }
    : {};
}
