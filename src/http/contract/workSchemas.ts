/** The schemas of `POST /v1/work`, and of `GET /v1/work`. */
import { z } from 'zod';
import { WORK_WAIT_MS_MAX } from '../../limits/work';
import {
  BEHIND_KEYS_MAX,
  INSTANCE_LENGTH_MAX,
  NAME_LENGTH_MAX,
  RECORD_NUMBER_MAX,
} from '../../shared/consumers/recordLimits';
import { isName, isReserved, RESERVED_PREFIX } from '../../shared/consumers/records';
import { AHEAD_EVENTS_MAX, BATCH_EVENTS_MAX, RETRY_MS, WORKER_TTL_MS } from '../../shared/consumers/work';
import { KEY_BYTES_MAX, RENEWABLE_MS_MAX, TTL_MS_MIN } from '../../shared/limits';
import { entrySchema, identitySchema } from './schemas';
import { objectLike, transactionSchema } from './transactionSchemas';

export const WORK_EXAMPLE = '{"name":"…","keyPrefix":"…"}, and later also the worker of the last answer';
const RESULT_EXAMPLE = '{"index":17}, perhaps with "error", "retryInMs", or "logs" and "conditions"';
const OURS = 'only for our client: docs/consumer-design.md';

function between(min: number, max: number, what = 'a whole number'): z.ZodInt {
  const fault = `must be ${what} from ${min} to ${max}`;
  return z.int(fault).min(min, fault).max(max, fault);
}

export const indexSchema = between(1, RECORD_NUMBER_MAX, 'an index');
const indexes = z.array(indexSchema, 'must be a list of indexes');
const ttlMs = between(TTL_MS_MIN, RENEWABLE_MS_MAX);
const flag = z.boolean('must be true or false');

export const nameSchema = z
  .string('must be a string')
  .refine(isName, `must have 1 to ${NAME_LENGTH_MAX} characters, and no # or control character`);

const ticketSchema = objectLike('it as the last answer has it', {
  id: z.string().regex(/^\w{1,64}$/),
  index: indexSchema,
  identity: identitySchema,
  generation: z.string().max(64),
  epoch: between(0, RECORD_NUMBER_MAX),
  number: between(1, RECORD_NUMBER_MAX),
  heard: between(0, RECORD_NUMBER_MAX).optional(),
  ttlMs: ttlMs.optional(),
});

const resultSchema = objectLike(RESULT_EXAMPLE, {
  index: indexSchema,
  error: z.string('must be a string').optional().describe('the event has failed, and is tried again'),
  giveUp: flag.optional().describe('with error: the event is dead, and its key goes on'),
  retryInMs: between(0, RECORD_NUMBER_MAX)
    .optional()
    .describe('the event comes again then, which is no failure'),
  allKeys: flag.optional().describe('with retryInMs: no event is handed out until then'),
  logs: z
    .array(transactionSchema.shape.logs.element)
    .optional()
    .describe('writes that are stored exactly once'),
  conditions: transactionSchema.shape.conditions.describe('if one fails, the event comes again'),
})
  .refine(
    ({ error, retryInMs, logs, conditions }) =>
      [error, retryInMs, logs ?? conditions].filter((each) => each !== undefined).length <= 1,
    'must have only one of error, retryInMs and logs',
  )
  .refine(
    ({ allKeys, retryInMs }) => allKeys !== true || retryInMs !== undefined,
    'must have retryInMs with allKeys',
  )
  .refine(({ giveUp, error }) => giveUp !== true || error !== undefined, 'must have error with giveUp')
  .refine(
    ({ logs = [] }) => !logs.some(({ key }) => isReserved(key)),
    `must have no log under ${RESERVED_PREFIX}`,
  );

const pause = between(1, 2 ** 31 - 1);

