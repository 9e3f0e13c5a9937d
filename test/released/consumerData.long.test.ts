/** All data of release 0.7.0, with today's nodes, client and command line. */
import { listConsumers, resetConsumer, skipTrimmedEvents, type LogClient } from '../../src/client';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { until } from '../support/until';
import { Comparison } from './Comparison';
import { contentOf } from './httpAnswers';
import { hashed, SampleCluster, type SamplePair } from './SampleCluster';
import {
  byKey,
  eventsOf,
  expectRemaining,
  remainingCalls,
  startInstance,
  type SampleConsumer,
} from './sampleConsumers';
import { foundersOf, keysOf, readCompressed, readJson } from './samples';
import { everyLog } from '../support/withRecords';

const VERSION = '0.7.0';

/** As `verify` of 0.7.0 prints them, for each node and for the backup. */
const ENTRIES = { entries: 219, head: '401a571bd7343d9fb60f40bfbcd9049fca29bcbcc53a40c13a0127fe20f6d963' };

interface TrimmedConsumer extends SampleConsumer {
  /** Until the command `consumers` has run with `mend`, it ends with this code, or this key is stopped. */
  readonly refusal?: string;
  readonly stoppedKey?: string;
  readonly mend?: readonly string[];
}

const { floor, lastLog } = readJson('manifest.json', VERSION) as { floor: number; lastLog: number };
const CONSUMERS = readJson('consumers.json', VERSION) as TrimmedConsumer[];
const EXCHANGES = readJson('http.json', VERSION) as { method: string; path: string; answer: object }[];

let nodes: SampleCluster;
let log: LogClient;

/** Gives the tests of a block one cluster. */
function useCluster(start: () => Promise<void>, keys?: ReturnType<typeof foundersOf>): void {
  beforeAll(async () => {
    nodes = await SampleCluster.create(VERSION, keys);
    ({ log } = nodes);
    await start();
  });
  afterAll(() => nodes.end());
}

async function expectRefusal(sample: SampleConsumer, refusal: object): Promise<void> {
  const { consumer, calls } = startInstance(nodes, sample);
  const outcomes = [consumer.handled(lastLog), consumer.done];
  await Promise.all(outcomes.map((outcome) => expect(outcome).rejects.toMatchObject(refusal)));
  expect(calls).toEqual([]);
}

async function startKilled(): Promise<void> {
  await nodes.unpack('killed.tar.gz', [ENTRIES, ENTRIES, ENTRIES]);
  await nodes.start();
}

async function startRestored(): Promise<void> {
  await nodes.restore('consumers.backup', ENTRIES);
  await nodes.start();
}

