import {
  listConsumers,
  retryConsumer,
  skipEvent,
  type ConsumeOptions,
  type EventHandler,
} from '../../../../src/client';
import {
  awaited,
  block,
  containing,
  fail,
  hang,
  never,
  pass,
  RECORDS,
  sleep,
  TestedNode,
} from './TestedNode';

const node = new TestedNode();

/** Each event has its own key. Its value is its index. */
const appendOrders = (count: number) =>
  node.appendMany(Array.from({ length: count }, (_, at) => ({ key: `k${at + 1}`, value: String(at + 1) })));
const failing = async () => (await awaited(listConsumers(node.log, { name: 'c' }))).consumers[0]?.failing;
const saves = async () => (await node.values(`${RECORDS}progress`)).length;
const work = async () => (await node.record('progress'))?.['crashes'];
const HEALTHY = { workers: expect.any(Object) as unknown };

/** Restarts a process whenever it has died. */
class Supervisor {
  /** Each call, with the number of calls that ran at its start. */
  readonly calls: { index: number; attempt: number; atOnce: number }[] = [];
  readonly done = new Set<number>();
  instance!: ReturnType<typeof node.startAtOnce<string>>;

  constructor(
    private readonly handler: (die: () => Promise<never>, ...call: Parameters<EventHandler>) => unknown,
    private readonly options: ConsumeOptions = {},
  ) {
    this.start();
  }

  start(): void {
    let atOnce = 0;
    const instance = node.startAtOnce({ retryMs: 60_000, ...this.options }, async (event, context) => {
      this.calls.push({ index: event.index, attempt: context.attempt, atOnce: ++atOnce });
      try {
        await this.handler(() => (instance.die(), never()), event, context);
        if (!instance.isDead) this.done.add(event.index);
      } finally {
        atOnce--;
      }
    });
    this.instance = instance;
  }

  async until(holds: () => boolean): Promise<void> {
    for (let step = 0; !holds(); step++) {
      if (step > 2000) throw new Error(`${this.done.size} events are done after ${this.calls.length} calls`);
      if (this.instance.isDead) await this.restart();
      await pass(20);
    }
  }

  async restart(): Promise<void> {
    await this.instance.crash();
    this.start();
  }

  callsOf(event: number) {
    return this.calls.filter(({ index }) => index === event);
  }

  /** The most runs of any event that is done. */
  get mostRuns(): number {
    return Math.max(...[...this.done].map((index) => this.callsOf(index).length));
  }
}

