import { PassThrough, Readable } from 'node:stream';
import { exportPages } from '../../../../src/cli/transfer/exportPages';
import { pairsOverHttp, type ExportedLog } from '../../../../src/cli/transfer/exportPairs';
import { logOfLine } from '../../../../src/cli/transfer/logOfLine';
import { PipePrompt } from '../../../../src/prompt/lines/PipePrompt';
import { PAGE_LOGS_MAX } from '../../../../src/shared/limits';
import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';
import { runInProcess, type Printed } from '../../../support/processes/runInProcess';

let node: ServedNode;
beforeEach(async () => {
  node = await servedNode();
  await node.log.appendMany(
    ['a/1', 'a/2', 'a/2', 'my "key"', '--yes'].map((key) => ({ key, value: 'secret' })),
  );
});
afterEach(() => node.stop());

function shell(...words: string[]): Promise<Printed> {
  return runInProcess(words, { env: { MOKKA_URL: node.url, MOKKA_TOKEN: node.token } });
}

async function prompt(line: string): Promise<string> {
  const [input, output] = [Readable.from([Buffer.from(`${line}\n`)]), new PassThrough()];
  await new PipePrompt({ node: node.mokka.served }, { input, output, unexpected: () => undefined }).ended;
  return String(output.read());
}

async function erasedIndexes(): Promise<number[]> {
  return (await node.log.entries({ from: 1 })).logs.flatMap(({ index, erased }) => (erased ? index : []));
}

describe.each([
  ['at a shell', async (line: string) => (await shell('--json', ...line.split(' '))).stdout],
  ['at a prompt', prompt],
])('erase %s', (_, run) => {
  test('with --yes erases a prefix', async () => {
    expect(await run('erase --prefix a/ --yes')).toContain('"result":{"keyPrefix":"a/","to":5,"notDone":[]}');
    expect(await erasedIndexes()).toEqual([1, 2, 3]);
  });

  test('without --yes counts the values of a prefix over several pages, and erases nothing', async () => {
    await node.log.appendMany(Array.from({ length: 1500 }, () => ({ key: 'a/3', value: '' })));
    expect(await run('erase --prefix=a/')).toMatch(/BAD_ARGUMENT.*values of 1,503 logs.*nothing was done/);
    expect(await erasedIndexes()).toEqual([]);
  });

  test('without --yes counts no trimmed or erased log, no delete and no present pair', async () => {
    const pairs = node.log.kv();
    await node.log.trim(2);
    await node.log.erase({ key: 'a/2' });
    await pairs.put('a/2', 'old');
    await pairs.delete('a/2');
    await pairs.put('a/2', 'new');
    expect(await run('erase a/2')).toMatch(/the value of 1 log .*any trimmed ones.*present pairs would stay/);
  });

  test('without --yes says that a prefix has pairs, but spares those under _mokka/', async () => {
    for (const key of ['a/3', '_mokka/events/x', '_mokka/events/x']) await node.log.kv().put(key, 'v');
    expect(await run('erase --prefix a/')).toMatch(/4 logs.*the prefix has pairs.*kv delete --prefix/);
    expect(await run('erase --prefix _mokka/events/')).toMatch(/ 1 log .*present pairs would stay/);
    expect(await run('erase --prefix _')).toMatch(/ 0 logs .*every node; nothing was done/);
  });

  test.each([
    'erase',
    'erase --yes',
    'erase a/1 a/2 --yes',
    'erase a/1 --prefix a/ --yes',
    'erase --prefix= --yes',
    'erase --prefix --yes',
    'erase a/1 --yes --force',
    'erase --prefix _mokka/ --yes',
  ])('refuses %j', async (line) => {
    expect(await run(line)).toContain('BAD_ARGUMENT');
    expect(await erasedIndexes()).toEqual([]);
  });

  test('shows an erased log in JSON as the client does', async () => {
    await node.log.erase({ key: 'a/1' });
    expect(await run('get_log 1')).toContain(JSON.stringify(await node.log.get(1)));
  });
});

