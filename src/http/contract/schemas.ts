import { z } from 'zod';
import { conversionAdvice } from '../../shared/conversionAdvice';
import { IDENTITY } from '../../shared/contract';
import {
  PAGE_LOGS_DEFAULT,
  PAGE_WAIT_S_MAX,
  TTL_MS_MAX,
  TTL_MS_MIN,
  KEY_BYTES_MAX,
  PAGE_LOGS_MAX,
} from '../../shared/limits';
import { memberAddressSchema } from '../../config/members/memberAddress';
import { VALUE_BYTES_MAX } from '../../limits/log';
import { MEMBER_NUMBER_MAX } from '../../limits/config';

/**
 * The schemas of requests and answers. Requests are checked with them, and the OpenAPI document contains all
 * of them. Requests are strict objects, so that a misspelt field is refused. Answers are open objects: a
 * later version may add fields, which clients must ignore.
 */

const index = z.int().min(1).describe('a log’s index: 1, 2, 3, … without gaps');

const prefixes = z.array(z.string()).optional();

const refused = z
  .boolean()
  .optional()
  .describe(
    'with UNKNOWN_OUTCOME: this try was refused, but an earlier one may still be stored; a retry will not tell',
  );

const unknownFields = z
  .array(z.string())
  .optional()
  .describe('with BAD_ARGUMENT: the first fields, parameters or headers that the node does not know');

/** Both are optional, because a node of 0.8.0 sends neither. */
const OUTCOME = {
  outcome: z
    .enum(['none', 'unknown'])
    .optional()
    .describe('none: nothing of this request was done; unknown: it may have been done, whole or in part'),
  parts: z
    .object({ cause: z.string(), outcome: z.string(), advice: z.string().optional() })
    .optional()
    .describe('if the message states an outcome: its parts, for a program that words its own message'),
};

const pairWrite = z.enum(['put', 'delete'], 'must be put or delete').optional();

const TTL_RANGE = `must be a whole number of ms, from ${TTL_MS_MIN} to ${TTL_MS_MAX} (ten years): leave it out for a pair that stays`;

const newTtl = z
  .int(TTL_RANGE)
  .min(TTL_MS_MIN, TTL_RANGE)
  .max(TTL_MS_MAX, TTL_RANGE)
  .optional()
  .describe('only for a put: the pair expires after this time, ms');

export const entrySchema = z
  .object({
    index,
    term: z.int().min(1).describe('the term of the leader that made it'),
    hash: z.string().length(64).describe('covers this log and all before it; hex digits'),
    createdAt: z.int().describe('when the leader created it, in ms since 1970'),
    log: z.object({
      key: z.string(),
      value: z.object({
        value: z.string(),
        nonce: z.number().describe('the nonce of the append that stored this log'),
      }),
    }),
    kv: pairWrite.describe('only if the log puts or deletes the pair of its key'),
    ttlMs: z.int().optional().describe('only in the put of a pair that expires: its TTL, ms'),
    expired: z
      .literal(true)
      .optional()
      .describe('only in a delete that the leader made when the TTL of the pair had passed'),
    erased: z
      .literal(true)
      .optional()
      .describe('only if the value is erased: it is then empty, and a put has lost kv and ttlMs'),
    transaction: z
      .object({ first: index, last: index })
      .optional()
      .describe('only in a log of a transaction: the indexes of its first and last log'),
  })
  .describe('A committed log. Only an erasure changes it.');

export const minimalEntrySchema = entrySchema
  .partial({ log: true })
  .describe('A committed log. With Prefer: return=minimal it has no `log`.');

/**
 * An entry in a response that was held until the end of its request's body. If the log was trimmed meanwhile,
 * only its index is left.
 */
export const heldEntrySchema = entrySchema.partial().required({ index: true });

export const identitySchema = z.string().regex(IDENTITY, 'must be 32 hex digits, as in /v1/info');

export const pageSchema = z
  .object({
    logs: z.array(entrySchema),
    next: index.describe(
      'the `from` of the next page; with key or keyPrefix it skips the logs of other keys',
    ),
    upToDate: z
      .boolean()
      .optional()
      .describe(
        'true: a quorum confirmed that there were no more logs; false: there are more; absent on a full page',
      ),
  })
  .describe('A page of logs, in order: at most `limit` logs, and at most 1 MiB.');