describe('an event that ends the process', () => {
  test.each([
    ['the first of 100', 100, [1], 20],
    ['amid 200', 200, [110], 20],
    ['one of three', 200, [5, 6, 150], 20],
    ['behind 2,500 quick ones', 3000, [2500], 0],
  ])('is named if it is %s, and all others are done within five runs', async (_, count, bad, ms) => {
    await appendOrders(count);
    const process = new Supervisor(async (die, { index }) => {
      if (ms > 0) await sleep(ms);
      if (bad.includes(index)) await die();
    });
    await process.until(() => process.done.size === count - bad.length);
    await pass(1100);
    const error = containing('the process ended or lost its lock while only this event ran');
    expect(await failing()).toMatchObject(bad.map((index) => ({ index, attempts: 1, error })));
    expect(process.mostRuns).toBeLessThanOrEqual(5);
    expect(process.calls.filter(({ attempt }) => attempt > 1)).toEqual([]);
    expect(process.instance.errors).toEqual(bad.map(() => error));
  });

  test('is named if it runs far longer than the others', async () => {
    await appendOrders(1500);
    const process = new Supervisor((die, { index }) => (index === 2 ? sleep(1500).then(die) : sleep(20)), {
      concurrency: 2,
    });
    await process.until(() => process.instance.errors.length > 0);
    expect(process.callsOf(2).length).toBeLessThanOrEqual(4);
  });

  test('long after it has thrown lets all others get done', async () => {
    await appendOrders(10);
    const process = new Supervisor(
      (die, { index }) => {
        if (index !== 1) return sleep(600);
        void sleep(500).then(die);
        return fail();
      },
      { concurrency: 1, retryMs: 1000 },
    );
    await process.until(() => process.done.size === 9);
    expect(process.mostRuns).toBeLessThanOrEqual(5);
  });

  test('is named with its own error if it throws first, and no other is blamed', async () => {
    await appendOrders(100);
    const process = new Supervisor(
      (die, { index }) => {
        if (index !== 1) return sleep(200);
        void sleep(100).then(die);
        return fail();
      },
      { retryMs: 1000 },
    );
    await process.until(() => process.done.size === 99);
    expect(process.calls.filter(({ index, attempt }) => index > 1 && attempt > 1)).toEqual([]);
    expect(await failing()).toMatchObject([{ index: 1, error: 'Error: down' }]);
    expect(process.mostRuns).toBeLessThanOrEqual(5);
  });

  test('counts one attempt for a call whose failure is saved before its crash', async () => {
    await appendOrders(1);
    const process = new Supervisor(
      (die, _, { attempt }) => {
        if (attempt === 1) return die();
        void sleep(200).then(die);
        return fail();
      },
      { retryMs: [1000, 1000] },
    );
    await process.until(() => process.calls.length === 7);
    expect(process.calls.map(({ attempt }) => attempt)).toEqual([1, 1, 1, 2, 3, 4, 5]);
  });

  test.each(['key', 'log'] as const)(
    'lets its handler give up by attempt, with the order %s',
    async (order) => {
      await appendOrders(3);
      const process = new Supervisor((die, { index }, { attempt }) => index === 2 && attempt < 3 && die(), {
        order,
        retryMs: 1,
      });
      await process.until(() => process.done.size === 3);
      await pass(1100);
      expect([process.callsOf(2).at(-1)?.attempt, await failing(), await work()]).toEqual([3, [], HEALTHY]);
    },
  );
});

describe('an event that was blamed for a crash', () => {
  async function blamed(retryMs = 3000) {
    await appendOrders(1);
    const process = new Supervisor(
      (die, event, context) => {
        if (event.key === 'f') fail();
        if (event.key === 'h') return hang(event, context);
        return event.index === 1 ? sleep(100).then(die) : sleep(1000);
      },
      {
        retryMs,
      },
    );
    await process.until(() => process.instance.errors.length > 0);
    expect(process.calls.splice(0)).toHaveLength(3);
    return process;
  }

  test('is retried alone after its pause, and repeats no other event', async () => {
    const process = await blamed();
    await pass(2700);
    await node.append('a1 a2 b1');
    await process.until(() => process.done.size === 3);
    expect([process.callsOf(1), process.mostRuns]).toEqual([[{ index: 1, attempt: 2, atOnce: 1 }], 1]);
    expect(await failing()).toMatchObject([{ attempts: 2 }]);
  });

  test.each([
    [1500, 3000],
    [1, 1000],
  ])('with retryMs %d pauses for %d ms after its next crash', async (retryMs, ms) => {
    const process = await blamed(retryMs);
    await process.until(() => process.instance.isDead);
    process.calls.length = 0;
    await process.restart();
    await pass(ms - 50);
    expect(process.calls).toEqual([]);
    await pass(500);
    expect(process.calls).toMatchObject([{ attempt: 3 }]);
  });

  test.each<[string, (process: Supervisor) => Promise<unknown>]>([
    ['a clean stop', (process) => process.instance.stop().then(() => process.start())],
    ['a retry', () => awaited(retryConsumer(node.log, 'c'))],
    [
      'a retry without an instance',
      async (process) => {
        await process.instance.crash();
        await awaited(retryConsumer(node.log, 'c'));
        process.start();
      },
    ],
  ])('runs at once after %s, and pauses after its next crash', async (what, act) => {
    const process = await blamed();
    await act(process);
    await pass(300);
    await process.restart();
    await pass(1500);
    expect([process.calls, await failing()]).toMatchObject([
      [{ attempt: what === 'a clean stop' ? 1 : 2 }],
      [{ attempts: 2 }],
    ]);
  });

  test('uses up no attempt of another failing key by its crashes', async () => {
    const process = await blamed(20_000);
    const index = await node.append('f1');
    await pass(1100);
    await process.instance.stop();
    process.start();
    await process.until(() => process.callsOf(1).length === 1);
    await process.restart();
    await pass(1000);
    expect(process.callsOf(index)).toHaveLength(1);
  });

  test('no longer holds up other keys after a skip, while it waits for a long call', async () => {
    const process = await blamed();
    await node.append('h1');
    await pass(3500);
    const index = await node.append('a1');
    expect(process.callsOf(index)).toEqual([]);
    await awaited(skipEvent(node.log, 'c', 1));
    await pass(100);
    expect(process.callsOf(index)).toHaveLength(1);
  });

  test('starves neither of two others that have the same pause', async () => {
    await appendOrders(3);
    const process = new Supervisor((die) => sleep(100).then(die), { retryMs: [1000, 1000] });
    await process.until(() => process.calls.length > 36);
    expect([1, 2, 3].filter((index) => (process.callsOf(index).at(-1)?.attempt ?? 0) < 4)).toEqual([]);
  });

  test('leaves no trace after a skip', async () => {
    await blamed();
    await awaited(skipEvent(node.log, 'c', 1));
    await pass(2000);
    expect([await failing(), await work()]).toEqual([[], HEALTHY]);
  });
});

