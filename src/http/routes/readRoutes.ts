import type { KeyOptions } from '../../api';
import { PAGE_LOGS_DEFAULT } from '../../shared/limits';
import type { Entry } from '../../entry/Entry';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { HTTP_IDLE_MS } from '../../limits/http';
import { respondWithinBudget, type HttpExchange } from '../answers/HttpExchange';
import { revalidated, JSON_TYPE, found } from '../answers/jsonAnswer';
import { JsonText } from '../answers/JsonText';
import { withKeepAlives } from '../answers/KeepAlives';
import type { HttpAnswer } from '../answers/problemAnswer';
import type { RouteContext, Route } from '../contract/Route';
import {
  entryPathSchema,
  entrySchema,
  isWholeNumber,
  pageSchema,
  readQuerySchema,
  streamLineSchema,
} from '../contract/schemas';
import { FollowStream, NDJSON, SSE } from './FollowStream';
import { keyOptionsIn } from '../requests/keyOptions';
import { checkIdentity, checkSeen } from '../requests/position';
import { checked } from '../requests/requestBody';

export const entryRoute: Route = {
  method: 'get',
  path: '/v1/log/{index}',
  operationId: 'getLog',
  scope: 'read',
  summary: 'One log, by its index. A 404 is confirmed by a quorum.',
  pathSchema: entryPathSchema,
  headers: { 'If-None-Match': 'the ETag of a cached copy of the log' },
  answers: {
    200: {
      description: 'The log',
      headers: { ETag: 'the hash of the log, with a suffix once it is erased' },
      content: { [JSON_TYPE]: entrySchema },
    },
    304: { description: 'Not modified: the log matches the ETag' },
  },
  serve: (exchange, { node, readBytes }) => {
    const index = indexIn(exchange.path);
    return respondWithinBudget(exchange, readBytes, async () => {
      const entry = await node.storedLogs.get(index);
      if (entry === null)
        throw new RequestError('NOT_FOUND', `there is no log ${index} yet: /v1/info has the last index`);
      return revalidated([entry], entry, exchange.incoming.headers, () => new JsonText().addLog(entry));
    });
  },
};

/**
 * The index in a path. Only a wrong index is checked by the schema, which reports the fault: the schema takes
 * longer than reading a log.
 */
function indexIn(path: HttpExchange['path']): number {
  const { index = '' } = path;
  return isWholeNumber(index) && index !== '0' ? Number(index) : checked(path, entryPathSchema).index;
}

/** `GET /v1/log`: a page, a long poll, or a stream. */
export const logRoute: Route = {
  method: 'get',
  path: '/v1/log',
  operationId: 'getLogs',
  scope: 'read',
  summary:
    'A page of logs in order, optionally filtered by key. With wait, it waits for the first log. With follow, it streams new logs too.',
  querySchema: readQuerySchema,
  headers: {
    'Last-Event-ID': 'with follow: index of the last log received; overrides from',
    'If-None-Match': 'the ETag of a cached full page',
  },
  answers: {
    200: {
      description:
        'A page. With follow, a stream: events whose id is the index and whose data is the log, or one log per line. A stream may end with a problem: NO_LEADER if the node has had no leader for 10 to 20 s, or POSITION_FOREIGN if a log that the reader has received does not exist here',
      headers: {
        ETag: 'only on a full page: the hash of its last log, with a suffix if logs are erased',
        'Mokka-Keep-Alive':
          'with follow or wait, if Accept has the parameter keep-alive=fast: the ms between two keep-alives',
      },
      content: {
        [JSON_TYPE]: pageSchema,
        [SSE.contentType]: entrySchema,
        [NDJSON.contentType]: streamLineSchema,
      },
    },
    304: { description: 'Not modified: the page matches the ETag' },
  },
  isLive: ({ follow, wait = '0' }) => follow !== undefined || wait !== '0',
  serve: async (exchange, context) => {
    const { from = 1, limit, wait, follow, identity } = checked(exchange.query, readQuerySchema);
    if (follow !== undefined && (limit !== undefined || wait !== undefined))
      throw badArgument('follow cannot be combined with limit or wait');
    const resumed = follow === undefined ? null : seenIn(exchange);
    const keys = keyOptionsIn(exchange);
    if (identity !== undefined) await checkIdentity(context.node, identity);
    // A client that sends `identity` is resuming, so it has seen the log before `from`.
    const seen = resumed ?? (identity === undefined ? 0 : from - 1);
    if (follow !== undefined) {
      const stream = new FollowStream(exchange, context, follow === 'sse' ? SSE : NDJSON, keys);
      return stream.run(resumed === null ? from : resumed + 1, seen);
    }
    const request = { from, limit: limit ?? PAGE_LOGS_DEFAULT, wait: wait ?? 0, seen, keys };
    const read = (): Promise<void> => readPage(exchange, context, request);
    return wait ? withKeepAlives(exchange, context.keepAlives, read) : read();
  },
};

