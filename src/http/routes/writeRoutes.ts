import type { z } from 'zod';
import type { PushOptions } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import { HTTP_WRITE_BYTES_MAX } from '../../limits/http';
import type { Wording } from '../../shared/errorParts';
import { etagOf, jsonAnswer, JSON_TYPE, NDJSON_TYPE } from '../answers/jsonAnswer';
import type { HttpExchange } from '../answers/HttpExchange';
import { StatusError } from '../answers/problemAnswer';
import type { RouteContext, Route } from '../contract/Route';
import {
  answerLineSchema,
  appendLineSchema,
  appendSchema,
  entrySchema,
  minimalEntrySchema,
  minimalLineSchema,
  trimmedSchema,
  trimSchema,
} from '../contract/schemas';
import {
  committedLineSchema,
  committedSchema,
  minimalCommittedLineSchema,
  minimalCommittedSchema,
  transactionLineSchema,
  transactionSchema,
} from '../contract/transactionSchemas';
import { NdjsonAppends } from '../lines/NdjsonAppends';
import {
  appliedHeader,
  headerOf,
  markedAs,
  preferencesOf,
  PUSH_HEADERS,
  pushNameOf,
  withoutRepeats,
  type Preferences,
  type PushName,
} from '../requests/pushHeaders';
import {
  checked,
  hasLines,
  isTransaction,
  parseBody,
  parseJson,
  readBody,
  requireJson,
} from '../requests/requestBody';
import { transactionIn, transactionOptions } from '../requests/transactionBody';
import { checkIdentity } from '../requests/position';
import { keepOpenHeader, roleHeader } from './answerHeaders';

/** The headers that the lines of an ordered request may share. */
const SHARED_HEADERS: readonly string[] = ['mokka-session', 'mokka-since'];

const APPEND_HEADERS = {
  'Mokka-Keep-Open':
    'for how many ms a request of lines should stay open for later appends, and the port that the request came from; left out when the node has few free slots',
  'Mokka-Role': 'leader or follower; an append at the leader saves one network hop',
  'Preference-Applied': 'the preferences of the request that the node has applied',
};

const NAME_HEADERS = {
  'Mokka-Session':
    '16 hex digits that the caller chooses; with Mokka-Nonce, a retried append is stored only once',
  'Mokka-Nonce': 'a whole number that rises with each append of a session',
  'Mokka-Since':
    'the Mokka-Since of an earlier response; send the same value with each try of an append, so that a retry is not stored twice even after a trim. Once the log is trimmed past it, a new append gets STALE_NONCE too',
  'Idempotency-Key':
    'a unique text for each append, so that a retry is not stored while the first log is kept; replaces session and nonce',
};

/** The headers that appends share with puts and deletes. */
export const WRITE_HEADERS = {
  ...NAME_HEADERS,
  'Mokka-If-Index':
    'for a put or a delete: store only if the pair has this index (0: only if there is no pair)',
  'Mokka-If-Identity':
    'for a put or a delete: the identity (see /v1/info) of the cluster that Mokka-If-Index is of; any other answers POSITION_FOREIGN',
};

/** The OpenAPI description of the response of {@link appendOne}. */
export const STORED = {
  description:
    'The log is committed. With Prefer: return=minimal the entry has no `log`, as in /openapi.json?return=minimal',
  headers: { ...APPEND_HEADERS, ETag: 'the hash of the log', Location: 'the path of the log' },
  content: { [JSON_TYPE]: entrySchema },
  minimalContent: { [JSON_TYPE]: minimalEntrySchema },
};

/** `POST /v1/log`: one log as JSON, or any number of logs as lines of JSON. */
export const appendRoute: Route = {
  method: 'post',
  path: '/v1/log',
  operationId: 'append',
  scope: 'append',
  summary:
    'Appends a log, and responds when it is on the disks of a majority. With NDJSON, appends one log per line, and returns one result per line. A body or line may also be a transaction, as at /v1/transaction.',
  headers: {
    ...WRITE_HEADERS,
    'Mokka-If-Last': 'store only if the last log has this index (0: only if the log is empty)',
    'Mokka-If-Key-Last':
      'store only if the key’s last log has this index (0: only if the key has no log). After a trim, 0 fails with TRIMMED for a key with no remaining log: give the floor instead',
    Prefer:
      'return=minimal: the answer has no `log`. ordered, with NDJSON: a line is stored only after all earlier ones. conflicts=skip, with ordered: later lines continue after a CONDITION_FAILED whose lastIndex is above the index in the condition. answers=early, with NDJSON: lines are answered while the body arrives. answers=last, the default: lines are answered after the whole body has arrived. answers=late: like answers=last, but a very slow body gets early answers',
  },
  body: { [JSON_TYPE]: appendSchema, [NDJSON_TYPE]: appendLineSchema },
  answers: {
    200: {
      description: 'With NDJSON: one result per line, in order. A single log sent as JSON gets 201 instead',
      headers: APPEND_HEADERS,
      // openapi-fetch needs some JSON type for each status of success. Otherwise programs cannot use the type
      // of the 201 response.
      content: { [NDJSON_TYPE]: answerLineSchema, [JSON_TYPE]: entrySchema },
      minimalContent: { [NDJSON_TYPE]: minimalLineSchema, [JSON_TYPE]: minimalEntrySchema },
    },
    201: STORED,
  },
  serve: (exchange, context) => write(exchange, context, isTransaction),
};

