import { wrongType } from '../arguments/checkArguments';
import type { KeepHoldingOptions, Lock, Pairs } from '../pairContract';
import { KEEP_HOLDING, type PairClient } from '../pairs/PairClient';

/**
 * Runs `work` under a lock. After a loss of the lock it awaits the work, holds again, and runs the work anew.
 * The option `signal` stops it, and so does `log.close()`: it awaits the work, and only then releases. It
 * resolves after a stop, or when the work returns while the lock is held. See docs/locks.md.
 *
 * @param pairs the result of `log.kv`
 * @param work must end at its `signal`, which aborts at a loss and at a stop. After a stop, `lock` still
 * holds for the work's last writes.
 * @throws the work's error, unless a loss or a stop came first; RequestError, as `hold` does
 */
export async function keepHolding<Value>(
  pairs: Pairs<Value>,
  key: string,
  value: Value,
  options: KeepHoldingOptions,
  work: (signal: AbortSignal, lock: Lock) => unknown,
): Promise<void> {
  if (!(KEEP_HOLDING in Object(pairs)))
    throw wrongType('the first argument of keepHolding must be the result of log.kv(…)', pairs);
  if (typeof work !== 'function')
    throw wrongType('keepHolding(pairs, key, value, options, work) takes a function as its work', work);
  const { graceMs } = Object(options) as Record<string, unknown>;
  if (graceMs != null && !(typeof graceMs === 'number' && graceMs >= 0))
    throw wrongType('graceMs must be a number of ms', graceMs);
  await (pairs as unknown as PairClient)[KEEP_HOLDING](key, value, options, work);
}
