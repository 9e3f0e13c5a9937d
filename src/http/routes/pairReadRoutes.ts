import { z } from 'zod';
import type { NodePairs, PairPage } from '../../api';
import { PAGE_LOGS_DEFAULT, TRANSACTION_CONDITIONS_MAX, PAGE_LOGS_MAX } from '../../shared/limits';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { HTTP_WRITE_BYTES_MAX } from '../../limits/http';
import { respondWithinBudget, type HttpExchange } from '../answers/HttpExchange';
import { jsonAnswer, JSON_TYPE, NDJSON_TYPE, FRESH_JSON } from '../answers/jsonAnswer';
import { JsonText } from '../answers/JsonText';
import { problemAnswer, type HttpAnswer } from '../answers/problemAnswer';
import type { Route, RouteContext } from '../contract/Route';
import {
  pairKeysSchema,
  pairPageSchema,
  pairQuerySchema,
  pairResultsSchema,
  pairSchema,
} from '../contract/schemas';
import { checkedSchema, checkSchema } from '../contract/transactionSchemas';
import { NdjsonReads } from '../lines/NdjsonReads';
import { keyOptionsIn, requireEncoded } from '../requests/keyOptions';
import { ONE_PAIR, pairKeyIn } from '../requests/pairPath';
import { checked, hasLines, isTransaction, parseJson, readBody, requireJson } from '../requests/requestBody';
import { conditionsIn } from '../requests/transactionBody';
import { AS_OF_HEADER, asOf, keepOpenHeader, roleHeader } from './answerHeaders';

const keysSchema = z.compile(pairKeysSchema);

const FEWER_PARTS = `send at most ${PAGE_LOGS_MAX} keys, or ${TRANSACTION_CONDITIONS_MAX} conditions`;

const READ_HEADERS = {
  'Mokka-Keep-Open':
    'for how many ms a request of lines to /v1/read should stay open, and the port that the request came from; left out when the node has few free slots',
  'Mokka-Read-Keys': 'the node has POST /v1/read, which takes this many keys',
  'Mokka-Role': 'leader or follower; the leader has a read confirmed soonest',
};

export const pairReadRoutes: readonly Route[] = [
  {
    method: 'get',
    path: '/v1/kv',
    operationId: 'getPairs',
    scope: 'read',
    summary: 'A page of pairs, sorted by key, and confirmed by a quorum.',
    querySchema: pairQuerySchema,
    answers: {
      200: {
        description: 'A page of pairs',
        headers: READ_HEADERS,
        content: { [JSON_TYPE]: pairPageSchema },
      },
    },
    serve: (exchange, context) => {
      const { after, limit = PAGE_LOGS_DEFAULT } = checked(exchange.query, pairQuerySchema);
      requireEncoded(exchange.incoming.url);
      const { key, keyPrefix, withReserved } = keyOptionsIn(exchange);
      if (key !== undefined && (keyPrefix ?? after) !== undefined)
        throw badArgument('key cannot be combined with keyPrefix or after');
      return respond(exchange, context, (pairs) =>
        key === undefined ? pairs.page({ keyPrefix, after, limit, withReserved }) : pageOfKey(pairs, key),
      );
    },
  },
  {
    ...ONE_PAIR,
    method: 'get',
    operationId: 'getPair',
    scope: 'read',
    summary: 'The pair of a key. A quorum confirms it, and also a 404 with the code NOT_FOUND.',
    answers: {
      200: {
        description: 'The pair',
        headers: { ...READ_HEADERS, ...AS_OF_HEADER },
        content: { [JSON_TYPE]: pairSchema },
      },
    },
    serve: (exchange, { node, readBytes }) => {
      const key = pairKeyIn(exchange);
      return respondWithinBudget(exchange, readBytes, async () => {
        const { pairs, index } = await pageOfKey(node.pairs, key);
        const [pair] = pairs;
        if (pair !== undefined) return asOf(index, answerWith(pair, exchange, node));
        return asOf(index, problemAnswer(new RequestError('NOT_FOUND', 'there is no pair with this key')));
      });
    },
  },
  /** This changes nothing, but is a POST because a thousand keys do not fit into a URL. */
  {
    method: 'post',
    path: '/v1/read',
    operationId: 'readPairs',
    scope: 'read',
    summary:
      'The pairs of many keys, as of one index, and confirmed by a quorum. A JSON body may also have conditions, as at /v1/check.',
    body: { [JSON_TYPE]: pairKeysSchema, [NDJSON_TYPE]: pairKeysSchema },
    answers: {
      200: {
        description:
          'A result for each key. With NDJSON: one such line for each line, or a problem, which ends the answer',
        headers: READ_HEADERS,
        content: { [JSON_TYPE]: pairResultsSchema, [NDJSON_TYPE]: pairResultsSchema },
      },
    },
    serve: async (exchange, context) => {
      if (hasLines(exchange.incoming)) return readLines(exchange, context);
      requireJson(exchange, '{"keys":["a","b"]}');
      const content = await readContent(exchange, context);
      if (isTransaction(content)) return check(exchange, context, content);
      const { keys } = checked(content, keysSchema);
      return respond(exchange, context, (pairs) => resultsOf(pairs, keys));
    },
  },
  /**
   * `/v1/read` accepts the same body, but the OpenAPI document describes it only here: with two kinds of
   * responses at one path, programs with generated types would no longer compile.
   */
  {
    method: 'post',
    path: '/v1/check',
    operationId: 'check',
    scope: 'read',
    summary: 'Checks the conditions of a transaction that writes nothing. A quorum confirms the result.',
    body: { [JSON_TYPE]: checkSchema },
    answers: {
      200: {
        description: 'All conditions hold',
        headers: READ_HEADERS,
        content: { [JSON_TYPE]: checkedSchema },
      },
    },
    serve: async (exchange, context) => {
      requireJson(exchange, '{"conditions":[…]}');
      return check(exchange, context, await readContent(exchange, context));
    },
  },
];

