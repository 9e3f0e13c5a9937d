import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SHARED_TOKEN_NAME } from '../../../src/config/httpConfig';
import { Cluster } from '../../support/cluster/Cluster';
import { readmeProgram } from '../../support/pages';
import { runToEnd } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { until } from '../../support/until';

describe('the tutorial on three real processes', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    cluster = (await Cluster.create()).byNpm();
    cluster.startAll();
    await cluster.leader();
  });

  afterAll(() => cluster.end());

  test('the first add_log is index 1, and get_log shows it on every node', async () => {
    const added = await cluster.node(0).addLog('super', 'test');
    expect(added).toMatchObject({ index: 1, log: { key: 'super', value: { value: 'test' } } });
    for (const node of cluster.running) expect(await node.getLog(1)).toEqual(added);
  });

  test('logs added on each node are committed on all, with the same index and hash', async () => {
    const added = [];
    for (let index = 0; index < 3; index++)
      added.push(await cluster.node(index).addLog(`from-${index}`, 'a value'));
    expect(added.map((entry) => entry.index)).toEqual([2, 3, 4]);
    for (const node of cluster.running)
      for (const entry of added) expect(await node.getLog(entry.index)).toEqual(entry);
  });

  test('values keep their spaces', async () => {
    const { index } = await cluster.node(1).addLog('spaced', ' two  words ');
    expect((await cluster.node(2).getLog(index)).log.value.value).toBe(' two  words ');
  });

  test('a log that does not exist is NOT_FOUND on every node', async () => {
    for (const node of cluster.running)
      expect(await node.command('get_log 1000000')).toMatchObject({
        ok: false,
        error: { code: 'NOT_FOUND' },
      });
  });

  test('info shows the last log, the leader and no problem on every node', async () => {
    await cluster.converged();
    const last = await cluster.node(0).addLog('last', 'one');
    await cluster.converged();
    const leader = (await cluster.leader()).options.index;
    for (const info of await cluster.infos()) {
      expect(info).toMatchObject({
        index: last.index,
        hash: last.hash,
        term: last.term,
        createdAt: last.createdAt,
        committedIndex: last.index,
        leader,
        state: info.node === leader ? 'leader' : 'follower',
        problem: null,
      });
      expect(info.peers.map((peer) => peer.connected)).toEqual([true, true]);
    }
  });

  test('SIGTERM to npm alone stops the node, and the restarted node serves', async () => {
    const node = cluster.node(2);
    node.child.kill('SIGTERM');
    await until(60_000, 'node 2 has ended', () => (node.hasEnded ? true : undefined));
    const restarted = cluster.start(2);
    const added = await restarted.addLog('after', 'restart');
    expect(await cluster.node(0).getLog(added.index)).toEqual(added);
  });

  test('after kill -9 of the leader the others go on, and it returns with every log', async () => {
    const [leader, follower] = [await cluster.leader(), await cluster.follower()];
    const before = await leader.addLog('before', 'the kill');
    await leader.kill();
    await cluster.leader();
    const after = await follower.addLog('after', 'the kill');
    expect(after.index).toBe(before.index + 1);
    const restarted = cluster.start(leader.options.index);
    expect(await cluster.converged()).toEqual({ index: after.index, hash: after.hash });
    expect([await restarted.getLog(before.index), await restarted.getLog(after.index)]).toEqual([
      before,
      after,
    ]);
  });

  test('the examples of the README, run twice, store their logs and mail no order again', async () => {
    const { index } = await cluster.converged();
    const token = readFileSync(join(cluster.dataDirectory, SHARED_TOKEN_NAME), 'utf8').trim();
    // With --eval there is no file name, so the first word stands for it.
    const program = ['--input-type=module', '--eval', readmeProgram(cluster.startPort), 'try.mjs', token];
    const run = () => runToEnd([process.execPath, ...program], { cwd: REPOSITORY });

    const first = await run();
    expect(first).toMatchObject({ status: 0, stderr: '' });
    expect(first.stdout).toMatch(
      /^16 \{ item: 'coffee', customer: 7 \}\nmail for order\/16\n\{ key: 'tea', value: 5, index: \d+ \}\n$/,
    );
    const { index: last } = await cluster.converged();
    const keys: string[] = [];
    for (let at = index + 1; at <= last; at++) keys.push((await cluster.node(1).getLog(at)).log.key);
    expect(keys.filter((key) => !key.startsWith('_mokka/')).join(' ')).toBe(
      'order/16 stock/tea stock/tea order/17 locks/billing invoice/17 locks/billing',
    );

    // The second run appends another order/16. The first appended order/17 after its mailer had stopped.
    const second = await run();
    expect(second).toMatchObject({ status: 0, stderr: '' });
    expect(second.stdout.match(/(?<=^mail for ).*/gm)?.sort()).toEqual(['order/16', 'order/17']);
  });
});
