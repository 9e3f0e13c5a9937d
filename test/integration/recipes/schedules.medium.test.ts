import {
  consume,
  consumeBatches,
  retryConsumer,
  RetryLater,
  skipEvent,
  type ConsumedEvent,
  type Consumer,
  type HandlerContext,
} from '../../../src/client';
import { all } from '../../support/all';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { runToEnd } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';
import { runBlock, STEP_MS_MAX } from './examples';
import { example } from '../../support/pages';

/** The manual's examples that wait for a time. The test sets their clock, and the node keeps the real one. */

let node: ServedNode;
let now: number;
/** The ends of the pauses that an example has asked for. */
let pauses: number[];
const consumers: Consumer[] = [];

beforeEach(async () => {
  node = await servedNode();
  pauses = [];
});
afterEach(async () => {
  await stopAll();
  await node.stop();
});

const stopAll = () => Promise.all(consumers.splice(0).map((each) => each.stop()));
const handled = async ({ index }: { index: number }) =>
  consumers[0]?.handled(index, { deadline: STEP_MS_MAX });
const valuesOf = async (key: string) =>
  (await all(node.log.scan({ key }))).map((entry) => entry.log.value.value);

function tracked(consumer: Consumer): Consumer {
  consumers.push(consumer);
  return consumer;
}

/** Ends after 20 ms. So an example meets the test's clock, and is often called early, as after `retry`. */
class ShortPause extends RetryLater {
  constructor(when: number | Date) {
    super(20);
    pauses.push(typeof when === 'number' ? now + when : when.getTime());
  }
}

/** Starts an instance with the test's clock. */
function run(code: string, variables: object): Promise<unknown> {
  const plainDateISO = (zone: string) =>
    Temporal.Instant.fromEpochMilliseconds(now).toZonedDateTimeISO(zone).toPlainDate();
  return runBlock(code, {
    log: node.log,
    consume: (...given: Parameters<typeof consume>) => tracked(consume(...given)),
    consumeBatches: (...given: Parameters<typeof consumeBatches>) => tracked(consumeBatches(...given)),
    RetryLater: ShortPause,
    Date: class extends Date {
      static override now = () => now;
    },
    Temporal: { PlainDate: Temporal.PlainDate, Now: { plainDateISO } },
    ...variables,
  });
}

/** Waits until an example asks anew for a pause with this end. */
async function untilPause(end: number): Promise<void> {
  pauses = [];
  const seen = () => [...new Set(pauses)].map((each) => new Date(each).toISOString()).join();
  await until(
    STEP_MS_MAX,
    `a pause until ${new Date(end).toISOString()}`,
    () => pauses.find((each) => each === end),
    seen,
  );
}

describe('the job at a chosen time', () => {
  const CODE = example('recipes', 'A job at a chosen time', 'js');
  const AT = Date.parse('2030-05-01T09:00Z');
  const sendMail = jest.fn();
  const firstJob = async () => (await all(node.log.scan({ key: 'job/17' })))[0] ?? { index: 0, hash: '' };

  beforeEach(() => {
    sendMail.mockReset();
    now = AT - 1;
  });

  test('that is 1 ms early waits, and at its time sends one mail with its id', async () => {
    await run(CODE, { sendMail });
    await untilPause(AT);
    expect(sendMail).not.toHaveBeenCalled();
    now = AT;
    const job = await firstJob();
    await handled(job);
    expect(sendMail.mock.calls).toMatchObject([
      [7, { idempotencyKey: job.hash, signal: { aborted: false } }],
    ]);
  });

  test('that waits lets an earlier job with another key run, on the real clock and not early', async () => {
    const mailed = Promise.withResolvers<number>();
    const sendAtTime = (customer: number) => customer === 8 && mailed.resolve(Date.now());
    await run(CODE, { sendMail: sendAtTime, Date, RetryLater });
    const at = Date.now() + 500;
    await node.log.append('job/18', JSON.stringify({ at, customer: 8 }));
    expect(await mailed.promise).toBeGreaterThanOrEqual(at);
  });

  test('that `retry` wakes pauses again, and after `skip` sends no mail', async () => {
    class LongPause extends RetryLater {
      constructor(when: Date) {
        super(86_400_000);
        pauses.push(when.getTime());
      }
    }
    await run(CODE, { sendMail, RetryLater: LongPause });
    await until(STEP_MS_MAX, 'a pause', () => pauses[0]);
    // The leader may not know of the pause yet at the first retry.
    await until(STEP_MS_MAX, 'a second pause', async () => {
      await retryConsumer(node.log, 'jobs');
      return pauses[1];
    });
    const job = await firstJob();
    await skipEvent(node.log, 'jobs', job.index);
    await handled(job);
    expect([new Set(pauses), sendMail.mock.calls]).toEqual([new Set([AT]), []]);
  });
});

