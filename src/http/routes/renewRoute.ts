import { z } from 'zod';
import { RENEWED_PAIRS_MAX } from '../../shared/limits';
import { HTTP_RENEWAL_BYTES_MAX } from '../../limits/http';
import { badArgument } from '../../shared/requestErrors';
import { jsonAnswer, JSON_TYPE } from '../answers/jsonAnswer';
import { MemoryBudget } from '../answers/MemoryBudget';
import { RENEWAL_EXAMPLE, renewalSchema, renewedSchema } from '../contract/renewalSchemas';
import type { Route } from '../contract/Route';
import { checked, parseJson, readBody, requireJson } from '../requests/requestBody';
import { roleHeader } from './answerHeaders';

const bodySchema = z.compile(renewalSchema);

const FEWER_PARTS = `send at most ${RENEWED_PAIRS_MAX} pairs`;

/**
 * `POST /v1/renew`, for one server. Its bodies have a MemoryBudget of their own, so they never wait for
 * memory that appends hold.
 */
export function renewRoute(): Route {
  const bytes = new MemoryBudget(HTTP_RENEWAL_BYTES_MAX);
  return {
    method: 'post',
    path: '/v1/renew',
    operationId: 'renewPairs',
    scope: 'append',
    summary:
      'Lets the ttlMs of pairs begin again. A quorum confirms that, and no log is stored. It is safe to repeat the request.',
    body: { [JSON_TYPE]: renewalSchema },
    answers: {
      200: {
        description: 'A result for each pair',
        headers: { 'Mokka-Role': 'leader or follower; a renewal at the leader saves one network hop' },
        content: { [JSON_TYPE]: renewedSchema },
      },
    },
    isUrgent: true,
    serve: async (exchange, { node }) => {
      if (Object.keys(exchange.query).length > 0)
        throw badArgument({
          cause: 'a renewal takes no query',
          outcome: 'nothing was renewed',
          advice: 'send identity in the body, and put a pair again to change its TTL',
        });
      requireJson(exchange, RENEWAL_EXAMPLE);
      const renewal = checked(parseJson(await readBody(exchange, bytes), FEWER_PARTS), bodySchema);
      exchange.answer(jsonAnswer(200, { results: await node.renewals.renew(renewal) }, roleHeader(node)));
    },
  };
}
