import { RequestError, retryConsumer, skipEvent } from '../../../src';
import type { WorkCall } from '../../../src/api';
import { Intake } from '../../../src/consumers/keys/Intake';
import { CONTENDED_REST_MS, READ_STEP_LOGS } from '../../../src/limits/work';
import { NodeReads } from '../../../src/mokka/requests/NodeReads';
import { BEHIND_KEYS_MAX } from '../../../src/shared/consumers/recordLimits';
import { AHEAD_EVENTS_MAX, RETRY_MS, type Ticket } from '../../../src/shared/consumers/work';
import { awaited, fail, outcomeOf, pass, RECORDS, sleep, TestedNode } from '../client/consumers/TestedNode';
import { upTo } from './backlog/parts';

/** Single requests of workers that are not our client, in fake time. */

const node = new TestedNode();

class PlainWorker {
  ticket: Ticket | undefined;

  constructor(private readonly ttlMs = 300_000) {}

  /** Its answer is lost: the next request has the same ticket. */
  send(fields: Partial<WorkCall> = {}) {
    const call: WorkCall = {
      ...{ name: 'c', keyPrefix: 'e/', order: 'key', minAgeMs: 0, retryMs: RETRY_MS, concurrency: 1 },
      ...{ done: [], results: [], running: [], limit: 1, ahead: 0, waitMs: 100, stop: false },
      pair: { instance: 'plain', shared: true, ttlMs: this.ttlMs },
      worker: this.ticket,
      ...fields,
    };
    return node.mokka['nodeConsumers'].work(call, new AbortController().signal);
  }

  /** Returns the indexes of the events that it gets. */
  async take(fields: Partial<WorkCall> = {}): Promise<number[]> {
    const { content, entries } = await awaited(this.send(fields));
    this.ticket = content.worker;
    return entries.map(({ logNumber }) => logNumber);
  }

  /** Sends the request from which it learns of a new epoch, and then its report. */
  async report(fields: Partial<WorkCall> = {}): Promise<number[]> {
    await this.take(fields);
    return this.take({ ...fields, results: [] });
  }

  async losePair(): Promise<void> {
    await awaited(node.log.kv(RECORDS).delete(`worker/${this.ticket?.id ?? fail()}`));
  }
}

const append = (...keys: string[]) => node.appendMany(keys.map((key) => ({ key: `e/${key}`, value: '' })));
const writing = (value: string) => ({ index: 1, logs: [{ key: 'out', value }] });

/** Appends events, and returns a worker that has the first one. */
async function workerWith(...keys: string[]): Promise<PlainWorker> {
  await append(...keys);
  const worker = new PlainWorker();
  expect(await worker.take()).toEqual([1]);
  return worker;
}

async function idleWorker(): Promise<PlainWorker> {
  const worker = new PlainWorker();
  await worker.take({ limit: 0 });
  return worker;
}

describe('a request', () => {
  test('that is older than its worker’s last one is refused', async () => {
    const worker = await workerWith('a');
    const { ticket } = worker;
    await worker.take({ running: [1] });
    await worker.take({ running: [1] });
    await expect(awaited(worker.send({ worker: ticket }))).rejects.toThrow('a later request');
  });

  test('that is repeated keeps its events from other workers', async () => {
    await append('a');
    const [worker, other] = [await idleWorker(), await idleWorker()];
    await awaited(worker.send());
    expect([await worker.take(), await other.take()]).toEqual([[1], []]);
  });

  test('that is repeated does not get an event that was erased meanwhile', async () => {
    await append('a', 'b');
    const worker = await idleWorker();
    await awaited(worker.send({ limit: 2 }));
    await awaited(node.mokka.served.erasures.erase({ key: 'e/a' }));
    expect([await worker.take({ limit: 2 }), await worker.take({ limit: 2 })]).toEqual([[], [2]]);
  });

  test('that fetches ahead gets more than one step of the main reader', async () => {
    await append(...upTo(4 * READ_STEP_LOGS).map(String));
    const worker = await idleWorker();
    const ahead = 3 * READ_STEP_LOGS;
    expect((await worker.take({ ahead })).length).toBeGreaterThan(2 * READ_STEP_LOGS);
  });

  test.each([
    ['has read all', 0],
    ['waits for an event that is not due', 60_000],
  ])('that fetches ahead waits for no further step if the main reader %s', async (_, minAgeMs) => {
    const worker = new PlainWorker();
    await worker.take({ limit: 0, minAgeMs });
    await pass(2000);
    await append('a');
    await pass(5);
    await node.appendMany([{ key: 'of another prefix', value: '' }]);
    await pass(5);
    const turns = jest.spyOn(NodeReads.prototype, 'turn');
    await worker.take({ ahead: AHEAD_EVENTS_MAX, minAgeMs });
    expect(turns.mock.calls.length).toBeLessThanOrEqual(1);
  });

  test('that fetches ahead is answered before the main reader has passed a long row of one key', async () => {
    const worker = await idleWorker();
    const takes = jest.spyOn(Intake.prototype, 'take');
    await append('a', 'b', ...Array<string>(7 * READ_STEP_LOGS).fill('a'));
    const taken = worker.send({ ahead: READ_STEP_LOGS }).then(() => takes.mock.calls.length);
    expect(await awaited(taken)).toBeLessThan(7 * READ_STEP_LOGS);
  });

  test('of a later epoch than the leader’s is refused', async () => {
    const worker = await workerWith('a');
    const ticket = worker.ticket ?? fail();
    const sending = worker.send({ worker: { ...ticket, epoch: ticket.epoch + 1 } });
    await expect(awaited(sending)).rejects.toMatchObject({ code: 'NO_LEADER' });
  });

  test('without events waits for only a third of the TTL of its pair', async () => {
    const worker = new PlainWorker(3000);
    await worker.take();
    const waiting = outcomeOf(worker.send({ waitMs: 10_000 }));
    await pass(900);
    expect(waiting.outcome).toBe('open');
    await pass(200);
    expect(waiting.outcome).toBe('resolved');
  });
});

