import { entryHash, type Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import { damaged } from '../damage';
import type { JournalContent } from '../journal/Journal';
import { knownFault } from '../storeRules';

/**
 * Replays the appends of a journal, and returns the entries after the last one in segments, whose index is
 * `storedIndex`.
 *
 * An append may follow entries that are missing here, if a later append replaces both. The generation with the
 * missing entries was no longer needed. Example: the file with the entries 101 to 110 has been reused. An append of
 * 111 follows them here, and then the 101 of a new leader replaces all.
 *
 * @throws StartError DATA_DAMAGED when the entries do not follow each other, or a committed one is missing.
 */
export function replayedEntries(
  content: JournalContent,
  storedIndex: number,
  lastStored: Entry | null,
): Entry[] {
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
      throw damaged(path, `does not fit what stands before it, at position ${entry.index}: ${fault}`);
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
    throw damaged(path, `begins behind another entry ${floor.index} than the log has`);
  if (floor.index > 0 && last <= floor.index)
    throw damaged(path, `ends at position ${last}, and the log begins behind ${floor.index}`);
}
