import type { NodePairs, PairPage } from '../../api';
import { RequestError } from '../../errors';
import { LIST_ENTRIES_MAX } from '../../limits';
import { HTTP_PAGE_DEFAULT } from '../../limits/http';
import { respondWithinBudget, type HttpExchange } from '../answers/HttpExchange';
import { JSON_TYPE, NOT_STORED, tagsOf } from '../answers/jsonAnswer';
import { JsonText } from '../answers/JsonText';
import type { Route, RouteContext } from '../contract/Route';
import {
  noQuerySchema,
  pairKeysSchema,
  pairPageSchema,
  pairPathSchema,
  pairQuerySchema,
  pairResultsSchema,
  pairSchema,
  putSchema,
} from '../contract/schemas';
import { keyOptionsIn, requireEncoded } from '../requests/keyOptions';
import { refuseIgnored } from '../requests/pushHeaders';
import { checked, parseBody, readBody, requireJson } from '../requests/requestBody';
import { roleHeader } from './roleHeader';
import { appendOne, STORED, WRITE_HEADERS } from './writeRoutes';

const ONE_PAIR = {
  path: '/v1/kv/{key}',
  takesSlashes: true,
  pathSchema: pairPathSchema,
  querySchema: noQuerySchema,
};

const WRITE = {
  ...ONE_PAIR,
  scope: 'append',
  headers: { ...WRITE_HEADERS, Prefer: 'return=minimal: the answer has no `log`' },
  answers: { 201: STORED },
} as const;

const FOUND = { ...NOT_STORED, 'content-type': JSON_TYPE, 'mokka-read-keys': String(LIST_ENTRIES_MAX) };

const READ_HEADERS = {
  'Mokka-Read-Keys': 'the node has POST /v1/read, which takes this many keys',
  'Mokka-Role': 'leader or follower; the leader has a read confirmed soonest',
};

/** `GET /v1/kv?keyPrefix=config/`. */
const listRoute: Route = {
  method: 'get',
  path: '/v1/kv',
  operationId: 'getPairs',
  scope: 'read',
  summary: 'A page of pairs, sorted by key, and confirmed by a quorum.',
  querySchema: pairQuerySchema,
  answers: {
    200: { description: 'A page of pairs', headers: READ_HEADERS, content: { [JSON_TYPE]: pairPageSchema } },
  },
  serve: (exchange, context) => {
    const { after, limit = HTTP_PAGE_DEFAULT } = checked(exchange.query, pairQuerySchema);
    requireEncoded(exchange.incoming.url);
    const { key, keyPrefix } = keyOptionsIn(exchange);
    if (key !== undefined && (keyPrefix ?? after) !== undefined)
      throw new RequestError('BAD_ARGUMENT', 'key cannot be combined with keyPrefix or after');
    return respond(exchange, context, (pairs) =>
      key === undefined ? pairs.page({ keyPrefix, after, limit }) : pageOfKey(pairs, key),
    );
  },
};

/** `GET /v1/kv/config/flags`. */
const getRoute: Route = {
  ...ONE_PAIR,
  method: 'get',
  operationId: 'getPair',
  scope: 'read',
  summary: 'The pair of a key. A quorum confirms it, and also a 404 with the code NOT_FOUND.',
  answers: { 200: { description: 'The pair', headers: READ_HEADERS, content: { [JSON_TYPE]: pairSchema } } },
  serve: (exchange, context) => {
    const key = keyIn(exchange);
    return respond(exchange, context, async (pairs) => {
      const pair = await pairs.get(key);
      if (pair === null) throw new RequestError('NOT_FOUND', 'there is no pair with this key');
      return pair;
    });
  },
};

/** `POST /v1/read`. It changes nothing, but a thousand keys fit into no URL. */
const readRoute: Route = {
  method: 'post',
  path: '/v1/read',
  operationId: 'readPairs',
  scope: 'read',
  summary: 'The pairs of many keys, as of one index, and confirmed by a quorum.',
  querySchema: noQuerySchema,
  body: { [JSON_TYPE]: pairKeysSchema },
  answers: {
    200: {
      description: 'A result for each key',
      headers: READ_HEADERS,
      content: { [JSON_TYPE]: pairResultsSchema },
    },
  },
  serve: async (exchange, context) => {
    requireJson(exchange, '{"keys":["a","b"]}');
    const body = await readBody(exchange, context.bytes);
    const { keys } = parseBody(body, pairKeysSchema, `send at most ${LIST_ENTRIES_MAX} keys`);
    return respond(exchange, context, async (pairs) => {
      const { results, index } = await pairs.getMany(keys);
      return {
        results: results.map((each) =>
          each instanceof RequestError ? { error: { code: each.code, message: each.message } } : each,
        ),
        next: results.length < keys.length ? results.length : null,
        index,
      };
    });
  },
};

/** `PUT /v1/kv/config/flags`. */
const putRoute: Route = {
  ...WRITE,
  method: 'put',
  operationId: 'putPair',
  summary: 'Appends a log that sets the value of a key. The pair stays when that log is trimmed.',
  headers: { ...WRITE.headers, 'If-Match': '*: store only if the pair exists' },
  body: { [JSON_TYPE]: putSchema },
  serve: (exchange, context) => {
    const key = keyIn(exchange);
    refuseIgnored(exchange.incoming, exchange.query);
    requireJson(exchange, '{"value":"…"}');
    const needsPair = tagsOf(exchange.incoming.headers['if-match']).includes('*');
    return appendOne(
      exchange,
      context,
      (body) => ({ key, ...parseBody(body, putSchema), kv: 'put' }),
      needsPair,
    );
  },
};

/** `DELETE /v1/kv/config/flags`. */
const deleteRoute: Route = {
  ...WRITE,
  method: 'delete',
  operationId: 'deletePair',
  summary: 'Appends a log that deletes the pair of a key. A missing pair is no error.',
  serve: (exchange, context) => {
    const key = keyIn(exchange);
    refuseIgnored(exchange.incoming, exchange.query);
    return appendOne(exchange, context, (body) => {
      if (['', '{}'].includes(body.trim())) return { key, value: '', kv: 'delete' };
      throw new RequestError(
        'BAD_ARGUMENT',
        'a delete takes no body, and nothing was stored: send a condition as the header Mokka-If-Index',
      );
    });
  },
};

/** Reads, puts and deletes pairs. */
export const pairRoutes: readonly Route[] = [listRoute, getRoute, readRoute, putRoute, deleteRoute];

function keyIn({ incoming, path }: HttpExchange): string {
  requireEncoded(incoming.url);
  return checked(path, pairPathSchema).key;
}

async function pageOfKey(pairs: NodePairs, key: string): Promise<PairPage> {
  const { results, index } = await pairs.getMany([key]);
  const [pair = null] = results;
  if (pair instanceof RequestError) throw pair;
  return { pairs: pair === null ? [] : [pair], next: null, index };
}

function respond(
  exchange: HttpExchange,
  { node, readBytes }: RouteContext,
  read: (pairs: NodePairs) => Promise<object>,
): Promise<void> {
  const { pairs } = node;
  if (pairs === undefined)
    throw new RequestError(
      'BAD_COMMAND',
      'this is a program’s own node, which has no pairs: use another node of the cluster',
    );
  return respondWithinBudget(exchange, readBytes, async () => {
    const body = new JsonText().add(JSON.stringify(await read(pairs)));
    return { status: 200, headers: Object.assign(roleHeader(node), FOUND), body };
  });
}