describe('the writes of a result', () => {
  test('are stored once if a request has that result twice', async () => {
    const worker = await workerWith('a');
    await worker.take({ results: [writing('first'), writing('second')] });
    expect(await node.values('out')).toEqual(['first']);
  });

  test('are dropped if its event was skipped', async () => {
    const worker = await workerWith('a');
    await awaited(skipEvent(node.log, 'c', 1));
    await pass(50);
    await worker.take({ results: [writing('skipped')] });
    expect(await node.values('out')).toEqual([]);
  });

  test('are dropped if its worker’s pair ends before their commit', async () => {
    const [late, other] = [await workerWith('a'), await idleWorker()];
    node.onSave = (commit, logs) => (logs[1]?.value === 'late' ? sleep(500).then(commit) : commit());
    outcomeOf(late.send({ results: [writing('late')] }));
    await pass(50);
    await late.losePair();
    expect(await other.take()).toEqual([1]);
    await other.take({ results: [writing('in time')] });
    await pass(500);
    expect(await node.values('out')).toEqual(['in time']);
  });

  test('are stored once if their commit has an unknown outcome, and arrives late', async () => {
    const worker = await workerWith('a');
    let lateCommit: () => Promise<void> = fail;
    node.onSave = (commit, logs) => {
      if (logs[1]?.key !== 'out') return commit();
      lateCommit = commit;
      node.onSave = null;
      return Promise.reject(new RequestError('UNKNOWN_OUTCOME', 'lost'));
    };
    await worker.report({ results: [writing('once')] });
    await expect(awaited(lateCommit())).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
    expect(await node.values('out')).toEqual(['once']);
  });
});

describe('a result from an earlier epoch', () => {
  test('counts when the next request confirms it', async () => {
    const worker = await workerWith('a', 'a');
    await node.beginEpoch();
    expect(await worker.report({ results: [{ index: 1 }] })).toEqual([2]);
  });

  test('has its writes stored only when all workers have reported', async () => {
    const [worker, other] = [await workerWith('a', 'a'), await idleWorker()];
    await node.beginEpoch();
    await worker.report({ results: [writing('x')] });
    expect(await node.values('out')).toEqual([]);
    expect([await other.report(), await node.values('out')]).toEqual([[2], ['x']]);
  });

  test('has its writes not stored again if the earlier leader has stored them', async () => {
    const worker = await workerWith('a', 'a');
    await awaited(worker.send({ results: [writing('x')] }));
    await node.beginEpoch();
    expect([await worker.report({ results: [writing('x')] }), await node.values('out')]).toEqual([
      [2],
      ['x'],
    ]);
  });

  test('has its writes dropped if another worker has got its event since', async () => {
    const [worker, other] = [await workerWith('a'), await idleWorker()];
    await worker.take({ limit: 0 });
    expect(await other.take()).toEqual([1]);
    await node.beginEpoch();
    await worker.report({ results: [writing('old')], limit: 0 });
    await other.report({ running: [1] });
    await other.take({ results: [writing('new')] });
    expect(await node.values('out')).toEqual(['new']);
  });

  test.each([
    ['conflict', { conditions: [{ key: 'e/a', ifNoLogAfter: 0 }] }],
    ['are refused', { logs: [{ key: '', value: '' }] }],
  ])('lets its event run again if its writes %s', async (_, writes) => {
    const worker = await workerWith('a');
    await node.beginEpoch();
    await worker.report({ results: [{ ...writing('x'), ...writes }], limit: 0 });
    expect([await worker.take(), await node.values('out')]).toEqual([[1], []]);
  });
});

