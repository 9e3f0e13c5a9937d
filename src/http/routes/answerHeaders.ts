/** The headers of answers that several routes send. */
import type { ServedNode } from '../../api';
import type { HttpExchange } from '../answers/HttpExchange';
import type { HttpAnswer } from '../answers/problemAnswer';

/** The header Mokka-Role lets a client find the leader. */
export function roleHeader({ orderedApi }: ServedNode): Record<string, string> {
  return { 'mokka-role': orderedApi.leads ? 'leader' : 'follower' };
}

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

/** The description of the header Mokka-As-Of for the OpenAPI document. */
export const AS_OF_HEADER = {
  'Mokka-As-Of':
    'the key was read as of the log with this index, also with NOT_FOUND and TRIMMED; give it as ifNoLogAfter in a transaction',
};

/** Adds the header Mokka-As-Of: the index as of which a key was read. */
export function asOf(index: number, { status, headers, body }: HttpAnswer): HttpAnswer {
  return { status, headers: Object.assign({ 'mokka-as-of': String(index) }, headers), body };
}