export const streamLineSchema = z
  .union([entrySchema, z.object({ next: index.describe('the index to continue from') })])
  .describe(
    'A log. With key or keyPrefix, a line may instead be a position, sent after logs of other keys were skipped.',
  );

export const historySchema = z
  .object({
    logs: z.array(entrySchema),
    next: index.nullable().describe('the `before` of the next page; null: there are no more'),
    floor: index
      .optional()
      .describe(
        'only if the log is trimmed: index of the last trimmed log; the key may have had earlier logs',
      ),
  })
  .describe('Logs of a key, the latest first: at most `limit` logs, and at most 1 MiB.');

export const pairSchema = z
  .object({
    key: z.string(),
    value: z.string(),
    index: index.describe('index of the last put, which may be trimmed'),
    createdAt: z.int().describe('when the leader created that put, in ms since 1970'),
    ttlMs: z.int().optional().describe('only if the pair expires: the TTL that its put gave it, ms'),
  })
  .describe('A key with the value of its last put. No trim removes it.');

export const pairPageSchema = z
  .object({
    pairs: z.array(pairSchema),
    next: z.string().nullable().describe('the `after` of the next page; null: there are no more'),
    index: z.int().min(0).describe('the page shows the pairs as they were after the log with this index'),
  })
  .describe('Pairs, sorted by the UTF-8 bytes of their keys: at most `limit` pairs, and at most 1 MiB.');

export const pairKeysSchema = z
  .strictObject({
    keys: z
      .array(z.string('must be a string'), 'must be a list of strings: send {"keys":["a","b"]}')
      .max(PAGE_LOGS_MAX, `must have at most ${PAGE_LOGS_MAX} keys: send several requests`),
  })
  .describe('The keys whose pairs are read.');

export const pairResultsSchema = z
  .object({
    results: z
      .array(
        z.union([
          pairSchema,
          z.null(),
          z.object({ error: z.object({ code: z.string(), message: z.string() }) }),
        ]),
      )
      .describe('for each key, in their order: its pair, null if it has none, or why the key is refused'),
    next: z
      .int()
      .min(1)
      .nullable()
      .describe(
        'the position, from 0, of the first key that was not read: send the rest again; null: all were read',
      ),
    index: z.int().min(0).describe('the results show the pairs as they were after the log with this index'),
  })
  .describe('The pairs of the first keys: at most 1 MiB, but at least one result.');

export const trimSchema = z
  .strictObject({
    index: z.int().min(1).describe('index of the last log to remove'),
    force: z.boolean().optional().describe('also remove logs that a consumer still needs'),
  })
  .describe('How far to trim the log.');

export const trimmedSchema = z
  .object({
    floor: z.int().min(1).describe('index of the last trimmed log'),
    passed: z
      .object({
        count: z.int(),
        names: z.array(z.string()).describe('at most ten, beginning with the one that is furthest back'),
        needed: z.int().describe('index of the first log that one of them needs'),
      })
      .nullable()
      .optional()
      .describe('only if consumers need logs up to the given index; null: the node could not read them'),
  })
  .describe('The result of a trim. The log now begins at floor + 1.');

export const eraseSchema = z
  .strictObject({
    key: z.string().optional().describe('erase the logs of this key, except the put of its present pair'),
    keyPrefix: z.string().optional().describe('instead of key: erase the logs whose keys begin with this'),
    to: z.int().min(0).optional().describe('index of the last log to cover; by default the last log'),
  })
  .describe('Whose values to erase. A prefix must not be empty, and must have no present pair.');

const erasing = z
  .enum(['working', 'blocked', 'unreachable'])
  .describe('why it is not done with an erasure; the info of a blocked member says more');

export const erasedSchema = z
  .object({
    to: z.int().min(0).describe('the erasure covers the logs up to this index'),
    notDone: z
      .array(z.object({ node: z.int(), state: erasing }))
      .describe('the members whose files may still have the values; each goes on by itself'),
  })
  .describe('The state of an erasure.');

function logText(name: 'key' | 'value', example = '{"key":"…","value":"…"}'): z.ZodString {
  return z.string({
    error: ({ input }) => {
      if (input === undefined) return `is missing: send ${example}`;
      const advice = name === 'value' ? conversionAdvice(input) : null;
      return advice === null ? 'must be a string: put it in double quotes' : `must be a string, ${advice}`;
    },
  });
}

