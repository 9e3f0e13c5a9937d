import { packageVersion } from '../../system/packageVersion';
import { jsonAnswer, JSON_TYPE } from '../answers/jsonAnswer';
import type { HttpAnswer } from '../answers/problemAnswer';
import { openApi } from '../contract/openApi';
import type { Route } from '../contract/Route';
import { documentQuerySchema, documentSchema } from '../contract/schemas';
import { backupRoutes } from './backupRoutes';
import { eraseRoute } from './eraseRoute';
import { liveRoute, readyRoute } from './probeRoutes';
import { pageFileRoute, pageRoute } from './pageRoutes';
import { keyRoutes } from './keyRoutes';
import { memberRoutes } from './memberRoutes';
import { pairReadRoutes } from './pairReadRoutes';
import { pairWriteRoutes } from './pairWriteRoutes';
import { entryRoute, logRoute } from './readRoutes';
import { renewRoute } from './renewRoute';
import { infoRoute, metricsRoute, statusRoute } from './stateRoutes';
import { reachedRoute, workRoute } from './workRoutes';
import { appendRoute, transactionRoute, trimRoute } from './writeRoutes';
import { consumerRoutes } from './consumerRoutes';

export function allRoutes(hasMetrics: boolean): readonly Route[] {
  const documentRoute: Route = {
    method: 'get',
    path: '/openapi.json',
    operationId: 'getOpenApi',
    scope: null,
    summary: 'This document.',
    querySchema: documentQuerySchema,
    answers: { 200: { description: 'OpenAPI 3.1', content: { [JSON_TYPE]: documentSchema } } },
    serve: (exchange) => {
      const kind = exchange.query['return'] === 'minimal' ? 'minimal' : 'whole';
      exchange.answer(
        (documents[kind] ??= jsonAnswer(200, openApi(routes, packageVersion(), kind === 'minimal'))),
      );
    },
  };
  const routes = [
    appendRoute,
    transactionRoute,
    logRoute,
    entryRoute,
    ...keyRoutes,
    ...pairReadRoutes,
    ...pairWriteRoutes,
    renewRoute(),
    trimRoute,
    eraseRoute,
    ...memberRoutes,
    infoRoute,
    statusRoute,
    ...consumerRoutes,
    workRoute,
    reachedRoute,
    ...backupRoutes(),
    ...(hasMetrics ? [metricsRoute] : []),
    documentRoute,
    liveRoute,
    readyRoute,
    pageRoute,
    pageFileRoute,
  ];
  const documents: { whole?: HttpAnswer; minimal?: HttpAnswer } = {};
  return routes;
}
