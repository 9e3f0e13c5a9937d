import { spawnSync } from 'node:child_process';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/**
 * Collects the whole heap, 40 MB, twice; V8 says after each how far the heap may grow: some MB beside its
 * factor.
 */
const COLLECT = `
  globalThis.kept = Array.from({ length: 500 }, () => new Array(10_000).fill({}));
  const { tuneForLoad } = require('./dist/node/tuneForLoad.js');
  if (process.argv[1] === 'tuned') tuneForLoad();
  gc();
  gc();
`;

/** Keeps many objects from one place in the code. Says whether most of the next ones from there are young. */
const KEEP_OBJECTS = `
  const { tuneForLoad } = require('./dist/node/tuneForLoad.js');
  if (process.argv[1] === 'tuned') tuneForLoad();
  const make = (index) => ({ index });
  const kept = [];
  for (let index = 0; index < 1e6; index++) kept.push(make(index));
  console.log(kept.slice(0, 100).filter(() => %InYoungGeneration(make(0))).length > 50 ? 'young' : 'old');
`;

/** A collection inside `Buffer.byteLength` drops the optimised caller. Untuned, Node.js 26.10 aborts. */
const DROP_CODE_IN_CALL = `
  require('./dist/node/tuneForLoad.js').tuneForLoad();
  const measure = (callback, text) => (callback?.() ?? 0) + Buffer.byteLength(text);
  function optimiseWithGarbage() {
    const callback = new Function('return 1');
    %PrepareFunctionForOptimization(measure);
    for (let call = 0; call < 1000; call++) measure(call % 2 ? callback : null, 'text');
    %OptimizeFunctionOnNextCall(measure);
    measure(null, 'text');
  }
  %NeverOptimizeFunction(optimiseWithGarbage);
  const half = 'a'.repeat(2 ** 22);
  optimiseWithGarbage();
  let bytes = 0;
  for (let call = 0; call < 20; call++) bytes += measure(null, half + half);
  console.log(String(bytes));
`;

type How = 'tuned' | 'as usual';

/** Runs code, and returns its stdout. V8 says on stderr which flags it does not know. */
function output(flags: readonly string[], code: string, how: How): string {
  const { stdout, stderr, status } = spawnSync(process.execPath, [...flags, '-e', code, how], {
    cwd: REPOSITORY,
    encoding: 'utf8',
  });
  expect({ stderr, status }).toEqual({ stderr: '', status: 0 });
  return stdout;
}

/** By what the heap's size is multiplied until it is collected again; V8 alone would multiply it by 1.5. */
function heapGrowth(how: How, before = ''): number {
  const flags = ['--expose-gc', '--trace-gc-verbose', '--heap-growing-percent=50'];
  const limits = output(flags, before + COLLECT, how).matchAll(
    /\[HeapController\] Limit: old size: (\d+) KB, new limit: (\d+) KB/g,
  );
  const [, size, limit] = [...limits].at(-1) ?? [];
  return Number(limit) / Number(size);
}

test('the heap grows to four times its surviving data before it is collected again', () => {
  expect(heapGrowth('as usual')).toBeLessThan(2.5);
  expect(heapGrowth('tuned')).toBeGreaterThanOrEqual(4);
});

test('with a million pairs the heap grows far less', () => {
  const withPairs = `
    globalThis.setInterval = (fit) => (fit(), { unref() {} });
    require('./dist/node/startSmall.js');
    require('./dist/node/tuneForLoad.js').tuneNode(() => 1e6);
  `;
  expect(heapGrowth('as usual', withPairs)).toBeLessThan(2.5);
});

test('objects begin in the young generation, however long earlier ones have lived', () => {
  const flags = [
    '--allow-natives-syntax',
    '--no-concurrent-recompilation',
    '--no-turbo-inlining',
    '--max-semi-space-size=1',
  ];
  expect(output(flags, KEEP_OBJECTS, 'as usual')).toBe('old\n');
  expect(output(flags, KEEP_OBJECTS, 'tuned')).toBe('young\n');
});

