import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { encodeHead } from '../../../src/backup/BackupHead';
import { BACKUP_TRIES_MAX, takeBackup, type TakenBackup } from '../../../src/backup/takeBackup';
import { verifyBackup } from '../../../src/backup/verifyBackup';
import { seriesOutput } from '../../../src/cli/backups/backupOutput';
import { readConfig } from '../../../src/config/ClusterConfig';
import { encodeCopy } from '../../../src/entry/copy';
import { buildErased, contentOf, EntryKind, isErased } from '../../../src/entry/Entry';
import { encodeEntries } from '../../../src/entry/entryFrames';
import { KEYS_SHOWN_MAX, MISSING_PAIRS_MAX } from '../../../src/limits/backups';
import { openStore } from '../../../src/storage/durable/openStore';
import { ERASURE_LEVEL } from '../../../src/storage/LogStore';
import { runInProcess } from '../../support/processes/runInProcess';
import { headOf, readAll } from '../../support/storage/backupFixture';
import { GrowingLog } from '../../support/storage/GrowingLog';
import { logs, type EntrySpec } from '../../support/storage/logFixture';
import { temporaryFolder } from '../../support/temporaryFolder';

/** Backups, series and restores of a log with erasures. The plain logs have the key `key`. */

const put = (key: string): EntrySpec => ({ term: 1, key, kv: 'put' });
const remove = (key: string): EntrySpec => ({ term: 1, key, kv: 'delete', valueBytes: 0 });

let log: GrowingLog;
let file: string;
beforeEach(() => {
  log = new GrowingLog();
  file = join(temporaryFolder(), 'backup');
});

function formatOf(path: string): [number, string] {
  const bytes = readFileSync(path);
  return [bytes.readUInt16BE(8), bytes.toString('latin1', 10, 15)];
}

/** Backs up, and returns the numbers of the series that it names. */
async function named(full = false): Promise<number[]> {
  return (await log.backUp(full)).withErasedValues.map((path) => Number(basename(path)));
}

async function restore(...args: string[]) {
  const env = { INDEX: '0', DATA_DIR: join(temporaryFolder(), 'data') };
  const { status, stdout = '', stderr = '' } = await runInProcess(['restore', '--json', ...args], { env });
  expect([status, stderr]).toEqual([0, expect.any(String)]);
  const store = await openStore(readConfig(env));
  const { level } = store;
  store.close();
  return { level, stderr, result: (JSON.parse(stdout) as { result: Record<string, unknown> }).result };
}

describe('the format', () => {
  test('names release 0.9.0 only from the first erasure on', async () => {
    await log.add([put('a')]).backUp();
    await log.add(logs(1)).backUp();
    await log.erase('key').backUp();
    await takeBackup(log, file);
    expect([log.file(0), log.file(1), log.file(2), file].map(formatOf)).toEqual([
      [4, '0.5.0'],
      [6, '0.8.0'],
      [8, '0.9.0'],
      [7, '0.9.0'],
    ]);
    await expect(verifyBackup(log.file(2))).rejects.toThrow('is an increment');
  });

  test('of an earlier release with an erased entry is damaged', async () => {
    const { entries } = log.add(logs(1)).erase('key');
    const content = Buffer.concat([encodeHead(headOf(entries)), encodeEntries(entries)]);
    writeFileSync(file, Buffer.concat([content, createHash('sha256').update(content).digest()]));
    await expect(verifyBackup(file)).rejects.toThrow('position 2: its format has no erasures');
  });

  test('shows each flipped bit of an erased entry, even under a correct checksum of the file', async () => {
    await takeBackup(log.add(logs(1)).erase('key'), file);
    await verifyBackup(file);
    const content = readFileSync(file).subarray(0, -32);
    const erased = log.entries.find(isErased)?.bytes ?? Buffer.alloc(0);
    const start = content.indexOf(erased);
    expect(start).toBeGreaterThan(0);
    for (let at = start; at < start + erased.length; at++) {
      const flipped = Buffer.from(content);
      flipped.writeUInt8(content.readUInt8(at) ^ (1 << (at % 8)), at);
      writeFileSync(file, Buffer.concat([flipped, createHash('sha256').update(flipped).digest()]));
      await expect(verifyBackup(file)).rejects.toThrow('is damaged at position 2');
    }
  });
});

