/** The schemas of a renewal. The node's core checks its limits. */
import { z } from 'zod';
import { RENEWABLE_MS_MAX, RENEWED_PAIRS_MAX } from '../../shared/limits';
import { identitySchema } from './schemas';
import { objectLike } from './transactionSchemas';

const PAIR_EXAMPLE = '{"key":"…","index":17}';
const PAIR_INDEX = 'must be the index of the pair, above 0';

export const RENEWAL_EXAMPLE = `{"pairs":[${PAIR_EXAMPLE}]}`;

const pairSchema = objectLike(PAIR_EXAMPLE, {
  key: z.string(`must be a string: send ${PAIR_EXAMPLE}`),
  index: z.int(PAIR_INDEX).min(1, PAIR_INDEX).describe('index of the put'),
});

export const renewalSchema = objectLike(RENEWAL_EXAMPLE, {
  pairs: z
    .array(pairSchema, `must be a list of pairs: send ${RENEWAL_EXAMPLE}`)
    .describe(`at most ${RENEWED_PAIRS_MAX}`),
  identity: identitySchema
    .optional()
    .describe('the identity of the cluster that has stored the puts; any other answers POSITION_FOREIGN'),
}).describe('Pairs whose ttlMs is to begin again.');

export const renewedSchema = z
  .object({
    results: z
      .array(z.enum(['renewed', 'changed', 'unrenewable']))
      .describe(
        `for each pair, in their order. renewed: it does not expire within its ttlMs from the sending of the request. changed: the key has no pair with this index. unrenewable: the pair has no ttlMs, or one above ${RENEWABLE_MS_MAX}`,
      ),
  })
  .describe('The result of a renewal.');
