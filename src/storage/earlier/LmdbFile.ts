import type { StartError } from '../../shared/errors';
import type { ReadableFile } from '../StoreDisk';
import { damagedEarlier } from '../storeErrors';

/** A table of LMDB: a tree of records, in the order of their keys. */
export interface LmdbTable {
  /** The page where the tree begins; null when it has no records. */
  readonly root: number | null;
  readonly count: number;
  /** The size of all pages of the table, bytes. */
  readonly bytes: number;
}

export interface LmdbRecord {
  readonly key: Buffer;
  /** Reads the value. @throws StartError DATA_DAMAGED when it is longer than `bytesMax`. */
  read(bytesMax: number): Buffer;
}

/** The fields of a meta page, which LMDB writes at each commit. */
interface Meta {
  readonly pageSize: number;
  readonly lastPage: number;
  readonly transaction: number;
  /** The page where the tree of tables begins; null when there is none. */
  readonly mainRoot: number | null;
}

/** A page of a B-tree, with the offsets of its nodes. A node is LMDB's word for an item in a page. */
interface TreePage {
  readonly number: number;
  readonly bytes: Buffer;
  readonly isLeaf: boolean;
  readonly nodes: readonly number[];
}

const PAGE_SIZES = new Set([4096, 8192, 16_384, 32_768, 65_536]);
const META_BYTES = 168;
const MAGIC = 0xbeefc0de;
const DATA_VERSION = 2;
const FIRST_TREE_PAGE = 2;

/** The flag of an inner page of a tree. */
const BRANCH = 0x01;
/** The flag of a page with records. */
const LEAF = 0x02;
/** The flag of a page with a value that is too long for a leaf. */
const OVERFLOW = 0x04;
/** The flag of a page with a meta record. */
const META = 0x08;

const PAGE_HEADER_BYTES = 24;
const NODE_HEADER_BYTES = 8;
const OVERFLOW_POINTER_BYTES = 24;
const TABLE_BYTES = 48;
const NO_PAGE = 0xffff_ffff_ffff_ffffn;

/** The flags of a tree node that contains its value. */
const IN_NODE = 0;
/** The flag of a tree node whose value is in overflow pages. */
const IN_OVERFLOW = 1;
/** The flag of a tree node whose value describes a table. */
const IS_TABLE = 2;

/** The greatest depth of a tree, which is LMDB's own limit. */
const DEPTH_MAX = 32;

/**
 * Reads the file of LMDB (data version 2, 64 bit, little-endian) without LMDB, a page at a time.
 *
 * The first two pages hold a meta record each. Commits write them alternately, and the newer one is valid. A
 * page of a tree has a header, the offsets of its nodes, and the nodes. A node is LMDB's word for an item in
 * a page: a key with its value or child page.
 *
 * | offset in a page | bytes | field |
 * | --- | --- | --- |
 * | 0 | 8 | page number |
 * | 8 | 8 | the transaction that wrote it |
 * | 18 | 2 | flags |
 * | 20 | 2 | length of the list of offsets, 2 bytes per node. In an overflow page: page count, 4 bytes |
 *
 * | offset in a node | bytes | field |
 * | --- | --- | --- |
 * | 0 | 4 | length of the value; in a branch page, the low 32 bits of the child's page number |
 * | 4 | 2 | flags; in a branch page, the high 16 bits of the child's page number |
 * | 6 | 2 | length of the key |
 * | 8 | n | the key, then in a leaf the value, or a pointer to its overflow pages |
 *
 * LMDB has no checksums. This class checks that pages and nodes have valid positions and headers; its callers
 * check the values.
 */
export class LmdbFile {
  private readonly meta: Meta;

  /** @throws StartError DATA_DAMAGED */
  constructor(private readonly file: ReadableFile) {
    const first = this.readMeta(0, 0);
    const second = this.readMeta(first.pageSize, 1);
    // Commits are numbered without gaps, so the transaction ids of the two meta pages differ by at most 1.
    if (first.pageSize !== second.pageSize || Math.abs(first.transaction - second.transaction) > 1)
      throw this.damaged('its first pages disagree');
    this.meta = first.transaction > second.transaction ? first : second;
    const needed = (this.meta.lastPage + 1) * this.meta.pageSize;
    if (file.size < needed)
      throw damagedEarlier(file.path, `is truncated: it has ${file.size} of ${needed} bytes`);
  }

