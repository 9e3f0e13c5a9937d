import {
  chmodSync,
  lstatSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { CommandSocket } from '../../../src';
import { openRoutes } from '../../support/fakes/openRoutes';
import { readClusterFile } from '../../../src/config/clusterFile';
import { demoKeys } from '../../../src/config/members/demoCluster';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { updatedClusterFile } from '../../../src/config/updatedClusterFile';
import { RequestError } from '../../../src/shared/requestErrors';
import { temporaryFolder } from '../../support/temporaryFolder';
import { runInProcess, type Printed } from '../../support/processes/runInProcess';
import { FakeMemberApi, NEW_KEY } from './FakeMemberApi';

const ADDRESS = `tcp://10.0.0.4:2000/${NEW_KEY}`;

let data: string;
let environment: NodeJS.ProcessEnv;
let api: FakeMemberApi;
let socket: CommandSocket;

beforeEach(async () => {
  // `members --write` names the real path of its file, and TMPDIR may be behind a link.
  data = realpathSync(temporaryFolder());
  environment = { DATA_DIR: data, INDEX: '1' };
  api = new FakeMemberApi();
  socket = await openNode(1);
});
afterEach(async () => {
  await socket.stop();
});

/** Opens the socket of a node. */
function openNode(node: number): Promise<CommandSocket> {
  return openRoutes(join(data, `node-${node}`), { memberApi: api });
}

function run(...args: string[]): Promise<Printed> {
  return runInProcess(args, { env: environment });
}

test('members shows a line for each member, and that no change is in progress', async () => {
  expect(await run('members')).toEqual({
    status: 0,
    stdout: [
      'node 0  voter, leads  reachable  up to date  0.3.0  127.0.0.1:2000',
      'node 1  voter         reachable  up to date  0.3.0  127.0.0.1:2001',
      'node 2  voter         reachable  up to date  0.3.0  127.0.0.1:2002',
      'no change is under way',
    ].join('\n'),
  });
});

test('a node that knows no leader warns that its list of members may be old', async () => {
  api.loseLeader();
  expect((await run('members')).stdout).toMatch(/2002\nthis node knows no leader: the list may be old/);
});

test.each([
  ['add_member', [ADDRESS], { type: 'add', address: ADDRESS }, /^node 3 +learner +unreachable +500 behind/m],
  ['remove_member', ['2'], { type: 'remove', node: 2 }, /^node 2 +leaving /m],
  [
    'replace_member',
    ['0', ADDRESS.toUpperCase().replace('TCP', 'tcp')],
    { type: 'replace', node: 0, address: ADDRESS },
    /^node 3 +learner for node 0 /m,
  ],
] as const)('%s %j changes the members, and shows them', async (name, words, change, shown) => {
  const { status, stdout } = await run(name, ...words);
  expect([status, api.changes]).toEqual([0, [change]]);
  expect(stdout).toMatch(shown);
  expect(stdout).toMatch(/\nunder way: the change waits for node 3$/);
});

test('--json prints the members in the format of a command’s answer', async () => {
  const { stdout = '' } = await run('remove_member', '2', '--json', '--node=1');
  const result = await api.getMembers();
  expect(JSON.parse(stdout)).toEqual({ command: 'remove_member', ok: true, result });
});

const KEY_OF_DEMO = demoKeys()[0]?.publicKey ?? '';

test.each([
  ['members', ['all'], /see --help/],
  ['members', ['--jason'], /Unknown option '--jason'/],
  ['add_member', [], /^BAD_ARGUMENT: expected add_member ADDRESS/],
  ['add_member', [''], /tcp:\/\/HOST:PORT\/KEY/],
  ['add_member', ['tcp://10.0.0.4:2000'], /address has no key: .*tcp:\/\/HOST:PORT\/KEY/],
  ['add_member', [`10.0.0.4:2000/${NEW_KEY}`], /tcp:\/\/HOST:PORT\/KEY/],
  ['add_member', [`tcp://0.0.0.0:2000/${NEW_KEY}`], /not 0\.0\.0\.0/],
  ['add_member', [`tcp://10.0.0.4:2000/${NEW_KEY}/`], /130 hex digits/],
  [
    'add_member',
    [`tcp://10.0.0.4:2000/${NEW_KEY.slice(1)}`],
    /wrong key, of 129 characters: .*130 hex digits/,
  ],
  ['add_member', [`tcp://10.0.0.4:2000/${NEW_KEY.slice(0, -1)}g`], /a mistyped key, .*: copy the publicKey/],
  ['add_member', [`tcp://10.0.0.4:2000/${KEY_OF_DEMO}`], /a demo key, whose secret is public/],
  ['add_member', [ADDRESS, ADDRESS], /add_member --help/],
  ['remove_member', ['all'], /number of a member/],
  ['remove_member', ['1.5'], /number of a member/],
  ['remove_member', ['9'.repeat(17)], /number of a member/],
  ['replace_member', [ADDRESS, '1'], /number of a member.*; .*tcp:\/\/HOST:PORT\/KEY/],
  ['replace_member', ['1'], /expected replace_member N ADDRESS/],
] as const)('%s %j is refused with status 2, and changes nothing', async (name, words, message) => {
  const { status, stderr } = await run(name, ...words);
  expect(status).toBe(2);
  expect(stderr).toMatch(message);
  expect(api.changes).toEqual([]);
});

test('a change that the cluster refuses is reported with status 18', async () => {
  api.failure = new RequestError('CHANGE_REFUSED', 'another change is under way');
  expect(await run('remove_member', '2')).toEqual({
    status: 18,
    stderr: 'CHANGE_REFUSED: another change is under way',
  });
  const error = { code: 'CHANGE_REFUSED', message: 'another change is under way' };
  const { stdout = '' } = await run('members', '--json');
  expect(JSON.parse(stdout)).toEqual({ command: 'members', ok: false, error });
});

test('the error for a node that does not run names its directory', async () => {
  const { status, stderr } = await run('members', '--node', '7');
  expect([status, stderr]).toEqual([1, expect.stringMatching(/^NODE_UNREACHABLE: no node runs on .*node-7/)]);
});

test('a change whose node ends before it answers has an unknown outcome', async () => {
  const changeMembers = () => new Promise<never>(() => void dying.stop(0).then(() => dying.stop(0)));
  const dying = await openRoutes(join(data, 'node-0'), {
    memberApi: { getMembers: () => api.getMembers(), changeMembers },
  });
  expect(await run('remove_member', '2', '--node', '0')).toMatchObject({
    status: 5,
    stderr: expect.stringMatching(/^UNKNOWN_OUTCOME: .*run the command again/) as string,
  });
  expect((await run('members', '--node', '0')).stderr).toMatch(/^NODE_UNREACHABLE: /);
});

describe('members --write', () => {
  const keys = [1, 2, 3].map(() => generateKeyPair().publicKey);
  const settings = { heartbeat: 70, electionTimeout: 400, archive: 'old' };
  const textOf = (publicKeys: readonly string[]): string =>
    JSON.stringify({
      settings,
      members: publicKeys.map((publicKey, at) => ({ address: `tcp://10.0.0.${at + 1}:2000`, publicKey })),
    });
  let file: string;

  beforeEach(() => {
    file = join(data, 'cluster.json');
    api.found(keys);
  });

  /** Expects a file with these members and the old settings, and nothing else that is new beside it. */
  function expectWritten(numbers: readonly number[]): void {
    const written = readClusterFile(file);
    expect(written).toMatchObject({ settings: { heartbeat: 70 }, archive: 'old' });
    expect(written.changed?.numbers ?? [0, 1, 2]).toEqual(numbers);
    expect(readdirSync(data).sort()).toEqual(expect.not.arrayContaining([expect.stringMatching(/\.new$/)]));
  }

  test('replaces the file whole, keeps its settings and mode, and says so', async () => {
    writeFileSync(file, textOf(keys));
    chmodSync(file, 0o640);
    const link = join(data, 'link.json');
    symlinkSync(file, link);
    const before = statSync(file);
    await run('add_member', ADDRESS);
    const { status, stdout } = await run('members', '--write', link);
    expect([status, stdout]).toEqual([
      0,
      expect.stringMatching(/\n4 members, written to .*\/cluster\.json: copy it to every node$/),
    ]);
    expectWritten([0, 1, 2, 3]);
    const after = statSync(file);
    expect([after.mode, after.ino === before.ino]).toEqual([before.mode, false]);
    expect(lstatSync(link).isSymbolicLink()).toBe(true);
  });

  test.each(['missing', 'empty'])('a file that is %s gets the settings of CLUSTER_CONFIG', async (state) => {
    if (state === 'empty') writeFileSync(file, '');
    const without = await run('members', '--write', file);
    expect([without.status, without.stderr]).toEqual([
      2,
      expect.stringMatching(/cluster\.json.*CLUSTER_CONFIG/),
    ]);
    environment['CLUSTER_CONFIG'] = join(data, 'used.json');
    writeFileSync(environment['CLUSTER_CONFIG'], textOf(keys));
    const { stdout = '' } = await run('members', '--json', '--write', file);
    expect(JSON.parse(stdout)).toMatchObject({ ok: true, result: { version: 0, written: file } });
    expectWritten([0, 1, 2]);
  });

  test('writes the file of the demo cluster without CLUSTER_CONFIG', async () => {
    api.found(demoKeys().map(({ publicKey }) => publicKey));
    expect((await run('members', '--write', file)).status).toBe(0);
    expect(readClusterFile(file).members).toHaveLength(3);
  });

  test.each([
    ['no cluster.json', 'notes', /cluster\.json.*is not valid JSON/],
    ['of another cluster', textOf(keys.slice(1)), /cluster\.json.*belongs to a different cluster/],
    [
      'newer than what the node knows',
      updatedClusterFile(null, { ...new FakeMemberApi().found(keys), version: 7 }),
      /cluster\.json.*has a newer list of members/,
    ],
  ])('a file that is %s stays as it is', async (_what, text, message) => {
    writeFileSync(file, text);
    const { status, stderr } = await run('members', '--write', file);
    expect([status, stderr]).toEqual([2, expect.stringMatching(message)]);
    expect(readFileSync(file, 'utf8')).toBe(text);
  });

  test('a file that no node could read is not written', async () => {
    writeFileSync(file, textOf(keys));
    const [key = ''] = keys;
    const mistyped = key.slice(0, 66) + NEW_KEY.slice(66);
    await run('add_member', `tcp://10.0.0.4:2000/${mistyped}`);
    const { status, stderr } = await run('members', '--write', file);
    expect([status, stderr]).toEqual([
      2,
      expect.stringMatching(/was not written.*members\[3\]\.publicKey must differ from members\[0\]/),
    ]);
    expect(readFileSync(file, 'utf8')).toBe(textOf(keys));
  });

  test('a link to a missing file stays a link', async () => {
    environment['CLUSTER_CONFIG'] = join(data, 'used.json');
    writeFileSync(environment['CLUSTER_CONFIG'], textOf(keys));
    symlinkSync(join(data, 'away.json'), file);
    const { status, stderr } = await run('members', '--write', file);
    expect([status, stderr]).toEqual([
      2,
      expect.stringMatching(/^BAD_CONFIG: .*a link to a file that is missing/),
    ]);
    expect(lstatSync(file).isSymbolicLink()).toBe(true);
  });

  test('warns not to copy the file if the node knows no leader', async () => {
    writeFileSync(file, textOf(keys));
    api.loseLeader();
    const { stdout } = await run('members', '--write', file);
    expect(stdout).toMatch(/\n3 members, written to .*: it has version 0 .* do not copy it/);
  });

  test.each([
    ['', 2, /^BAD_ARGUMENT: --write/],
    ['-', 2, /^BAD_ARGUMENT: --write/],
    ['.', 2, /^BAD_CONFIG: .*is not a file/],
    ['none/cluster.json', 11, /^FILE_FAILED: .*cluster\.json/],
  ])('--write %p is refused', async (name, expected, message) => {
    environment['CLUSTER_CONFIG'] = join(data, 'used.json');
    writeFileSync(environment['CLUSTER_CONFIG'], textOf(keys));
    const { status, stderr } = await run('members', '--write', /^-?$/.test(name) ? name : join(data, name));
    expect([status, stderr]).toEqual([expected, expect.stringMatching(message)]);
  });
});
