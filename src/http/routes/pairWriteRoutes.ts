import { badArgument } from '../../shared/requestErrors';
import { JSON_TYPE, tagsOf } from '../answers/jsonAnswer';
import type { Route } from '../contract/Route';
import { putSchema } from '../contract/schemas';
import { ONE_PAIR, pairKeyIn } from '../requests/pairPath';
import { parseBody, requireJson } from '../requests/requestBody';
import { appendOne, STORED, WRITE_HEADERS } from './writeRoutes';

const WRITE = {
  ...ONE_PAIR,
  scope: 'append',
  headers: { ...WRITE_HEADERS, Prefer: 'return=minimal: the answer has no `log`' },
  answers: { 201: STORED },
} as const;

export const pairWriteRoutes: readonly Route[] = [
  {
    ...WRITE,
    method: 'put',
    operationId: 'putPair',
    summary:
      'Appends a log that sets the value of a key. The pair stays when that log is trimmed. With ttlMs it expires.',
    headers: { ...WRITE.headers, 'If-Match': '*: store only if the pair exists' },
    body: { [JSON_TYPE]: putSchema },
    serve: (exchange, context) => {
      const key = pairKeyIn(exchange);
      requireJson(exchange, '{"value":"…"}');
      const needsPair = requiresPair(exchange.incoming.headers['if-match']);
      const logIn = (body: string) => ({ key, ...parseBody(body, putSchema), kv: 'put' as const });
      return appendOne(exchange, context, logIn, needsPair);
    },
  },
  {
    ...WRITE,
    method: 'delete',
    operationId: 'deletePair',
    summary: 'Appends a log that deletes the pair of a key. A missing pair is no error.',
    serve: (exchange, context) => {
      const key = pairKeyIn(exchange);
      return appendOne(exchange, context, (body) => {
        if (['', '{}'].includes(body.trim())) return { key, value: '', kv: 'delete' };
        throw badArgument({
          cause: 'a delete takes no body',
          outcome: 'nothing was stored',
          advice: 'send a condition as the header Mokka-If-Index',
        });
      });
    },
  },
];

/** An empty If-Match, as from an unset variable, must not let a put through. @throws RequestError */
function requiresPair(ifMatch: string | undefined): boolean {
  if (ifMatch === undefined) return false;
  if (tagsOf(ifMatch).includes('*')) return true;
  throw badArgument({
    cause: 'the header If-Match is empty',
    outcome: 'nothing was stored',
    advice: 'send If-Match: *, or leave it out',
  });
}
