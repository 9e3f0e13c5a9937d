import { RetryLater, type ConsumeOptions, type EventHandler } from '../../../../src/client';
import { upTo } from '../../consumers/backlog/parts';
import { awaited, fail, hang, pass, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();

const share = (options: ConsumeOptions = {}, handler?: EventHandler) =>
  node.start({ shared: true, ...options }, handler);

/** Appends this many events, whose keys take turns. Their values are 1, 2, 3 and so on. */
const appendJobs = (count: number, keys = count) =>
  node.appendMany(upTo(count).map((at) => ({ key: `k${at % keys}`, value: `${at}` })));
const runsOf = (...instances: { runs: string[] }[]) =>
  instances.flatMap(({ runs }) => runs.map(Number)).sort((a, b) => a - b);

/** Notes the calls of all workers, in the order of their starts. */
class Calls {
  readonly values: string[] = [];
  /** The most calls at once: of all, and of one key. */
  most = 0;
  mostOfKey = 0;
  private readonly running: string[] = [];

  taking(ms: number) {
    return async ({ key, value }: { key: string; value: string }) => {
      this.values.push(value);
      this.most = Math.max(this.most, this.running.push(key));
      this.mostOfKey = Math.max(this.mostOfKey, this.running.filter((each) => each === key).length);
      await sleep(ms);
      this.running.splice(this.running.indexOf(key), 1);
    };
  }
}

describe('the workers of a shared consumer', () => {
  test('all work, each with its own concurrency', async () => {
    await appendJobs(50);
    const workers = [];
    for (const concurrency of [2, 3, 5]) workers.push(await share({ concurrency }, hang));
    expect([workers.map(({ runs }) => runs.length), runsOf(...workers)]).toEqual([[2, 3, 5], upTo(10)]);
  });

  test('get one of three new jobs each, although one has slots for all', async () => {
    const workers = [await share({}, hang), await share({}, hang), await share({}, hang)];
    await appendJobs(3);
    expect(workers.map(({ runs }) => runs.length)).toEqual([1, 1, 1]);
  });

  test('run a key’s events in their order, one at a time, although it moves between them', async () => {
    const calls = new Calls();
    const workers = [];
    for (const ms of [5, 15, 60]) workers.push(await share({ concurrency: 2 }, calls.taking(ms)));
    await awaited(workers[0]?.consumer.handled(await appendJobs(350, 7)) ?? fail());
    const ofKey = (values: string[], key: number) => values.map(Number).filter((value) => value % 7 === key);
    for (let key = 0; key < 7; key++)
      expect(ofKey(calls.values, key)).toEqual(ofKey(upTo(350).map(String), key));
    expect([calls.mostOfKey, calls.most]).toEqual([1, 6]);
    expect(workers.filter(({ runs }) => ofKey(runs, 1).length > 0).length).toBeGreaterThan(1);
  });

  test('include a new one at once, amid a backlog of few keys', async () => {
    await appendJobs(2000, 8);
    await share({ concurrency: 4 }, () => sleep(10));
    await pass(500);
    expect((await share({ concurrency: 4 }, () => sleep(10))).runs.length).toBeGreaterThan(8);
  });

  test('go on beside a slow one, which holds only the keys that it runs', async () => {
    await node.append('a1 a2 b1 b2 c1 c2');
    const slow = await share({ concurrency: 1 }, hang);
    const quick = await share();
    expect([slow.runs, quick.runs.sort()]).toEqual([['a1'], ['b1', 'b2', 'c1', 'c2']]);
  });

  test('get the events that one has fetched ahead, when its calls turn slow', async () => {
    await appendJobs(300);
    const slow = node.startAtOnce({ shared: true, concurrency: 1 }, (event, context) =>
      event.index === 100 ? hang(event, context) : undefined,
    );
    let mostKept = 0;
    slow.onRequest = (send, { running }) => ((mostKept = Math.max(mostKept, running.length)), send());
    await pass(100);
    const quick = await share();
    await pass(300);
    expect([mostKept > 10, slow.runs.at(-1), runsOf(slow, quick)]).toEqual([true, '100', upTo(300)]);
  });

  test('repeat nothing if they are replaced one by one', async () => {
    const calls = new Calls();
    const last = await appendJobs(1000, 20);
    const start = () => share({ concurrency: 3 }, calls.taking(10));
    const [first, second] = [await start(), await start()];
    await first.stop();
    const third = await start();
    await second.stop();
    expect(calls.values.length).toBeLessThan(1000);
    await awaited(third.consumer.handled(last));
    expect([runsOf(first, second, third), calls.mostOfKey]).toEqual([upTo(1000), 1]);
    expect([first, second, third].flatMap(({ errors }) => errors)).toEqual([]);
  });

  test('wait after a crash only with that worker’s keys, until its pair has ended', async () => {
    await node.append('a1');
    const crashed = await share({ concurrency: 1 }, hang);
    const other = await share();
    crashed.die();
    await node.append('a2 b1 b2');
    await pass(2000);
    expect(other.runs).toEqual(['b1', 'b2']);
    await crashed.losePair();
    await pass(50);
    expect(other.runs).toEqual(['b1', 'b2', 'a1', 'a2']);
  });

  test('run one call at a time with the order log', async () => {
    const calls = new Calls();
    const start = () => share({ order: 'log' }, calls.taking(50));
    const [first, second] = [await start(), await start()];
    const last = await appendJobs(20);
    await pass(300);
    await first.stop();
    await awaited(second.consumer.handled(last));
    expect([calls.values.map(Number), calls.most]).toEqual([upTo(20), 1]);
  });

  test('run one batch at a time, and each knows where the last one has ended', async () => {
    const calls = new Calls();
    const gaps: number[] = [];
    const start = () =>
      node.startBatches({ shared: true, maxEvents: 5 }, (events, { finishedBefore }) => {
        if (finishedBefore !== null) gaps.push((events[0]?.index ?? 0) - finishedBefore);
        return calls.taking(100)({ key: '', value: events.map(({ value }) => value).join() });
      });
    const [first, second] = [await start(), await start()];
    await awaited(first.consumer.handled(await appendJobs(40)));
    expect([calls.values.join(), calls.most, gaps]).toEqual([upTo(40).join(), 1, Array(7).fill(0)]);
    expect([first, second].map(({ batches }) => batches.length > 0)).toEqual([true, true]);
  });

  test('have the minAgeMs of the newest one, until that stops', async () => {
    const old = await share();
    const newest = await share({ minAgeMs: 60_000 });
    await node.append('a1');
    await pass(1000);
    expect([...old.runs, ...newest.runs]).toEqual([]);
    await newest.stop();
    await pass(100);
    expect(old.runs).toEqual(['a1']);
  });

  test('have the retryMs of the newest one', async () => {
    const workers = [await share({ retryMs: 60_000 }, fail), await share({ retryMs: [400, 400] }, fail)];
    await node.append('a1');
    await pass(1000);
    expect(workers.flatMap(({ runs }) => runs)).toHaveLength(3);
  });

  test('start no call while one of them pauses all keys, not even of events fetched ahead', async () => {
    await node.append('a1');
    const { promise: paused, reject: pause } = Promise.withResolvers();
    await share({ concurrency: 1 }, jest.fn(hang).mockReturnValueOnce(paused));
    await appendJobs(1000);
    const other = await share({ concurrency: 2 }, () => sleep(5));
    await pass(300);
    pause(new RetryLater(1000, { allKeys: true }));
    // A busy worker hears of it with its next request, and its results gather for 20 ms.
    await pass(25);
    const { length } = other.runs;
    await pass(900);
    expect(other.runs).toHaveLength(length);
    await pass(200);
    expect([length > 0, other.runs.length > length]).toEqual([true, true]);
  });

  test('rest if they conflict with an older one on a pair, and lose no write', async () => {
    const count: EventHandler = async (_, { tx }) => {
      const pairs = tx.kv<number>('', JSON);
      const pair = await pairs.get('count');
      await sleep(5);
      pairs.put('count', (pair?.value ?? 0) + 1);
    };
    const [old, young] = [await share({ concurrency: 4 }, count), await share({ concurrency: 4 }, count)];
    const last = await appendJobs(600);
    const runsIn: number[] = [];
    for (let step = 0; step < 6; step++) {
      const { length } = young.runs;
      await pass(500);
      runsIn.push(young.runs.length - length);
    }
    expect(runsIn.join()).toMatch(/^[1-9].*,0,0,0/);
    await awaited(old.consumer.handled(last));
    expect((await awaited(node.log.kv().get('count')))?.value).toBe('600');
  });
});

test('a worker that waits has no say in minAgeMs', async () => {
  const { runs } = await node.start();
  await node.start({ minAgeMs: 60_000 });
  await node.append('a1');
  expect(runs).toEqual(['a1']);
});

describe('a deploy', () => {
  test('that switches shared on lets the new workers begin only after the sole one', async () => {
    await appendJobs(100);
    const sole = await node.start({ concurrency: 1 }, () => sleep(600));
    const next = [await share({}, hang), await share({}, hang)];
    void sole.consumer.stop();
    await pass(150);
    expect([sole.done.outcome, runsOf(...next)]).toEqual(['open', []]);
    await pass(300);
    expect(next.map(({ runs }) => runs.length)).toEqual([16, 16]);
  });

  test('that switches shared off lets the sole worker begin only after the last shared one', async () => {
    await appendJobs(100);
    const old = [
      await share({ concurrency: 1 }, () => sleep(300)),
      await share({ concurrency: 1 }, () => sleep(300)),
    ];
    const sole = await node.start({}, hang);
    const later = await share({}, hang);
    for (const worker of old) {
      await pass(500);
      expect(sole.runs).toEqual([]);
      await worker.stop();
    }
    await pass(100);
    expect([sole.runs.length, later.runs]).toEqual([16, []]);
  });
});