describe('an erasure during a backup', () => {
  /** Takes a backup, and runs `work` before the first page of each of the first tries. */
  async function takeWith(work: (tries: number) => unknown, times = 1): Promise<[TakenBackup, number]> {
    let tries = 0;
    log.onRead = (from) => from === 1 && ++tries <= times && work(tries);
    return [await takeBackup(log, file), tries];
  }

  test('that is the cluster’s first makes it begin again, in the new format', async () => {
    log.add(logs(5));
    await takeWith(() => log.erase('key'));
    expect(readAll(file).pages.flat()).toEqual(log.entries);
  });

  test('of a pair that was present at its end makes it begin again, so that it has the new value', async () => {
    log.erase('other').add([put('a')]);
    const [taken] = await takeWith(() => log.add([put('a')]).erase('a', { keptLogs: [2] }));
    expect(taken).toMatchObject({ logs: 2, missingPairs: [] });
  });

  test('of appends and replaced puts does not make it begin again', async () => {
    log.erase('other').add([...logs(2), put('k1'), remove('k1'), put('k2'), put('k2')]);
    const [taken, tries] = await takeWith(() => log.erase('k', { isPrefix: true, keptLogs: [6] }));
    expect([tries, taken.missingPairs]).toEqual([1, []]);
  });

  test('of a pair makes an increment begin again', async () => {
    await log.erase('other').backUp();
    log.add([put('a')]).onRead = () => {
      log.add([remove('a')]).erase('a').onRead = () => undefined;
    };
    expect(await log.backUp()).toMatchObject({ newSeries: null, head: { logs: 2, entries: 3 } });
  });

  test('of a pair in each try fails it with BUSY', async () => {
    log.erase('other').add([put('p1')]);
    const work = (tries: number) => log.add([remove(`p${tries}`), put(`p${tries + 1}`)]).erase(`p${tries}`);
    await expect(takeWith(work, BACKUP_TRIES_MAX)).rejects.toMatchObject({ code: 'BUSY' });
  });

  test('is not assumed in a cluster that was restored without an erased pair', async () => {
    log
      .add([put('a'), remove('a')])
      .erase('a')
      .restore(2);
    const [taken, tries] = await takeWith(() => log.erase('key', { keepsPuts: true }));
    expect([tries, taken.missingPairs]).toEqual([1, ['a']]);
  });
});

describe('a series', () => {
  test('goes on with an erased entry after its unerased ones, and is whole', async () => {
    await log.add(logs(2)).backUp();
    expect(await log.add(logs(2)).erase('key').backUp()).toMatchObject({ newSeries: null });
    expect(await runInProcess(['verify', log.folder])).toMatchObject({ status: 0 });
  });

  test('is whole if two files have one entry in both forms', async () => {
    await log.add(logs(1)).backUp();
    await log.add(logs(2)).backUp();
    const [path, unerased] = [log.file(1), readFileSync(log.file(1))];
    rmSync(path);
    await log.erase('key').backUp();
    writeFileSync(path, unerased);
    expect(await runInProcess(['verify', log.folder])).toMatchObject({ status: 0 });
  });

  test.each([
    ['names its previous entry', false],
    ['fits after any entry', true],
  ])('ends at another history whose next entry is erased and %s', async (_, fitsAny) => {
    await log.add(logs(2)).backUp();
    log.entries.length = 2;
    const [next] = log.add(logs(2, 2)).erase('key').entries.slice(3);
    if (fitsAny && next !== undefined) log.entries[3] = buildErased(next, contentOf(next.bytes), null);
    expect(await log.backUp()).toMatchObject({ newSeries: 'diverged' });
  });
});

describe('a backup names', () => {
  beforeEach(() => log.add(logs(2)).backUp());

  test('no series without an erasure', async () => {
    expect([await named(true), await named()]).toEqual([[], []]);
  });

  test('all series before an order at each run, and not the one that --full begins', async () => {
    await log.backUp(true);
    const { warnings } = seriesOutput(await log.erase('key').backUp());
    expect(warnings).toEqual([expect.stringMatching(/000001, .*000002: begin a clean one with --full/)]);
    log.add(logs(1)).trim(4);
    expect([await named(), await named(), await named(true), await named(true)]).toEqual(
      Array(4).fill([1, 2]),
    );
    rmSync(join(log.folder, '000002'), { recursive: true });
    expect(seriesOutput(await log.backUp())).toMatchObject({
      warnings: [expect.stringMatching(/000001: remove those/)],
      result: { withErasedValues: [join(log.folder, '000001')] },
    });
  });

  test('the series that --full ends, which gets the order first', async () => {
    log.erase('key');
    expect([await named(true), formatOf(log.file(1))[0]]).toEqual([[1], 8]);
  });

  test('a series that an order follows while --full ends it', async () => {
    await log.erase('other').backUp(true);
    log.add(logs(1)).onRead = () => {
      log.erase('key').onRead = () => undefined;
    };
    expect(await named(true)).toEqual([1, 2]);
  });

  test('a series if a trim may have removed an order that no backup saw', async () => {
    log.erase('key').add(logs(1)).trim(4);
    expect(await named()).toEqual([1]);
  });

  test('a series if the restored cluster has erased at an earlier position', async () => {
    await log.add(logs(5)).backUp();
    log.restore(2).erase('key');
    expect(await named()).toEqual([1]);
  });
});

