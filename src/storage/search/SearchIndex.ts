import { createHash } from 'node:crypto';
import { z } from 'zod';
import { HASH_BYTES } from '../../entry/LogPoint';
import { countLeading } from '../countLeading';
import type { KeyList } from '../keys/KeyList';
import type { Segment } from '../segments/Segment';
import type { ReadableFile } from '../StoreDisk';
import { SEGMENT_BYTES } from '../StoreLimits';
import { BloomFilter, type FilterHash } from './BloomFilter';
import { PrefixMatches, SortedPagesWriter, type SortedPage } from './sortedPages';
import { sortKeys } from './sortKeys';
import { inSteps, stepKeysOf, type Steps } from './steps';

/** Names the file's layout. Each hash in a file covers this text, so a file of another layout is foreign. */
const LAYOUT = 'mokka search index 1';

/** The lengths of the head's JSON and of the filter, 4 bytes each. */
const LENGTHS_BYTES = 8;

/** No head is as long as a segment. A longer one is damaged, and is not read into memory. */
const HEAD_BYTES_MAX = SEGMENT_BYTES;

/** The pages that one step hashes. */
const STEP_PAGES = 16;

const numbers = z.array(z.number());
const headSchema = z.strictObject({
  /** The index of the entry with ordinal 0. Earlier entries of the segment were trimmed before the build. */
  first: z.number(),
  /** The seed of the filter's hashes. */
  seed: z.string(),
  /** For each page: its first key, the number of its ordinals, and its end, counted from the first page. */
  firstKeys: z.array(z.string()),
  counts: numbers,
  ends: numbers,
});

type Head = Readonly<z.infer<typeof headSchema>>;

/** The part of a segment that ties an index to it. */
export type IndexedSegment = Pick<Segment, 'first' | 'last' | 'hash'>;

/**
 * The search index of one closed segment: a {@link BloomFilter} of its keys, and its keys in sorted pages.
 * The file has a head, and then the pages. The head is held in memory. It has two lengths, a JSON, and the
 * filter.
 *
 * A SHA-256 follows the head and each page. It covers the segment's range and last hash too. So a file of
 * other entries is never used, and a file needs no sync: a torn one counts as damaged.
 */
export class SearchIndex {
  private constructor(
    private readonly segment: IndexedSegment,
    private readonly head: Head,
    readonly filter: BloomFilter,
    private readonly pagesAt: number,
  ) {}

  /**
   * Makes the index of a segment's last entries, and the content of its file.
   *
   * @param keys of those entries, whose hashes must have been checked
   */
  static *build(
    segment: IndexedSegment,
    keys: KeyList,
    hash: FilterHash,
  ): Steps<{ readonly index: SearchIndex; readonly content: Buffer }> {
    const { filter, pages } = yield* encodeKeys(keys, hash);
    let end = 0;
    const head = {
      first: segment.last + 1 - keys.count,
      seed: hash.seed,
      firstKeys: pages.map(({ firstKey }) => firstKey),
      counts: pages.map(({ count }) => count),
      ends: pages.map(({ records }) => (end += records.length + HASH_BYTES)),
    };
    const json = Buffer.from(JSON.stringify(head));
    const lengths = Buffer.alloc(LENGTHS_BYTES);
    lengths.writeUInt32BE(json.length);
    lengths.writeUInt32BE(filter.bytes.length, LENGTHS_BYTES / 2);
    const headBytes = Buffer.concat([lengths, json, filter.bytes]);
    const parts = [headBytes, hashOf(segment, 'head', headBytes)];
    const index = new SearchIndex(segment, head, filter, headBytes.length + HASH_BYTES);
    const addPages = (from: number, to: number): void => {
      for (const [at, { records }] of pages.slice(from, to).entries())
        parts.push(records, hashOf(segment, index.nameOf(from + at), records));
    };
    yield* inSteps(pages.length, STEP_PAGES, addPages);
    return { index, content: Buffer.concat(parts) };
  }

  /**
   * Reads the head of a file.
   *
   * @param floorIndex the index of the log's floor. An index that lacks later entries is foreign.
   * @throws Error if the file is damaged or foreign, or cannot be read
   */
  static read(segment: IndexedSegment, file: ReadableFile, floorIndex: number): SearchIndex {
    const lengths = Buffer.alloc(LENGTHS_BYTES);
    file.read(lengths, 0);
    const filterAt = LENGTHS_BYTES + lengths.readUInt32BE();
    const pagesAt = filterAt + lengths.readUInt32BE(LENGTHS_BYTES / 2) + HASH_BYTES;
    if (pagesAt > HEAD_BYTES_MAX) throw notOfSegment(file);
    const bytes = readChecked(segment, 'head', file, 0, pagesAt);
    const head = headSchema.parse(JSON.parse(bytes.toString('utf8', LENGTHS_BYTES, filterAt)));
    if (head.first > Math.max(segment.first, floorIndex + 1)) throw notOfSegment(file);
    return new SearchIndex(segment, head, new BloomFilter(new Uint8Array(bytes.subarray(filterAt))), pagesAt);
  }

