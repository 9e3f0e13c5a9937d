import { etagOf } from '../answers/caching';
import type { HttpExchange } from '../answers/HttpExchange';
import { jsonAnswer } from '../answers/jsonAnswer';
import { JSON_TYPE, NDJSON_TYPE } from '../answers/mediaTypes';
import { StatusError } from '../answers/problemAnswer';
import type { DoorParts, Route } from '../contract/Route';
import {
  answerLineSchema,
  appendLineSchema,
  appendSchema,
  entrySchema,
  noQuerySchema,
  trimmedSchema,
  trimSchema,
} from '../contract/schemas';
import { NdjsonAppends } from './NdjsonAppends';
import { PUSH_HEADERS, pushNameOf, refuseIgnored, withoutRepeats } from '../requests/once';
import { mediaType, parseBody, readBody, requireJson } from '../requests/requestBody';

/** The media types under which clients send NDJSON. */
const NDJSON_TYPES = [NDJSON_TYPE, 'application/ndjson', 'application/jsonl'];

/** `POST /v1/log`: one log as JSON, or any number of logs as lines of JSON. */
export const appendRoute: Route = {
  method: 'post',
  path: '/v1/log',
  scope: 'append',
  summary:
    'Appends a log, answered when it is on the disks of a majority; or a log a line, answered a line each.',
  querySchema: noQuerySchema,
  headers: {
    'Mokka-Session':
      '16 hex digits of the caller’s own: with Mokka-Nonce, a push that is tried again is stored once',
    'Mokka-Nonce': 'whole number, higher for each push of a session',
    'Mokka-Since':
      'that of an earlier answer, the same for each try of a push: it is never stored twice, however late it comes',
    'Idempotency-Key': 'any text of its own for each push, in place of session and nonce',
    'Mokka-If-Last': 'store only behind the log with this index (0: as the first)',
    'Mokka-If-Key-Last':
      'store only if the log with this index is the last one of the key (0: there is none)',
  },
  body: { [JSON_TYPE]: appendSchema, [NDJSON_TYPE]: appendLineSchema },
  answers: {
    200: {
      description: 'A line for each line, in their order',
      content: { [NDJSON_TYPE]: answerLineSchema },
    },
    201: { description: 'It is committed', content: { [JSON_TYPE]: entrySchema } },
  },
  serve: append,
};

/** `POST /v1/trim`: removes the beginning of the log. */
export const trimRoute: Route = {
  method: 'post',
  path: '/v1/trim',
  scope: 'admin',
  summary: 'Forgets the logs up to an index, on every node, for ever. To ask again does no harm.',
  querySchema: noQuerySchema,
  body: { [JSON_TYPE]: trimSchema },
  answers: { 200: { description: 'This node has', content: { [JSON_TYPE]: trimmedSchema } } },
  serve: async (exchange, { node, bytes }) => {
    requireJson(exchange, 'a trim');
    const { index } = parseBody(await readBody(exchange, bytes), trimSchema);
    exchange.answer(jsonAnswer(200, await node.trim(index)));
  },
};

async function append(exchange: HttpExchange, parts: DoorParts): Promise<void> {
  const { node, bytes } = parts;
  const { headers } = exchange.incoming;
  refuseIgnored(exchange.incoming, exchange.query);
  const type = mediaType(headers['content-type']);
  if (NDJSON_TYPES.includes(type)) {
    refusePushHeaders(exchange);
    await new NdjsonAppends(exchange, parts).run();
    return;
  }
  requireJson(exchange, 'a log', `, or lines of them as ${NDJSON_TYPE}`);
  const { nonce, options } = pushNameOf(withoutRepeats(exchange.incoming));
  const { key, value } = parseBody(await readBody(exchange, bytes), appendSchema);
  const entry = await node.logApi.push(key, nonce === undefined ? { value } : { value, nonce }, options);
  exchange.answer(jsonAnswer(201, entry, { etag: etagOf(entry.hash), location: `/v1/log/${entry.index}` }));
}

/** Refuses headers that identify a push: with NDJSON they could be meant for one line only. */
function refusePushHeaders({ incoming: { headers } }: HttpExchange): void {
  const found = PUSH_HEADERS.find((name) => headers[name] !== undefined);
  if (found !== undefined)
    throw new StatusError(
      400,
      'BAD_ARGUMENT',
      `with NDJSON each line names its own push: session, nonce, since, ifLast and ifKeyLast stand in it, not in the header ${found}`,
    );
}
