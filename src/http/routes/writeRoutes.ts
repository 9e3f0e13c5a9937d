import { etagOf, jsonAnswer, JSON_TYPE, NDJSON_TYPE } from '../answers/jsonAnswer';
import type { HttpExchange } from '../answers/HttpExchange';
import { StatusError } from '../answers/problemAnswer';
import type { RouteContext, Route } from '../contract/Route';
import {
  answerLineSchema,
  appendLineSchema,
  appendSchema,
  entrySchema,
  noQuerySchema,
  trimmedSchema,
  trimSchema,
} from '../contract/schemas';
import { NdjsonAppends } from '../lines/NdjsonAppends';
import {
  appliedHeader,
  preferencesOf,
  type Preferences,
  headerOf,
  PUSH_HEADERS,
  pushNameOf,
  refuseIgnored,
  withoutRepeats,
} from '../requests/pushHeaders';
import { mediaType, parseBody, readBody, requireJson } from '../requests/requestBody';
import { roleHeader } from './roleHeader';

/** The media types under which clients send NDJSON. */
const NDJSON_TYPES = [NDJSON_TYPE, 'application/ndjson', 'application/jsonl'];

/**
 * The headers that the lines of an ordered request may share. Earlier releases refuse them. So a client that sends them never
 * has its lines stored by a node that ignores their order.
 */
const SHARED_HEADERS: readonly string[] = ['mokka-session', 'mokka-since'];

const APPEND_HEADERS = {
  'Mokka-Role': 'leader or follower; an append at the leader takes one step less',
  'Preference-Applied': 'the preferences of the request that the node has applied',
};

/** `POST /v1/log`: one log as JSON, or any number of logs as lines of JSON. */
export const appendRoute: Route = {
  method: 'post',
  path: '/v1/log',
  operationId: 'append',
  scope: 'append',
  summary:
    'Appends a log, answered when it is on the disks of a majority; or a log a line, answered a line each.',
  querySchema: noQuerySchema,
  headers: {
    'Mokka-Session':
      '16 hex digits of the caller’s own: with Mokka-Nonce, a push that is tried again is stored once',
    'Mokka-Nonce': 'whole number, higher for each push of a session',
    'Mokka-Since':
      'that of an earlier answer, the same for each try of a push: it is never stored twice, however late it comes',
    'Idempotency-Key': 'any text of its own for each push, in place of session and nonce',
    'Mokka-If-Last': 'store only behind the log with this index (0: as the first)',
    'Mokka-If-Key-Last':
      'store only if the log with this index is the last one of the key (0: there is none)',
    Prefer:
      'return=minimal: the answer has no `log`. ordered, with NDJSON: a line is stored only after all earlier ones. conflicts=skip, with ordered: later lines go on after a CONDITION_FAILED whose lastIndex is above the index in the condition. answers=early or answers=last, with NDJSON: lines are answered while the body arrives, or only after it. answers=late: after it, unless it is very slow',
  },
  body: { [JSON_TYPE]: appendSchema, [NDJSON_TYPE]: appendLineSchema },
  answers: {
    200: {
      description: 'A line for each line, in their order. One log as JSON is answered with 201',
      headers: APPEND_HEADERS,
      // openapi-fetch needs some JSON type for each status of success. Otherwise that of 201 is of no use.
      content: { [NDJSON_TYPE]: answerLineSchema, [JSON_TYPE]: entrySchema },
    },
    201: {
      description: 'It is committed. With Prefer: return=minimal the entry has no `log`',
      headers: { ...APPEND_HEADERS, ETag: 'the hash of the log', Location: 'the path of the log' },
      content: { [JSON_TYPE]: entrySchema },
    },
  },
  serve: append,
};

/** `POST /v1/trim`: removes the beginning of the log. */
export const trimRoute: Route = {
  method: 'post',
  path: '/v1/trim',
  operationId: 'trim',
  scope: 'admin',
  summary: 'Forgets the logs up to an index, on every node, for ever. To ask again does no harm.',
  querySchema: noQuerySchema,
  body: { [JSON_TYPE]: trimSchema },
  answers: { 200: { description: 'This node has', content: { [JSON_TYPE]: trimmedSchema } } },
  serve: async (exchange, { node, bytes }) => {
    requireJson(exchange, 'a trim');
    const { index } = parseBody(await readBody(exchange, bytes), trimSchema);
    exchange.answer(jsonAnswer(200, await node.trim(index)));
  },
};

async function append(exchange: HttpExchange, context: RouteContext): Promise<void> {
  const { node, bytes } = context;
  const { incoming } = exchange;
  refuseIgnored(incoming, exchange.query);
  if (NDJSON_TYPES.includes(mediaType(incoming.headers['content-type'])))
    return appendLines(exchange, context);
  requireJson(exchange, 'a log', `, or lines of them as ${NDJSON_TYPE}`);
  const preferences = preferencesOf(incoming.headers, false);
  const { nonce, options } = pushNameOf(withoutRepeats(incoming));
  const { key, value } = parseBody(await readBody(exchange, bytes), appendSchema);
  const entry = await node.logApi.push(key, nonce === undefined ? { value } : { value, nonce }, options);
  const { index, term, hash, createdAt } = entry;
  const headers = { etag: etagOf(hash), location: `/v1/log/${index}`, ...headersOf(node, preferences) };
  exchange.answer(jsonAnswer(201, preferences.minimal ? { index, term, hash, createdAt } : entry, headers));
}

function appendLines(exchange: HttpExchange, context: RouteContext): Promise<void> {
  const { node } = context;
  const preferences = preferencesOf(exchange.incoming.headers, node.orderedApi !== undefined);
  const headers = withoutRepeats(exchange.incoming);
  const allowed = preferences.ordered ? SHARED_HEADERS : [];
  const found = PUSH_HEADERS.find((name) => headers[name] !== undefined && !allowed.includes(name));
  // Such a header could be meant for one line only.
  if (found !== undefined)
    throw new StatusError(
      400,
      'BAD_ARGUMENT',
      `with NDJSON each line names its own push: idempotencyKey, session, nonce, since, ifLast and ifKeyLast stand in it, not in the header ${found}`,
    );
  const [session, since] = SHARED_HEADERS.map((name) => headerOf(headers, name));
  const api =
    (preferences.ordered ? node.orderedApi?.sequence(preferences.skipsConflicts) : undefined) ?? node.logApi;
  const request = { ...preferences, api, session, since, headers: headersOf(node, preferences) };
  return new NdjsonAppends(exchange, context, request).run();
}

function headersOf(node: RouteContext['node'], preferences: Preferences): Readonly<Record<string, string>> {
  return Object.assign(roleHeader(node), appliedHeader(preferences));
}