test('the young generation of a node under load grows until it holds 32 MiB', () => {
  const code = `
    require('./dist/node/startSmall.js');
    require('./dist/node/tuneForLoad.js').tuneNode(() => 0);
    const kept = [];
    let bytes = 0;
    (function allocate(turn) {
      kept[turn % 100] = Array.from({ length: 5000 }, () => ({}));
      const young = v8.getHeapSpaceStatistics().find((each) => each.space_name === 'new_space');
      bytes = Math.max(bytes, young.space_used_size + young.space_available_size);
      if (turn < 1000) setImmediate(allocate, turn + 1);
      else console.log(String(Math.round(bytes / 2 ** 20)));
    })(0);
  `;
  // V8 may report a few MiB more or less than the capacity. Another doubling would give 64.
  const mebibytes = Number(output(['--max-semi-space-size=64'], code, 'tuned'));
  expect(mebibytes).toBeGreaterThanOrEqual(30);
  expect(mebibytes).toBeLessThan(60);
});

test('the young generation does not grow while a node loads its modules', () => {
  const code = `
    if (process.argv[1] === 'tuned') require('./dist/node/startSmall.js');
    require('./dist/TCPMokka.js');
    globalThis.kept = Array.from({ length: 1e6 }, () => ({}));
    console.log(String(v8.getHeapSpaceStatistics().find((each) => each.space_name === 'new_space').space_size));
  `;
  expect(2 * Number(output([], code, 'tuned'))).toBeLessThan(Number(output([], code, 'as usual')));
});

test.each([
  ['26.0.0', 'on', true],
  ['26.15.1', ' on ', true],
  ['26.0.0', 'off', false],
  ['26.15.1', 'of', false],
  ['27.0.0', 'on', false],
])(
  'on Node.js %s with MOKKA_V8_FLAGS=%j, each kind of tuning sets flags: %s',
  (version, value, setsFlags) => {
    const code = `
    Object.defineProperty(process.versions, 'node', { value: '${version}' });
    process.env.MOKKA_V8_FLAGS = '${value}';
    globalThis.setInterval = (fit) => (fit(), { unref() {} });
    const { tuneForLoad, tuneNode } = require('./dist/node/tuneForLoad.js');
    const { limitHeap } = require('./dist/cli/process/limitHeap.js');
    for (const tune of [tuneForLoad, () => tuneNode(() => 1e6), limitHeap]) {
      let isSet = false;
      require('v8').setFlagsFromString = () => (isSet = true);
      tune();
      console.log(String(isSet));
    }
  `;
    expect(output([], code, 'tuned')).toBe(`${setsFlags}\n`.repeat(3));
  },
);

test('a tuned process survives a collection that drops optimised code during a native call', () => {
  const flags = ['--allow-natives-syntax', '--gc-global', '--no-concurrent-recompilation'];
  expect(Number(output(flags, DROP_CODE_IN_CALL, 'tuned'))).toBe(20 * 2 ** 23);
});

test('each kind of tuning turns fast API calls off', () => {
  const code = `
    require('v8').setFlagsFromString = console.log;
    require('./dist/node/startSmall.js');
    require('./dist/node/tuneForLoad.js').tuneForLoad();
    require('./dist/cli/process/limitHeap.js').limitHeap();
  `;
  const flags = output([], code, 'tuned').split('\n');
  expect(flags.filter((flag) => flag === '--no-turbo-fast-api-calls')).toHaveLength(3);
});

test.each(['backup', 'verify', 'restore', 'import'])('the command %s limits its heap', (command) => {
  const folder = temporaryFolder();
  const printFlags = join(folder, 'printFlags.js');
  writeFileSync(printFlags, `require('v8').setFlagsFromString = console.log;`);
  const { stdout } = spawnSync(
    process.execPath,
    ['--require', printFlags, join(REPOSITORY, 'dist/bin/mokkaCluster.js'), command, 'missing'],
    { cwd: folder, encoding: 'utf8' },
  );
  expect(stdout).toContain('--heap-growing-percent=100\n--semi-space-growth-factor=');
});

test('only v8Flags.ts sets flags, so that its switch covers all', () => {
  const setting = readdirSync(join(REPOSITORY, 'src'), { recursive: true, encoding: 'utf8' }).filter(
    (name) =>
      name.endsWith('.ts') &&
      readFileSync(join(REPOSITORY, 'src', name), 'utf8').includes('setFlagsFromString'),
  );
  expect(setting).toEqual(['system/v8Flags.ts']);
});
