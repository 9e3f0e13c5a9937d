/** `retain.prefixes` at three real nodes. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { consume } from '../../../src/client';
import { CALM, Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { TrimmedCluster } from '../../support/consumers/TrimmedCluster';
import { until } from '../../support/until';

const THREE_SECONDS = { days: 3 / 86_400 };

let nodes: TrimmedCluster;

afterEach(() => nodes.end());

/** Whether a file of some node has this text. A file that is replaced meanwhile counts as having it. */
function isOnDisk(text: string): boolean {
  try {
    return [0, 1, 2]
      .flatMap((index) =>
        readdirSync(nodes.cluster.directoryOf(index), { recursive: true, withFileTypes: true }),
      )
      .some((file) => file.isFile() && readFileSync(join(file.parentPath, file.name)).includes(text));
  } catch {
    return true;
  }
}

const gone = (text: string) =>
  until(SERVES_WITHIN_MS, `no file has ${text}`, () => Promise.resolve(!isOnDisk(text) || undefined));

test('a rule removes old values from all files, once a consumer has them, also after kill -9 of the leader', async () => {
  const retain = { prefixes: { 'attempt/': THREE_SECONDS } };
  nodes = await TrimmedCluster.of(await Cluster.createWithOwnKeys({}, { ...CALM, retain }));
  const leader = await nodes.cluster.leader();
  const log = nodes.at(nodes.cluster.running.find((node) => node !== leader) ?? leader);
  const handled: string[] = [];
  const runUpTo = async (index: number): Promise<void> => {
    const consumer = consume(
      log,
      'sender',
      { keyPrefix: 'attempt/' },
      ({ value }) => void handled.push(value),
    );
    await consumer.handled(index);
    await consumer.stop();
  };
  await log.append('order/1', 'kept-for-ever');
  await runUpTo((await log.append('attempt/1', 'first-attempt')).index);
  const { index } = await log.append('attempt/1', 'second-attempt');
  await gone('first-attempt');
  await nodes.shows('sender', { holdsRetention: true, waiting: 1 });

  await leader.kill();
  nodes.restart(leader);
  await runUpTo(index);
  await gone('second-attempt');
  expect(handled).toEqual(['first-attempt', 'second-attempt']);
  expect([(await log.latest('order/1'))?.log.value.value, (await log.info()).floor]).toEqual([
    'kept-for-ever',
    0,
  ]);
  expect(isOnDisk('kept-for-ever')).toBe(true);
});