export const appendSchema = z
  .strictObject({
    key: logText('key').describe(`1 to ${KEY_BYTES_MAX} bytes of UTF-8`),
    value: logText('value').describe(`at most ${VALUE_BYTES_MAX} bytes of UTF-8`),
    kv: pairWrite.describe(
      'the log puts or deletes the pair of its key; the value of a delete must be empty',
    ),
    ttlMs: newTtl,
  })
  .describe('A log to append.');

export const putSchema = z
  .strictObject({
    value: logText('value', '{"value":"…"}').describe(`at most ${VALUE_BYTES_MAX} bytes of UTF-8`),
    ttlMs: newTtl,
  })
  .describe('The new value of a pair.');

/** The fields of an NDJSON line that identify its append or transaction for retries. */
export const NAME_FIELDS = {
  idempotencyKey: z
    .string()
    .refine((key) => key.isWellFormed(), 'has half a surrogate pair, which UTF-8 cannot encode')
    .optional()
    .describe('same as the header Idempotency-Key'),
  session: z.string().optional().describe('16 hex digits; same as the header Mokka-Session'),
  nonce: z.int().min(0).optional().describe('same as the header Mokka-Nonce'),
  since: z.string().optional().describe('same as the header Mokka-Since'),
};

export const appendLineSchema = appendSchema
  .extend({
    ...NAME_FIELDS,
    ifLast: z.int().min(0).optional().describe('same as the header Mokka-If-Last'),
    ifKeyLast: z.int().min(0).optional().describe('same as the header Mokka-If-Key-Last'),
    ifIndex: z.int().min(0).optional().describe('same as the header Mokka-If-Index'),
    identity: identitySchema.optional().describe('same as the header Mokka-If-Identity'),
  })
  .describe('One line of NDJSON: a log to append, with its options.');

/** The fields of an error that describe a transaction's failed condition. */
const UNMET_CONDITION = {
  condition: z
    .int()
    .optional()
    .describe('with CONDITION_FAILED of a transaction: the position of the failed condition, from 0'),
  key: z.string().optional().describe('the key of that condition'),
  final: z
    .boolean()
    .optional()
    .describe(
      'true: the log has reached the index of each condition, so no try with this Idempotency-Key, or session and nonce, is ever stored. Without such a name, an earlier request may be stored',
    ),
};

export function lineSchemaOf(command: 'add_log' | 'transaction', result: z.ZodType): z.ZodType {
  return z
    .union([
      z.object({
        command: z.literal(command),
        ok: z.literal(true),
        result,
        since: z
          .string()
          .optional()
          .describe('only if the line named a session; same as the header Mokka-Since'),
      }),
      z.object({
        command: z.literal(command),
        ok: z.literal(false),
        error: z.object({
          code: z.string(),
          message: z.string(),
          lastIndex: z.int().optional().describe('with CONDITION_FAILED'),
          floor: z.int().optional().describe('with TRIMMED'),
          prefixes: prefixes.describe('with FORBIDDEN'),
          refused,
          unknownFields,
          ...OUTCOME,
          ...(command === 'transaction' && UNMET_CONDITION),
        }),
      }),
    ])
    .describe('The result of one line. Results are in the order of the lines.');
}

export const answerLineSchema = lineSchemaOf('add_log', entrySchema);
export const minimalLineSchema = lineSchemaOf('add_log', heldEntrySchema);

const level = z
  .int()
  .optional()
  .describe('the cluster’s level: 0 until it first uses a feature that earlier releases do not know');

/** The software that a member runs. `info` and `status` have these fields for each member. */
const program = {
  version: z
    .string()
    .nullable()
    .optional()
    .describe('the release that it ran at the last contact; null: no contact since this node started'),
};

const peerSchema = z.object({
  node: z.int(),
  address: z.string(),
  connected: z.boolean(),
  reason: z.string().optional(),
  matchIndex: z.int().optional().describe('on the leader: index of the last log that it is known to hold'),
  ...program,
});

