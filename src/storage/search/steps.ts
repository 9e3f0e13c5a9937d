import type { KeyList } from '../keys/KeyList';

/** Work that yields after each short step, so that its caller can pause it. */
export type Steps<Result> = Generator<void, Result, void>;

/** The keys that one step sorts, hashes or encodes, and their bytes: a fraction of a ms of work. */
const STEP_KEYS = 1024;
const STEP_KEY_BYTES = 32 * 1024;

/** The number of these keys for one step. */
export function stepKeysOf(keys: KeyList): number {
  return Math.min(STEP_KEYS, Math.ceil((STEP_KEY_BYTES * keys.count) / keys.startOf(keys.count)));
}

/** Calls `work` for consecutive ranges from 0 to `length`, one in each step. */
export function* inSteps(
  length: number,
  size: number,
  work: (from: number, to: number) => void,
): Steps<void> {
  for (let from = 0; from < length; from += size) {
    work(from, Math.min(length, from + size));
    yield;
  }
}
