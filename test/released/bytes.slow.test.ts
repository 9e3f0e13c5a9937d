import { createHash } from 'node:crypto';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { HEAD_BYTES, encodeHead, type BackupHead } from '../../src/backup/BackupHead';
import { BackupReader } from '../../src/backup/BackupReader';
import { takeBackup } from '../../src/backup/takeBackup';
import {
  buildEntry,
  buildFirstEntry,
  entryHashHex,
  entryIdentity,
  entryPushId,
  entryTrim,
  EntryKind,
  logParts,
  parseEntry,
  toLogEntry,
  type Entry,
} from '../../src/entry/Entry';
import { encodePayload } from '../../src/entry/payload';
import { decodePoint, encodePoint, GENESIS_HASH, POINT_BYTES, type LogPoint } from '../../src/entry/LogPoint';
import { decodeEntries } from '../../src/entry/entryFrames';
import { Receipts } from '../../src/entry/Receipts';
import { encodeTrim } from '../../src/entry/trim';
import { formatSince, parseSince } from '../../src/mokka/pushes/checkPush';
import { DirectoryDisk } from '../../src/storage/directory/DirectoryDisk';
import { MarkerFile } from '../../src/storage/directory/MarkerFile';
import { DurableLogStore } from '../../src/storage/durable/DurableLogStore';
import { KeyHash } from '../../src/storage/keys/KeyHash';
import { RecentKeys } from '../../src/storage/keys/RecentKeys';
import { ReceiptFiles } from '../../src/storage/receipts/ReceiptFiles';
import { Segment, SegmentClosing } from '../../src/storage/segments/Segment';
import { STORE_LIMITS } from '../../src/storage/StoreLimits';
import type { FoundRecord } from '../../src/storage/journal/JournalRecord';
import { CrashingDisk } from '../support/storage/CrashingDisk';
import { recordsOf, recordsWrittenAgain } from '../support/storage/journalRecords';
import { KEYS, newFolder, ownerOf, sample, unpack } from './samples';

/**
 * The bytes of release 0.2.0. Whatever is read of a sample is held against the values in this file, and
 * written again: it must be the same bytes. So a field that changes its place is noticed, even where reader
 * and writer change it alike.
 */

const IDENTITY = '90673659fd45d7920fc26b8fe41dc58f';

/** How the files in small-files.tar.gz were written. */
const SMALL = {
  ...STORE_LIMITS,
  JOURNAL_BYTES: 8192,
  JOURNAL_FILES_MAX: 4,
  SEGMENT_BYTES: 4000,
  BLOCK_BYTES: 1000,
};

const stopped = unpack('stopped.tar.gz');
const small = unpack('small-files.tar.gz');

function headOf(backup: string): BackupHead {
  const reader = BackupReader.open(sample(backup));
  reader.close();
  return reader.head;
}

function entriesOf(backup: string): { readonly floor: LogPoint; readonly entries: Entry[] } {
  const reader = BackupReader.open(sample(backup));
  const entries = [...reader.pages(Infinity)].flat();
  reader.close();
  return { floor: reader.head.floor, entries };
}

/** The entries of a stopped node. They are read from a copy, since an opening writes. */
async function entriesOfNode(): Promise<{ readonly floor: LogPoint; readonly entries: Entry[] }> {
  const directory = newFolder();
  cpSync(join(stopped, 'node-0'), directory, { recursive: true });
  const store = await DurableLogStore.open({ directory, ...ownerOf(0) });
  const { floor } = store;
  const entries = store.read(floor.index + 1, Infinity, Infinity);
  store.close();
  return { floor, entries };
}

