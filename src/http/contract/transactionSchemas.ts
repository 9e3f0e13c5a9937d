/** The schemas of transactions, and of the check of their conditions. The node's core checks their limits. */
import { z } from 'zod';
import { TRANSACTION_BYTES_MAX, TRANSACTION_CONDITIONS_MAX, TRANSACTION_LOGS_MAX } from '../../shared/limits';
import {
  appendSchema,
  entrySchema,
  heldEntrySchema,
  identitySchema,
  lineSchemaOf,
  minimalEntrySchema,
  NAME_FIELDS,
} from './schemas';

const LOG_EXAMPLE = '{"key":"…","value":"…"}';
const CONDITION_EXAMPLE = '{"key":"…","ifIndex":17} or {"key":"…","ifNoLogAfter":17}';
const LIST_OF_LOGS = `must be a list of logs, such as ${LOG_EXAMPLE}`;
const PAIR_INDEX = 'must be the index of the pair, above 0: for a missing pair, send ifNoLogAfter';
const READ_INDEX = 'must be a whole number: the index as of which the key was read';

/** An object without other fields. */
export function objectLike<Shape extends z.ZodRawShape>(
  example: string,
  shape: Shape,
): z.ZodObject<Shape, z.core.$strict> {
  return z.strictObject(shape, {
    error: (issue) => {
      const fault =
        issue.code === 'unrecognized_keys'
          ? `cannot have the field ${issue.keys.join(', ')}`
          : 'must be a JSON object';
      return `${(issue.path ?? []).length === 0 ? 'this JSON ' : ''}${fault}: send ${example}`;
    },
  });
}

const logSchema = objectLike(
  `${LOG_EXAMPLE}, perhaps with "kv" and "ttlMs", and each condition in "conditions"`,
  {
    ...appendSchema.shape,
    value: appendSchema.shape.value.optional().describe('only a delete may omit it'),
  },
)
  .refine(({ value, kv }) => value !== undefined || kv === 'delete', {
    path: ['value'],
    error: `is missing: send ${LOG_EXAMPLE}`,
  })
  .refine(({ ttlMs, kv }) => ttlMs === undefined || kv === 'put', {
    path: ['ttlMs'],
    error: 'is only for a put: send "kv":"put", or leave it out',
  });

const conditionSchema = objectLike(CONDITION_EXAMPLE, {
  key: z.string(`must be a string: send ${CONDITION_EXAMPLE}`),
  ifIndex: z.int(PAIR_INDEX).min(1, PAIR_INDEX).optional().describe('the key’s pair has this index'),
  ifNoLogAfter: z
    .int(READ_INDEX)
    .min(0, READ_INDEX)
    .optional()
    .describe('the key has no log after this index, and the log is not trimmed past it'),
})
  .refine(
    ({ ifIndex, ifNoLogAfter }) => (ifIndex === undefined) !== (ifNoLogAfter === undefined),
    'must have either ifIndex or ifNoLogAfter',
  )
  .describe('A key with either ifIndex or ifNoLogAfter.');

const conditions = z
  .array(conditionSchema, `must be a list of conditions, such as ${CONDITION_EXAMPLE}`)
  .describe(`at most ${TRANSACTION_CONDITIONS_MAX}`);

const identity = identitySchema
  .optional()
  .describe('the identity of the cluster that was read; any other answers POSITION_FOREIGN');

const TRANSACTION_FIELDS = {
  logs: z
    .array(logSchema, `${LIST_OF_LOGS}; to check conditions alone, use POST /v1/read`)
    .min(1, 'must not be empty: to check conditions alone, use POST /v1/read')
    .describe(`at most ${TRANSACTION_LOGS_MAX}`),
  conditions: conditions.optional(),
  identity,
};

const TRANSACTION_EXAMPLE = '{"logs":[…],"conditions":[…]}';

export const transactionSchema = objectLike(TRANSACTION_EXAMPLE, TRANSACTION_FIELDS).describe(
  `Logs that are stored with consecutive indexes if all conditions hold, and otherwise not at all. All keys and values together have at most ${TRANSACTION_BYTES_MAX} bytes of UTF-8.`,
);

export const transactionLineSchema = objectLike(TRANSACTION_EXAMPLE, {
  ...TRANSACTION_FIELDS,
  ...NAME_FIELDS,
}).describe('One line of NDJSON: a transaction, with its name.');

/** The argument of the command `transaction`. Without logs the command only checks the conditions. */
export const commandTransactionSchema = objectLike(TRANSACTION_EXAMPLE, {
  ...transactionLineSchema.shape,
  logs: z.array(logSchema, LIST_OF_LOGS).optional(),
}).refine(
  ({ logs = [], conditions }) => logs.length > 0 || conditions !== undefined,
  `there are neither logs nor conditions: send ${TRANSACTION_EXAMPLE}`,
);

export const checkSchema = objectLike('{"conditions":[…]}', { conditions, identity }).describe(
  'Conditions that must all hold at one moment.',
);

export const checkedSchema = z
  .object({ index: z.int().min(0).describe('all conditions held after the log with this index') })
  .describe('The result of a check.');

function logsOf(entry: z.ZodType): z.ZodType {
  return z.object({ logs: z.array(entry) }).describe('The committed logs of a transaction, in order.');
}

export const committedSchema = logsOf(entrySchema);
export const minimalCommittedSchema = logsOf(minimalEntrySchema);
export const committedLineSchema = lineSchemaOf('transaction', committedSchema);
export const minimalCommittedLineSchema = lineSchemaOf('transaction', logsOf(heldEntrySchema));
