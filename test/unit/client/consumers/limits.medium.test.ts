import { LogClient, RequestError } from '../../../../src/client';
import { settingsOf } from '../../../../src/client/consumers/settings';
import { HeldLock } from '../../../../src/client/locks/HeldLock';
import { Moment } from '../../../../src/client/locks/Moment';
import { BehindKey } from '../../../../src/consumers/backlog/BehindKey';
import { awaited, containing, fail, never, outcomeOf, pass, RECORDS, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();
const unreachable = new RequestError('NODE_UNREACHABLE', 'no route');
const saves = async () => (await node.values(`${RECORDS}progress`)).length - 1;

test('a consumer without options has the documented times', () => {
  expect(settingsOf(node.log, 'c', {}, fail)).toMatchObject({
    timeoutMs: 60_000,
    retryMs: [1000, 300_000],
    ttlMs: 5000,
  });
});

test('a start without answers is reported after 10 s, and repeated a second later', async () => {
  const asks = jest.spyOn(LogClient.prototype, 'clusterIdentity');
  asks.mockImplementationOnce((options) =>
    sleep(Number(options?.deadline)).then(() => Promise.reject(unreachable)),
  );
  await node.append('a1');
  const { runs, errors } = await node.start();
  await pass(10_800);
  expect([runs, errors]).toEqual([[], [containing('no route')]]);
  await pass(300);
  expect(runs).toEqual(['a1']);
});

test('a request that no node has answered is reported once, and repeated each second', async () => {
  await node.append('a1');
  const instance = node.startAtOnce();
  const refuse = jest.fn(() => Promise.reject(unreachable));
  instance.onRequest = refuse;
  await pass(2500);
  expect([instance.runs, refuse.mock.calls.length]).toEqual([[], 3]);
  instance.onRequest = (send) => send();
  await pass(1000);
  expect([instance.runs, instance.errors]).toEqual([['a1'], [containing('no route')]]);
});

describe('a stop', () => {
  test('ends 4.5 s after its deadline if the release of the lock hangs', async () => {
    const { consumer } = await node.start();
    jest.spyOn(HeldLock.prototype, 'release').mockImplementation(never);
    const stop = outcomeOf(consumer.stop({ deadline: 500 }));
    await pass(4900);
    expect(stop.outcome).toBe('open');
    await pass(200);
    expect(stop.outcome).toBe('resolved');
  });

  test('past its deadline waits for a last save that takes almost 4 s', async () => {
    const instance = await node.start();
    node.onSave = (commit) => sleep(3900).then(commit);
    await instance.stop(0);
    expect([instance.errors, await saves()]).toEqual([[], 2]);
  });
});

describe('an instance that was suspended for the TTL of its lock', () => {
  const suspend = () => jest.spyOn(Moment.prototype, 'ageMs', 'get').mockReturnValueOnce(5000);

  test('starts no handler under that lock', async () => {
    await node.append('a1 b1');
    const pairs: number[] = [];
    let pair = 0;
    const instance = node.startAtOnce(
      { concurrency: 1 },
      ({ key }) => pairs.push(pair) && key === 'a' && sleep(200).then(suspend),
    );
    instance.onRequest = (send, { worker }) => ((pair = worker.index), send());
    await pass(400);
    expect([instance.runs, new Set(pairs).size]).toEqual([['a1', 'b1'], 2]);
  });

  test('shows a handler an aborted signal before any timer fires', async () => {
    await node.append('a1');
    const signals: AbortSignal[] = [];
    await node.start({}, (_, { signal }) => signals.push(signal) && never());
    suspend();
    expect(signals[0]?.aborted).toBe(true);
  });
});

describe('an idle consumer', () => {
  test.each<[string, () => Promise<unknown>]>([
    ['a log of another key', () => node.append('x1')],
    ['a trim', async () => awaited(node.log.trim(await node.lastIndex(), { force: true }))],
  ])('saves only after %s', async (_, change) => {
    const { errors } = await node.start({ keyPrefix: 'a' });
    await pass(10_500);
    expect(await saves()).toBe(1);
    const last = await node.lastIndex();
    await change();
    await pass(5000);
    expect([errors, Number((await node.record('progress'))?.['next']) > last]).toEqual([[], true]);
  });

  test('covers a burst of events with its first save', async () => {
    await node.start({}, ({ key }) => key === 'b' && sleep(10));
    const last = await node.append('a1 b1');
    await pass(100);
    expect(await node.record('progress')).toMatchObject({ needed: last + 1 });
  });
});

test('the main reader stays one key ahead of each slot while calls hang', async () => {
  await node.append('a1 b1 c1 d1 e1 f1');
  await (await node.start({ concurrency: 2 }, never)).stop(0);
  expect(await node.record('progress')).toMatchObject({ next: 5 });
});

describe('a retry', () => {
  test('keeps only one event of its key in memory', async () => {
    await node.append('a1 a2 a3');
    await node.start({}, fail);
    const reads = jest.spyOn(BehindKey.prototype, 'endRead');
    await pass(1100);
    expect(reads.mock.calls.map(([events]) => events.length)).toEqual([1]);
  });

  test('at a new instance leaves half of the slots to other events', async () => {
    await node.append('a1 b1');
    await (await node.start({}, fail)).stop();
    await node.append('c1');
    expect((await node.start({ concurrency: 2 }, never)).runs.sort()).toEqual([expect.any(String), 'c1']);
  });

  test('of a trimmed event frees its share of the slots, and its record', async () => {
    await node.append('a1 b1');
    const { runs } = await node.start({ concurrency: 1 }, fail);
    await awaited(node.log.trim(1, { force: true }));
    await pass(2200);
    expect([runs, await node.record('failing/1')]).toEqual([['a1', 'b1', 'b1'], undefined]);
  });
});

describe('the poll of handled', () => {
  async function startWaiting(deadline: number) {
    const index = await node.append('a1');
    await node.start({}, never);
    const { client, consumer } = await node.start();
    const polls = jest.spyOn(client.log.calls, 'read');
    return { consumer, polls, call: outcomeOf(consumer.handled(index, { deadline })) };
  }

  test('runs ten times a second during a long wait, and ends with it', async () => {
    const { polls } = await startWaiting(2000);
    await pass(1000);
    polls.mockClear();
    await pass(2000);
    expect([9, 10]).toContain(polls.mock.calls.length);
  });

  test('runs at once for each new call', async () => {
    const { consumer, polls } = await startWaiting(2000);
    await pass(1000);
    for (polls.mockClear(); polls.mock.calls.length === 0;) await pass(5);
    await pass(10);
    await expect(awaited(consumer.handled(0, { deadline: 30 }))).resolves.toBeUndefined();
  });

  test('goes on after an error that may pass', async () => {
    const { polls, call } = await startWaiting(300);
    polls.mockRejectedValueOnce(unreachable);
    await pass(400);
    expect(call.outcome).toContain('after 300 ms: event 1 still runs');
  });

  test('needs no save', async () => {
    const instance = await node.start();
    node.onSave = (commit) => sleep(500).then(commit);
    const index = await node.append('a1');
    await expect(awaited(instance.consumer.handled(index, { deadline: 100 }))).resolves.toBeUndefined();
  });
});
