import { RENEWABLE_MS_MAX } from '../../shared/limits';
import { keyBytes } from '../../entry/payload';
import { HOLD_TTL_MS_DEFAULT } from '../../limits/hold';
import { DURATION_FORMS, durationMs } from '../../text/duration';
import { parseTtl } from '../../prompt/commands/pairWords';
import { badArgument } from '../../shared/requestErrors';

export const HOLD_USAGE = 'npx mokka-cluster hold [--ttl TIME] [--wait TIME] KEY -- COMMAND…';

export interface HoldWords {
  readonly key: string;
  readonly file: string;
  readonly args: readonly string[];
  readonly ttlMs: number;
  /** How long to wait for the lock, ms. Infinity: no limit. 0: only a free lock is taken. */
  readonly waitMs: number;
}

/**
 * Parses the arguments of `hold`. The `--` before the command is required. Without it, `hold` would take
 * options that are meant for the command.
 *
 * @param words the arguments that are no options
 * @param given all arguments
 * @throws RequestError BAD_ARGUMENT, TOO_LARGE
 */
export function holdWords(
  { ttl, wait }: { readonly ttl?: string; readonly wait?: string },
  words: readonly string[],
  given: readonly string[],
): HoldWords {
  const afterDashes = given.includes('--') ? given.length - given.indexOf('--') - 1 : 0;
  // A key that begins with a dash has a `--` on both sides.
  const isKeyBetween = afterDashes === words.length && words[1] === '--';
  const [key = '', file = '', ...args] = isKeyBetween ? words.toSpliced(1, 1) : words;
  if (key === '' || file === '' || !(isKeyBetween || afterDashes === words.length - 1))
    throw badArgument(`hold needs a key, then --, then a command: ${HOLD_USAGE}`);
  keyBytes(key);
  const waitMs = wait === undefined ? Infinity : durationMs(wait);
  if (Number.isNaN(waitMs))
    throw badArgument(`--wait needs a whole number with a unit, such as ${DURATION_FORMS}`);
  return {
    key,
    file,
    args,
    ttlMs: ttl === undefined ? HOLD_TTL_MS_DEFAULT : parseTtl(ttl, RENEWABLE_MS_MAX),
    waitMs,
  };
}
