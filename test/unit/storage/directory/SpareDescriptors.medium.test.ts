import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DirectoryDisk } from '../../../../src/storage/directory/DirectoryDisk';
import { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { SPARE_DESCRIPTORS } from '../../../../src/storage/StoreLimits';
import { writeFailed } from '../../../../src/storage/storeErrors';
import { LIBRARY } from '../../../support/processes/programs';
import { runToEnd } from '../../../support/processes/StartedProgram';
import { newDirectory } from '../durable/directories';
import { OWNER } from '../../../support/storage/owner';

const MODULE = join(dirname(LIBRARY), 'storage', 'directory', 'SpareDescriptors.js');

/** Returns the result of a function body, in a process that has this many free descriptors. */
async function withFree(count: number, body: string): Promise<unknown> {
  const program = `
    const { openSync, closeSync, writeSync } = require('fs');
    const spares = new (require(${JSON.stringify(MODULE)}).SpareDescriptors)();
    const open = () => openSync('/dev/null', 'r');
    const takeAll = (take) => {
      const taken = [];
      try { for (;;) taken.push(take()); } catch (error) { if (error.code !== 'EMFILE') throw error; }
      return taken;
    };
    const byOthers = () => takeAll(open);
    const byStore = () => takeAll(() => spares.use(open));
    for (const descriptor of byOthers().slice(0, ${count})) closeSync(descriptor);
    spares.setAside(4);
    writeSync(1, JSON.stringify((() => { ${body} })()));`;
  const limited = ['sh', '-c', 'ulimit -n 100 && exec "$0" "$@"', process.execPath] as const;
  const { stdout, stderr } = await runToEnd([...limited, '-e', program], {});
  expect(stderr).toBe('');
  return JSON.parse(stdout);
}

test.each([
  [10, 6, 4],
  [8, 4, 4],
  [7, 7, 0],
])('of %i free descriptors, connections get %i and the store %i', async (free, others, store) => {
  expect(await withFree(free, 'return [byOthers().length, byStore().length]')).toEqual([others, store]);
});

test.each([
  ['a closed file', 'spares.close(spares.use(open))'],
  ['a file that the work closes itself', 'spares.use(() => closeSync(open()))'],
  ['a missing file', 'try { spares.use(() => openSync("/dev/null/missing")); } catch {}'],
])('the descriptor of %s is reserved again', async (_file, work) => {
  const counts = await withFree(8, `byOthers(); ${work}; return [byOthers().length, byStore().length]`);
  expect(counts).toEqual([0, 4]);
});

test('released descriptors stay free', async () => {
  expect(await withFree(8, 'spares.release(); spares.close(open()); return byOthers().length')).toBe(8);
});

test('work gets several descriptors if it needs them', async () => {
  expect(
    await withFree(
      8,
      'byOthers(); spares.use(() => { const first = open(); try { open(); } finally { closeSync(first); } }); return byStore().length',
    ),
  ).toBe(3);
});

test('work that fails for another reason runs once', async () => {
  expect(
    await withFree(
      8,
      'let runs = 0; try { spares.use(() => { throw new Error(++runs); }); } catch {} return runs',
    ),
  ).toBe(1);
});

test('a store releases its descriptors when it closes', async () => {
  const countOpen = (): number => readdirSync('/dev/fd').length;
  const store = await DurableLogStore.open({ directory: newDirectory(), ...OWNER, room: { bytesMax: null } });
  const before = countOpen();
  store.close();
  expect(before - countOpen()).toBeGreaterThan(SPARE_DESCRIPTORS);
});

test('a write without any descriptor names the limit, not the disk', () => {
  const error = Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  expect(writeFailed(error, 'data').message).toMatch(/^cannot write to data: .*ulimit -n/);
});

test('an asynchronous sync reports a folder that it cannot open to its callback', async () => {
  const disk = new DirectoryDisk(newDirectory());
  expect(await new Promise((done) => disk.syncNamesLater('', done))).toMatchObject({ code: 'ENOENT' });
});