interface PageRequest {
  readonly from: number;
  readonly limit: number;
  /** How long to wait for the first log, in seconds. */
  readonly wait: number;
  /** Index of a log that the reader says it has seen; 0: none. */
  readonly seen: number;
  readonly keys: KeyOptions;
}

async function readPage(
  exchange: HttpExchange,
  { node, readBytes }: RouteContext,
  request: PageRequest,
): Promise<void> {
  const { limit, wait, seen, keys } = request;
  const from = wait > 0 && !exchange.isHead ? await committed(exchange, node, request) : request.from;
  // One page is read in each turn of the event loop. Pages that nobody waits for would pile up.
  if (exchange.gone) return;
  exchange.throwIfRefused();
  await respondWithinBudget(exchange, readBytes, async (): Promise<HttpAnswer> => {
    const { entries, next, upToDate } = await node.storedLogs.page({ from, limit, ...keys });
    const last = entries.at(-1);
    if (last === undefined && seen > 0) await checkSeen(node, seen);
    if (last !== undefined && entries.length === limit)
      return revalidated(entries, last, exchange.incoming.headers, () => logsJson(entries, { next }));
    return found(logsJson(entries, { next, upToDate }));
  });
}

/** Logs as JSON, followed by more fields. */
export function logsJson(entries: readonly Entry[], fields: object): JsonText {
  const json = new JsonText().add('{"logs":[');
  for (const [at, entry] of entries.entries()) {
    if (at > 0) json.add(',');
    json.addLog(entry);
  }
  return json.add(`],${JSON.stringify(fields).slice(1)}`);
}

/**
 * Waits until the first log of a page is committed, for `wait` seconds at most. Ends earlier if the client is
 * gone. Returns the index at which the page can begin, so that skipped logs are not scanned again.
 */
async function committed(
  exchange: HttpExchange,
  node: RouteContext['node'],
  { from, wait: seconds, keys }: PageRequest,
): Promise<number> {
  const { signal, incoming } = exchange;
  let skippedTo = from;
  const onSkip = (next: number): void => void (skippedTo = next);
  const logs = node.storedLogs.follow({ from, ...keys, signal, hasPlace: true, onSkip });
  // Nothing is sent or received meanwhile, and the connection must stay open.
  incoming.socket.setTimeout(HTTP_IDLE_MS + 1000 * seconds);
  const end = (): void => void logs.return();
  const timer = setTimeout(end, 1000 * seconds);
  // With HTTP/1.0, only the answer itself can show whether the client is gone. So the wait ends early for a
  // client that has closed its half of the connection.
  if (exchange.isHttp10) exchange.onProbe = end;
  try {
    const first = await logs.next();
    return first.value?.[0]?.logNumber ?? skippedTo;
  } finally {
    clearTimeout(timer);
    incoming.socket.setTimeout(HTTP_IDLE_MS);
    await logs.return();
  }
}

/**
 * Index of the last log that a browser has seen, which it sends when it connects again; null if there is
 * none.
 */
function seenIn({ incoming: { headers } }: HttpExchange): number | null {
  const seen = headers['last-event-id'];
  if (seen === undefined || seen === '') return null;
  if (typeof seen !== 'string' || !isWholeNumber(seen))
    throw badArgument('Last-Event-ID must be the index of a log');
  return Number(seen);
}
