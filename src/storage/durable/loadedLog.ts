import { EntryKind, type Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import type { RestoredEnd } from '../../entry/RestoredEnd';
import type { Marked } from '../directory/MarkerFile';
import { EmptyEntries } from '../EmptyEntries';
import type { JournalContent } from '../journal/Journal';
import type { Membership } from '../../api';
import type { HardState } from '../LogStore';
import type { MemberRegister } from '../MemberRegister';
import { damagedSegment } from '../segments/damagedSegment';
import type { Segments } from '../segments/Segments';
import { CheckedEntries } from './CheckedEntries';
import { LogTail } from './LogTail';
import { replayedEntries } from './replayedEntries';

/**
 * The part of a store's content that is in memory. It is read at the start, and changes only after the same change on
 * disk.
 */
export interface Loaded {
  membership: Membership;
  identity: string | null;
  restored: RestoredEnd | null;
  level: number;
  memberRegister: MemberRegister | null;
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
export function load(segments: Segments, marked: Marked, content: JournalContent): Loaded {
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