describe('the nightly job', () => {
  const CODE = example('recipes', 'A nightly job', 'js');
  const report = (day: string, { tx }: Pick<HandlerContext, 'tx'>) => tx.append('reports', day);
  const start = (instances = 1) =>
    Promise.all(Array.from({ length: instances }, () => run(CODE, { report })));

  test.each([
    [
      'begins',
      '2025-03-28T12:00Z',
      ['2025-03-29T01:30Z', '2025-03-30T01:30Z', '2025-03-31T00:30Z', '2025-04-01T00:30Z'],
    ],
    [
      'ends',
      '2025-10-24T12:00Z',
      ['2025-10-25T00:30Z', '2025-10-26T00:30Z', '2025-10-27T01:30Z', '2025-10-28T01:30Z'],
    ],
  ])('with three instances runs once each night while daylight saving time %s', async (_, first, times) => {
    now = Date.parse(first);
    await start(3);
    const days: string[] = [];
    for (const time of times) {
      await untilPause(Date.parse(time));
      expect(await valuesOf('reports')).toEqual(days);
      days.push(time.slice(0, 10));
      now = Date.parse(time);
    }
    await untilPause(now + 86_400_000);
    expect(await valuesOf('reports')).toEqual(days);
  });

  test('that starts after midnight in its zone, but before that in UTC, begins on the zone’s next day', async () => {
    now = Date.parse('2025-01-10T23:30Z');
    await start();
    await untilPause(Date.parse('2025-01-12T01:30Z'));
    expect(await valuesOf('nightly/day')).toEqual(['2025-01-12']);
  });

  test('that was down for two nights runs both in order, and waits for the next', async () => {
    now = Date.parse('2025-01-10T12:00Z');
    await start();
    await untilPause(Date.parse('2025-01-11T01:30Z'));
    await stopAll();
    now = Date.parse('2025-01-12T12:00Z');
    await start(2);
    await untilPause(Date.parse('2025-01-13T01:30Z'));
    expect(await valuesOf('reports')).toEqual(['2025-01-11', '2025-01-12']);
  });

  test('that is killed during a report stores that once, and keeps one chain', async () => {
    now = Date.parse('2025-01-10T12:00Z');
    await start();
    await stopAll();
    // By this program's real clock, the first night is due.
    const program = `
      import { connect, consume, RetryLater } from 'mokka-cluster/client';
      const log = connect(${JSON.stringify({ endpoints: node.url, token: node.token })});
      function report(day, { tx }) {
        tx.append('reports', day);
        process.kill(process.pid, 'SIGKILL');
      }
      ${CODE}`;
    const command = [process.execPath, '--input-type=module', '--eval', program];
    expect(await runToEnd(command)).toMatchObject({ signal: 'SIGKILL' });
    now = Date.parse('2025-01-11T12:00Z');
    await start();
    await untilPause(Date.parse('2025-01-12T01:30Z'));
    expect(await valuesOf('reports')).toEqual(['2025-01-11']);
    expect(await valuesOf('nightly/day')).toEqual(['2025-01-11', '2025-01-12']);
  });

  test('whose night was skipped goes on from a date that is appended', async () => {
    now = Date.parse('2025-01-10T12:00Z');
    await start();
    await untilPause(Date.parse('2025-01-11T01:30Z'));
    const [night = { index: 0 }] = await all(node.log.scan({ key: 'nightly/day' }));
    await skipEvent(node.log, 'nightly', night.index);
    await handled(night);
    now = Date.parse('2025-01-12T12:00Z');
    await node.log.append('nightly/day', '2025-01-12');
    await untilPause(Date.parse('2025-01-13T01:30Z'));
    expect(await valuesOf('reports')).toEqual(['2025-01-12']);
  });
});

describe('the archive that waits for fuller batches', () => {
  const CODE = example('consumers', 'Batches', 'js', 1);
  const appendItems = (count: number) =>
    node.log.appendMany(Array.from({ length: count }, (_, at) => ({ key: `item/${at}`, value: '' })));
  let sizes: number[];

  /** Starts the example, which then waits with one event. */
  beforeEach(async () => {
    sizes = [];
    now = (await node.log.append('item/first', '')).createdAt;
    await run(CODE, { send: (events: ConsumedEvent[]) => sizes.push(events.length) });
    await untilPause(now + 2000);
  });

  test('with one event sends it when it is 2 s old', async () => {
    expect(sizes).toEqual([]);
    now += 2000;
    expect(await until(STEP_MS_MAX, 'a batch', () => sizes[0])).toBe(1);
  });

  test('whose batch fills during the pause sends it before 2 s are over', async () => {
    await appendItems(249);
    await appendItems(250);
    expect(await until(STEP_MS_MAX, 'a batch', () => sizes[0])).toBe(500);
  });
});
