import { InvariantError, RequestError } from '../../errors';
import { entryHash, EntryKind, entryTrim, type Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import { Receipts } from '../../entry/Receipts';
import { PairCheck, type CheckedPairs } from '../PairCheck';
import { RECEIPTS_MAX } from '../StoreLimits';
import { chainFault } from '../storeRules';
import { lastIndexOf, type BackupHead } from './BackupHead';
import { BackupWriter } from './BackupWriter';

/** The node from which a backup is taken. */
export interface BackupSource {
  /**
   * Whether the source includes entries that may not be committed, which a leader can replace during the
   * copy.
   */
  readonly mayChange?: boolean;
  /** Describes the log and its cluster. */
  head(): Promise<BackupHead>;
  /** Some receipts of trimmed entries, from an index on; null when none are kept there. */
  receipts?(from: number): Promise<Receipts | null>;
  /**
   * Entries from an index on: at least one, and a bounded number of bytes.
   *
   * @throws RequestError TRIMMED when the entries are trimmed.
   */
  read(from: number): Promise<readonly Entry[]>;
}

/** A backup that was written. */
export interface TakenBackup extends BackupHead, CheckedPairs {
  /** The term of the backup's last entry. */
  readonly lastTerm: number;
  /**
   * The number of the last log that will be trimmed once all entries of the backup are committed. It is above
   * the floor if a trim was pending.
   */
  readonly trimsTo: number;
}

/** Called with the number of entries done, and of all entries. */
export type OnProgress = (done: number, total: number) => void;

/**
 * Copies a node's log to a file. The copy ends with the last entry that the source has when it begins.
 * Committed entries never change, so the copy is consistent even while logs are added. The hash of each entry
 * is checked. If the backup fails, no file remains. `onProgress` is called after each page.
 *
 * @throws FileError TARGET_EXISTS, FILE_FAILED; RequestError TRIMMED when the log is trimmed before the copy
 * is complete, BUSY when a leader replaces its last entries; the errors of the source.
 */
export async function takeBackup(
  source: BackupSource,
  out: string,
  onProgress: OnProgress = () => undefined,
): Promise<TakenBackup> {
  const writer = BackupWriter.create(out);
  try {
    const plain = await source.head();
    const receipts = await readReceipts(source, plain.floor);
    const head = receipts === null ? plain : { ...plain, receipts };
    writer.begin(head);
    const end = await copyEntries(source, head, writer, onProgress);
    writer.finish();
    return { ...head, ...end };
  } catch (error) {
    writer.abandon();
    throw error;
  }
}

/**
 * The receipts of the last entries up to a floor. They are read first, so that a trim during the backup
 * cannot remove them.
 */
async function readReceipts(source: BackupSource, floor: LogPoint): Promise<Receipts | null> {
  let all: Receipts | null = null;
  for (let next = Math.max(1, floor.index - RECEIPTS_MAX + 1); next <= floor.index; next = all.last + 1) {
    const run = (await source.receipts?.(next)) ?? null;
    if (run === null || (all !== null && run.first !== next)) return null;
    all = all === null ? run : Receipts.join([all, run]);
  }
  return all?.slice(all.first, floor.index) ?? null;
}

async function copyEntries(
  source: BackupSource,
  head: BackupHead,
  writer: BackupWriter,
  onProgress: OnProgress,
): Promise<Omit<TakenBackup, keyof BackupHead>> {
  const mismatch = (what: string): Error =>
    source.mayChange === true
      ? new RequestError(
          'BUSY',
          'a leader replaced the end of the log while it was copied: take the backup again',
        )
      : new InvariantError(what);
  const { floor, entries } = head;
  const lastIndex = lastIndexOf(head);
  let last: LogPoint = floor;
  let trimsTo = floor.logNumber;
  const pairs = new PairCheck(floor.index, head.hasPairs);
  while (last.index < lastIndex) {
    const page = (await readPage(source, last.index + 1)).slice(0, lastIndex - last.index);
    if (page.length === 0) throw mismatch(`the node gave no entry at position ${last.index + 1}`);
    for (const entry of page) {
      const fault = chainFault(entry, last);
      if (fault !== null) throw mismatch(`the node gave a wrong entry at ${last.index + 1}: ${fault}`);
      if (entry.kind === EntryKind.Trim) trimsTo = Math.max(trimsTo, entryTrim(entry).floor.logNumber);
      pairs.add(entry);
      last = entry;
    }
    writer.write(page);
    onProgress(last.index - floor.index, entries);
  }
  if (entryHash(last).toString('hex') !== head.headHash)
    throw mismatch(`the node's entry ${lastIndex} is not the one that it named`);
  return { lastTerm: last.term, trimsTo, ...pairs.result };
}

async function readPage(source: BackupSource, from: number): Promise<readonly Entry[]> {
  try {
    return await source.read(from);
  } catch (thrown) {
    if (!(thrown instanceof RequestError) || thrown.code !== 'TRIMMED') throw thrown;
    const message =
      'the log was trimmed while it was copied, and the copy was discarded: take the backup again';
    throw new RequestError('TRIMMED', message, { cause: thrown });
  }
}
