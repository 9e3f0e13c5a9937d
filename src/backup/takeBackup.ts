import { setImmediate as nextTurn } from 'node:timers/promises';
import { InvariantError, MalformedEntryError } from '../shared/errors';
import { RequestError } from '../shared/requestErrors';
import { entryHashHex, EntryKind, entryTrim, type Entry } from '../entry/Entry';
import type { LogPoint } from '../entry/LogPoint';
import { PairCheck, type CheckedPairs } from '../storage/PairCheck';
import { chainFault } from '../storage/storeRules';
import { lastIndexOf, lastLogOf, type BackupHead } from './BackupHead';
import type { BackupSource, OnProgress, PageRequest } from './BackupSource';
import { BackupWriter } from './BackupWriter';

/**
 * How often a backup begins, if trims overtake it. Each new try begins just after a trim, and so has the most
 * time until the next one.
 */
export const BACKUP_TRIES_MAX = 5;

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

/**
 * Copies a node's log to a file. The copy ends with the last entry that the source has when it begins.
 * Committed entries never change, so the copy is consistent even while logs are added. The hash of each entry
 * is checked. If the backup fails, no file remains. `onProgress` is called after each page.
 *
 * @param isConfirmed whether a leader confirms the source's head. If not, the file gets no identity, and so
 * must show by its trim entry that it lacks no pair ({@link PairCheck}).
 * @throws FileError TARGET_EXISTS, FILE_FAILED; RequestError TRIMMED when trims overtake each try, BUSY when
 * a leader replaces the last entries; the errors of the source.
 */
export function takeBackup(
  source: BackupSource,
  out: string,
  onProgress: OnProgress = () => undefined,
  isConfirmed = true,
): Promise<TakenBackup> {
  return againAfterTrims(() =>
    BackupWriter.write(out, async (writer) => {
      const head = await source.head(true);
      return copyLog(source, isConfirmed ? head : { ...head, identity: null }, writer, onProgress);
    }),
  );
}

/** Runs a backup, and begins it again if a trim overtakes it. */
export async function againAfterTrims<T>(backup: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await backup();
    } catch (cause) {
      if (!(cause instanceof RequestError) || cause.code !== 'TRIMMED') throw cause;
      if (tries < BACKUP_TRIES_MAX) continue;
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
  const pairs = new PairCheck(floor.index, head.hasPairs, head.identity);
  writer.begin(head);
  for await (const page of checkedPages(source, head)) {
    for (const entry of page) {
      if (entry.kind === EntryKind.Trim) trimsTo = Math.max(trimsTo, entryTrim(entry).floor.logNumber);
      pairs.add(entry);
      last = entry;
    }
    await writer.add(page);
    onProgress(last.index - floor.index, entries);
  }
  if (entryHashHex(last) !== head.headHash || last.logNumber !== lastLogOf(head))
    throw mismatch(source, `the node's entry ${last.index} is not the one that it named`);
  return { ...head, lastTerm: last.term, trimsTo, ...pairs.result };
}

/**
 * Yields the entries of a head. The next page is requested before the present one is checked. A wrong page is
 * requested once more.
 */
async function* checkedPages(source: BackupSource, head: BackupHead): AsyncGenerator<readonly Entry[]> {
  const end = lastIndexOf(head);
  const readAfter = async (index: number, check?: PageRequest['check']): Promise<readonly Entry[]> =>
    index === end ? [] : (await source.read(index + 1, { head, check })).slice(0, end - index);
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
