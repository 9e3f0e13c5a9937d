import { consumerProblem } from '../../text/consumerProblem';
import { NOT_STORED, jsonAnswer, JSON_TYPE } from '../answers/jsonAnswer';
import type { Route } from '../contract/Route';
import { infoSchema, statusSchema } from '../contract/schemas';

export const infoRoute: Route = {
  method: 'get',
  path: '/v1/info',
  operationId: 'getInfo',
  scope: 'read',
  summary: 'The last log, and the state of this node; problem says why nothing can be committed.',
  answers: {
    200: { description: 'The same fields as the info command', content: { [JSON_TYPE]: infoSchema } },
  },
  serve: async (exchange, { node }) =>
    exchange.answer(jsonAnswer(200, await node.getDb().getState().getInfo())),
};

export const statusRoute: Route = {
  method: 'get',
  path: '/v1/status',
  operationId: 'getStatus',
  scope: 'read',
  summary: 'Each member’s role, reachability, lag, clock offset and HTTP address.',
  answers: {
    200: { description: 'The same fields as the status command', content: { [JSON_TYPE]: statusSchema } },
  },
  serve: async (exchange, { node, memberUrls }) => {
    const state = node.getDb().getState();
    const [members, { level = 0 }, consumers] = await Promise.all([
      state.getStatus(),
      state.getInfo(),
      node.consumers.recent(),
    ]);
    exchange.answer(
      jsonAnswer(200, {
        members: members.map((member) => ({ ...member, http: memberUrls[member.node] ?? null })),
        level,
        consumerProblem: consumerProblem(consumers),
      }),
    );
  },
};

export const metricsRoute: Route = {
  method: 'get',
  path: '/metrics',
  operationId: 'getMetrics',
  scope: 'read',
  summary: 'The node’s metrics for Prometheus.',
  answers: { 200: { description: 'Prometheus’ text format', content: { 'text/plain': null } } },
  serve: async (exchange, { metrics }) => {
    if (metrics === null) throw new Error('no metrics');
    exchange.answer({
      status: 200,
      headers: { ...NOT_STORED, 'content-type': metrics.contentType },
      body: await metrics.text(),
    });
  },
};