export const workSchema = objectLike(WORK_EXAMPLE, {
  name: nameSchema,
  keyPrefix: z
    .string('must be a string')
    .refine(
      (text) => text.isWellFormed() && Buffer.byteLength(text) <= KEY_BYTES_MAX,
      `must be UTF-8 of up to ${KEY_BYTES_MAX} bytes`,
    )
    .refine((text) => !isReserved(text), `must not begin with ${RESERVED_PREFIX}`)
    .default('')
    .describe('selects the events; a consumer keeps it for ever'),
  order: z.enum(['key', 'log'], 'must be "key" or "log"').default('key').describe('a consumer keeps it too'),
  from: z
    .union([indexSchema, z.enum(['first', 'end'])], 'must be an index, "first" or "end"')
    .optional()
    .describe('where a new consumer begins; at the first log by default'),
  shared: flag.default(true).describe('with false, this worker works alone, or waits to take over'),
  instance: z
    .string('must be a string')
    .max(INSTANCE_LENGTH_MAX)
    .default('over HTTP')
    .describe('names this worker for people'),
  ttlMs: ttlMs
    .default(WORKER_TTL_MS)
    .describe('its events go to others if it sends no request for this long'),
  minAgeMs: between(0, RECORD_NUMBER_MAX)
    .optional()
    .describe('an event is handed out once it is this old; without it, the consumer keeps its value'),
  retryMs: z
    .tuple([pause, pause], 'must be [first, longest], in ms')
    .refine(([first, longest]) => first <= longest, 'must be [first, longest], in ms')
    .optional()
    .describe(
      `the first and the longest pause of a failing event; the other workers’, or ${RETRY_MS.join(' and ')}`,
    ),
  maxAttempts: between(1, RECORD_NUMBER_MAX).optional().describe('an event is dead after this many failures'),
  worker: ticketSchema.nullish().describe('that field of the last answer; none at first'),
  results: z.array(resultSchema, `must be a list of results, such as ${RESULT_EXAMPLE}`).default([]),
  running: indexes
    .default([])
    .describe('the events that it still runs; all others without a result are given back'),
  limit: between(0, BEHIND_KEYS_MAX)
    .default(1)
    .describe('the most events in the answer, each of another key'),
  waitMs: between(0, WORK_WAIT_MS_MAX)
    .optional()
    .describe('how long to wait for an event: a third of ttlMs at most'),
  stop: flag.default(false).describe('the last request: it gets no events, and the results are saved'),
  concurrency: between(1, BEHIND_KEYS_MAX).optional().describe(OURS),
  done: indexes.default([]).describe(OURS),
  unsaved: z.string().optional().describe(OURS),
  outlived: indexSchema.optional().describe(OURS),
  isContended: flag.optional().describe(OURS),
  finishedBefore: indexSchema.optional().describe(OURS),
  batch: between(1, BATCH_EVENTS_MAX).optional().describe(OURS),
  ahead: between(0, AHEAD_EVENTS_MAX).default(0).describe(OURS),
  alone: z.enum(['no', 'soon', 'now']).optional().describe(OURS),
}).describe('The results of a worker, and its request for more events.');

export const workAnswerSchema = z
  .object({
    worker: z.object(ticketSchema.shape).describe('send it with the next request, and with its retries'),
    events: z.array(entrySchema),
    attempts: z.array(z.int()).describe('for each event: 1, and one more for each failure'),
    abort: z.array(z.int()).describe('running events that are no longer this worker’s, as after a skip'),
    notices: z
      .array(
        z.object({
          code: z.string(),
          message: z.string(),
          floor: z.int().optional(),
          index: z.int().optional(),
          attempts: z.int().optional(),
        }),
      )
      .describe('for people: trouble of the consumer, and writes that were refused'),
    control: z.int().describe(OURS),
    savedTo: z.int().describe(OURS),
    alone: z.enum(['soon', 'now']).optional().describe(OURS),
    revived: z.record(z.string(), z.int()).optional().describe(OURS),
    isPaused: z.boolean().optional().describe(OURS),
    finishedBefore: z.int().optional().describe(OURS),
  })
  .describe('The next events of a worker.');

export const reachedQuerySchema = z.strictObject({ name: nameSchema });

export const reachedSchema = z
  .object({
    reached: z
      .object({
        needed: z.int().describe('all events before this index are done'),
        next: z.int().describe('no event from this index on has been read'),
      })
      .nullable()
      .describe('null if there is no such consumer'),
  })
  .describe('How far a consumer is, also by the results that are not saved yet.');
