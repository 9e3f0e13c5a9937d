/** The schemas of `GET /v1/consumers`. */
import { z } from 'zod';
import { WAITING_EVENTS_MAX } from '../../limits/consumers';

export const consumerQuerySchema = z.strictObject({
  name: z
    .string()
    .min(1, 'must not be empty')
    .optional()
    .describe('only this consumer, with its failing events'),
});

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
  isAtLimit: z.boolean().describe('it takes no new events, because too many keys are failing or unfinished'),
  needed: z.int().nullable().describe('the first log that trims must keep'),
  isPassedByTrim: z.boolean().describe('a trim has removed logs that it needs'),
  holdsRetention: z
    .boolean()
    .describe(
      'retain.days or retain.logs would remove logs that it needs, and its minAgeMs is not the cause',
    ),
  fault: z.string().nullable().describe('why its records cannot be used'),
  problems: z.array(z.string()).describe('for people: each trouble, and what to do'),
  failing: z
    .array(z.object({ index: z.int(), key: z.string().nullable(), attempts: z.int(), error: z.string() }))
    .optional()
    .describe('only with the parameter name; a key is null if it is trimmed, or beyond the token’s prefixes'),
});

export const consumerListSchema = z
  .object({
    consumers: z.array(consumerSchema),
    unlisted: z.int().describe('the number of consumers beyond the limit of the list'),
  })
  .describe('The consumers, as of their last saves.');
