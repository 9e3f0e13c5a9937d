import { join } from 'node:path';
import { startNode, type EmbeddedNode } from '../../../../src';
import { COMMAND_OPTIONS } from '../../../../src/cli/shell/shellWords';
import { OPTION_NAMES } from '../../../../src/prompt/commands/storedWords';
import { sendLines } from '../../../support/cluster/sendLines';
import { loneMember } from '../../../support/embedded/startedNodes';
import { runInProcess } from '../../../support/processes/runInProcess';

let node: EmbeddedNode;
let dataDir: string;
beforeAll(async () => {
  const { options } = await loneMember();
  ({ dataDir } = options);
  node = await startNode({ ...options, env: {}, logLevel: 'fatal' });
});
afterAll(() => node.stop());

const REFUSED = { code: 'BAD_ARGUMENT', stores: 0 };

/** The key and value that a write stores, or the code of its error. */
async function outcomeOf(write: () => Promise<unknown>) {
  const lastIndex = async () => (await node.log.info()).committedIndex;
  const before = await lastIndex();
  const { result, error } = (await write()) as {
    result?: { log: { key: string; value: { value: string } } };
    error?: { code: string };
  };
  return result
    ? [result.log.key, result.log.value.value]
    : { code: error?.code, stores: (await lastIndex()) - before };
}

const line = (text: string) => outcomeOf(async () => (await sendLines(join(dataDir, 'node-0'), text))[0]);
const shell = (...words: string[]) =>
  outcomeOf(
    async () =>
      JSON.parse(
        (await runInProcess(['--json', ...words], { env: { DATA_DIR: dataDir } })).stdout ?? '',
      ) as unknown,
  );

test('the refused words are the options of the commands', () => {
  expect(OPTION_NAMES.toSorted()).toEqual([...Object.keys(COMMAND_OPTIONS), 'help', 'version'].sort());
});

describe.each(['add_log', 'kv put'])('a line with %s', (command) => {
  test.each([
    ...OPTION_NAMES.map((name) => `ann --${name} 5s`),
    ...['--ttl=5s', 'ann\t--url', '{"a": 1} --ttl 5s'],
    ...[
      '{',
      '[',
      ' [{',
      '{"a": {"b": 1}',
      '[1,',
      '[1, 2',
      '[true',
      '["a',
      '[ // ports',
      '{name: "ann"',
      '[{ # config',
      '[1, ',
      '[-1.5',
      '{"a": "}\\"}"',
      "'{",
      '{ // ports',
      '-----BEGIN PUBLIC KEY-----',
    ],
  ])('refuses the value %j, unless -- comes before the key', async (value) => {
    expect(await line(`${command} k ${value}`)).toEqual(REFUSED);
    expect(await line(`${command} -- k ${value}`)).toEqual(['k', value]);
  });

  test.each([
    'a --ttls',
    'a--ttl',
    'ls --all',
    'a -- b',
    '{"run": "git push --force now"}',
    '[draft',
    '[0, 1) is the range:',
    '[5" disk] ok:',
    '[a] {',
    '{"a": "\\\\"}',
  ])('stores the value %j', async (value) =>
    expect(await line(`${command} k ${value}`)).toEqual(['k', value]),
  );

  test('refuses a key that looks like an option, unless it is quoted or follows --', async () => {
    expect(await line(`${command} --if-last 3 a b`)).toEqual(REFUSED);
    expect(await line(`${command} "--if-last" 3`)).toEqual(['--if-last', '3']);
    expect(await line(`${command} -- -- 3`)).toEqual(['--', '3']);
  });
});

test('a conditional add takes -- before or after its index', async () => {
  expect(await line('add_log_if_key 0 a --yes')).toEqual(REFUSED);
  expect(await line('add_log_if_key 0 -- a --yes')).toEqual(['a', '--yes']);
  expect(await line('add_log_if_key -- 0 b --yes')).toEqual(['b', '--yes']);
  expect(await shell('add_log_if_key', '0', 'c', '--yes')).toEqual(REFUSED);
  expect(await shell('add_log_if_key', '0', '--', 'c', '--yes')).toEqual(['c', '--yes']);
  expect(await shell('add_log_if_key', '--', '0', 'd', '--yes')).toEqual(['d', '--yes']);
});

test.each([
  [['add_log', 'k', 'v', '--url', 'http://other'], REFUSED],
  [['add_log', 'k', 'v', '--node=1'], REFUSED],
  [['add_log', '--if-last', '3', 'k', 'v'], REFUSED],
  [['add_log_if_key', '0', '--other', 'v'], REFUSED],
  [
    ['add_log', '--', 'k', 'v', '--url'],
    ['k', 'v --url'],
  ],
  [
    ['--', 'add_log', '--k', '--url'],
    ['--k', '--url'],
  ],
  [
    ['add_log', 'k', '--', '-v', '--other'],
    ['k', '-- -v --other'],
  ],
  [
    ['add_log', 'k', '--url is an option'],
    ['k', '--url is an option'],
  ],
  [
    ['add_log', 'k', '{'],
    ['k', '{'],
  ],
])('the arguments %j give %j', async (words, outcome) => expect(await shell(...words)).toEqual(outcome));
