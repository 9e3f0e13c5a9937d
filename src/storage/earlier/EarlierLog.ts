import { join } from 'node:path';
import { entryHash, type Entry } from '../../entry/Entry';
import type { HardState } from '../LogStore';
import type { ReadableFile, StoreDisk } from '../StoreDisk';
import { chainFault } from '../storeRules';
import { damagedEarlier } from '../storeErrors';
import { EarlierBlocks } from './EarlierBlocks';
import { readEarlierJournal, type EarlierJournal } from './EarlierJournal';
import type { EarlierMarker } from './EarlierMarker';
import { decodeEarlierState, type EarlierState } from './EarlierState';
import { LmdbFile } from './LmdbFile';

/** The name of LMDB's file in a directory of formats 3 and 4. */
export const LMDB_NAME = 'data.mdb';

/**
 * The term, vote and commitIndex of a store that has saved none. A store of format 3 wrote its marker before
 * it first saved them.
 */
const NEW_STATE = { hardState: { term: 0, votedFor: null }, commitIndex: 0 };
const NO_JOURNAL: EarlierJournal = { path: '', appends: [], isTakenIn: false };

/**
 * The Raft log of a store of format 3 or 4. LMDB has term, vote, commitIndex and the entries, except the
 * latest appends, which are in the journal. Blocks of entries are read one at a time, so that a long log
 * needs no more memory than a short one.
 */
export class EarlierLog {
  private constructor(
    private readonly file: ReadableFile,
    private readonly blocks: EarlierBlocks,
    private readonly tail: EarlierTail,
    readonly hardState: HardState,
    private readonly isVoter: boolean,
    private readonly journal: EarlierJournal,
  ) {}

  /** Opens the files, which stay open until {@link close}. @throws StartError DATA_DAMAGED */
  static open(disk: StoreDisk, marker: EarlierMarker): EarlierLog {
    const path = join(disk.place, LMDB_NAME);
    const file = disk.open(LMDB_NAME);
    if (file === null) throw damagedEarlier(path, 'is missing');
    try {
      const lmdb = new LmdbFile(file);
      const blocks = new EarlierBlocks(lmdb);
      const state = readState(lmdb, blocks, marker);
      const journal = state === null ? NO_JOURNAL : readEarlierJournal(disk, state);
      const { hardState, commitIndex } = state ?? NEW_STATE;
      const lastIndex = blocks.lastIndex();
      if (commitIndex > lastIndex)
        throw damagedEarlier(path, `ends at position ${lastIndex}, but ${commitIndex} was committed`);
      const tail = replayedTail(journal, { lastIndex, commitIndex });
      return new EarlierLog(file, blocks, tail, hardState, marker.membership === 'voter', journal);
    } catch (error) {
      file.close();
      throw error;
    }
  }

  /**
   * The index of the last entry that is known to be committed. Other members may have other entries after it.
   */
  get commitIndex(): number {
    return this.tail.commitIndex;
  }

  /** The index of the last entry, 0 when there is none. */
  get lastIndex(): number {
    return this.tail.from + this.tail.entries.length - 1;
  }

  /** The approximate size of the entries on disk, bytes. */
  get bytes(): number {
    return this.blocks.bytes;
  }

  /**
   * All entries in order. Checks that each one continues the chain of hashes.
   *
   * @throws StartError DATA_DAMAGED
   */
  *entries(): Generator<Entry> {
    const { file, journal, tail } = this;
    const known = this.isVoter ? this.lastTakenIn() : null;
    let previous: Entry | null = null;
    for (const [path, entries] of [
      [file.path, this.blocks.entriesTo(tail.from - 1)],
      [journal.path, tail.entries],
    ] as const)
      for (const entry of entries) {
        const fault = chainFault(entry, previous);
        if (fault !== null) throw damagedEarlier(path, `is damaged at position ${entry.index}: ${fault}`);
        if (entry.index === known?.index && !entryHash(entry).equals(entryHash(known)))
          throw this.lacks(known);
        previous = entry;
        yield entry;
      }
    const { index, term } = previous ?? { index: 0, term: 0 };
    if (index !== this.lastIndex)
      throw damagedEarlier(file.path, `ends at position ${index}, and not at ${this.lastIndex}`);
    if (known !== null && known.index > index) throw this.lacks(known);
    if (this.isVoter && term > this.hardState.term)
      throw damagedEarlier(file.path, `has term ${this.hardState.term}, and its log has term ${term}`);
  }

  close(): void {
    this.file.close();
  }

  /**
   * The last entry of the journal, if the saved state says that the journal's appends were copied to LMDB.
   * That entry must be in the log, unless a leader of a later term has replaced it.
   *
   * This is checked because no checksum covers the state of format 3. The state has the id of the journal's
   * current records. With one wrong digit there, the latest appends would seem to be in LMDB already, and the
   * conversion would drop them.
   */
  private lastTakenIn(): Entry | null {
    const { appends, isTakenIn } = this.journal;
    const last = appends.findLast(({ entries }) => entries.length > 0)?.entries.at(-1);
    const commitIndex = appends.at(-1)?.commitIndex ?? 0;
    if (!isTakenIn || last === undefined) return null;
    if (commitIndex > this.commitIndex) throw this.lacks(last);
    return last.index > commitIndex && last.term < this.hardState.term ? null : last;
  }

  private lacks({ index }: Entry): Error {
    return damagedEarlier(this.file.path, `lacks the entry at position ${index} that is in the journal`);
  }
}

/** The state of a store; null when it has none yet. @throws StartError DATA_DAMAGED */
function readState(lmdb: LmdbFile, { count }: EarlierBlocks, { format }: EarlierMarker): EarlierState | null {
  const bytes = lmdb.value('state');
  if (bytes === null && count === 0 && format === 3) return null;
  const state = bytes === null ? null : decodeEarlierState(format, bytes);
  if (state === null) throw damagedEarlier(lmdb.path, 'is damaged: its state cannot be read');
  if (state.blocks !== count)
    throw damagedEarlier(lmdb.path, `holds ${count} of ${state.blocks} blocks of entries`);
  return state;
}

/**
 * The end of a Raft log of format 3 or 4: entries of the journal that come after those in LMDB, or replace
 * LMDB's last entries.
 */
interface EarlierTail {
  /** The index of the first entry. If there are no entries, the index that it would have. */
  readonly from: number;
  readonly entries: readonly Entry[];
  readonly commitIndex: number;
}

/**
 * Replays the appends of a journal after the last entry in LMDB.
 *
 * @throws StartError DATA_DAMAGED when an append leaves a gap, or replaces committed entries.
 */
function replayedTail(
  { path, appends, isTakenIn }: EarlierJournal,
  stored: { readonly lastIndex: number; readonly commitIndex: number },
): EarlierTail {
  let from = stored.lastIndex + 1;
  let { commitIndex } = stored;
  const entries: Entry[] = [];
  for (const append of isTakenIn ? [] : appends) {
    const end = from + entries.length;
    const first = append.entries[0]?.index ?? end;
    const last = first + append.entries.length - 1;
    if (first > end || first <= commitIndex || append.commitIndex < commitIndex || append.commitIndex > last)
      throw damagedEarlier(path, `does not fit the entries before it, at position ${first}`);
    from = Math.min(from, first);
    entries.length = first - from;
    for (const entry of append.entries) entries.push(entry);
    ({ commitIndex } = append);
  }
  return { from, entries, commitIndex };
}
