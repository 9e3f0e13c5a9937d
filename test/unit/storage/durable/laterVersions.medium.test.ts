import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StartError } from '../../../../src/shared/errors';
import { encodeEntries } from '../../../../src/entry/entryFrames';
import { verifyStore } from '../../../../src/storage/durable/verifyStore';
import {
  encodeRecord,
  NO_HASH,
  type RecordKind,
  type RecordPosition,
} from '../../../../src/storage/journal/JournalRecord';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { recordsOf } from '../../../support/storage/journalRecords';
import { buildLog, empty } from '../../../support/storage/logFixture';
import { openOn } from '../../../support/storage/openOn';
import { newDirectory, refusal, thrownBy } from './directories';
import { LIMITS, usedDisk } from './usedDisk';

/** Files of later versions are refused as such. They are neither damage nor torn writes. */

const STATE = { commitIndex: 0, stored: { index: 0, first: 1, bytes: 0 } };
const MARKER = 'marker.json';
const JOURNAL = 'journal-0';
const SEGMENT = 'log/00000000000000000001.seg';

/** A voter's store whose journal has an entry, and a seal after it. */
function shortDisk(): CrashingDisk {
  const disk = new CrashingDisk();
  const store = openOn(disk, LIMITS);
  store.setMembership('voter');
  store.append(buildLog([empty(1)]), 0);
  store.close();
  return disk;
}

function expectLater(disk: CrashingDisk, name: string, needs = 'the version that wrote it'): void {
  const before = contentsOf(disk);
  expect(thrownBy(() => openOn(disk, LIMITS))).toMatchObject({
    code: 'DATA_FOREIGN',
    message: laterMessage(`/simulated/${name}`, needs),
  });
  expect(contentsOf(disk)).toEqual(before);
}

function laterMessage(path: string, needs = 'the version that wrote it'): string {
  return `${path} was written by a later version of mokka-cluster than this one: run ${needs}, or a newer one`;
}

function contentsOf(disk: CrashingDisk): [string, string][] {
  return disk.allNames().map((name) => [name, disk.bytesOf(name).toString('base64')]);
}

describe('a marker is refused as that of a later version', () => {
  function withMarker(change: object): CrashingDisk {
    const disk = usedDisk();
    const { checksum, ...content } = JSON.parse(disk.bytesOf(MARKER).toString()) as Record<string, unknown>;
    const textOf = (object: object): string => `${JSON.stringify(object, null, 2)}\n`;
    const changed = { ...content, ...change };
    const sum = createHash('sha256').update(textOf(changed)).digest('hex');
    expect(checksum).toHaveLength(sum.length);
    disk.replace(MARKER, Buffer.from(textOf({ ...changed, checksum: sum })));
    return disk;
  }

  test.each([
    ['of a higher format', { format: 7 }],
    ['with one more field', { more: 1 }],
    ['with another membership', { membership: 'learner' }],
  ])('%s', (_, change) => {
    expectLater(withMarker(change), MARKER);
    expectLater(withMarker({ ...change, needs: '0.3.0' }), MARKER, 'version 0.3.0');
    expectLater(withMarker({ ...change, needs: 'rm -rf' }), MARKER);
  });
});