describe('a stop that is the first request of a new epoch', () => {
  const stop = { results: [{ index: 1 }], stop: true };

  test('saves its results', async () => {
    const worker = await workerWith('a', 'a');
    await node.beginEpoch();
    await worker.take(stop);
    expect(await new PlainWorker().take()).toEqual([2]);
  });

  test('can be repeated while it waits for the save', async () => {
    const worker = await workerWith('a');
    await node.beginEpoch();
    node.onSave = (commit) => sleep(300).then(commit);
    const first = outcomeOf(worker.send(stop));
    await pass(100);
    expect(first.outcome).toBe('open');
    await expect(worker.take(stop)).resolves.toEqual([]);
  });
});

describe('the key of a reported event', () => {
  test('goes to another worker when the pair of its own has ended', async () => {
    const [worker, other] = [await workerWith('a'), await idleWorker()];
    await node.beginEpoch();
    await worker.report({ running: [1] });
    expect(await other.report()).toEqual([]);
    await worker.losePair();
    expect(await other.take()).toEqual([1]);
  });

  test('that is the last trimmed log waits until its worker has let go', async () => {
    const [worker, other] = [await workerWith('a', 'a'), await idleWorker()];
    await awaited(node.log.trim(1, { force: true }));
    await node.change({ control: { skippedTo: 1 } });
    await node.beginEpoch();
    await worker.report({ running: [1], limit: 0 });
    await worker.take({ running: [1], limit: 0 });
    expect(await other.report()).toEqual([]);
    await worker.take({ limit: 0 });
    expect(await other.take()).toEqual([2]);
  });
});

describe('a worker that reports conflicts', () => {
  test('gets no event during its rest, and its request waits no longer than that', async () => {
    await workerWith('a', 'b');
    const young = await idleWorker();
    const startedAt = performance.now();
    expect(await young.take({ isContended: true, waitMs: 10_000 })).toEqual([]);
    expect((performance.now() - startedAt) / CONTENDED_REST_MS).toBeCloseTo(1, 1);
    expect(await young.take()).toEqual([2]);
  });

  test('does not rest if the older one has no events', async () => {
    await append('a');
    await idleWorker();
    expect(await (await idleWorker()).take({ isContended: true })).toEqual([1]);
  });

  test('does not rest if only a younger one has events', async () => {
    await append('a', 'b');
    const old = await idleWorker();
    expect([await new PlainWorker().take(), await old.take({ isContended: true })]).toEqual([[1], [2]]);
  });
});

describe('in a backlog of many keys,', () => {
  const appendKeys = async (count: number) => {
    for (let at = 0; at < count; at += 1000) await append(...upTo(1000).map((key) => `${at + key}`));
  };

  test('fetching ahead ends at half of the limit of keys, and those that are only read do not count', async () => {
    await appendKeys(BEHIND_KEYS_MAX / 2 + 1000);
    const worker = new PlainWorker();
    const running: number[] = [];
    for (let count = -1; count < running.length;) {
      count = running.length;
      running.push(...(await worker.take({ running: [...running], limit: 0, ahead: AHEAD_EVENTS_MAX })));
    }
    expect(running.length).toBe(BEHIND_KEYS_MAX / 2);
  });

  test('the main reader takes only one step of events in a turn of the event loop', async () => {
    await appendKeys(1000);
    const takes = jest.spyOn(Intake.prototype, 'take');
    const counts: number[] = [];
    outcomeOf(new PlainWorker().send({ concurrency: 1000, limit: 0 }));
    for (let turn = 0; turn < 200; turn++) {
      jest.advanceTimersByTime(1);
      await new Promise(setImmediate);
      counts.push(takes.mock.calls.length);
      takes.mockClear();
    }
    expect([counts.reduce((sum, count) => sum + count), Math.max(...counts)]).toEqual([1000, READ_STEP_LOGS]);
  });
});

describe('a dead event of a plain worker', () => {
  test.each([
    ['giveUp', { results: [{ index: 1, error: 'bad', giveUp: true }] }],
    ['maxAttempts', { results: [{ index: 1, error: 'bad' }], maxAttempts: 1 }],
  ])('dies by %s, and its key goes on', async (_, fields) => {
    const worker = await workerWith('a', 'a');
    expect(await worker.take(fields)).toEqual([2]);
    expect((await node.status()).dead).toMatchObject([{ index: 1, attempts: 1, error: 'bad' }]);
  });

  test.each([
    [{ index: 1 }, []],
    [writing('once'), ['once']],
  ])('loses its record with the result %j, which is stored once', async (result, stored) => {
    const worker = await workerWith('a');
    await worker.take({ results: [{ index: 1, error: 'bad', giveUp: true }] });
    await awaited(retryConsumer(node.log, 'c', { index: 1 }));
    expect(await worker.take()).toEqual([1]);
    await awaited(worker.send({ results: [result] }));
    expect(await worker.take({ results: [result] })).toEqual([]);
    expect([await node.values('out'), await node.eventRecords()]).toEqual([stored, []]);
  });
});
