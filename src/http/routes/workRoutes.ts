/** The routes of consumers' workers. */
import { z } from 'zod';
import type { StoredWork, WorkCall } from '../../api';
import { HTTP_BODY_BYTES_MAX, HTTP_IDLE_MS, HTTP_WRITE_BYTES_MAX } from '../../limits/http';
import { WORK_CALL_BYTES_MAX, WORK_PARTS_MAX, WORK_WAIT_MS_MAX } from '../../limits/work';
import { isPlain, SOURCE_HEADER, type EventResult } from '../../shared/consumers/work';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { ERROR_LENGTH_MAX } from '../../shared/consumers/recordLimits';
import { shortened } from '../../shared/consumers/shortened';
import { jsonAnswer, JSON_TYPE, NOT_STORED } from '../answers/jsonAnswer';
import { JsonText } from '../answers/JsonText';
import { withKeepAlives } from '../answers/KeepAlives';
import type { Route } from '../contract/Route';
import { noQuerySchema } from '../contract/schemas';
import {
  reachedQuerySchema,
  reachedSchema,
  WORK_EXAMPLE,
  workAnswerSchema,
  workSchema,
} from '../contract/workSchemas';
import { checked, hasTooManyParts, parseText, readBody, requireJson } from '../requests/requestBody';
import { transactionOf } from '../requests/transactionBody';
import { roleHeader } from './answerHeaders';

const bodySchema = z.compile(workSchema);

/** `POST /v1/work`. */
export const workRoute: Route = {
  method: 'post',
  path: '/v1/work',
  operationId: 'work',
  scope: 'append',
  summary:
    'Takes the results of a consumer’s worker, and returns its next events. It needs the scope read too. It is safe to repeat the request.',
  headers: { [SOURCE_HEADER]: 'Bearer and a second token, which may read the events' },
  body: { [JSON_TYPE]: workSchema },
  answers: {
    200: {
      description: 'The next events; none if the wait is over',
      headers: { 'Mokka-Role': 'leader or follower; a request at the leader saves one network hop' },
      content: { [JSON_TYPE]: workAnswerSchema },
    },
  },
  isLive: () => true,
  serve: async (exchange, context) => {
    const { node, bytes } = context;
    checked(exchange.query, noQuerySchema);
    requireJson(exchange, WORK_EXAMPLE);
    const text = await readBody(exchange, bytes, HTTP_WRITE_BYTES_MAX);
    if (hasTooManyParts(text, WORK_PARTS_MAX))
      throw badArgument(`this has more than ${WORK_PARTS_MAX} fields, items or brackets: send fewer results`);
    const call = callOf(checked(parseText(text), bodySchema));
    if (
      Buffer.byteLength(text) > HTTP_BODY_BYTES_MAX &&
      Buffer.byteLength(JSON.stringify(call)) > WORK_CALL_BYTES_MAX
    )
      throw new RequestError(
        'TOO_LARGE',
        `these results have more than ${WORK_CALL_BYTES_MAX} bytes: send fewer`,
      );
    // The token may be removed during the wait.
    const checkToken = (): void => exchange.checkReads(call.keyPrefix);
    checkToken();
    const role = roleHeader(node);
    const { socket } = exchange.incoming;
    // A process that dies closes only its own side. Its request must get no more events.
    const hangUp = new AbortController();
    const onEnd = (): void => hangUp.abort();
    const signal = call.waitMs === 0 ? exchange.signal : AbortSignal.any([exchange.signal, hangUp.signal]);
    socket.once?.('end', onEnd);
    const work = Promise.try(() => node.consumers.work(call, signal)).finally(() => {
      socket.off?.('end', onEnd);
      exchange.throwIfRefused();
    });
    const answer = async (): Promise<void> => {
      const body = jsonOf(await work);
      checkToken();
      exchange.answer({ status: 200, headers: { ...NOT_STORED, ...role, 'content-type': JSON_TYPE }, body });
    };
    if (call.waitMs === 0) return answer();
    socket.setTimeout(HTTP_IDLE_MS + call.waitMs);
    await withKeepAlives(exchange, context.keepAlives, answer, role).finally(() =>
      socket.setTimeout(HTTP_IDLE_MS),
    );
  },
};

/** `GET /v1/work`. */
export const reachedRoute: Route = {
  method: 'get',
  path: '/v1/work',
  operationId: 'getWork',
  scope: 'read',
  summary: 'How far a consumer is, as its leader knows.',
  querySchema: reachedQuerySchema,
  answers: { 200: { description: 'Two indexes', content: { [JSON_TYPE]: reachedSchema } } },
  serve: async (exchange, { node }) => {
    const { name } = checked(exchange.query, reachedQuerySchema);
    exchange.answer(jsonAnswer(200, { reached: await node.consumers.reached(name, exchange.signal) }));
  },
};

function callOf(fields: z.output<typeof workSchema>): WorkCall {
  const { instance, shared, ttlMs, worker, results, limit, concurrency, waitMs, ...rest } = fields;
  const { running, done, ahead, unsaved, outlived, isContended, finishedBefore, batch, alone } = rest;
  if (worker == null && results.length + running.length > 0)
    throw badArgument('results and running need the field worker: send that of the last answer');
  const ours = [done[0], ahead || undefined, unsaved, outlived, isContended, finishedBefore, batch, alone];
  if (isPlain(worker) && ours.some((each) => each !== undefined))
    throw badArgument('this has a field that is only for our client: /openapi.json marks those');
  return {
    ...rest,
    pair: { instance, shared, ttlMs },
    worker: worker ?? undefined,
    results: results.map(resultOf),
    limit,
    concurrency: concurrency ?? Math.max(1, limit + running.length),
    waitMs: waitMs ?? (limit === 0 ? 0 : WORK_WAIT_MS_MAX),
  };
}

function resultOf({
  logs,
  conditions,
  ...result
}: z.output<typeof workSchema>['results'][number]): EventResult {
  if (result.error !== undefined) return { ...result, error: shortened(result.error, ERROR_LENGTH_MAX) };
  if (logs === undefined && conditions === undefined) return result;
  const { identity: _, ...writes } = transactionOf({ logs, conditions });
  return { ...result, ...writes };
}

function jsonOf({ content, entries }: StoredWork): JsonText {
  const json = new JsonText().add('{"events":[');
  for (const [at, entry] of entries.entries()) (at === 0 ? json : json.add(',')).addLog(entry);
  return json.add(`],${JSON.stringify(content).slice(1)}`);
}