describe('after two crashes that no event has caused', () => {
  test('only the calls of the second run alone, and saves are rare after those', async () => {
    await appendOrders(2000);
    const process = new Supervisor(() => sleep(50));
    await process.until(() => process.calls.length >= 16);
    await process.restart();
    await pass(20);
    await process.restart();
    process.calls.length = 0;
    await process.until(() => process.done.size === 2000);
    expect(process.calls.filter(({ index, atOnce }) => index <= 16 && atOnce === 1)).toHaveLength(16);
    expect(Math.max(...process.calls.map(({ atOnce }) => atOnce))).toBe(16);
    expect(await saves()).toBeLessThan(60);
    expect(await failing()).toEqual([]);
  });

  test.each(['key', 'log'] as const)(
    'an event that only waited in its pause is no suspect, with the order %s',
    async (order) => {
      await node.append('a1 a2');
      const process = new Supervisor(
        (_, event, context) => (context.attempt < 3 ? fail() : hang(event, context)),
        { order },
      );
      for (let crash = 0; crash < 3; crash++) {
        await pass(1500);
        await process.instance.crash();
        await awaited(retryConsumer(node.log, 'c'));
        process.start();
      }
      await pass(100);
      expect(process.calls.map(({ attempt }) => attempt)).toEqual([1, 2, 3, 3]);
    },
  );

  test('new events run at the full concurrency, if no event was unfinished under both locks', async () => {
    const process = new Supervisor(() => sleep(1000));
    for (const events of ['a1', 'b1 c1']) {
      await pass(1100);
      await node.append(events);
      await process.restart();
    }
    await pass(100);
    expect(process.instance.runs.sort()).toEqual(['b1', 'c1']);
  });
});

test('a pair that is lost without a block uses up no attempt, even four times after two crashes', async () => {
  await appendOrders(1);
  const process = new Supervisor((_die, ...call) => hang(...call));
  for (let pair = 1; pair <= 6; pair++) {
    await process.until(() => process.calls.length === pair);
    await (pair <= 2 ? process.restart() : process.instance.losePair().then(() => pass(2000)));
  }
  await pass(100);
  expect([process.calls.map(({ attempt }) => attempt), await failing()]).toEqual([Array(7).fill(1), []]);
});

