import { GENESIS, type LogPoint } from '../../entry/LogPoint';
import { EntryKind, type Entry, entryHash } from '../../entry/Entry';
import { damaged, damagedSegment } from '../storeErrors';
import { MarkerFile, type Marked, type StoreOwner } from '../directory/MarkerFile';
import { Journal, type JournalContent } from '../journal/Journal';
import type { SegmentArchive } from '../segments/TrimmedSegments';
import { Segments, SEGMENTS_FOLDER } from '../segments/Segments';
import { NOTHING_STORED } from '../segments/Segment';
import type { StoreDisk } from '../StoreDisk';
import type { StoreLimits } from '../StoreLimits';
import { EmptyEntries } from '../EmptyEntries';
import type { HardState } from '../LogStore';
import { knownFault } from '../storeRules';
import { CheckedEntries } from './CheckedEntries';
import { LogTail } from './LogTail';

/**
 * Recovery at a start: opens marker, journal and segments, checks them against each other, and replays the
 * journal.
 */

export interface Parts {
  readonly marker: MarkerFile;
  readonly journal: Journal;
  readonly segments: Segments;
}

const EMPTY_JOURNAL: JournalContent = {
  hardState: { term: 0, votedFor: null },
  commitIndex: 0,
  floor: GENESIS,
  stored: NOTHING_STORED,
  appends: [],
  path: '',
};

/**
 * Opens the files of a store, and creates missing ones.
 *
 * @throws StartError DATA_FOREIGN, DATA_DAMAGED; and the system's errors
 */
export function openParts(
  disk: StoreDisk,
  owner: StoreOwner,
  limits: StoreLimits,
  archive: SegmentArchive | null,
): { readonly parts: Parts; readonly loaded: Loaded } {
  // Syncs the directory. A killed process may have created or renamed files without doing so. This process
  // would rely on those files, and a power failure would then lose them.
  disk.syncNames('');
  const marker = new MarkerFile(disk, owner);
  const marked = marker.read();
  using onFailure = new DisposableStack();
  const journal = onFailure.adopt(new Journal(disk, limits), (opened) => opened.close());
  const found = journal.read();
  checkMarker(disk, marker, marked, found);
  journal.makeFiles();
  const content = found ?? EMPTY_JOURNAL;
  const segments = Segments.open(disk, content.stored, content.floor, limits, archive);
  onFailure.defer(() => segments.close());
  const loaded = load(segments, marked, content);
  onFailure.move();
  return { parts: { marker, journal, segments }, loaded };
}

/** Reports a marker without data, or data without a marker, as damage. A node that votes has both. */
function checkMarker(
  disk: StoreDisk,
  marker: MarkerFile,
  { membership }: Marked,
  content: JournalContent | null,
): void {
  if (membership !== 'none' && content === null)
    throw damaged(
      `${disk.place}/journal-0`,
      'is damaged at byte 0, or missing, and so are all other journals',
    );
  if (membership !== 'none') return;
  const isUsed = content !== null && (content.hardState.term > 0 || content.appends.length > 0);
  if (isUsed || disk.names(SEGMENTS_FOLDER).length > 0)
    throw damaged(marker.path, `is missing, but ${disk.place} holds data`);
}

/**
 * The part of a store's content that is in memory. It is read at the start. Entries and commitIndex change at
 * each append, and the rest only after the same change on disk.
 */
export interface Loaded extends Marked {
  hardState: HardState;
  commitIndex: number;
  floor: LogPoint;
  /** The last entry in the segments; null when they have none after the floor. */
  lastWritten: Entry | null;
  readonly empties: EmptyEntries;
  readonly tail: LogTail;
}

/**
 * Loads the content of a store from its files.
 *
 * @throws StartError DATA_DAMAGED when they contradict each other.
 */
function load(segments: Segments, marked: Marked, content: JournalContent): Loaded {
  const { hardState, commitIndex, floor } = content;
  const { lastIndex: index } = segments;
  const tail = new LogTail(index + 1);
  const stored = new CheckedEntries(segments, tail, { floor });
  const lastWritten = index > floor.index ? stored.entryAt(index) : null;
  tail.append(replayedEntries(content, index, lastWritten));
  tail.commitTo(commitIndex);
  const empties = new EmptyEntries(segments.empties());
  empties.trimTo(floor);
  if (lastWritten !== null && empties.count !== index - lastWritten.logNumber)
    throw damagedSegment(
      segments.pathOf(index),
      `holds ${index} entries, ${empties.count} empty, up to log ${lastWritten.logNumber}`,
    );
  for (const entry of tail.entries) {
    segments.recentKeys.add(entry);
    if (entry.kind !== EntryKind.Log && entry.index > floor.index) empties.append(entry.index);
  }
  return { ...marked, hardState, commitIndex, floor, lastWritten, empties, tail };
}

/**
 * Replays the appends of a journal, and returns the entries after the last one in segments, whose index is
 * `storedIndex`.
 *
 * An append may follow entries that are missing here, if a later append replaces both. The journal file with
 * the missing entries was no longer needed. Example: the file with the entries 101 to 110 has been reused. An
 * append of 111 follows them here, and then the 101 of a new leader replaces all.
 *
 * @throws StartError DATA_DAMAGED when the entries do not follow each other, or a committed one is missing.
 */
function replayedEntries(content: JournalContent, storedIndex: number, lastStored: Entry | null): Entry[] {
  const { appends, floor, path } = content;
  let list: Entry[] = [];
  let from = 0;
  for (const entries of appends) {
    const index = entries[0]?.index ?? 0;
    if (index < from || index > from + list.length) list = [];
    if (list.length === 0) from = index;
    list.length = index - from;
    for (const entry of entries) list.push(entry);
  }
  const tail = list.slice(Math.max(0, storedIndex + 1 - from));
  // null when the entry before the first one is trimmed and unknown.
  let previous: LogPoint | null = lastStored ?? (storedIndex === floor.index ? floor : null);
  for (const entry of tail) {
    const fault = knownFault(entry, storedIndex + 1, previous);
    if (fault !== null)
      throw damaged(path, `does not fit the entries before it, at position ${entry.index}: ${fault}`);
    previous = entry;
  }
  checkEnds(content, storedIndex, tail);
  return tail;
}

function checkEnds(
  { commitIndex, floor, path }: JournalContent,
  storedIndex: number,
  tail: readonly Entry[],
): void {
  const last = storedIndex + tail.length;
  if (commitIndex > last || commitIndex < storedIndex)
    throw damaged(
      path,
      `ends at position ${last}, segments at ${storedIndex}, but ${commitIndex} was committed`,
    );
  const atFloor = tail[floor.index - storedIndex - 1];
  if (atFloor !== undefined && !entryHash(atFloor).equals(floor.bytes))
    throw damaged(path, `begins after an entry ${floor.index} that differs from the log’s`);
  if (floor.index > 0 && last <= floor.index)
    throw damaged(path, `ends at position ${last}, and the log begins after ${floor.index}`);
}
