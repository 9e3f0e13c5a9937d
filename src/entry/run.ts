/**
 * A run: the consecutive entries of one transaction. A node's Raft log never ends inside a run, and neither
 * does a message or a journal record.
 */
import { TRANSACTION_BYTES_MAX, TRANSACTION_LOGS_MAX } from '../shared/limits';
import { MalformedEntryError } from '../shared/errors';
import { RUN_ENTRY_BYTES_OWN, runOf, type Entry } from './Entry';
import { payloadId, payloadPairBytes, payloadRun } from './payload';
import { LENGTH_BYTES } from './entryFrames';

/** The maximum size in bytes of a run, including each entry's length prefix. */
export const RUN_BYTES_MAX =
  TRANSACTION_BYTES_MAX + TRANSACTION_LOGS_MAX * (LENGTH_BYTES + RUN_ENTRY_BYTES_OWN);

/**
 * The index of the last entry of this entry's run. For an entry outside a run, returns the entry's own index.
 */
export function runEnd(entry: Entry): number {
  const run = runOf(entry);
  return run === null ? entry.index : entry.index + run.count - 1 - run.position;
}

/** Whether a node's Raft log may end with this entry: the entry is in no run, or is the last of its run. */
export function endsRun(entry: Entry): boolean {
  return runEnd(entry) === entry.index;
}

/** Whether the entry before this one is of the same run. */
export function continuesRun(entry: Entry): boolean {
  return (runOf(entry)?.position ?? 0) > 0;
}

/** The number of these consecutive entries, not counting an incomplete run at their end. */
export function wholeLength(entries: readonly Entry[]): number {
  return entries.findLastIndex(endsRun) + 1;
}

/** @throws MalformedEntryError when the payloads are not those of one transaction within the limits. */
export function checkRun(payloads: readonly Buffer[]): void {
  let bytes = 0;
  for (const [position, payload] of payloads.entries()) {
    payloadId(payload);
    const run = payloadRun(payload);
    if (run?.position !== position || run.count !== payloads.length)
      throw new MalformedEntryError('the logs of a transaction do not match their positions');
    bytes += payloadPairBytes(payload);
  }
  if (bytes > TRANSACTION_BYTES_MAX)
    throw new MalformedEntryError(`a transaction of ${bytes} bytes is too long`);
}
