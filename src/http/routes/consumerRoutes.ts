import type { z } from 'zod';
import { WORK_PARTS_MAX } from '../../limits/work';
import type { ChangeAction, ChangeRequests } from '../../shared/consumers/changes';
import { badArgument } from '../../shared/requestErrors';
import { jsonAnswer, JSON_TYPE } from '../answers/jsonAnswer';
import {
  changedSchemas,
  changeSchemas,
  consumerListSchema,
  consumerQuerySchema,
} from '../contract/consumerSchemas';
import type { Route } from '../contract/Route';
import { noQuerySchema } from '../contract/schemas';
import { checked, hasTooManyParts, parseText, readBody, requireJson } from '../requests/requestBody';
import { recordPrefixOf } from '../../shared/consumers/records';

const BODIES: { readonly [Action in ChangeAction]: z.ZodType<ChangeRequests[Action]> } = changeSchemas;

const listRoute: Route = {
  method: 'get',
  path: '/v1/consumers',
  operationId: 'listConsumers',
  scope: 'read',
  summary: 'Each consumer’s workers, its waiting, failing, paused and dead events, and its troubles.',
  querySchema: consumerQuerySchema,
  answers: { 200: { description: 'The consumers', content: { [JSON_TYPE]: consumerListSchema } } },
  serve: async (exchange, { node }) => {
    const selection = checked(exchange.query, consumerQuerySchema);
    if (selection.after !== undefined && selection.name === undefined)
      throw badArgument('after is for the events of one consumer: give its name');
    exchange.answer(jsonAnswer(200, await node.consumers.list(selection)));
  },
};

export const consumerRoutes: readonly Route[] = [
  listRoute,
  changeRoute('retry', 'Ends the pauses of a consumer’s events, or runs dead ones again.'),
  changeRoute('skip', 'Drops events of a consumer.'),
  changeRoute('reset', 'Begins a consumer anew. All events from there on run, and earlier ones are dropped.'),
  changeRoute('remove', 'Deletes a consumer that does not run.'),
  changeRoute('pause', 'Lets no call of a consumer start. Running calls finish.'),
  changeRoute('resume', 'Ends the pause of a consumer.'),
];

function changeRoute(action: ChangeAction, summary: string): Route {
  return {
    method: 'post',
    path: `/v1/consumers/${action}`,
    operationId: `${action}Consumer`,
    scope: 'append',
    summary: `${summary} It needs the scope read too.`,
    body: { [JSON_TYPE]: changeSchemas[action] },
    answers: {
      200: { description: 'The change is stored', content: { [JSON_TYPE]: changedSchemas[action] } },
    },
    serve: async (exchange, { node, bytes }) => {
      checked(exchange.query, noQuerySchema);
      requireJson(exchange, '{"name":"…"}');
      const text = await readBody(exchange, bytes);
      if (hasTooManyParts(text, WORK_PARTS_MAX))
        throw badArgument(
          `this has more than ${WORK_PARTS_MAX} fields, items or brackets: send fewer indexes`,
        );
      const request = checked(parseText(text), BODIES[action]);
      exchange.checkReads(recordPrefixOf(request.name));
      exchange.answer(jsonAnswer(200, await node.consumers.change(action, request)));
    },
  };
}
