import { packageVersion } from '../../system/packageVersion';
import { jsonAnswer, JSON_TYPE } from '../answers/jsonAnswer';
import type { HttpAnswer } from '../answers/problemAnswer';
import { openApi } from '../contract/openApi';
import type { Route } from '../contract/Route';
import { documentSchema, noQuerySchema } from '../contract/schemas';
import { liveRoute, readyRoute } from './probeRoutes';
import { pageFileRoute, pageRoute } from './pageRoutes';
import { keyHistoryRoute, keyRoute } from './keyRoutes';
import { memberRoutes } from './memberRoutes';
import { pairRoutes } from './pairRoutes';
import { entryRoute, logRoute } from './readRoutes';
import { infoRoute, metricsRoute, statusRoute } from './stateRoutes';
import { appendRoute, trimRoute } from './writeRoutes';

/** All routes, including that of the OpenAPI document. */
export function allRoutes(hasMetrics: boolean): readonly Route[] {
  const documentRoute: Route = {
    method: 'get',
    path: '/openapi.json',
    operationId: 'getOpenApi',
    scope: null,
    summary: 'This document.',
    querySchema: noQuerySchema,
    answers: { 200: { description: 'OpenAPI 3.1', content: { [JSON_TYPE]: documentSchema } } },
    serve: (exchange) => exchange.answer((document ??= jsonAnswer(200, openApi(routes, packageVersion())))),
  };
  const routes = [
    appendRoute,
    logRoute,
    entryRoute,
    keyRoute,
    keyHistoryRoute,
    ...pairRoutes,
    trimRoute,
    ...memberRoutes,
    infoRoute,
    statusRoute,
    ...(hasMetrics ? [metricsRoute] : []),
    documentRoute,
    liveRoute,
    readyRoute,
    pageRoute,
    pageFileRoute,
  ];
  let document: HttpAnswer | null = null;
  return routes;
}