async function readContent(exchange: HttpExchange, { bytes }: RouteContext): Promise<unknown> {
  return parseJson(await readBody(exchange, bytes, HTTP_WRITE_BYTES_MAX), FEWER_PARTS);
}

async function check(exchange: HttpExchange, { node }: RouteContext, content: unknown): Promise<void> {
  const { index } = await node.transactions.check(conditionsIn(content));
  exchange.throwIfRefused();
  exchange.answer(jsonAnswer(200, { index }, offersOf(exchange, node)));
}

/**
 * Serves an NDJSON request of reads. A body with Content-Length is refused: some proxies damage it once its
 * response has begun, and keys that are known in advance can be sent as one JSON object.
 */
function readLines(exchange: HttpExchange, { node, readBytes }: RouteContext): Promise<void> {
  const { pairs } = node;
  if (exchange.incoming.headers['content-length'] !== undefined)
    throw badArgument(
      `lines are for a request that stays open, without Content-Length: send all keys in one object, as ${JSON_TYPE}`,
    );
  const reads = new NdjsonReads(exchange, readBytes, (line) => resultsOf(pairs, keysIn(line)));
  return reads.run(offersOf(exchange, node));
}

function keysIn(line: string): string[] {
  return checked(parseJson(line, FEWER_PARTS), keysSchema).keys;
}

async function resultsOf(pairs: NodePairs, keys: readonly string[]): Promise<object> {
  const { results, index } = await pairs.getMany(keys);
  return {
    results: results.map((each) =>
      each instanceof RequestError ? { error: { code: each.code, message: each.message } } : each,
    ),
    next: results.length < keys.length ? results.length : null,
    index,
  };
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
  return respondWithinBudget(exchange, readBytes, async () => answerWith(await read(pairs), exchange, node));
}

function answerWith(content: object, exchange: HttpExchange, node: RouteContext['node']): HttpAnswer {
  const body = new JsonText().add(JSON.stringify(content));
  return { status: 200, headers: Object.assign(offersOf(exchange, node), FRESH_JSON), body };
}

function offersOf(exchange: HttpExchange, node: RouteContext['node']): Record<string, string> {
  return Object.assign(roleHeader(node), keepOpenHeader(exchange), {
    'mokka-read-keys': String(PAGE_LOGS_MAX),
  });
}