test('erase takes a key with quotes, and one that looks like --yes without confirming', async () => {
  expect(await shell('erase', '--', '--yes')).toMatchObject({ status: 2 });
  expect(await prompt('erase "--yes"')).toContain('nothing was done');
  expect(await erasedIndexes()).toEqual([]);
  expect(await shell('erase', '--yes', '--', '--yes')).toMatchObject({ status: 0 });
  await prompt('erase "my \\"key\\"" --yes');
  expect(await erasedIndexes()).toEqual([4, 5]);
});

test('erase of a key that looks like a prefix advises --prefix', async () => {
  expect((await shell('erase', 'a/', '--yes')).stderr).toContain('use --prefix');
});

test('erase of a prefix that no log has says so', async () => {
  expect((await shell('erase', '--prefix', 'b/', '--yes')).stderr).toContain('the prefix "b/" had no log');
  expect((await shell('erase', '--prefix', 'a/', '--yes')).stderr).toBeUndefined();
});

test.each([
  ['a/1', ['a/1'], 'the present pair keeps its value'],
  ['_mokka/events/x', ['--prefix', '_mokka/events/'], 'waiting and dead events keep their error texts'],
])('erase that spares the pair of %s says so, until that is deleted', async (key, words, note) => {
  await node.log.kv().put(key, 'secret');
  expect((await shell('erase', ...words, '--yes')).stderr).toContain(note);
  await node.log.kv().delete(key);
  expect((await shell('erase', ...words, '--yes')).stderr).toBeUndefined();
});

test('erase takes the prefix of the error texts of release 0.8.0', async () => {
  const key = '_mokka/consumers/c#failing/1';
  await node.log.kv().put(key, 'secret');
  await node.log.kv().delete(key);
  await node.log.erase({ keyPrefix: '_mokka/consumers/c#failing/' });
  expect(await node.log.get(6)).toMatchObject({ erased: true });
});

test('erase that is interrupted says that it may be committed', async () => {
  const ctrlC = new AbortController();
  jest.spyOn(node.mokka.served.erasures, 'erase').mockImplementation(() => {
    ctrlC.abort();
    return Promise.resolve({ to: 5, notDone: [] });
  });
  const env = { MOKKA_URL: node.url, MOKKA_TOKEN: node.token };
  const { status, stderr } = await runInProcess(['erase', 'a/1', '--yes'], {
    env,
    catchSignals: () => ctrlC.signal,
  });
  expect([status, stderr]).toEqual([5, expect.stringContaining('the erasure may be committed')]);
});

test('the commands that show logs mark an erased one', async () => {
  await node.log.erase({ key: 'a/1' });
  expect((await shell('get_log', '1')).stdout).toMatch(/^key +a\/1\nerased +true\nterm/m);
  expect((await shell('history', 'a/1')).stdout).toContain('[erased] a/1');
});

test.each([undefined, 'b/'])(
  'an export of the prefix %j has a pair whose put is erased meanwhile',
  async (keyPrefix) => {
    await node.log.appendMany(
      Array.from({ length: 3 * PAGE_LOGS_MAX }, () => ({ key: 'b/event', value: '' })),
    );
    await node.log.kv().put('b/pair', 'old');
    await using client = node.connect();
    const values: string[] = [];
    const replace = async (): Promise<unknown> =>
      node.log
        .kv()
        .put('b/pair', 'new')
        .then(() => node.log.erase({ key: 'b/pair' }));
    let replaced: Promise<unknown> | undefined;
    const write = async (logs: readonly ExportedLog[]): Promise<void> => {
      values.push(...logs.flatMap(({ log, kv }) => (kv === undefined ? [] : log.value.value)));
      await (replaced ??= replace());
    };
    await exportPages(
      client,
      { read: pairsOverHttp(client, {}), controls: () => Promise.resolve([]) },
      { from: undefined, to: undefined, key: undefined, keyPrefix },
      { write, onProgress: () => undefined, note: () => undefined },
    );
    expect(values).toEqual(['new']);
  },
);

test('import refuses the line of an erased log', async () => {
  await node.log.erase({ key: 'a/1' });
  const line = JSON.stringify(await node.log.get(1));
  expect(() => logOfLine(line, 1)).toThrow('the value of this log is erased');
});