describe.each([
  { data: 'the killed nodes', start: startKilled, keys: foundersOf(VERSION) },
  { data: 'the restored backup', start: startRestored, keys: undefined },
])('with $data of 0.7.0', ({ start, keys }) => {
  useCluster(start, keys);

  test('each node has the logs and pairs, and the lock of the killed instance expires', async () => {
    const lock = '_mokka/consumers/marks#lock';
    const { logs } = await log.entries({ from: lastLog + 1, keyPrefix: '_mokka/', wait: SERVES_WITHIN_MS });
    expect(logs).toMatchObject([{ log: { key: lock }, expired: true }]);
    const pairs = (readCompressed('pairs.json', VERSION) as SamplePair[]).filter(({ key }) => key !== lock);
    for (const node of nodes.cluster.members.keys()) {
      expect(await everyLog(nodes.clientOf(node), { from: floor + 1, to: lastLog })).toEqual(
        readCompressed('logs.json', VERSION),
      );
      expect(await nodes.pairsAt(node)).toEqual(pairs.map(hashed));
    }
  });

  test('the lists of consumers and a refused trim are compatible with the released ones', async () => {
    await until(SERVES_WITHIN_MS, 'the waiting events are counted', async () => {
      const { consumers } = await listConsumers(log);
      return consumers.every(({ fault, waiting }) => fault !== null || waiting !== null) || undefined;
    });
    const comparison = new Comparison(lastLog);
    for (const { answer, ...request } of EXCHANGES) {
      const now = await nodes.send(0, request);
      comparison.compare(request.path, answer, { status: now.status, json: contentOf(now) });
    }
    // Ages grow, the sentences of problems may change, and the lock of `marks` has expired.
    const varying = /\.ageMs:|\.problems\[|\[marks\]\.(instance|problems)/;
    expect(comparison.differences.filter((line) => !varying.test(line))).toEqual([]);
  });

  test.each(CONSUMERS)('the consumer $name handles its remaining events once, in order', async (sample) => {
    const { refusal, stoppedKey, mend = [] } = sample;
    if (refusal !== undefined) {
      await expectRefusal(sample, { code: refusal });
      await nodes.shell(['consumers', ...mend, '--yes']);
    }
    const instance = startInstance(nodes, sample);
    const { calls, errors } = instance;
    if (stoppedKey !== undefined) {
      const others = remainingCalls(nodes, sample).filter(({ key }) => key !== stoppedKey);
      await until(
        SERVES_WITHIN_MS,
        'one key stops, and the others are done',
        () => (errors.length > 0 && calls.length >= others.length) || undefined,
      );
      expect(byKey(calls)).toEqual(byKey(others));
      await nodes.shell(['consumers', ...mend, '--yes']);
    }
    await expectRemaining(nodes, sample, instance);
    expect(errors).toMatchObject(stoppedKey === undefined ? [] : [{ code: 'TRIMMED' }]);
  });
});

/** Handles all events of an imported log. They have new indexes and ids. */
async function expectAllEvents(sample: SampleConsumer): Promise<void> {
  const { consumer, calls } = startInstance(nodes, sample);
  await consumer.handled((await log.info()).committedIndex);
  await consumer.stop();
  const own = eventsOf(nodes).filter(({ key }) => key.startsWith(sample.options.keyPrefix ?? ''));
  expect(byKey(calls)).toMatchObject(byKey(own).map(({ key, value }) => ({ key, value })));
}

describe('after today’s import of the export of 0.7.0', () => {
  useCluster(async () => {
    await nodes.start();
    await nodes.import('export.ndjson');
  });

  test.each(CONSUMERS.filter(({ name }) => name !== 'removed'))(
    'the consumer $name refuses to start, and handles all events after a reset',
    async (sample) => {
      const message: unknown = expect.stringContaining('progress is missing');
      await expectRefusal(sample, { code: 'BAD_ARGUMENT', message });
      await resetConsumer(log, sample.name, { from: 1 });
      await expectAllEvents(sample);
    },
  );

  test.each(CONSUMERS.filter(({ name }) => name === 'removed'))(
    'the consumer $name begins anew',
    expectAllEvents,
  );
});

describe('after the import of 0.6.0 has copied the progress from the export of 0.7.0', () => {
  useCluster(async () => {
    const head = '7070acf5f74b138fcbba498f63f21d159630012b545c7baa1066afc5524893a2';
    await nodes.unpack('imported-by-0.6.0.tar.gz', [{ entries: 459, head }]);
    await nodes.start();
  }, [keysOf(0, VERSION)]);

  test.each([
    ['up to date', 'reset', ['--from', '1']],
    ['behind', 'remove', []],
    ['loss accepted', 'reset', ['--from', '1']],
  ])(
    'the consumer %s is refused and listed, and handles all events after consumers %s',
    async (name, action, words) => {
      const sample = CONSUMERS.find((each) => each.name === name);
      if (sample === undefined) throw new Error(`the samples have no consumer ${name}`);
      const advice = /progress is ahead of its own index.*consumers reset/;
      const message: unknown = expect.stringMatching(advice);
      expect((await listConsumers(log, { name })).consumers).toMatchObject([
        { waiting: null, problems: [message] },
      ]);
      expect((await nodes.shell(['consumers', name])).replace(/\s+/g, ' ')).toMatch(advice);
      await expectRefusal(sample, { code: 'BAD_ARGUMENT', message });
      await expect(skipTrimmedEvents(log, name)).rejects.toMatchObject({ code: 'CHANGE_REFUSED', message });

      await nodes.shell(['consumers', action, name, ...words, '--yes']);
      await expectAllEvents(sample);
    },
  );
});
