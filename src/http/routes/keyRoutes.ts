import type { LatestLog } from '../../api';
import { PAGE_LOGS_DEFAULT } from '../../shared/limits';
import { RequestError } from '../../shared/requestErrors';
import { respondWithinBudget, type HttpExchange } from '../answers/HttpExchange';
import { JSON_TYPE, found } from '../answers/jsonAnswer';
import { JsonText } from '../answers/JsonText';
import { problemAnswer, type HttpAnswer } from '../answers/problemAnswer';
import type { Route } from '../contract/Route';
import {
  entrySchema,
  historyQuerySchema,
  historySchema,
  keyPathSchema,
  keyQuerySchema,
} from '../contract/schemas';
import { logsJson } from './readRoutes';
import { checked } from '../requests/requestBody';
import { keyOptionsIn } from '../requests/keyOptions';
import { AS_OF_HEADER, asOf } from './answerHeaders';

const keyRoute: Route = {
  method: 'get',
  path: '/v1/keys/{key}',
  operationId: 'getLatest',
  scope: 'read',
  summary: 'The last log of a key, confirmed by a quorum.',
  pathSchema: keyPathSchema,
  answers: { 200: { description: 'The log', headers: AS_OF_HEADER, content: { [JSON_TYPE]: entrySchema } } },
  serve: (exchange, { node, readBytes }) => {
    const { key } = keyIn(exchange);
    return respondWithinBudget(exchange, readBytes, async () => {
      const latest = await node.transactions.latest(key);
      return asOf(latest.index, latestAnswer(latest.found));
    });
  },
};

function latestAnswer(latest: LatestLog['found']): HttpAnswer {
  if (latest === null) return problemAnswer(new RequestError('NOT_FOUND', 'there is no log of this key yet'));
  return latest instanceof RequestError ? problemAnswer(latest) : found(new JsonText().addLog(latest));
}

const keyHistoryRoute: Route = {
  method: 'get',
  path: '/v1/keys/{key}/log',
  operationId: 'getHistory',
  scope: 'read',
  summary:
    'The logs of a key, the latest first. A key with no log gets an empty list, or TRIMMED once the log has been trimmed. A quorum confirms that no log is missing.',
  pathSchema: keyPathSchema,
  querySchema: historyQuerySchema,
  answers: { 200: { description: 'A page of the key’s logs', content: { [JSON_TYPE]: historySchema } } },
  serve: (exchange, { node, readBytes }) => {
    const { key, query } = keyIn(exchange);
    const { limit = PAGE_LOGS_DEFAULT, before } = checked(query, historyQuerySchema);
    return respondWithinBudget(exchange, readBytes, async () => {
      const range = { limit, ...(before === undefined ? {} : { before }) };
      const { entries, next, floor } = await node.storedLogs.history(key, range);
      return found(logsJson(entries, { next, floor }));
    });
  },
};

const BY_PATH = [keyRoute, keyHistoryRoute];

export const keyRoutes: readonly Route[] = [...BY_PATH, ...BY_PATH.map(withKeyInQuery)];

/**
 * The same route with the key in the query. `fetch` and proxies would take the keys `.` and `..` in a path
 * for steps between folders.
 */
function withKeyInQuery(byPath: Route): Route {
  const { pathSchema: _, ...route } = byPath;
  return {
    ...route,
    path: route.path.replace('keys/{key}', 'key'),
    operationId: `${route.operationId}ByQuery`,
    summary: `As ${route.path}, also for the keys . and .., which no path can have.`,
    querySchema: route.querySchema?.extend(keyQuerySchema.shape) ?? keyQuerySchema,
  };
}

/** The key of a request, from its path or its query, and the rest of the query. */
function keyIn(exchange: HttpExchange): { key: string; query: HttpExchange['query'] } {
  if ('key' in exchange.path) return { ...checked(exchange.path, keyPathSchema), query: exchange.query };
  const { key: _, ...query } = exchange.query;
  return { ...checked({ key: keyOptionsIn(exchange).key }, keyQuerySchema), query };
}
