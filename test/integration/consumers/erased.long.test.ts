/** The erased events of a consumer, at three real nodes. */
import { consume, GiveUp } from '../../../src/client';
import { CALM, Cluster } from '../../support/cluster/Cluster';
import { TrimmedCluster } from '../../support/consumers/TrimmedCluster';

const HOUR_MS = 3_600_000;

let nodes: TrimmedCluster;

afterEach(() => nodes.end());

test('a stopped consumer loses its erased dead and failing events, although the leader is killed', async () => {
  nodes = await TrimmedCluster.of(await Cluster.createWithOwnKeys({}, CALM));
  const leader = await nodes.cluster.leader();
  const log = nodes.at(nodes.cluster.running.find((node) => node !== leader) ?? leader);
  const options = { keyPrefix: 'customer/', retryMs: [HOUR_MS, HOUR_MS], onError: () => undefined } as const;
  await log.append('customer/7/mail', 'dies');
  await log.append('customer/7/post', 'fails');
  const first = consume(log, 'mailer', options, ({ value }) => {
    throw value === 'dies' ? new GiveUp(value) : new Error(value);
  });
  await first.handled(1);
  await nodes.shows('mailer', { deadEvents: 1, failingKeys: 1 });
  await first.stop();

  await log.erase({ keyPrefix: 'customer/7/' });
  await leader.kill();
  await log.erase({ keyPrefix: '_mokka/events/' });
  await nodes.shows('mailer', { deadEvents: 0, failingKeys: 0, waiting: 0 });
  const { logs } = await log.entries({ keyPrefix: '_mokka/events/' });
  expect(logs.filter(({ kv }) => kv !== 'delete')).toEqual([]);

  const handled: string[] = [];
  const second = consume(log, 'mailer', options, ({ value }) => void handled.push(value));
  await second.handled((await log.append('customer/7/post', 'later')).index);
  await second.stop();
  expect(handled).toEqual(['later']);
});
