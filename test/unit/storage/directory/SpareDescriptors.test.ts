import { dirname, join } from 'node:path';
import { LIBRARY } from '../../../programs';
import { runToEnd } from '../../../StartedProgram';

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
])('the descriptor of %s is set aside again', async (_file, work) => {
  const counts = await withFree(8, `byOthers(); ${work}; return [byOthers().length, byStore().length]`);
  expect(counts).toEqual([0, 4]);
});

test('released descriptors stay free', async () => {
  expect(await withFree(8, 'spares.release(); spares.close(open()); return byOthers().length')).toBe(8);
});