/**
 * `POST /v1/transaction`: stores a transaction. `/v1/log` accepts the same body. The OpenAPI document
 * describes that body only here, so that generated types have one kind of answer for each path.
 */
export const transactionRoute: Route = {
  method: 'post',
  path: '/v1/transaction',
  operationId: 'transact',
  scope: 'append',
  summary:
    'Stores all logs with consecutive indexes if all conditions hold, and otherwise none. With NDJSON, each line is a transaction.',
  headers: { ...NAME_HEADERS, Prefer: 'as for POST /v1/log' },
  body: { [JSON_TYPE]: transactionSchema, [NDJSON_TYPE]: transactionLineSchema },
  answers: {
    200: {
      description: 'With NDJSON: one result per line, in order. A transaction sent as JSON gets 201 instead',
      headers: APPEND_HEADERS,
      content: { [NDJSON_TYPE]: committedLineSchema, [JSON_TYPE]: committedSchema },
      minimalContent: { [NDJSON_TYPE]: minimalCommittedLineSchema, [JSON_TYPE]: minimalCommittedSchema },
    },
    201: {
      description: 'The logs are committed',
      headers: APPEND_HEADERS,
      content: { [JSON_TYPE]: committedSchema },
      minimalContent: { [JSON_TYPE]: minimalCommittedSchema },
    },
  },
  serve: (exchange, context) => write(exchange, context, () => true),
};

/** `POST /v1/trim`: removes the beginning of the log. */
export const trimRoute: Route = {
  method: 'post',
  path: '/v1/trim',
  operationId: 'trim',
  scope: 'admin',
  summary: 'Permanently removes the logs up to an index, on every node. It is safe to repeat the request.',
  headers: {
    'Mokka-If-Identity':
      'the identity (see /v1/info) of the cluster that the index is of; any other answers POSITION_FOREIGN',
  },
  body: { [JSON_TYPE]: trimSchema },
  answers: {
    200: { description: 'The log is trimmed on this node', content: { [JSON_TYPE]: trimmedSchema } },
  },
  serve: async (exchange, { node, bytes }) => {
    requireJson(exchange, 'a trim');
    const { index, force } = parseBody(await readBody(exchange, bytes), trimSchema);
    const { identity } = pushNameOf(exchange.incoming.headers).options;
    if (identity !== undefined) await checkIdentity(node, identity);
    exchange.answer(jsonAnswer(200, await (force === true ? node.trim(index, { force }) : node.trim(index))));
  },
};

/**
 * Serves an append, a transaction, or NDJSON lines of them.
 *
 * @param transacts whether a parsed body is read as a transaction
 */
async function write(
  exchange: HttpExchange,
  context: RouteContext,
  transacts: (content: unknown) => boolean,
): Promise<void> {
  const { incoming } = exchange;
  if (hasLines(incoming)) return appendLines(exchange, context);
  requireJson(exchange, 'a log', `, or one log per line with ${NDJSON_TYPE}`);
  const name = pushNameOf(withoutRepeats(incoming));
  const content = parseJson(await readBody(exchange, context.bytes, HTTP_WRITE_BYTES_MAX));
  if (transacts(content)) return transact(exchange, context, name, content);
  return store(exchange, context, name, checked(content, appendSchema));
}

async function transact(
  exchange: HttpExchange,
  { node }: RouteContext,
  name: PushName,
  content: unknown,
): Promise<void> {
  const preferences = preferencesOf(exchange.incoming.headers, false);
  const transaction = transactionIn(content);
  const options = transactionOptions(name);
  refuseQuery(exchange.query, {
    cause: 'a transaction takes no query',
    outcome: 'nothing was stored',
    advice: 'send its conditions in the body',
  });
  const stored = await node.transactions.transact(transaction, options);
  const logs = preferences.minimal ? stored.map(minimalEntry) : stored;
  exchange.answer(jsonAnswer(201, { logs }, headersOf(exchange, node, preferences)));
}

