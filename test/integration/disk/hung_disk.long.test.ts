import { HANG_POLL_MS, HUNG_WRITE_MS_MAX } from '../../../src/storage/watch/watchedStore';
import type { NodeInfo } from '../../../src/api';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { Cluster } from '../../support/cluster/Cluster';
import { injectInto, unless, whyNoTrace } from '../../support/processes/disturbances';
import type { NodeProcess } from '../../support/cluster/NodeProcess';
import { freePort } from '../../support/ports';
import { until } from '../../support/until';
import { runToEnd, StartedProgram } from '../../support/processes/StartedProgram';

/**
 * A disk that hangs in a sync, on real processes. If it was fast before, the node's main thread hangs with
 * it.
 */
jest.setTimeout(180_000);

/** Longer than a node waits for its disk. */
const HANGS = 'fsync,fdatasync:delay_enter=60000000';
/** After this time `npm run cli` has given up a silent node. */
const CLI_SAYS_WITHIN_MS = 5000;
const WITHIN_MS = 60_000;

let cluster: Cluster;
const stopping: (() => void)[] = [];

afterEach(async () => {
  for (const stop of stopping.splice(0)) stop();
  for (const node of cluster.running) await node.kill();
  await cluster.end();
});

interface CliEnd {
  readonly status: number | null;
  readonly stderr: string;
  readonly tookMs: number;
}

async function cli(node: NodeProcess, words: readonly string[]): Promise<CliEnd> {
  const { index, dataDirectory } = node.options;
  const from = performance.now();
  const { status, stderr } = await runToEnd(
    ['npm', 'run', '--silent', 'cli', '--', '--node', String(index), ...words],
    { env: { ...process.env, DATA_DIR: dataDirectory, NO_COLOR: '1' } },
  );
  return { status, stderr, tookMs: performance.now() - from };
}

function record(node: NodeProcess, event: string): Promise<{ time: string; directory: string; msg: string }> {
  const line = new RegExp(`^.*"event":"${event}".*$`, 'm');
  return until(WITHIN_MS, `a record ${event}`, () => {
    const [found] = line.exec(node.lastWords) ?? [];
    return found === undefined
      ? undefined
      : (JSON.parse(found) as { time: string; directory: string; msg: string });
  });
}

/**
 * Adds logs on a slow disk until the node syncs its journal on another thread. It stays there for its next
 * syncs.
 */
async function moveSyncsToThread(node: NodeProcess): Promise<void> {
  const slow = ['-e', 'trace=fdatasync', '-e', 'inject=fdatasync:delay_exit=5000'];
  const tracer = new StartedProgram(['strace', '-f', '-y', '-p', String(node.pid), ...slow]);
  const ofThread = new RegExp(`^\\[pid +(?!${node.pid}\\])\\d+\\] fdatasync.*journal`, 'm');
  while (!ofThread.test(tracer.stderr)) await node.addLog('slow', 'disk');
  tracer.child.kill('SIGTERM');
  await tracer.ended;
}

const tracing = unless(whyNoTrace());

tracing(
  'a leader whose disk hangs is replaced, reports the hang on stderr and to the cli, and exits',
  async () => {
    cluster = await Cluster.started();
    await cluster.node(0).addLog('before', 'it');
    const victim = await cluster.leader();
    const others = cluster.running.filter((node) => node !== victim);
    const release = await injectInto(victim.pid, HANGS);
    stopping.push(release);
    const hung = victim.command('add_log hung line').catch((error: unknown) => error);
    const hungAt = performance.now();
    const warning = await record(victim, 'disk_hangs');
    process.stdout.write(`reported after ${Math.round(performance.now() - hungAt)} ms\n`);
    expect(warning.directory).toBe(cluster.directoryOf(victim.options.index));
    expect(warning.msg).toMatch(/^a write to .* has not ended since \d{4}-/);
    const info = await cli(victim, ['info']);
    process.stdout.write(`the cli answered after ${Math.round(info.tookMs)} ms\n`);
    expect(info.status).toBe(1);
    expect(info.stderr).toMatch(
      new RegExp(
        `^NODE_UNREACHABLE: the process ${victim.pid} of the node on .* is running but does not answer; .*its disk may be stuck`,
      ),
    );
    const next = await cluster.leader(others);
    expect(next).not.toBe(victim);
    expect((await next.addLog('while', 'it hangs')).log.key).toBe('while');
    // A tracer keeps what it delays even when that is killed: without it the node is gone, and has done
    // nothing more.
    await until(WITHIN_MS, 'its last words', () =>
      /^STORE_FAILED/m.test(victim.lastWords) ? true : undefined,
    );
    process.stdout.write(`ended after ${Math.round(performance.now() - hungAt)} ms\n`);
    expect(performance.now() - hungAt).toBeGreaterThan(HUNG_WRITE_MS_MAX - HANG_POLL_MS);
    release();
    const { code, signal } = await victim.exited;
    expect([code, signal]).not.toContain(0);
    expect(victim.lastWords).toMatch(
      /^STORE_FAILED: cannot write to .*: a write has not ended for 20 s; .*start again$/m,
    );
    expect(victim.lastWords).not.toMatch(/disk_answers/);
    await hung;
    const again = cluster.start(victim.options.index);
    const { index } = await cluster.converged();
    expect((await again.info()).index).toBe(index);
  },
);