test('a stop that cuts off the same call three times names its event, and no other', async () => {
  await appendOrders(3);
  const process = new Supervisor((_die, event, context) => event.index === 2 && hang(event, context));
  const named: unknown[] = [];
  for (let stop = 1; stop <= 3; stop++) {
    await process.until(() => process.callsOf(2).length === stop);
    await pass(100);
    await process.instance.stop(10);
    process.start();
    await pass(1100);
    named.push(await failing());
  }
  expect(named).toMatchObject([[], [], [{ index: 2, attempts: 1, error: containing('outlasts a stop') }]]);
  expect([1, 3].map((index) => process.callsOf(index).length)).toEqual([1, 1]);
});

test('a healthy instance writes its progress once at its start, and once at its stop', async () => {
  for (const writes of [3, 5]) {
    const instance = await node.start();
    await pass(6000);
    await instance.stop();
    expect(await saves()).toBe(writes);
  }
});

test.each([
  7,
  null,
  { suspectedTo: 'x' },
  { workers: { 1: { to: -1 } } },
  { workers: { 1: { to: 99, alone: 98 } } },
])('a progress whose field crashes is %j stops no event', async (field) => {
  await (await node.start()).stop();
  await node.change({ progress: { crashes: field } });
  await node.append('a1');
  expect(await node.start()).toMatchObject({ runs: ['a1'], errors: [] });
});

describe('calls that block the event loop after an await', () => {
  const blockFor = (msOf: (index: number) => number) =>
    new Supervisor(async (_, { index }, { signal }) => {
      await sleep(10);
      block(msOf(index));
      signal.throwIfAborted();
    });
  const losses = ({ instance }: Supervisor) => instance.errors.filter((text) => text.includes('not renewed'));

  test.each([
    [300, 3],
    [3000, 1],
  ])('for %d ms lose one lock, and then run %d at once', async (ms, slots) => {
    await appendOrders(80);
    const process = blockFor((index) => (index % 20 < 17 ? ms : 0));
    await process.until(() => process.done.size === 80);
    expect([process.instance.errors, await failing()]).toEqual([
      [containing('not renewed'), containing(`lowers its concurrency to ${slots}`)],
      [],
    ]);
  });

  test('all get done if each ends before the next one continues', async () => {
    await appendOrders(40);
    let turn = Promise.resolve();
    const process = new Supervisor(async (_die, _event, { signal }) => {
      await sleep(10);
      await (turn = turn.then(async () => {
        for (let step = 0; step < 30; step++) await Promise.resolve();
        block(500);
      }));
      signal.throwIfAborted();
    });
    await process.until(() => process.done.size === 40);
    expect(losses(process)).toHaveLength(2);
  });

  test('get their full concurrency back when they no longer block', async () => {
    await appendOrders(20);
    const process = blockFor((index) => (index <= 20 ? 400 : 0));
    await process.until(() => process.done.size === 20);
    await appendOrders(100);
    await process.until(() => process.done.size === 120);
    expect(Math.max(...process.calls.slice(-100).map(({ atOnce }) => atOnce))).toBe(2);
    await pass(10_000);
    await appendOrders(2000);
    await process.until(() => process.done.size === 2120);
    await pass(1100);
    expect([Math.max(...process.calls.slice(-500).map(({ atOnce }) => atOnce)), await work()]).toEqual([
      16,
      HEALTHY,
    ]);
  });

  test('keep failing if one alone outlasts the lock, with its time and ttlMs', async () => {
    await appendOrders(30);
    const process = blockFor((index) => (index === 3 ? 6000 : 0));
    await process.until(() => process.done.size === 29);
    await awaited(retryConsumer(node.log, 'c'));
    await pass(3000);
    expect(await failing()).toMatchObject([{ index: 3, attempts: 2, error: containing('blocks it') }]);
    expect(losses(process).at(-1)).toMatch(/blocked for 60\d\d ms, .* ttlMs 5000/);
    expect(process.mostRuns).toBeLessThanOrEqual(5);
  });
});