describe('entries', () => {
  /** An entry that is made of what another one says. */
  function madeAgain(entry: Entry, previous: LogPoint): Entry {
    const identity = entryIdentity(entry);
    if (identity !== null) return buildFirstEntry(entry, identity);
    if (entry.kind === EntryKind.Trim)
      return buildEntry(entry, encodeTrim(entryTrim(entry)), previous, undefined, entry.kind);
    const id = entryPushId(entry);
    if (id === null) return buildEntry(entry, null, previous);
    const { key, value } = logParts(entry);
    return buildEntry(entry, encodePayload({ id, key, value: value.toString() }), previous);
  }

  test('of each kind decode to the released values', async () => {
    const whole = entriesOf('whole.backup').entries;
    expect(whole[0]).toMatchObject({ kind: 0, index: 1, term: 1, logNumber: 0, createdAt: 1797630828749 });
    expect(whole.slice(0, 1).map(entryIdentity)).toEqual([IDENTITY]);
    const [log] = whole.slice(119);
    expect(log).toMatchObject({ kind: 1, index: 120, term: 2, logNumber: 118, createdAt: 1797630834405 });
    expect(log === undefined ? null : [entryPushId(log), toLogEntry(log)]).toEqual([
      { session: '8c895a6f10a1e269', nonce: 1797630834394 },
      {
        index: 118,
        term: 2,
        hash: '9f936810165677e2bfd3aa9592428743fbfc607d167514fa87416c3a81d2b632',
        createdAt: 1797630834405,
        log: { key: 'key-8', value: { value: 'e\u0301 \u202e rtl 127', nonce: 1797630834394 } },
      },
    ]);
    const { entries } = await entriesOfNode();
    const trims = entries.filter(({ kind }) => kind === EntryKind.Trim);
    expect(trims[0]).toMatchObject({ kind: 2, index: 295, term: 3, logNumber: 291 });
    expect(trims.slice(0, 1).map(entryTrim)).toEqual([
      {
        floor: { index: 21, term: 1, logNumber: 20, bytes: expect.any(Buffer) as Buffer },
        identity: IDENTITY,
      },
    ]);
  });

  test('are rebuilt with the same bytes', async () => {
    const logs = [entriesOf('whole.backup'), entriesOf('trimmed.backup'), await entriesOfNode()];
    for (const { floor, entries } of logs) {
      let previous = floor;
      for (const entry of entries) {
        expect(madeAgain(parseEntry(entry.bytes), previous).bytes.equals(entry.bytes)).toBe(true);
        previous = entry;
      }
    }
  });
});

describe('a journal', () => {
  const files = {
    live: join(stopped, 'node-0', 'journal-0'),
    closed: join(small, 'segments', 'journal-0'),
    'closed too': join(small, 'segments', 'journal-1'),
    sealed: join(small, 'segments', 'journal-2'),
    'closed early': join(small, 'begun', 'journal-0'),
    begun: join(small, 'begun', 'journal-1'),
  };

  test.each(Object.entries(files))('is written again with the same bytes: %s', (_, file) => {
    const content = readFileSync(file);
    const records = recordsOf(content);
    const whole = content.subarray(
      0,
      records.reduce((sum, { bytes }) => sum + bytes, 0),
    );
    expect(records.length).toBeGreaterThan(2);
    expect(recordsWrittenAgain(whole).equals(whole)).toBe(true);
  });

  /** A record of a file, by its number. */
  function recordAt(file: keyof typeof files, number: number): FoundRecord {
    const record = recordsOf(readFileSync(files[file])).at(number);
    if (record === undefined) throw new Error(`${file} has no record ${number}`);
    return record;
  }

  test.each([
    ['opening', 'closed', 0, { commitIndex: 33, stored: { index: 22, first: 1, bytes: 3775 } }],
    ['append', 'closed', 2, { commitIndex: 35, stored: { index: 33, first: 25, bytes: 1656 } }],
    ['hardState', 'closed', 7, { commitIndex: 39, stored: { index: 33, first: 25, bytes: 1656 } }],
    ['closing', 'closed', 13, { commitIndex: 45, stored: { index: 33, first: 25, bytes: 1656 } }],
    ['seal', 'sealed', -1, { commitIndex: 54, stored: { index: 54, first: 48, bytes: 1390 } }],
    ['floor', 'live', 21, { commitIndex: 295, stored: { index: 0, first: 1, bytes: 0 } }],
    ['begin', 'begun', 1, { commitIndex: 12, stored: { index: 12, first: 13, bytes: 0 } }],
  ] as const)('decodes a record of kind %s to the released store state', (kind, file, number, says) => {
    expect(recordAt(file, number)).toMatchObject({ kind, ...says });
  });

  test('decodes the bodies of its records to the released values', () => {
    const jsonOf = ({ body }: FoundRecord): unknown => JSON.parse(body.toString());
    const votedFor = KEYS[2]?.publicKey;
    expect(jsonOf(recordAt('closed', 0))).toMatchObject({
      sequence: 4,
      previous: 'db7ccc6522c9cbc4a3f21e91509d6697',
      needed: [
        {
          name: 'journal-1',
          generation: '16dd3f6c40c4b49cc4ae74f66aa42599',
          hash: '35c633e1d1977a89e0d95d7d3beee456e25bdd2729344f72f871b97b24ab8091',
          highest: 23,
        },
        { name: 'journal-2', highest: 34 },
      ],
      hardState: { term: 3, votedFor },
    });
    expect(jsonOf(recordAt('closed', 7))).toEqual({ term: 5, votedFor });
    expect(jsonOf(recordAt('closed', 13))).toEqual({ next: '1af92f4636ff1f6e8b59628d8a5228d1' });
    const entries = decodeEntries(recordAt('closed', 2).body);
    expect(entries).toMatchObject([{ index: 36, term: 3, logNumber: 34 }]);
    const { body: floor } = recordAt('live', 21);
    expect(decodePoint(floor)).toMatchObject({ index: 21, term: 1, logNumber: 20 });
    const { body: begin } = recordAt('begun', 1);
    expect(decodePoint(begin)).toMatchObject({ index: 12, term: 2, logNumber: 11 });
    expect(decodeEntries(begin.subarray(POINT_BYTES)).map(({ index }) => index)).toEqual([13, 14, 15, 16]);
  });
});