tracing('a leader whose sync hangs on another thread commits without it, steps down, and exits', async () => {
  cluster = await Cluster.started();
  const victim = await cluster.leader();
  await moveSyncsToThread(victim);
  const others = cluster.running.filter((node) => node !== victim);
  const release = await injectInto(victim.pid, HANGS);
  // After SIGTERM, strace would wait for the dead main thread, and never release the one that it delays.
  stopping.push(() => release('SIGKILL'));
  const { index } = await victim.addLog('hung', 'line');
  await record(victim, 'leader_disk_hangs');
  await record(victim, 'disk_hangs');
  const next = await cluster.leader(others);
  expect((await next.getLog(index)).log.key).toBe('hung');
  await until(WITHIN_MS, 'its last words', () => /^STORE_FAILED.* 20 s/m.test(victim.lastWords) || undefined);
});

tracing(
  'a lone node whose sync hangs on another thread is not live, and ends even during its exit',
  async () => {
    const port = await freePort();
    cluster = await Cluster.createWithOwnKeys({}, { http: { port } }, [generateKeyPair()]);
    cluster.start(0);
    const victim = await cluster.leader();
    const probes = () =>
      Promise.all(
        ['livez', 'readyz'].map(async (path) => (await fetch(`http://127.0.0.1:${port}/${path}`)).status),
      );
    await moveSyncsToThread(victim);
    expect(await probes()).toEqual([200, 200]);
    const release = await injectInto(victim.pid, HANGS);
    stopping.push(() => release('SIGKILL'));
    victim.command('add_log hung line').catch(() => undefined);
    await record(victim, 'sync_hangs');
    expect(await probes()).toEqual([503, 503]);
    expect(await (await fetch(`http://127.0.0.1:${port}/readyz?verbose`)).text()).toContain('does not end');
    // A second signal makes a node exit at once.
    await until(WITHIN_MS, 'its last words', () => {
      victim.signalGroup('SIGTERM');
      return /^STORE_FAILED.* 20 s/m.test(victim.lastWords) || undefined;
    });
  },
);

tracing('a lone node whose sync fails on another thread acknowledges nothing, and ends', async () => {
  cluster = await Cluster.createWithOwnKeys({}, undefined, [generateKeyPair()]);
  cluster.start(0);
  const victim = await cluster.leader();
  await moveSyncsToThread(victim);
  stopping.push(await injectInto(victim.pid, 'fdatasync:error=EIO'));
  await expect(victim.addLog('never', 'synced')).rejects.toThrow();
  expect((await victim.exited).code).not.toBe(0);
  expect(victim.lastWords).toMatch(/^STORE_FAILED: cannot write to .*EIO/m);
});

tracing(
  'a node whose disk hangs for a few seconds logs the hang and the recovery, and keeps running',
  async () => {
    cluster = await Cluster.started();
    const victim = await cluster.follower();
    const release = await injectInto(victim.pid, HANGS);
    stopping.push(release);
    const added = cluster.node(victim.options.index === 0 ? 1 : 0).addLog('to', 'all');
    await record(victim, 'disk_hangs');
    release();
    await record(victim, 'disk_answers');
    await added;
    await cluster.converged();
    expect(victim.hasEnded).toBe(false);
  },
);

test('the cli reports no unreachable node while a command waits for a leader', async () => {
  cluster = await Cluster.started();
  const alone = cluster.node(0);
  for (const index of [1, 2]) await cluster.node(index).kill();
  await until(WITHIN_MS, 'it knows no leader', async () =>
    (await alone.info()).leader === null ? true : undefined,
  );
  const added = await cli(alone, ['add_log', 'no', 'leader']);
  expect(added.stderr).toMatch(/^(NO_LEADER|UNKNOWN_OUTCOME)/m);
  expect(added.tookMs).toBeGreaterThan(CLI_SAYS_WITHIN_MS);
});

test('a node paused by SIGSTOP is NODE_UNREACHABLE for the cli, and reports no hung disk afterwards', async () => {
  cluster = await Cluster.started();
  const held = await cluster.follower();
  held.signalGroup('SIGSTOP');
  const info = await cli(held, ['info']);
  expect(info.stderr).toMatch(/^NODE_UNREACHABLE: the process \d+ .* does not answer/);
  held.signalGroup('SIGCONT');
  expect(((await held.info()) satisfies NodeInfo).node).toBe(held.options.index);
  expect(held.lastWords).not.toMatch(/disk_hangs|STORE_FAILED/);
});
