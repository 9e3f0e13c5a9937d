import type { MemberChange } from '../../api';
import type { HttpExchange } from '../answers/HttpExchange';
import { jsonAnswer, JSON_TYPE } from '../answers/jsonAnswer';
import { memberPathSchema, membersSchema, newMemberSchema, noQuerySchema } from '../contract/schemas';
import type { RouteContext, Route } from '../contract/Route';
import { checked, parseBody, readBody, requireJson } from '../requests/requestBody';

const CHANGED = {
  200: {
    description: 'The change is saved, and the cluster completes it by itself: waitsFor shows its progress',
    content: { [JSON_TYPE]: membersSchema },
  },
};

export const memberRoutes: readonly Route[] = [
  {
    method: 'get',
    path: '/v1/members',
    operationId: 'getMembers',
    scope: 'admin',
    summary: 'The members of the cluster, and what the change in progress waits for.',
    answers: { 200: { description: 'The members', content: { [JSON_TYPE]: membersSchema } } },
    serve: async (exchange, { node }) => exchange.answer(jsonAnswer(200, await node.memberApi.getMembers())),
  },
  {
    method: 'post',
    path: '/v1/members',
    operationId: 'addMember',
    scope: 'admin',
    summary: 'Adds a member. It is safe to repeat the request.',
    body: { [JSON_TYPE]: newMemberSchema },
    answers: CHANGED,
    serve: async (exchange, context) =>
      change(exchange, context, { type: 'add', address: await newAddress(exchange, context) }),
  },
  {
    method: 'put',
    path: '/v1/members/{node}',
    operationId: 'replaceMember',
    scope: 'admin',
    summary:
      'Replaces a member with a new one, which gets its own number. For a new key at the same address, stop the node first. It is safe to repeat the request.',
    pathSchema: memberPathSchema,
    body: { [JSON_TYPE]: newMemberSchema },
    answers: CHANGED,
    serve: async (exchange, context) => {
      const { node } = checked(exchange.path, memberPathSchema);
      await change(exchange, context, {
        type: 'replace',
        node,
        address: await newAddress(exchange, context),
      });
    },
  },
  {
    method: 'delete',
    path: '/v1/members/{node}',
    operationId: 'removeMember',
    scope: 'admin',
    summary: 'Removes a member permanently. It is safe to repeat the request.',
    pathSchema: memberPathSchema,
    answers: CHANGED,
    serve: (exchange, context) => {
      const { node } = checked(exchange.path, memberPathSchema);
      return change(exchange, context, { type: 'remove', node });
    },
  },
];

async function change(exchange: HttpExchange, { node }: RouteContext, wanted: MemberChange): Promise<void> {
  checked(exchange.query, noQuerySchema);
  exchange.answer(jsonAnswer(200, await node.memberApi.changeMembers(wanted)));
}

async function newAddress(exchange: HttpExchange, { bytes }: RouteContext): Promise<string> {
  requireJson(exchange, 'a member');
  return parseBody(await readBody(exchange, bytes), newMemberSchema).address;
}