describe('stores with small files', () => {
  function open(name: string): DurableLogStore {
    const directory = newFolder();
    cpSync(join(small, name), directory, { recursive: true });
    return DurableLogStore.openOn(
      new DirectoryDisk(directory),
      ownerOf(0),
      { release: () => undefined },
      SMALL,
    );
  }

  test('open intact with closed segments and several needed journal generations', () => {
    const store = open('segments');
    const { hardState, commitIndex, floor, last } = store;
    expect({ hardState, commitIndex, floor, last }).toMatchObject({
      hardState: { term: 6, votedFor: null },
      commitIndex: 54,
      floor: { index: 12, term: 2, logNumber: 11 },
      last: { index: 60, term: 5, logNumber: 57 },
    });
    expect(last === null ? null : entryHashHex(last)).toBe(
      '1250f7dedfd3f15b8851420062009913e73e3a00d8a1fd4f23e03e976451aa45',
    );
    expect(store.read(13, Infinity, Infinity)).toHaveLength(48);
    for (let next: number | null = 13; next !== null;) next = store.checkKeys(next);
    store.close();
  });

  test('open intact with a log that was restarted at a floor', () => {
    const store = open('begun');
    const { membership, identity, commitIndex, floor, last } = store;
    expect({ membership, identity, commitIndex, floor, last }).toMatchObject({
      membership: 'rejoining',
      identity: IDENTITY,
      commitIndex: 14,
      floor: { index: 12, term: 2, logNumber: 11 },
      last: { index: 16, term: 2, logNumber: 15 },
    });
    store.close();
  });
});

describe('a closed segment', () => {
  const NAME = '00000000000000000025.seg';
  const content = readFileSync(join(small, 'segments', 'log', NAME));
  const disk = new CrashingDisk();
  disk.replace(NAME, content);

  function read(): Segment {
    const file = disk.open(NAME);
    if (file === null) throw new Error('no segment');
    return Segment.readClosed(NAME, file, SMALL.BLOCK_BYTES);
  }

  test('decodes to the released values', () => {
    const segment = read();
    const { first, last, logNumber, hash, bytes, empties } = segment;
    expect({ first, last, logNumber, hash, bytes, empties }).toEqual({
      first: 25,
      last: 47,
      logNumber: 44,
      hash: '153e6a1f728a3237fc8733608287efbd50c3db4297aeb4d3cf4976a0fbcb5ac9',
      bytes: 4076,
      empties: [41],
    });
    expect([25, 47].map((index) => segment.blocksFrom(index, 0))).toEqual([
      { first: 25, next: 30, start: 0, end: 890 },
      { first: 44, next: 48, start: 3382, end: 4076 },
    ]);
    expect(segment.footer).toMatchObject({
      keySeed: 'ca406ccf3e84cacf72b45fb03724fa94',
      keyCount: 22,
      keyFirsts: [69598707713],
    });
  });

  test('is written again with the same bytes', () => {
    const { first, footer, bytes } = read();
    const entries = decodeEntries(content.subarray(0, bytes));
    const rewritten = Segment.begin(first, SMALL.BLOCK_BYTES);
    const file = disk.create('rewritten');
    const recent = new RecentKeys(first, new KeyHash(footer.keySeed));
    entries.forEach((entry) => recent.add(entry));
    rewritten.append(entries, file);
    new SegmentClosing(rewritten, recent).end(file);
    expect(disk.bytesOf('rewritten').equals(content)).toBe(true);
  });
});

