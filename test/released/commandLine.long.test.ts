import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../src/config/httpConfig';
import type { LogEntry } from '../../src/entry/Entry';
import { Cluster, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { logsIn } from '../support/cluster/transferShell';
import { until } from '../support/until';
import { StartedProgram, type Ending } from '../support/processes/StartedProgram';
import { BOTH_ORDERS, clientIn, TODAY } from './Release';
import { newFolder } from './samples';

/** The shell of one release uses the nodes of the other: an operator upgrades one of them first. */

const PAIRS = BOTH_ORDERS.map(([users, nodes]) => ({ users, nodes }));

/** Lines, with spaces at both ends. */
const VALUE = ' {\n "a": "é👍"\n}\n ';

const log = (index: number, key: string, value: string): object => ({
  index,
  log: { key, value: { value } },
});

/**
 * Each command that a node answers, in order: its words, the exit status, and a part of the result or of the
 * error. The command line answers `help` and wrong names by itself.
 */
const COMMANDS: readonly [words: readonly string[], status: number, answer: object][] = [
  [['add_log', 'super', 'test'], 0, log(1, 'super', 'test')],
  [['add_log', 'my key', VALUE], 0, log(2, 'my key', VALUE)],
  [['add_log_if', '2', 'super', 'next'], 0, log(3, 'super', 'next')],
  [['add_log_if', '2', 'super', 'late'], 14, { code: 'CONDITION_FAILED', lastIndex: 3 }],
  [['add_log_if_key', '2', 'my key', 'next'], 0, log(4, 'my key', 'next')],
  [['add_log_if_key', '0', 'my key', 'late'], 14, { code: 'CONDITION_FAILED', lastIndex: 4 }],
  [['get_log', '2'], 0, log(2, 'my key', VALUE)],
  [['get_log', '5'], 3, { code: 'NOT_FOUND' }],
  [['get_log', 'x'], 2, { code: 'BAD_ARGUMENT' }],
  [['list', '1', '2'], 0, { logs: [log(1, 'super', 'test'), log(2, 'my key', VALUE)], next: 3 }],
  [['tail', '1'], 0, { logs: [log(4, 'my key', 'next')], next: 5 }],
  [['get', 'my key'], 0, log(4, 'my key', 'next')],
  [['history', 'my key', '1'], 0, { logs: [log(4, 'my key', 'next')], next: 4 }],
  [['history', 'my key', '1', '--before', '4'], 0, { logs: [log(2, 'my key', VALUE)] }],
  [['trim', '1'], 2, { code: 'BAD_ARGUMENT' }],
  [['trim', '1', '--yes'], 0, { floor: 1 }],
  [['get_log', '1'], 15, { code: 'TRIMMED', floor: 1 }],
  [['info'], 0, { node: 0, index: 4, committedIndex: 4, floor: 1, membership: 'voter', problem: null }],
  [['status'], 0, { members: [0, 1, 2].map((node) => ({ node, reachable: true })) }],
];

/** The same for the words after `kv`. */
const KV_COMMANDS: typeof COMMANDS = [
  [['put', 'my key', VALUE], 0, { kv: 'put', log: { key: 'my key', value: { value: VALUE } } }],
  [['put', '--if-index', '0', 'my key', 'late'], 14, { code: 'CONDITION_FAILED' }],
  [['put', '--if-index', '0', 'other', 'value'], 0, { kv: 'put' }],
  [['get', 'my key'], 0, { key: 'my key', value: VALUE }],
  [['list', '--limit', '1'], 0, { pairs: [{ key: 'my key', value: VALUE }], next: 'my key' }],
  [['delete', 'my key'], 0, { kv: 'delete' }],
  [['get', 'my key'], 3, { code: 'NOT_FOUND' }],
];

/** Commands without --json, each with a pattern of its text. */
const TEXTS: readonly [words: readonly string[], text: RegExp][] = [
  [['get_log', '3'], /^key +super\nvalue +next$/m],
  [['list', '3'], /^3 .* {2}super {2}next\n4 .* {2}my key {2}next\n$/],
  [['info'], /^floor +1 /m],
  [['status'], /^(node [012] .*\n){3}$/],
];

describe.each(PAIRS)('the command line of $users.version, nodes of $nodes.version', ({ users, nodes }) => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await Cluster.create();
    cluster.startAll(nodes.node);
    await cluster.leader();
  });
  afterAll(() => cluster.end());

  function start(words: readonly string[], release = users, env: NodeJS.ProcessEnv = {}): StartedProgram {
    return new StartedProgram([process.execPath, ...release.mokkaCluster, ...words], {
      env: { ...process.env, DATA_DIR: cluster.dataDirectory, START_PORT: String(cluster.startPort), ...env },
    });
  }

  const url = (): string => `http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET}`;
  const tokenFile = (): string => join(cluster.dataDirectory, SHARED_TOKEN_NAME);
  const remote = (): string[] => ['--url', url(), '--token-file', tokenFile()];

  /** The lines of the earlier shell still work at a local node. Today's shell needs today's node there. */
  const nearest = (): string[] => (users === TODAY ? remote() : []);

  /** Runs a command that must succeed, and returns its stdout. */
  async function run(words: readonly string[], release = users): Promise<string> {
    const ended = await start(words, release).ended;
    expect({ words, ...ended }).toMatchObject({ words, status: 0 });
    return ended.stdout;
  }

  async function expectAnswers(commands: typeof COMMANDS, group: readonly string[] = []): Promise<void> {
    for (const [words, status, part] of commands) {
      const ended = await start([...nearest(), '--json', ...group, ...words]).ended;
      const answer = status === 0 ? { ok: true, result: part } : { ok: false, error: part };
      expect({ words, ...ended, stdout: JSON.parse(ended.stdout) as unknown }).toMatchObject({
        ...{ words, status, stderr: '' },
        stdout: { command: [...group, words[0]].join(' '), ...answer },
      });
    }
  }

  test('each command has its answer and its exit status', async () => {
    await expectAnswers(COMMANDS);
    const shown = await Promise.all(TEXTS.map(([words]) => start([...nearest(), ...words]).ended));
    expect(shown).toMatchObject(
      TEXTS.map(([, text]) => ({ status: 0, stderr: '', stdout: expect.stringMatching(text) as string })),
    );
  });

  // It leaves a pair, so the backup below has one.
  test('each kv command has its answer and its exit status', () => expectAnswers(KV_COMMANDS, ['kv']));

  test('with --url, the answers of these nodes pass the check of their shapes', async () => {
    const pairs = ['kv put k v', 'kv get k', 'kv list', 'kv delete k'];
    for (const line of ['add_log k v', 'history k', 'tail', 'status', 'members', ...pairs])
      await run([...remote(), ...line.split(' ')]);
  });

  test('a program at a local node says what to do', async () => {
    const advice =
      users === TODAY
        ? /earlier release:\s+restart it/
        : /(?:upgrade it, or use|give the addresses with) --url/;
    const programs = ['members', 'export', 'consumers', `backup --into ${newFolder()}`];
    for (const line of [
      ...programs,
      ...(users === TODAY ? ['kv get k', 'add_log k v', 'tail --follow'] : []),
    ]) {
      const { status, stderr } = await start(line.split(' ')).ended;
      expect({ line, isFailure: status !== 0, stderr }).toEqual({
        line,
        isFailure: true,
        stderr: expect.stringMatching(advice) as string,
      });
    }
  });

  test('info and status work at a local node', async () => {
    expect(await run(['info'])).toMatch(/^node +0/m);
    expect(JSON.parse(await run(['--node', '1', '--json', 'status']))).toMatchObject({
      result: { members: [{}, {}, {}] },
    });
  });

  describe('with --url', () => {
    const way = 'over HTTP';
    const shell = (...words: string[]) => run([words[0] ?? '', ...remote(), ...words.slice(1)]);

    test('a transaction is stored, exported, and deleted by its prefix', async () => {
      const logs = ['a', 'b'].map((name) => ({ key: `sold/${name}`, value: way, kv: 'put' }));
      await shell('transaction', JSON.stringify({ logs }));
      expect(logsIn(await shell('export', '--pairs', '--prefix', 'sold/'))).toEqual(
        logs.map(({ key }) => [key, way]),
      );
      expect(await shell('kv', 'delete', '--yes', '--prefix', 'sold/')).toMatch(/^2 pairs /);
    });

    test('import stores a file, and hold runs a command under a lock', async () => {
      const file = join(newFolder(), 'logs.ndjson');
      writeFileSync(file, JSON.stringify({ key: 'imported', value: way }));
      await shell('import', file);
      expect(await cluster.node(0).expectOk('get imported')).toMatchObject({
        log: { value: { value: way } },
      });
      expect(await shell('hold', '--ttl', '60s', 'lock', '--', 'printenv', 'MOKKA_LOCK_INDEX')).toMatch(
        /^\d+\n$/,
      );
    });

    test('members lists all, and consumers lists a consumer, and removes it unless the nodes lack that route', async () => {
      expect(JSON.parse(await shell('members', '--json'))).toMatchObject({
        result: { members: [0, 1, 2].map((node) => ({ node, role: 'voter' })) },
      });
      const { connect, consume } = clientIn(nodes);
      const client = connect({ endpoints: url(), token: readFileSync(tokenFile(), 'utf8').trim() });
      const { index } = await client.append('order/1', way);
      await consume(client, 'mailer', { keyPrefix: 'order/', from: index }, () => undefined).handled(index);
      await client.close();
      expect(JSON.parse(await shell('consumers', '--json'))).toMatchObject({
        result: { consumers: [{ name: 'mailer', fault: null }] },
      });
      const remove = ['consumers', ...remote(), 'remove', 'mailer', '--yes'];
      if (nodes === TODAY) await shell('consumers', 'remove', 'mailer', '--yes');
      else {
        expect((await start(remove).ended).stderr).toContain('upgrade all nodes');
        await run(remove, nodes);
      }
    });

    test('backup continues a series of the other release, which verifies it', async () => {
      const folder = newFolder();
      await run(['backup', '--into', folder], nodes);
      const { index } = await cluster.node(0).addLog('saved', way);
      expect(JSON.parse(await shell('backup', '--into', folder, '--json'))).toMatchObject({
        result: { newSeries: null, lastIndex: index },
      });
      expect(await run(['verify', folder], nodes)).toContain('2 files');
    });
  });

  test.each(['health', 'health --live'])('%s succeeds on a serving node', async (command) => {
    const { status, stdout, stderr } = await start([...command.split(' '), '--json']).ended;
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    expect(JSON.parse(stdout)).toMatchObject({ ok: true, problem: null });
  });

  test('tail --follow goes on over a restart of its node', async () => {
    const { index } = await cluster.node(1).addLog('followed', 'before');
    const follower = start([...nearest(), '--json', 'tail', '--follow', '--from', String(index)]);
    const shown = (count: number): Promise<true> =>
      until(
        SERVES_WITHIN_MS,
        `${count} logs`,
        () => (follower.lines.length >= count ? true : undefined),
        () => follower.printed,
      );
    await shown(1);
    await cluster.node(0).kill();
    await cluster.leader([cluster.node(1), cluster.node(2)]);
    await cluster.node(1).addLog('followed', 'meanwhile');
    cluster.start(0, {}, nodes.node);
    await shown(2);
    await cluster.node(0).addLog('followed', 'after');
    await shown(3);
    follower.child.kill('SIGINT');
    expect((await follower.ended).status).toBe(0);
    const logs = follower.lines.map((line) => JSON.parse(line) as LogEntry);
    expect(logs.map((each) => [each.index - index, each.log.value.value])).toEqual([
      [0, 'before'],
      [1, 'meanwhile'],
      [2, 'after'],
    ]);
  });

  test('its backup is restored by the other release', async () => {
    await cluster.node(2).addLog('saved', 'value');
    const folder = newFolder();
    const file = join(folder, 'log.backup');
    const restored = { DATA_DIR: folder, INDEX: '2' };
    const taken = resultOf(await start(['backup', ...remote(), '--json', file]).ended);
    const made = resultOf(await start(['restore', '--same-cluster', '--json', file], nodes, restored).ended);
    const { entries, logs, headHash } = taken;
    expect(logs).toBeGreaterThan(0);
    expect(made).toMatchObject({ entries, logs, headHash });
    const checked = await start(['verify', join(restored.DATA_DIR, 'node-2')], TODAY).ended;
    expect(checked).toMatchObject({ status: 0, stderr: '' });
    expect(checked.stdout).toContain(`whole: ${entries} entries, ${logs} of them logs`);
    expect(checked.stdout).toContain(`head hash ${headHash}`);
  });
});

/** A part of the result of `backup` and of `restore`. */
interface Copied {
  readonly entries: number;
  readonly logs: number;
  readonly headHash: string;
}

function resultOf({ status, stdout, stderr }: Ending): Copied {
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  return (JSON.parse(stdout) as { result: Copied }).result;
}