describe('a journal', () => {
  /** Replaces the seal with a record. */
  function withRecord(kind: RecordKind | number, body: string | Buffer): CrashingDisk {
    const disk = shortDisk();
    const content = disk.bytesOf(JOURNAL);
    const records = recordsOf(content).slice(0, -1);
    const at = records.reduce((sum, { bytes }) => sum + bytes, 0);
    const position = {
      generation: content.subarray(0, 16),
      number: records.length,
      hash: records.at(-1)?.hash ?? '',
    };
    writeRecord(content.subarray(at), position, kind, Buffer.from(body));
    return disk;
  }

  function writeRecord(
    into: Buffer,
    position: RecordPosition,
    kind: RecordKind | number,
    body: string | Buffer,
  ): void {
    const bytes = Buffer.from(body);
    encodeRecord(into, position, { kind: typeof kind === 'number' ? 'append' : kind, ...STATE }, bytes);
    if (typeof kind !== 'number') return;
    into.writeUInt8(kind, 20);
    into.write(position.hash, 47, 'latin1');
    createHash('sha256')
      .update(into.subarray(0, 79 + bytes.length))
      .digest()
      .copy(into, 47);
  }

  test.each([7, 255])(
    'with a last record of the unknown kind %i is refused as that of a later version, not as torn',
    (kind) => {
      expectLater(withRecord(kind, 'new'), JOURNAL);
    },
  );

  test('with a torn record of an unknown kind is read without that record', () => {
    const disk = withRecord(7, 'new');
    const content = disk.bytesOf(JOURNAL);
    content[content.lastIndexOf('new')] = 0;
    const store = openOn(disk, LIMITS);
    expect(store.last?.index).toBe(1);
    store.close();
  });

  test('with unknown fields in a vote is refused as that of a later version', () => {
    expectLater(withRecord('hardState', '{"term":2,"votedFor":null,"more":1}'), JOURNAL);
    const needing = '{"term":2,"votedFor":null,"needs":"0.4.1"}';
    expectLater(withRecord('hardState', needing), JOURNAL, 'version 0.4.1');
    expectLater(withRecord('hardState', 'no JSON'), JOURNAL);
  });

  test('with an entry of an unknown kind is refused as that of a later version', () => {
    const [, entry] = buildLog([empty(1), empty(1)]);
    if (entry === undefined) throw new Error('no entry');
    entry.bytes[0] = 3;
    expectLater(withRecord('append', encodeEntries([entry])), JOURNAL);
  });

  test('with unknown fields in its opening is refused as that of a later version', () => {
    const disk = shortDisk();
    const content = disk.bytesOf(JOURNAL);
    const [opening] = recordsOf(content);
    const json = { ...(JSON.parse(String(opening?.body)) as object), more: 1, needs: '0.3.0' };
    const position = { generation: Buffer.alloc(16, 5), number: 0, hash: NO_HASH };
    writeRecord(content, position, 'opening', JSON.stringify(json));
    expectLater(disk, JOURNAL, 'version 0.3.0');
  });

  test.each([LIMITS.JOURNAL_BYTES, 100, 100_000])(
    'of %i bytes with a version stamp is refused as that of a later version',
    (bytes) => {
      for (const name of [JOURNAL, 'journal-2']) {
        const disk = usedDisk();
        const content = Buffer.alloc(bytes, 5);
        content.write('mokkaNEW0.12.345');
        disk.replace(name, content);
        expectLater(disk, name, 'version 0.12.345');
        content.write('mokkaNEW\0\0\0\0\0\0\0\0');
        disk.replace(name, content);
        expectLater(disk, name);
      }
    },
  );
});

describe('a closed segment is refused as that of a later version', () => {
  /** The content of a segment with more fields in its footer. */
  function withFooter(more: object): Buffer {
    const content = usedDisk().bytesOf(SEGMENT);
    const jsonAt = content.lastIndexOf('{"first"');
    const json = {
      ...(JSON.parse(content.toString('utf8', jsonAt, content.length - 44)) as object),
      ...more,
    };
    const footer = Buffer.from(JSON.stringify(json));
    const length = Buffer.alloc(4);
    length.writeUInt32BE(footer.length);
    const hash = createHash('sha256').update(footer).digest();
    return Buffer.concat([content.subarray(0, jsonAt), footer, hash, length, Buffer.from('mokkaSEG')]);
  }

  const stamped = Buffer.from('entries of a later version, mokkaNEW1.0.0\0\0\0');

  test.each([
    ['with a footer that says more', withFooter({ more: 1 }), undefined],
    ['with a footer that names a release', withFooter({ needs: '0.3.0' }), 'version 0.3.0'],
    ['with a fraction in a list of its footer', withFooter({ keyFirsts: [0.5] }), undefined],
    ['with a negative number in a list of its footer', withFooter({ keyFirsts: [-1] }), undefined],
    ['with a stamp', stamped, 'version 1.0.0'],
  ])('%s, in a store and in an archive', async (_, content, needs) => {
    const disk = usedDisk();
    disk.replace(SEGMENT, content);
    const error: StartError = thrownBy(() => openOn(disk, LIMITS));
    expect([error.code, error.message]).toEqual([
      'DATA_FOREIGN',
      laterMessage(`/simulated/${SEGMENT}`, needs),
    ]);

    const archive = newDirectory();
    mkdirSync(archive);
    const file = join(archive, '00000000000000000001.seg');
    writeFileSync(file, content);
    const refused = await refusal(verifyStore([archive], () => undefined));
    expect([refused.code, refused.message]).toEqual(['DATA_FOREIGN', laterMessage(file, needs)]);
  });
});