  get path(): string {
    return this.file.path;
  }

  /** The table of this name; null when there is none. @throws StartError DATA_DAMAGED */
  table(name: string): LmdbTable | null {
    // The package lmdb ends the names of tables with a NUL.
    const bytes = this.mainValue(`${name}\0`, IS_TABLE);
    if (bytes === null) return null;
    if (bytes.length !== TABLE_BYTES) throw this.badPage(this.meta.mainRoot ?? 0);
    const pages = [8, 16, 24].reduce((sum, at) => sum + numberAt(bytes, at), 0);
    return { root: rootAt(bytes, 40), count: numberAt(bytes, 32), bytes: pages * this.meta.pageSize };
  }

  /**
   * The value of this key in LMDB's main database, outside all named tables; null when there is none.
   *
   * @throws StartError DATA_DAMAGED
   */
  value(name: string): Buffer | null {
    return this.mainValue(name, IN_NODE);
  }

  /** The records of a table, in the order of their keys. @throws StartError DATA_DAMAGED */
  *records({ root }: LmdbTable): Generator<LmdbRecord> {
    if (root !== null) yield* this.recordsBelow(root, 1);
  }

  /** The last record of a table; null when it has none. @throws StartError DATA_DAMAGED */
  lastRecord({ root }: LmdbTable): LmdbRecord | null {
    if (root === null) return null;
    let page = this.treePage(root);
    for (let depth = 1; !page.isLeaf; depth++) {
      if (depth > DEPTH_MAX) throw this.badPage(page.number);
      page = this.treePage(childOf(page, page.nodes.at(-1) ?? 0));
    }
    return this.recordAt(page, page.nodes.at(-1) ?? 0);
  }

  private mainValue(name: string, where: number): Buffer | null {
    const { mainRoot, transaction } = this.meta;
    if (mainRoot === null) return null;
    const page = this.treePage(mainRoot);
    // The earlier store rewrote its record `state` (term, vote, commitIndex) in every LMDB commit, and that
    // record is on this page. So the page must have the same transaction id as the meta record.
    if (!page.isLeaf || numberAt(page.bytes, 8) !== transaction) throw this.badPage(mainRoot);
    const node = page.nodes.find((at) => keyOf(page, at).equals(Buffer.from(name)));
    if (node === undefined) return null;
    if (flagsOf(page, node) !== where) throw this.badPage(mainRoot);
    return valueOf(page, node);
  }

  private *recordsBelow(number: number, depth: number): Generator<LmdbRecord> {
    const page = this.treePage(number);
    if (depth > DEPTH_MAX) throw this.badPage(number);
    for (const node of page.nodes)
      if (page.isLeaf) yield this.recordAt(page, node);
      else yield* this.recordsBelow(childOf(page, node), depth + 1);
  }

  private recordAt(page: TreePage, node: number): LmdbRecord {
    const flags = flagsOf(page, node);
    if (flags !== IN_NODE && flags !== IN_OVERFLOW) throw this.badPage(page.number);
    const read = (bytesMax: number): Buffer => {
      if (sizeOf(page, node) > bytesMax) throw this.badPage(page.number);
      return flags === IN_NODE ? valueOf(page, node) : this.readOverflow(page, node);
    };
    return { key: keyOf(page, node), read };
  }

  private readOverflow(page: TreePage, node: number): Buffer {
    const { pageSize, lastPage } = this.meta;
    const size = sizeOf(page, node);
    const first = numberAt(page.bytes, valueAt(page, node));
    const pages = Math.ceil((PAGE_HEADER_BYTES + size) / pageSize);
    if (first < FIRST_TREE_PAGE || first + pages - 1 > lastPage) throw this.badPage(page.number);
    const bytes = this.read(first * pageSize, PAGE_HEADER_BYTES + size);
    const isWritten =
      this.isPage(bytes, first) && flagsAt(bytes) === OVERFLOW && bytes.readUInt32LE(20) >= pages;
    if (!isWritten) throw this.badPage(first);
    return bytes.subarray(PAGE_HEADER_BYTES);
  }

