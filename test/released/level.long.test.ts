import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { until } from '../support/until';
import { TODAY, unpackRelease } from './Release';
import { newFolder } from './samples';

/**
 * A cluster may use a feature that release 0.2.0 does not know once no reachable member runs that release. From then on
 * 0.2.0 neither joins the cluster nor opens its data.
 */

const RELEASED = unpackRelease('0.2.0');
const WITH_FEATURE = ['--require', join(__dirname, 'withTestFeature.cjs'), ...TODAY.node];

test('the first use of a new feature ends the way back to release 0.2.0', async () => {
  const cluster = await Cluster.create();
  const results = join(newFolder(), 'uses');
  const env = { USE_RESULTS: results };
  const formats = (): number[] =>
    [0, 1, 2].map((index) => {
      const marker = JSON.parse(readFileSync(join(cluster.directoryOf(index), 'marker.json'), 'utf8')) as {
        format: number;
      };
      return marker.format;
    });

  /** Asks the upgraded nodes for the feature until one of them, the leader, gives this result. */
  async function useUntil(result: string): Promise<void> {
    await until(SERVES_WITHIN_MS, `the result ${result}`, () => {
      for (const index of [0, 1]) process.kill(cluster.node(index).pid, 'SIGUSR2');
      const given = existsSync(results) ? readFileSync(results, 'utf8').split('\n') : [];
      return Promise.resolve(given.includes(result) ? true : undefined);
    });
  }

  try {
    for (const index of [0, 1]) cluster.start(index, env, WITH_FEATURE);
    cluster.start(2, {}, RELEASED.node);
    await cluster.leader();
    await cluster.node(2).addLog('before', 'the use');
    await cluster.node(2).kill();
    // An upgraded node leads now, and stays the leader.
    const leader = await cluster.leader();
    cluster.start(2, {}, RELEASED.node);
    // Only a member that the leader reaches prevents the use. This log proves that it does.
    await leader.addLog('after', 'the restart');
    await cluster.converged();
    await useUntil('outdated');
    expect(formats()).toEqual([6, 6, 6]);

    await cluster.node(2).kill();
    await useUntil('used');
    await until(SERVES_WITHIN_MS, 'the level on both disks', () =>
      Promise.resolve(formats().join() === '7,7,6' ? true : undefined),
    );

    const refused = cluster.start(2, {}, RELEASED.node);
    await leader.addLog('without', 'the old release');
    await until(SERVES_WITHIN_MS, 'the old release is refused by its protocol version', () =>
      Promise.resolve(refused.lastWords.includes('protocol version') ? true : undefined),
    );
    expect((await refused.info()).committedIndex).toBeLessThan(3);
    await refused.kill();

    const [back = leader] = cluster.running.filter((node) => node !== leader);
    const { index } = back.options;
    await back.kill();
    const old = cluster.start(index, {}, RELEASED.node);
    await old.exited;
    expect(old.lastWords).toContain('is of format 7, and this version knows format 6');

    for (const upgraded of [index, 2]) cluster.start(upgraded, env, WITH_FEATURE);
    expect((await cluster.converged()).index).toBe(3);
    expect(formats()).toEqual([7, 7, 7]);
  } finally {
    await cluster.end();
  }
});

/** Logs that the last member lacks while the others change their release. */
const BEHIND = 20_000;

test('no log is lost in an upgrade from 0.2.0 through this release to the next while a member catches up', async () => {
  const cluster = await Cluster.create();
  const env = { USE_RESULTS: join(newFolder(), 'uses') };

  async function replace(index: number, program: readonly string[]): Promise<void> {
    await cluster.node(index).kill();
    cluster.start(index, env, program);
  }

  try {
    cluster.startAll(RELEASED.node);
    await cluster.leader();
    await cluster.node(2).kill();
    const adder = await cluster.leader();
    const added = await Promise.all(
      Array.from({ length: BEHIND }, (_, number) => adder.addLog('log', String(number))),
    );
    for (const index of [0, 1]) await replace(index, TODAY.node);
    await cluster.leader();
    cluster.start(2, env, TODAY.node);
    for (const index of [0, 1, 2]) await replace(index, WITH_FEATURE);
    const last = added.reduce((one, other) => (one.index > other.index ? one : other));
    expect(await cluster.converged()).toEqual({ index: BEHIND, hash: last.hash });
  } finally {
    await cluster.end();
  }
});