  /** The index of the entry with ordinal 0. */
  get first(): number {
    return this.head.first;
  }

  get seed(): string {
    return this.head.seed;
  }

  /** Whether most entries certainly have keys with a prefix. That is known without a read. */
  isCommon(prefix: Buffer): boolean {
    const { from, to } = this.pagesOf(prefix);
    let count = 0;
    for (let page = from + 1; page < to - 1; page++) count += this.head.counts[page] ?? 0;
    return 2 * count > this.segment.last + 1 - this.first;
  }

  /** Reads the ordinals of the keys with a prefix. @throws Error if a page is damaged, or cannot be read */
  matches(prefix: Buffer, file: ReadableFile): PrefixMatches {
    const { segment, pagesAt } = this;
    const { ends } = this.head;
    const matches = new PrefixMatches(prefix);
    const { from, to } = this.pagesOf(prefix);
    for (let page = from; page < to; page++) {
      const start = pagesAt + (ends[page - 1] ?? 0);
      matches.read(readChecked(segment, this.nameOf(page), file, start, pagesAt + (ends[page] ?? 0)));
    }
    return matches;
  }

  /** The pages from the last one that begins at or before a prefix, to the last one that may have it. */
  private pagesOf(prefix: Buffer): { readonly from: number; readonly to: number } {
    const text = prefix.toString('latin1');
    const { firstKeys } = this.head;
    return {
      from: Math.max(0, countLeading(firstKeys, (key) => key <= text) - 1),
      to: countLeading(firstKeys, (key) => key < text || key.startsWith(text)),
    };
  }

  /** An earlier index of the same segment may have had another first entry, and so other pages. */
  private nameOf(page: number): string {
    return `page ${page} from ${this.first}`;
  }
}

function* encodeKeys(
  keys: KeyList,
  hash: FilterHash,
): Steps<{ readonly filter: BloomFilter; readonly pages: readonly SortedPage[] }> {
  const order = yield* sortKeys(keys);
  // For each different key: its first slot in the order, and the bytes that it shares with the one before.
  const slots = new Int32Array(keys.count + 1);
  const shares = new Int32Array(keys.count + 1);
  let count = 1;
  yield* inSteps(keys.count, stepKeysOf(keys), (from, to) => {
    for (let slot = Math.max(1, from); slot < to; slot++) {
      const ordinal = order[slot] ?? 0;
      const shared = keys.sharedBytes(order[slot - 1] ?? 0, ordinal);
      if (keys.byteAt(ordinal, shared) === -1) continue;
      slots[count] = slot;
      shares[count++] = shared;
    }
  });
  slots[count] = keys.count;
  const filter = BloomFilter.forKeys(count);
  const writer = new SortedPagesWriter(keys, order);
  yield* inSteps(count, stepKeysOf(keys), (from, to) => {
    for (let key = from; key < to; key++) {
      const slot = slots[key] ?? 0;
      const ordinal = order[slot] ?? 0;
      filter.add(hash.of(keys.bytes, keys.startOf(ordinal), keys.endOf(ordinal)));
      writer.add(slot, slots[key + 1] ?? 0, shares[key] ?? 0, shares[key + 1] ?? 0);
    }
  });
  return { filter, pages: writer.end() };
}

/** Reads a part of a file, and returns it without its hash. */
export function readChecked(
  segment: IndexedSegment,
  part: string,
  file: ReadableFile,
  start: number,
  end: number,
): Buffer {
  const bytes = Buffer.allocUnsafe(end - start);
  const content = bytes.subarray(0, -HASH_BYTES);
  if (file.read(bytes, start) < bytes.length) throw notOfSegment(file);
  if (!hashOf(segment, part, content).equals(bytes.subarray(-HASH_BYTES))) throw notOfSegment(file);
  return content;
}

export function hashOf({ first, last, hash }: IndexedSegment, part: string, content: Buffer): Buffer {
  return createHash('sha256').update(`${LAYOUT} ${first} ${last} ${hash} ${part}\n`).update(content).digest();
}

export function notOfSegment({ path }: ReadableFile): Error {
  return new Error(`${path} is damaged, or was made for other logs`);
}
