import { jsonAnswer, JSON_TYPE } from '../answers/jsonAnswer';
import { withKeepAlives } from '../answers/KeepAlives';
import type { Route } from '../contract/Route';
import { erasedSchema, eraseSchema, noQuerySchema } from '../contract/schemas';
import { checkIdentity } from '../requests/position';
import { pushNameOf } from '../requests/pushHeaders';
import { checked, parseBody, readBody, requireJson } from '../requests/requestBody';

export const eraseRoute: Route = {
  method: 'post',
  path: '/v1/erase',
  operationId: 'erase',
  scope: 'admin',
  summary:
    'Permanently erases the values of the logs of a key or a prefix, on every node. It waits up to 5 s for the members. To wait longer, repeat the request with the same `to`.',
  headers: {
    'Mokka-If-Identity':
      'the identity (see /v1/info) of the cluster that `to` is of; any other answers POSITION_FOREIGN',
  },
  body: { [JSON_TYPE]: eraseSchema },
  answers: { 200: { description: 'The erasure is committed', content: { [JSON_TYPE]: erasedSchema } } },
  serve: async (exchange, { node, bytes, keepAlives }) => {
    // An ignored `?to=` would erase more than its sender means.
    checked(exchange.query, noQuerySchema);
    requireJson(exchange, 'an erasure');
    const request = parseBody(await readBody(exchange, bytes), eraseSchema);
    const { identity } = pushNameOf(exchange.incoming.headers).options;
    if (identity !== undefined) await checkIdentity(node, identity);
    await withKeepAlives(exchange, keepAlives, async () =>
      exchange.answer(jsonAnswer(200, await node.erasures.erase(request))),
    );
  },
};
