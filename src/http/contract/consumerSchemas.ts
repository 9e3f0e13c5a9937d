/** The schemas of `GET /v1/consumers`, and of the changes below it. */
import { z } from 'zod';
import { WAITING_EVENTS_MAX } from '../../limits/consumers';
import { LISTED_EVENTS_MAX, SKIPPED_MAX } from '../../shared/consumers/recordLimits';
import { entrySchema } from './schemas';
import { objectLike } from './transactionSchemas';
import { indexSchema, nameSchema } from './workSchemas';

export const consumerQuerySchema = z.strictObject({
  name: z
    .string()
    .min(1, 'must not be empty')
    .optional()
    .describe(
      `only this consumer, with up to ${LISTED_EVENTS_MAX} each of its failing, paused and dead events`,
    ),
  after: z
    .string()
    .regex(/^\d{1,15}$/, 'must be an index')
    .transform(Number)
    .optional()
    .describe('with name: only the events after this index, for the next page'),
});

const time = z.int().describe('ms since 1970');
const event = {
  index: z.int(),
  key: z.string().nullable().describe('null if the event is trimmed, or beyond the token’s prefixes'),
};
const failingEvent = { ...event, attempts: z.int(), error: z.string() };
const BY_NAME = 'only with the parameter name';

const consumerSchema = z.object({
  name: z.string(),
  keyPrefix: z.string().nullable().describe('selects its events'),
  instance: z
    .string()
    .nullable()
    .describe('host:pid of the instance that has worked longest; null if none runs'),
  workers: z
    .array(
      z.object({
        instance: z.string(),
        events: z.int().nullable().describe('the number of events that it has; null if unknown'),
        isStandby: z.boolean().describe('it only waits to take over'),
      }),
    )
    .describe('its running instances, the oldest first'),
  waiting: z
    .int()
    .nullable()
    .describe(`its events that are due and not done, up to ${WAITING_EVENTS_MAX}; null if unknown`),
  hasMoreWaiting: z.boolean().describe('the count has ended at its limit'),
  oldest: z
    .object({ index: z.int(), key: z.string(), ageMs: z.number() })
    .nullable()
    .describe('the first waiting event, if one is known; its age counts from when it became due'),
  failingKeys: z.int(),
  pausedKeys: z.int().describe('the keys that wait for the end of a RetryLater'),
  allKeysUntil: time.nullable().describe('the end of a RetryLater that lets no call start, ms since 1970'),
  deadEvents: z.int(),
  pausedAt: time.nullable().describe('since when an operator has paused it, ms since 1970'),
  isAtLimit: z.boolean().describe('it takes no new events, as when the cluster’s records are full'),
  needed: z.int().nullable().describe('the first log that trims must keep'),
  isPassedByTrim: z.boolean().describe('a trim has removed logs that it needs'),
  holdsRetention: z
    .boolean()
    .describe(
      'retain.days or retain.logs would remove logs that it needs, and its minAgeMs is not the cause',
    ),
  fault: z.string().nullable().describe('why its records cannot be used'),
  problems: z.array(z.string()).describe('for people: each trouble, and what to do'),
  failing: z.array(z.object(failingEvent)).optional().describe(BY_NAME),
  paused: z
    .array(z.object({ ...event, until: time, allKeys: z.boolean() }))
    .optional()
    .describe(BY_NAME),
  dead: z
    .array(z.object({ ...failingEvent, diedAt: time, isRevived: z.boolean().describe('it runs again') }))
    .optional()
    .describe(BY_NAME),
});

export const consumerListSchema = z
  .object({
    consumers: z.array(consumerSchema),
    unlisted: z.int().describe('the number of consumers beyond the limit of the list'),
  })
  .describe('The consumers, as of their last saves.');

const named = objectLike('{"name":"…"}', { name: nameSchema }).describe('Names a consumer.');

/** The body of each change. */
export const changeSchemas = {
  retry: objectLike('{"name":"…"}, perhaps with "index" or "dead"', {
    name: nameSchema,
    index: indexSchema.optional().describe('runs only this dead event again'),
    dead: z.boolean('must be true or false').optional().describe('runs all dead events again'),
  })
    .refine(({ index, dead }) => index === undefined || dead !== true, 'must have only one of index and dead')
    .describe('Without index and dead, all pauses end.'),
  skip: objectLike('{"name":"…","index":17}, or with "all"', {
    name: nameSchema,
    index: indexSchema.optional().describe('drops this waiting or dead event'),
    all: z
      .enum(['failing', 'dead', 'trimmed'], 'must be "failing", "dead" or "trimmed"')
      .optional()
      .describe(`drops up to ${SKIPPED_MAX} failing or dead events, or accepts the loss of the trimmed ones`),
    only: z
      .array(z.int(), 'must be a list of indexes')
      .optional()
      .describe('limits failing and dead to these'),
  })
    .refine(
      ({ index, all }) => (index === undefined) !== (all === undefined),
      'must have either index or all',
    )
    .refine(
      ({ all, only }) => only === undefined || all === 'failing' || all === 'dead',
      'must have only with all: "failing" or "dead"',
    )
    .describe('The events to drop.'),
  reset: objectLike('{"name":"…","from":17}', {
    name: nameSchema,
    from: z.union([indexSchema, z.literal('end')], 'must be an index, or "end"'),
    id: z
      .string('must be a string')
      .regex(/^[\da-f]{16,64}$/, 'must be 16 to 64 random hex digits')
      .optional()
      .describe('new for each reset; a repeat with the same one changes nothing'),
  }).describe('Where a consumer begins anew.'),
  remove: named,
  pause: named,
  resume: named,
};

/** The answer to each change. */
export const changedSchemas = {
  retry: z
    .object({ failingKeys: z.int(), revived: z.int(), isRunning: z.boolean().describe('an instance runs') })
    .describe('How many failing keys and dead events are tried again.'),
  skip: z
    .object({
      skipped: z.array(z.int()),
      entry: entrySchema.nullable().describe('the event of index, if it is there and the token may read it'),
      lost: z.object({ from: z.int(), to: z.int() }).nullable().describe('the trimmed logs that it needed'),
    })
    .describe('The events that were dropped.'),
  reset: z.object({ from: z.int() }).describe('The first index of the consumer.'),
  remove: z.object({ removed: z.boolean() }).describe('Whether there was such a consumer.'),
  pause: z.object({ pausedAt: time }).describe('Since when the consumer is paused.'),
  resume: z.object({ wasPaused: z.boolean() }).describe('Whether the consumer was paused.'),
};