/**
 * Appends the one log of a request, with the id and the condition in its headers.
 *
 * @param needsPair whether the log is a put that must not create its pair
 */
export async function appendOne(
  exchange: HttpExchange,
  context: RouteContext,
  logIn: (body: string) => z.output<typeof appendSchema>,
  needsPair = false,
): Promise<void> {
  const name = pushNameOf(withoutRepeats(exchange.incoming));
  return store(
    exchange,
    context,
    name,
    logIn(await readBody(exchange, context.bytes, HTTP_WRITE_BYTES_MAX)),
    needsPair,
  );
}

async function store(
  exchange: HttpExchange,
  { node }: RouteContext,
  { nonce, options }: PushName,
  log: z.output<typeof appendSchema>,
  needsPair = false,
): Promise<void> {
  const preferences = preferencesOf(exchange.incoming.headers, false);
  const { key, value, kv } = log;
  if (kv !== undefined)
    refuseQuery(exchange.query, {
      cause: 'a put or a delete takes no query',
      outcome: 'nothing was stored',
      advice:
        'send a condition as the header Mokka-If-Index, send ttlMs in the body, and write a ? in a key as %3F',
    });
  const marked = markedAs(log, options);
  const entry = await node.logApi.push(
    key,
    nonce === undefined ? { value } : { value, nonce },
    needsPair ? ifPresent(marked) : marked,
  );
  const headers = {
    etag: etagOf(entry.hash),
    location: `/v1/log/${entry.index}`,
    ...headersOf(exchange, node, preferences),
  };
  exchange.answer(jsonAnswer(201, preferences.minimal ? minimalEntry(entry) : entry, headers));
}

/** The options of a put with `If-Match: *`, which is stored only if the pair exists (RFC 9110, 13.1.1). */
function ifPresent(options: PushOptions): PushOptions {
  if (options.ifIndex === 0)
    throw new StatusError(412, 'BAD_ARGUMENT', {
      cause: 'If-Match: * requires a pair, and Mokka-If-Index: 0 requires none',
      outcome: 'nothing was stored',
      advice: 'send only one of them',
    });
  return options.ifIndex === undefined ? { ...options, ifPresent: true } : options;
}

function minimalEntry({ index, term, hash, createdAt }: LogEntry): object {
  return { index, term, hash, createdAt };
}

/**
 * Refuses any query. A parameter such as `ifIndex` would be ignored, or the query is really the rest of a key
 * with a question mark.
 */
function refuseQuery(query: HttpExchange['query'], message: Wording): void {
  if (Object.keys(query).length > 0) throw new StatusError(400, 'BAD_ARGUMENT', message);
}

function appendLines(exchange: HttpExchange, context: RouteContext): Promise<void> {
  const { node } = context;
  const preferences = preferencesOf(exchange.incoming.headers, true);
  const headers = withoutRepeats(exchange.incoming);
  const allowed = preferences.ordered ? SHARED_HEADERS : [];
  const found = PUSH_HEADERS.find((name) => headers[name] !== undefined && !allowed.includes(name));
  // A header with an id or a condition could be meant for one line only.
  if (found !== undefined)
    throw new StatusError(
      400,
      'BAD_ARGUMENT',
      `the header ${found} cannot be used with NDJSON: put idempotencyKey, session, nonce, since, ifIndex, identity, ifLast or ifKeyLast in each line`,
    );
  const [session, since] = SHARED_HEADERS.map((name) => headerOf(headers, name));
  const sequence = preferences.ordered ? node.orderedApi.sequence(preferences.skipsConflicts) : undefined;
  const api = sequence ?? node.logApi;
  const transactions = sequence ?? node.transactions;
  const request = { api, transactions, session, since, headers: headersOf(exchange, node, preferences) };
  // With a spread, V8 gives each such object another hidden class, and the code that reads it stays
  // slow.
  return new NdjsonAppends(exchange, context, Object.assign(request, preferences)).run();
}

function headersOf(
  exchange: HttpExchange,
  node: RouteContext['node'],
  preferences: Preferences,
): Readonly<Record<string, string>> {
  return Object.assign(roleHeader(node), appliedHeader(preferences), keepOpenHeader(exchange));
}
