import { invariant } from '../../shared/errors';
import { errorOf } from '../../system/systemErrors';
import { NameList } from '../NameList';
import type { StoredNames } from '../LogStore';
import type { Segment } from '../segments/Segment';
import type { Segments } from '../segments/Segments';
import type { SearchFolder } from './SearchFolder';
import { hashOf, readChecked } from './SearchIndex';
import { SPARE_SEGMENTS_TO_BUILD, type IndexedStore } from './SearchIndexes';
import type { Steps } from './steps';

/** Names the content of a file in its hash: the bytes of a {@link NameList}. */
const PART = 'names 1';

/** Bytes of entries whose names one step reads: half a ms of work. */
const STEP_BYTES = 1024 * 1024;

/**
 * Keeps the {@link NameList} of each full segment in a file, followed by a SHA-256. Without that file, a
 * start reads the names from the segment. So the file needs no sync, and is left out on a short disk.
 */
export class NameFiles implements StoredNames {
  constructor(
    private readonly folder: SearchFolder,
    private readonly segments: Segments,
    private readonly store: Pick<IndexedStore, 'floorIndex' | 'spareSegments'>,
  ) {}

  has(index: number): boolean {
    return index <= this.segments.lastIndex;
  }

  *ofFile(index: number): ReturnType<StoredNames['ofFile']> {
    const segment = this.segments.segmentOf(index);
    invariant(segment !== undefined, () => `no segment has position ${index}`);
    const names = segment.names ?? this.read(segment) ?? (yield* this.namesIn(segment));
    return names && { names, last: segment.last };
  }

  save(): void {
    const { segments } = this;
    for (let { first } = segments.recentKeys; ;) {
      const segment = segments.segmentOf(first - 1);
      if (!segment?.names) return;
      this.write(segment, segment.names);
      ({ first } = segment);
    }
  }

  /** Removes the files of trimmed segments. */
  trim(): void {
    const floorIndex = this.store.floorIndex();
    for (const first of this.folder.list())
      if (first <= floorIndex && (this.segments.segmentOf(first)?.last ?? 0) <= floorIndex)
        this.folder.removeLater(first);
  }

  /** Returns null if the segment is trimmed meanwhile. */
  private *namesIn(segment: Segment): Steps<NameList | null> {
    const names = new NameList(segment.first);
    for (let next = segment.first; segment.last > this.store.floorIndex(); yield) {
      if (next > segment.last) {
        this.write(segment, names);
        return names;
      }
      next = this.segments.readNames(segment, next, STEP_BYTES, names);
    }
    return null;
  }

  /** Returns null if the file is missing, damaged or foreign. */
  private read(segment: Segment): NameList | null {
    try {
      const bytes = this.folder.reading(segment.first, (file) =>
        readChecked(segment, PART, file, 0, file.size),
      );
      return bytes && new NameList(segment.first, bytes);
    } catch {
      return null;
    }
  }

  private write(segment: Segment, { bytes }: NameList): void {
    segment.names = null;
    if (this.store.spareSegments() < SPARE_SEGMENTS_TO_BUILD) return;
    const content = Buffer.concat([bytes, hashOf(segment, PART, bytes)]);
    errorOf(() => this.folder.write(segment.first, content).toArray());
  }
}
