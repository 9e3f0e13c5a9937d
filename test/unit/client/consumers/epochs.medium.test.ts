import { RequestError, skipTrimmedEvents, type EventHandler } from '../../../../src/client';
import { formatRecord } from '../../../../src/shared/consumers/records';
import { upTo } from '../../consumers/backlog/parts';
import { awaited, hang, never, pass, RECORDS, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();

const appendJobs = (count: number, keys: number) =>
  node.appendMany(upTo(count).map((at) => ({ key: `k${at % keys}`, value: `${at}` })));
const sorted = (values: string[]) => values.map(Number).sort((a, b) => a - b);
const lost = () => Promise.reject(new RequestError('NODE_UNREACHABLE', 'lost'));

describe.each(['key', 'log'] as const)('with the order %s,', (order) => {
  test.each(['answer', 'request'])('every fifth %s is lost, and each event still runs once', async (what) => {
    const last = await appendJobs(60, 6);
    const instance = node.startAtOnce({ order, concurrency: 2 }, () => sleep(10));
    let count = 0;
    instance.onRequest = (send) =>
      ++count % 5 > 0 ? send() : what === 'answer' ? send().then(lost) : lost();
    await awaited(instance.consumer.handled(last));
    expect([sorted(instance.runs), count > 10]).toEqual([upTo(60), true]);
  });

  test('each new epoch amid a backlog of two workers repeats nothing, and pauses for under a second', async () => {
    const values: string[] = [];
    const start = () =>
      node.start({ order, shared: true, concurrency: 3 }, ({ value }) => values.push(value) && sleep(10));
    const workers = [await start(), await start()];
    const count = order === 'log' ? 300 : 1500;
    const last = await appendJobs(count, 10);
    for (const ms of [500, 505, 510]) {
      await node.beginEpoch();
      await pass(100);
      const { length } = values;
      await pass(ms - 100);
      expect(values.length).toBeGreaterThan(length);
    }
    await awaited(workers[0]?.consumer.handled(last) ?? never());
    expect([sorted(values), workers.flatMap(({ errors }) => errors)]).toEqual([upTo(count), []]);
  });
});

test('the events of a late answer to a replaced request run once, at one worker', async () => {
  const first = await node.start({ shared: true, concurrency: 2 }, ({ key }) => key === 'a' && sleep(200));
  first.onRequest = (send) =>
    send().then((answer) => (answer.events[0]?.log.key === 'b' ? sleep(500).then(() => answer) : answer));
  await node.append('a1');
  await pass(50);
  await node.append('b1');
  const second = await node.start({ shared: true });
  await pass(1500);
  expect([...first.runs, ...second.runs]).toEqual(['a1', 'b1']);
});

test('a stop repeats the results of a request that it replaces, since that may never arrive', async () => {
  await node.append('a1');
  const instance = await node.start({}, () => sleep(200));
  instance.onRequest = (send, { stop }) => (stop ? send() : never());
  await pass(200);
  await instance.stop();
  expect([instance.runs, (await node.start()).runs]).toEqual([['a1'], []]);
});

test('with the order log, the events of an answer that arrives after a failure do not run', async () => {
  await appendJobs(100, 5);
  let isAnswerLate = false;
  let failed = '';
  const instance = node.startAtOnce({ order: 'log', retryMs: 60_000 }, async ({ value }) => {
    await sleep(5);
    if (!isAnswerLate || failed !== '') return;
    failed = value;
    throw new Error('down');
  });
  instance.onRequest = async (send, { running }) => {
    const answer = await send();
    isAnswerLate = running.length > 0 && answer.events.length > 0;
    if (isAnswerLate) await sleep(50);
    return answer;
  };
  await pass(500);
  expect(instance.runs.at(-1)).toBe(failed);
});

describe('a new epoch', () => {
  test('aborts a running event that is trimmed, before another worker gets its key', async () => {
    const seen: string[] = [];
    const handler: EventHandler = async ({ value }, { signal }) => {
      seen.push(value);
      if (value !== 'a1') return;
      await new Promise((aborted) => signal.addEventListener('abort', aborted));
      seen.push('aborted');
    };
    await node.start({ shared: true, concurrency: 1 }, handler);
    await node.start({ shared: true, concurrency: 1 }, handler);
    await node.append('a1');
    await pass(100);
    await awaited(node.log.trim((await awaited(node.log.info())).index, { force: true }));
    await node.beginEpoch();
    await awaited(skipTrimmedEvents(node.log, 'c'));
    await node.append('a2');
    await pass(3000);
    expect(seen).toEqual(['a1', 'aborted', 'a2']);
  });

  test('repeats no result that was never saved, also if the next one begins before a save', async () => {
    const { runs, errors } = await node.start();
    for (const events of ['a1 b1 a2', 'b2 c1']) {
      node.onSave = never;
      await node.append(events);
      await pass(50);
      await node.beginEpoch();
      node.onSave = never;
      await pass(50);
      await node.beginEpoch();
      await pass(200);
    }
    await node.append('a3');
    expect([runs.sort().join(' '), errors]).toEqual(['a1 a2 a3 b1 b2 c1', []]);
  });

  test('repeats no result that came while the last save was on its way', async () => {
    const { runs } = await node.start();
    await pass(1000);
    node.onSave = (commit) => ((node.onSave = never), sleep(200).then(commit));
    await node.append('a1');
    await pass(100);
    await node.append('b1');
    await pass(200);
    // The answer with this event tells the worker of that save.
    await node.append('c1');
    await node.beginEpoch();
    await pass(200);
    await node.append('d1');
    expect(runs).toEqual(['a1', 'b1', 'c1', 'd1']);
  });

  test('aborts no running call, and gives its key to no other worker until it has ended', async () => {
    await node.append('a1 a2');
    const aborted: boolean[] = [];
    const first = await node.start({ shared: true, concurrency: 1 }, (_, { signal }) =>
      sleep(1000).then(() => aborted.push(signal.aborted)),
    );
    const second = await node.start({ shared: true });
    await node.beginEpoch();
    await node.append('b1');
    await pass(500);
    expect([first.runs, second.runs]).toEqual([['a1'], ['b1']]);
    await pass(1500);
    expect([[...first.runs, ...second.runs].sort(), aborted[0]]).toEqual([['a1', 'a2', 'b1'], false]);
  });

  test('stores the writes of a running call once', async () => {
    await node.append('a1 a2');
    const copy: EventHandler = ({ value }, { tx }) => sleep(300).then(() => tx.kv().put('out', value));
    const { runs } = await node.start({}, copy);
    await node.beginEpoch();
    await pass(1000);
    expect([runs, await node.values('out')]).toEqual([
      ['a1', 'a2'],
      ['a1', 'a2'],
    ]);
  });

  test('hands out nothing until a silent worker’s pair has ended', async () => {
    await node.append('a1');
    const silent = await node.start({ shared: true }, hang);
    const { runs } = await node.start({ shared: true });
    silent.die();
    await node.beginEpoch();
    await node.append('b1');
    await pass(2000);
    expect(runs).toEqual([]);
    await silent.losePair();
    await pass(100);
    expect(runs).toEqual(['a1', 'b1']);
  });

  test('during a stop lets that save its results', async () => {
    await node.append('a1 b1');
    const old = await node.start({}, () => sleep(300));
    node.onSave = (commit) => sleep(500).then(commit);
    void old.consumer.stop();
    await pass(400);
    await node.beginEpoch();
    await pass(1500);
    expect([old.done.outcome, old.errors, (await node.start()).runs]).toEqual(['resolved', [], []]);
  });

  test('keeps the pause and the attempts of a failing event', async () => {
    await node.append('a1');
    const attempts: number[] = [];
    await node.start({ retryMs: 2000 }, (_, { attempt }) => attempts.push(attempt) && lost());
    await pass(1100);
    await node.beginEpoch();
    await pass(600);
    expect(attempts).toEqual([1]);
    await pass(600);
    expect(attempts).toEqual([1, 2]);
  });
});

describe('the lock of a consumer', () => {
  const holdAsOldRelease = () =>
    awaited(node.log.kv(RECORDS).hold('lock', formatRecord({ instance: 'old:1' }), { ttlMs: 5000 }));

  test('makes the workers wait while an instance of 0.8.0 holds it', async () => {
    await node.append('a1');
    const lock = await holdAsOldRelease();
    const { runs, errors } = await node.start({ shared: true });
    await pass(12_000);
    expect([runs, lock.signal.aborted]).toEqual([[], false]);
    await awaited(lock.release());
    await pass(100);
    expect([runs, errors]).toEqual([['a1'], []]);
  });

  test('is the leader’s until the last worker has stopped', async () => {
    const workers = [await node.start({ shared: true }), await node.start({ shared: true })];
    for (const worker of workers) {
      expect(await node.record('lock')).toMatchObject({ isOfLeader: true });
      await worker.stop();
      await pass(50);
    }
    expect(await node.recordKeys()).toEqual(['control', 'progress']);
  });

  test('is deleted after the last worker has crashed', async () => {
    await node.append('a1');
    await (await node.start({}, hang)).crash();
    await pass(50);
    expect(await node.recordKeys()).toEqual(['control', 'progress']);
  });
});