describe('a backup', () => {
  test('has a head that decodes to the released values', () => {
    expect(headOf('trimmed.backup')).toMatchObject({
      entries: 283,
      logs: 280,
      clusterId: ownerOf(0).clusterId,
      headHash: '39e50691edd8321ca66c80b4ddb91c5383e27c3d3e9aabe3f098959c6aaf0664',
      floor: { index: 21, term: 1, logNumber: 20 },
      identity: IDENTITY,
    });
  });

  test.each(['whole.backup', 'trimmed.backup'])('is written again with the same bytes: %s', async (name) => {
    const content = readFileSync(sample(name));
    const head = headOf(name);
    expect(encodeHead(head).equals(content.subarray(0, HEAD_BYTES))).toBe(true);
    const { entries } = entriesOf(name);
    const out = join(newFolder(), 'backup');
    const read = (from: number): Promise<Entry[]> =>
      Promise.resolve(entries.slice(from - head.floor.index - 1));
    await takeBackup({ head: () => Promise.resolve(head), read }, out);
    expect(readFileSync(out).equals(content)).toBe(true);
  });
});

describe('receipts, which 0.3.0 wrote first,', () => {
  const { entries } = entriesOf('whole.backup');
  const receipts = Receipts.of(entries.slice(0, 2), GENESIS_HASH);
  const written = [
    // Index of the first entry, and the hash before it.
    ['000000000001', '00'.repeat(32)],
    // Of each entry term, logNumber, createdAt, session, nonce and hash. The first is no log.
    ['000000000001', '000000000000', '01a28b25a0cd', '0000000000000000', 'bff0000000000000'],
    ['c844d4ff9814fdea45794dd208b645c2a8951ac7a2cc0f2a4fae2f7819107ab8'],
    ['000000000001', '000000000001', '01a28b25a3f8', 'adf07aab0db3ccd4', '427a28b25a3df000'],
    ['e4d964c5faef0c79ae8c199d40e19f39d09b49cfcb651f61f730f2043ae24e06'],
  ];
  const bytes = Buffer.from(written.flat().join(''), 'hex');

  test('encode to the released bytes, and decode to the released values', () => {
    expect(receipts.bytes.toString('hex')).toBe(bytes.toString('hex'));
    expect(Receipts.decode(bytes).at(2)).toMatchObject({
      term: 1,
      logNumber: 1,
      createdAt: 1797630829560,
      push: { session: 'adf07aab0db3ccd4', nonce: 1797630829535 },
    });
  });

  test('have files of their own in a data directory', () => {
    const disk = new CrashingDisk();
    new ReceiptFiles(disk).writeNow(receipts, receipts.first);
    const content = Buffer.concat([Buffer.from('mokkaRC1'), bytes]);
    const file = Buffer.concat([content, createHash('sha256').update(content).digest()]);
    expect(disk.allNames()).toEqual(['receipts/00000000000000000001']);
    expect(disk.bytesOf('receipts/00000000000000000001').equals(file)).toBe(true);
  });

  test('follow the head of a backup, which names the release that reads them', () => {
    const [, floor] = entries;
    if (floor === undefined) throw new Error('no entries');
    const head = { ...headOf('trimmed.backup'), floor };
    const plain = encodeHead(head);
    const begin = Buffer.from('MOKKABAK\0\x030.3.0\0\0\0', 'latin1');
    const length = Buffer.of(0, 0, 0, bytes.length);
    const whole = Buffer.concat([begin, plain.subarray(10), length, bytes]);
    expect(encodeHead({ ...head, receipts }).toString('hex')).toBe(whole.toString('hex'));
  });
});

test('a marker decodes to the released values, and is written again with the same bytes', () => {
  const disk = new CrashingDisk();
  const text = readFileSync(join(stopped, 'node-1', 'marker.json'));
  disk.replace('marker.json', text);
  const marker = new MarkerFile(disk, ownerOf(1));
  const marked = marker.read();
  expect(marked).toMatchObject({ membership: 'voter', identity: IDENTITY, level: 0 });
  disk.remove('marker.json');
  marker.write(marked);
  expect(disk.bytesOf('marker.json').toString()).toBe(text.toString());
});

test('a log point encodes to the released bytes', () => {
  const hash = Buffer.from('ab'.repeat(32), 'hex');
  const bytes = `000000000015000000000007000000000014${'ab'.repeat(32)}`;
  expect(encodePoint({ index: 21, term: 7, logNumber: 20, bytes: hash }).toString('hex')).toBe(bytes);
});

test('a since is parsed and formatted in the released format', () => {
  const since = `${IDENTITY}-308`;
  expect(parseSince(since)).toEqual({ identity: IDENTITY, index: 308 });
  expect(formatSince(parseSince(since))).toBe(since);
});
