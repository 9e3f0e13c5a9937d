import { setImmediate as nextTurn } from 'node:timers/promises';
import { InvariantError, MalformedEntryError } from '../shared/errors';
import { RequestError } from '../shared/requestErrors';
import { entryHashHex, EntryKind, entryOrder, entryTrim, isOfErasure, type Entry } from '../entry/Entry';
import type { LogPoint } from '../entry/LogPoint';
import { PairCheck, type CheckedPairs } from '../storage/PairCheck';
import { chainFault } from '../storage/storeRules';
import { incrementAfter, lastIndexOf, lastLogOf, type BackupHead } from './BackupHead';
import type { BackupSource, OnProgress, PageRequest } from './BackupSource';
import { BackupWriter } from './BackupWriter';
import { MissingPairs } from './MissingPairs';

/**
 * How often a backup begins, if trims or erasures overtake it. Each new try begins just after one, and so has
 * the most time until the next.
 */
export const BACKUP_TRIES_MAX = 5;

export interface TakenBackup extends BackupHead, CheckedPairs {
  /** The term of the backup's last entry. */
  readonly lastTerm: number;
  /**
   * The number of the last log that will be trimmed once all entries of the backup are committed. It is above
   * the floor if a trim was pending.
   */
  readonly trimsTo: number;
  /** Raft's index of its last order to erase; 0 if it has none. */
  readonly lastOrder: number;
  /** The keys of the pairs that it lacks: see {@link MissingPairs}. */
  readonly missingPairs: readonly string[];
}

/** An order after a backup's end has changed entries that the backup cannot take in that form. */
class ErasedMeanwhile extends Error {}

/**
 * Copies a node's log to a file. The copy ends with the last entry that the source has when it begins.
 * Only an erasure changes committed entries, so the copy is consistent even while logs are added. The hash of
 * each entry is checked. If the backup fails, no file remains. `onProgress` is called after each page.
 *
 * @param isConfirmed whether a leader confirms the source's head. If not, the file gets no identity, and so
 * must show by its trim entry that it lacks no pair ({@link PairCheck}).
 * @throws FileError TARGET_EXISTS, FILE_FAILED; RequestError TRIMMED when trims overtake each try, BUSY when
 * erasures do, or a leader replaces the last entries; the errors of the source.
 */
export function takeBackup(
  source: BackupSource,
  out: string,
  onProgress: OnProgress = () => undefined,
  isConfirmed = true,
): Promise<TakenBackup> {
  return againIfOvertaken(() =>
    BackupWriter.write(out, async (writer) => {
      const head = await source.head(true);
      return copyLog(source, isConfirmed ? head : { ...head, identity: null }, writer, onProgress);
    }),
  );
}

/** Runs a backup, and begins it again if a trim or an erasure overtakes it. */
export async function againIfOvertaken<T>(backup: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await backup();
    } catch (cause) {
      const isTrimmed = cause instanceof RequestError && cause.code === 'TRIMMED';
      if (!isTrimmed && !(cause instanceof ErasedMeanwhile)) throw cause;
      if (tries < BACKUP_TRIES_MAX) continue;
      if (!isTrimmed)
        throw new RequestError(
          'BUSY',
          `pairs were erased while the log was copied, in ${tries} tries: pause the erasures, and take the backup again`,
        );
      const message = `the log was trimmed while it was copied, in each of ${tries} tries: take the backup again, over a faster link or with fewer writes`;
      throw new RequestError('TRIMMED', message, { cause });
    }
  }
}

/** Writes a head, and the entries that it describes. */
export async function copyLog(
  source: BackupSource,
  head: BackupHead,
  writer: BackupWriter,
  onProgress: OnProgress,
): Promise<TakenBackup> {
  const { floor, entries } = head;
  let last: LogPoint = floor;
  let trimsTo = floor.logNumber;
  let lastOrder = 0;
  const missing = new MissingPairs();
  const pairs = new PairCheck(floor.index, head.hasPairs, head.identity);
  writer.begin(head);
  for await (const page of checkedPages(source, head)) {
    for (const entry of page) {
      if (entry.kind === EntryKind.Trim) trimsTo = Math.max(trimsTo, entryTrim(entry).floor.logNumber);
      if (entry.kind === EntryKind.Order) lastOrder = entry.index;
      // The header is written already, in a format without erasures.
      if (isOfErasure(entry) && head.hasErasures !== true) throw new ErasedMeanwhile();
      pairs.add(entry);
      if (head.hasErasures === true) missing.add(entry);
      last = entry;
    }
    await writer.add(page);
    onProgress(last.index - floor.index, entries);
  }
  if (entryHashHex(last) !== head.headHash || last.logNumber !== lastLogOf(head))
    throw mismatch(source, `the node's entry ${last.index} is not the one that it named`);
  const missingPairs = missing.keys;
  if ((missingPairs.length > 0 || missing.isIncomplete) && (await isOrderedAfter(source, head)))
    throw new ErasedMeanwhile();
  return { ...head, lastTerm: last.term, trimsTo, lastOrder, missingPairs, ...pairs.result };
}

/**
 * Whether an order that erases puts has followed a head. If not, another try would lack the same pairs: the
 * cluster was restored without them, or the node catches up.
 */
async function isOrderedAfter(source: BackupSource, head: BackupHead): Promise<boolean> {
  for await (const page of checkedPages(source, incrementAfter(head, await source.head(false))))
    if (page.some((entry) => entry.kind === EntryKind.Order && !entryOrder(entry).keepsPuts)) return true;
  return false;
}

/**
 * Yields the entries of a head. The next page is requested before the present one is checked. A wrong page is
 * requested once more.
 */
async function* checkedPages(source: BackupSource, head: BackupHead): AsyncGenerator<readonly Entry[]> {
  const end = lastIndexOf(head);
  const readAfter = async (index: number, check?: PageRequest['check']): Promise<readonly Entry[]> =>
    index >= end ? [] : (await source.read(index + 1, { head, check })).slice(0, end - index);
  const readAhead = (index: number): Promise<readonly Entry[]> => {
    const page = readAfter(index).catch(noneIfMalformed);
    // Nobody awaits this page if the one before it fails.
    page.catch(() => undefined);
    return page;
  };
  let last: LogPoint = head.floor;
  const check = (page: readonly Entry[]): string | null => pageFault(page, last);
  let next = readAhead(last.index);
  while (last.index < end) {
    let page = await next;
    next = readAhead(last.index + page.length);
    // Lets that request leave.
    await nextTurn();
    if (check(page) !== null) {
      page = await readAfter(last.index, check);
      const fault = check(page);
      if (fault !== null) throw mismatch(source, fault);
      next = readAhead(last.index + page.length);
    }
    last = page.at(-1) ?? last;
    yield page;
  }
}

/** Treats a page that cannot be decoded as an empty one. */
export function noneIfMalformed(error: unknown): readonly Entry[] {
  if (error instanceof MalformedEntryError) return [];
  throw error;
}

function pageFault(page: readonly Entry[], after: LogPoint): string | null {
  let last = after;
  for (const entry of page) {
    const fault = chainFault(entry, last);
    if (fault !== null) return `the node gave a wrong entry at ${last.index + 1}: ${fault}`;
    last = entry;
  }
  return page.length === 0 ? `the node gave no entry at position ${last.index + 1}` : null;
}

function mismatch({ mayChange = false }: BackupSource, what: string): Error {
  return mayChange
    ? new RequestError(
        'BUSY',
        'a leader replaced the end of the log while it was copied: take the backup again',
      )
    : new InvariantError(what);
}