  private treePage(number: number): TreePage {
    const { pageSize, lastPage } = this.meta;
    if (number < FIRST_TREE_PAGE || number > lastPage) throw this.badPage(number);
    const bytes = this.read(number * pageSize, pageSize);
    const flags = flagsAt(bytes);
    const offsetBytes = bytes.readUInt16LE(20);
    const isTree =
      this.isPage(bytes, number) &&
      (flags === BRANCH || flags === LEAF) &&
      offsetBytes > 0 &&
      offsetBytes % 2 === 0 &&
      PAGE_HEADER_BYTES + offsetBytes <= pageSize;
    if (!isTree) throw this.badPage(number);
    const nodes = Array.from(
      { length: offsetBytes / 2 },
      (_, at) => PAGE_HEADER_BYTES + bytes.readUInt16LE(PAGE_HEADER_BYTES + 2 * at),
    );
    const page = { number, bytes, isLeaf: flags === LEAF, nodes };
    if (!nodes.every((node) => endOf(page, node) <= pageSize)) throw this.badPage(number);
    return page;
  }

  private isPage(bytes: Buffer, number: number): boolean {
    return numberAt(bytes, 0) === number && numberAt(bytes, 8) <= this.meta.transaction;
  }

  private readMeta(at: number, number: number): Meta {
    const bytes = this.read(at, META_BYTES);
    const meta = {
      pageSize: bytes.readUInt32LE(48),
      mainRoot: rootAt(bytes, 136),
      lastPage: numberAt(bytes, 144),
      transaction: numberAt(bytes, 152),
    };
    const isMeta =
      numberAt(bytes, 0) === number &&
      flagsAt(bytes) === META &&
      bytes.readUInt32LE(24) === MAGIC &&
      (bytes.readUInt32LE(28) & 0xffff) === DATA_VERSION &&
      PAGE_SIZES.has(meta.pageSize) &&
      Number.isSafeInteger((meta.lastPage + 1) * meta.pageSize) &&
      (meta.transaction === 0 || meta.transaction % 2 === number);
    if (!isMeta) throw this.damaged(`page ${number} is not as LMDB wrote it`);
    return meta;
  }

  private read(at: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafeSlow(length);
    const found = this.file.read(bytes, at);
    if (found < length) throw damagedEarlier(this.path, `is truncated: it ends at byte ${at + found}`);
    return bytes;
  }

  private badPage(number: number): StartError {
    return this.damaged(`page ${number} is not as LMDB wrote it`);
  }

  private damaged(why: string): StartError {
    return damagedEarlier(this.path, `is damaged: ${why}`);
  }
}

function numberAt(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}

function rootAt(bytes: Buffer, at: number): number | null {
  const root = bytes.readBigUInt64LE(at);
  return root === NO_PAGE ? null : Number(root);
}

function flagsAt(page: Buffer): number {
  return page.readUInt16LE(18);
}

function sizeOf({ bytes }: TreePage, node: number): number {
  return bytes.readUInt32LE(node);
}

function flagsOf({ bytes }: TreePage, node: number): number {
  return bytes.readUInt16LE(node + 4);
}

function childOf({ bytes }: TreePage, node: number): number {
  return bytes.readUIntLE(node, 6);
}

function keyOf(page: TreePage, node: number): Buffer {
  return page.bytes.subarray(node + NODE_HEADER_BYTES, valueAt(page, node));
}

function valueAt({ bytes }: TreePage, node: number): number {
  return node + NODE_HEADER_BYTES + bytes.readUInt16LE(node + 6);
}

function valueOf(page: TreePage, node: number): Buffer {
  const start = valueAt(page, node);
  return page.bytes.subarray(start, start + sizeOf(page, node));
}

/** The offset at which a tree node ends in its page. For a node that does not fit, it is beyond the page. */
function endOf(page: TreePage, node: number): number {
  if (node + NODE_HEADER_BYTES > page.bytes.length) return Infinity;
  const start = valueAt(page, node);
  if (!page.isLeaf) return start;
  return start + (flagsOf(page, node) === IN_OVERFLOW ? OVERFLOW_POINTER_BYTES : sizeOf(page, node));
}