describe('a restore', () => {
  test('has the level of erasures only if its entries may need it', async () => {
    await log.add(logs(2)).backUp();
    await takeBackup(log.erase('key'), file);
    await log.backUp();
    const restored = [
      await restore('--until', '2', log.folder),
      await restore(log.folder),
      await restore(file),
    ];
    expect(restored.map(({ level }) => level)).toEqual([0, ERASURE_LEVEL, ERASURE_LEVEL]);
    expect(restored.map(({ stderr }) => stderr !== '')).toEqual([true, false, false]);
  });

  test('names the later orders that may cover its logs, each key once', async () => {
    await log.add(logs(1)).erase('earlier').add(logs(1)).backUp();
    const rule = { isPrefix: true, keepsPuts: true };
    await log.erase('key').erase('k/', rule).add(logs(1)).erase('later', { after: 2 }).backUp();
    await log.erase('k/', rule).erase('\x1b', { isPrefix: true }).backUp();
    const { result, stderr } = await restore('--until', '2', log.folder);
    const orders = [{ key: 'key' }, { keyPrefix: 'k/', isRule: true }, { keyPrefix: '\x1b' }];
    expect(result['erasuresLeftOut']).toEqual(orders);
    expect(stderr).toContain(
      'of key "key", prefix "k/" (by retain.prefixes), prefix "\\u001b"; those values',
    );
  });

  test.each([
    ['cut', (path: string) => writeFileSync(path, readFileSync(path).subarray(0, -40))],
    ['missing', (path: string) => rmSync(path)],
  ])('names the orders after a later file that is %s, and says that there may be more', async (_, spoil) => {
    await log.add(logs(1)).backUp();
    await log.erase('lost').backUp();
    await log.erase('key').backUp();
    spoil(log.file(1));
    const { result, stderr } = await restore('--until', '1', log.folder);
    expect(result).toMatchObject({ erasuresLeftOut: [{ key: 'key' }], listsMayBeIncomplete: true });
    expect(stderr).toContain('not named here');
  });

  test('names the pairs whose last put or copy is erased', async () => {
    const pair = {
      key: Buffer.from('p/ç'),
      value: Buffer.from('v'),
      logNumber: 1,
      createdAt: 1,
      ttlMs: null,
    };
    await log.add([put('p/ç')]).backUp();
    log.addOfKind(EntryKind.Copy, encodeCopy([pair]));
    log.add([put('p/a'), put('p/b'), remove('p/b'), put('p/c'), put('p/c'), remove('p/a'), remove('p/ç')]);
    await log.erase('p/', { isPrefix: true, keptLogs: [6] }).backUp();
    const { result, stderr } = await restore('--until', '6', log.folder);
    expect(result['missingPairs']).toEqual(['p/ç', 'p/a']);
    expect(stderr).toContain('values were erased later: "p/ç", "p/a"');
    expect((await restore(log.folder)).stderr).toBe('');
  });

  test('names only some of very many missing pairs, and none if it has their deletes', async () => {
    const keys = Array.from({ length: MISSING_PAIRS_MAX + 1 }, (_, at) => `p/${at}`);
    log.add(keys.map(put)).add(keys.map(remove)).erase('p/', { isPrefix: true });
    await takeBackup(
      { head: () => log.head(true), read: (from) => Promise.resolve(log.entries.slice(from - 1)) },
      file,
    );
    const { result, stderr } = await restore('--until', String(keys.length), file);
    expect(result).toMatchObject({ missingPairs: { length: MISSING_PAIRS_MAX }, listsMayBeIncomplete: true });
    expect(stderr).toContain(`"p/${KEYS_SHOWN_MAX - 1}" and ${MISSING_PAIRS_MAX - KEYS_SHOWN_MAX} more`);
    expect((await restore(file)).stderr).toBe('');
  });
});