export const infoSchema = z.object({
  index: z.int().describe('index of the last log that this node holds; 0: none'),
  hash: z.string(),
  term: z.int(),
  createdAt: z.int(),
  committedIndex: z.int().describe('index of the last log that this node knows to be committed'),
  floor: z.int().describe('index of the last trimmed log; 0: the log was never trimmed'),
  erasedTo: z.int().optional().describe('index of the last log before the latest erasure; absent: none'),
  node: z.int().describe('this node’s number'),
  state: z.enum(['leader', 'follower', 'candidate']),
  leader: z.int().nullable().describe('the leader’s number; null: none is known'),
  currentTerm: z.int(),
  membership: z.enum(['voter', 'rejoining', 'none']),
  identity: z
    .string()
    .nullable()
    .optional()
    .describe(
      'identifies the cluster, 32 hex digits; it changes after a restore, or if all data were removed; null: not known yet',
    ),
  level,
  pairs: z.int().optional().describe('the number of pairs; absent until the first put or delete'),
  pairBytes: z.int().optional().describe('the bytes of their keys and values'),
  peers: z.array(peerSchema),
  problem: z
    .string()
    .nullable()
    .describe('why nothing can be committed, or what this node lacks; null: all is well'),
  diskHangs: z
    .boolean()
    .optional()
    .describe('true while a sync of this node has not ended for 2 s; else absent'),
  prefixes: prefixes.describe(
    'only for a token with prefixes: it may use the keys that begin with one of these',
  ),
  ...program,
});

const lag = {
  behind: z.int().nullable().describe('how many entries it is behind the leader; null: unknown'),
  loadsPairs: z.boolean().optional().describe('true while it loads its pairs after its start; else absent'),
};

export const statusSchema = z.object({
  members: z.array(
    z.object({
      node: z.int(),
      address: z.string(),
      role: z.enum(['leader', 'follower', 'candidate', 'unknown']),
      reachable: z.boolean(),
      reason: z.string().optional(),
      ...lag,
      erasing: erasing.optional(),
      clockOffset: z.number().nullable().describe('its clock minus this node’s, in ms'),
      http: z.string().nullable().describe('the address of its HTTP server, if the configuration has it'),
      ...program,
    }),
  ),
  level,
  consumerProblem: z.string().optional().describe('a sentence about the consumers that have trouble'),
});

export const livenessSchema = z.object({ status: z.enum(['live', 'not live']) });

export const readinessSchema = z.object({
  status: z.enum(['ready', 'not ready']),
  checks: z
    .array(z.object({ name: z.string(), ok: z.boolean() }))
    .optional()
    .describe('with ?verbose'),
  problem: z.string().nullable().optional().describe('with ?verbose'),
});

export const problemSchema = z
  .object({
    type: z.string(),
    title: z.string(),
    status: z.int(),
    detail: z.string().describe('what happened'),
    code: z.string().describe('a stable error code, the same as in the commands and the client'),
    advice: z.string().describe('what to do'),
    lastIndex: z
      .int()
      .optional()
      .describe('with CONDITION_FAILED: index of the last log, of the key’s last log, or of the pair'),
    floor: z.int().optional().describe('with TRIMMED: index of the last trimmed log'),
    prefixes: prefixes.describe(
      'with FORBIDDEN, if the request is beyond the prefixes of its token: those prefixes',
    ),
    index: z.int().optional().describe('with FORBIDDEN for a log that was read by its index: that index'),
    createdAt: z.int().optional().describe('with FORBIDDEN for such a log: its time, ms since 1970'),
    refused,
    unknownFields,
    ...OUTCOME,
    ...UNMET_CONDITION,
  })
  .describe('An error (RFC 9457).');

/** The OpenAPI document. Its own standard describes its fields. */
export const documentSchema = z.object({
  openapi: z.string(),
  info: z.object({ title: z.string(), version: z.string() }),
  paths: z.object({}),
});

/** Up to 16 digits. Some numbers of 16 digits are not safe integers. */
const WHOLE_NUMBER = /^(0|[1-9]\d{0,15})$/;

/** Whether a text is a whole number from 0 to 2^53 - 1. */
export function isWholeNumber(text: string): boolean {
  return WHOLE_NUMBER.test(text) && Number.isSafeInteger(Number(text));
}

/** A whole number in a query or path. */
export function numberIn(min: number, max: number): z.ZodType<number, string> {
  const allowed = `must be a whole number from ${min} to ${max === Number.MAX_SAFE_INTEGER ? '2^53 - 1' : max}`;
  return z
    .string()
    .regex(WHOLE_NUMBER, allowed)
    .transform(Number)
    .refine((value) => value >= min && value <= max, allowed)
    .meta({ type: 'integer', minimum: min, ...(max === Number.MAX_SAFE_INTEGER ? {} : { maximum: max }) });
}

const indexText = numberIn(1, Number.MAX_SAFE_INTEGER);

