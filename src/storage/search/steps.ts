/** Work that yields after each short step, so that its caller can pause it. */
export type Steps<Result> = Generator<void, Result, void>;

/** The keys that one step sorts, hashes or encodes: about a tenth of a ms of work. */
export const STEP_KEYS = 1024;

/** Calls `work` for consecutive ranges from 0 to `length`, one in each step. */
export function* inSteps(
  length: number,
  work: (from: number, to: number) => void,
  size = STEP_KEYS,
): Steps<void> {
  for (let from = 0; from < length; from += size) {
    work(from, Math.min(length, from + size));
    yield;
  }
}