const limitOf = (items: string) =>
  numberIn(1, PAGE_LOGS_MAX)
    .optional()
    .describe(`the maximum number of ${items}; ${PAGE_LOGS_DEFAULT} by default`);

export const entryPathSchema = z.strictObject({ index: indexText });

export const keyPathSchema = z.strictObject({
  key: z.string().describe('percent-encoded UTF-8; write a / as %2F'),
});

export const keyQuerySchema = z.strictObject({ key: z.string().min(1).describe('percent-encoded UTF-8') });

export const pairPathSchema = z.strictObject({
  key: z.string().describe('percent-encoded UTF-8; a / may stay as it is'),
});

/**
 * The error message for a query with `prefix` instead of `keyPrefix`. The shell's option is called `prefix`,
 * so people guess that name.
 */
const ADVISES_KEY_PREFIX = {
  error: (issue: z.core.$ZodRawIssue) =>
    issue.code === 'unrecognized_keys' && issue.keys.includes('prefix')
      ? 'prefix is no parameter: write keyPrefix'
      : undefined,
};

export const pairQuerySchema = z.strictObject(
  {
    key: z
      .string()
      .min(1, 'must not be empty')
      .optional()
      .describe('only the pair of this key; use it alone'),
    keyPrefix: z.string().optional().describe('only the pairs whose keys begin with this text'),
    after: z.string().optional().describe('only the pairs whose keys come after this one'),
    limit: limitOf('pairs'),
  },
  ADVISES_KEY_PREFIX,
);

export const historyQuerySchema = z.strictObject({
  limit: limitOf('logs'),
  before: indexText.optional().describe('only logs before the one with this index'),
});

export const readQuerySchema = z.strictObject(
  {
    from: indexText.optional().describe('index of the first log; 1 by default. It need not exist yet'),
    limit: limitOf('logs'),
    key: z.string().optional().describe('only the logs of this key; they are looked up in an index'),
    keyPrefix: z
      .string()
      .optional()
      .describe('only the logs whose keys begin with this text; they are looked up in an index'),
    wait: numberIn(0, PAGE_WAIT_S_MAX)
      .optional()
      .describe('seconds to wait if there is no log yet; 503 if none arrives and no leader can confirm that'),
    follow: z
      .enum(['sse', 'ndjson'], 'must be sse or ndjson')
      .optional()
      .describe('stream the existing logs and then new ones, until the connection is closed'),
    identity: identitySchema
      .optional()
      .describe(
        'the identity (see /v1/info) of the cluster that the earlier logs were read from; 409 POSITION_FOREIGN if this cluster has another',
      ),
  },
  ADVISES_KEY_PREFIX,
);

export const readyQuerySchema = z.strictObject({
  verbose: z.string().optional().describe('lists the checks'),
  quorum: z.string().optional().describe('check only that a quorum confirms now that this node has all logs'),
});

export const documentQuerySchema = z.strictObject({
  return: z
    .literal('minimal')
    .optional()
    .describe('the document for a caller that sends Prefer: return=minimal'),
});

export const noQuerySchema = z.strictObject({});

export const memberPathSchema = z.strictObject({ node: numberIn(0, MEMBER_NUMBER_MAX) });

export const newMemberSchema = z
  .strictObject({ address: memberAddressSchema.describe('tcp://HOST:PORT/KEY, KEY as gen-keys prints it') })
  .describe('The node that becomes a member.');

export const membersSchema = z
  .object({
    members: z.array(
      z.object({
        node: z.int().describe('the member’s number, which is never used again'),
        address: z.string(),
        role: z
          .enum(['voter', 'learner', 'leaving'])
          .describe(
            'a learner receives the log, and becomes a voter by itself; one that is leaving will be removed',
          ),
        replaces: z
          .int()
          .nullable()
          .describe('the number of the member that this learner replaces; null: none, or it has left'),
        leads: z.boolean(),
        reachable: z.boolean(),
        ...lag,
        ...program,
      }),
    ),
    version: z.int().describe('counts the changes since the cluster was founded'),
    waitsFor: z
      .string()
      .nullable()
      .describe(
        'what the change in progress waits for, or that the list may be old, because the node knows no leader; null: no change is in progress',
      ),
    founders: z
      .object({
        size: z.int(),
        fingerprint: z.string().describe('a hash of their public keys, 64 hex digits'),
      })
      .describe('The founding members, which identify the cluster permanently.'),
  })
  .describe('The members of the cluster.');
