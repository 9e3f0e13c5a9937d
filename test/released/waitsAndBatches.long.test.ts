/** `minAgeMs`, `RetryLater` and `consumeBatches` beside instances of 0.7.0, at three nodes of that release. */
import { retryConsumer } from '../../src/client';
import { recordKeysOf } from '../../src/client/consumers/records';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { BusyTarget } from '../support/consumers/BusyTarget';
import { KEYS, Mailers, NEVER_MS } from '../support/consumers/Mailers';
import type { StartedProgram } from '../support/processes/StartedProgram';
import { until } from '../support/until';
import { TODAY, unpackRelease } from './Release';

const RELEASED = unpackRelease('0.7.0');
const BATCH = 25;
const DAY_MS = 86_400_000;

/** A lock that a busy machine loses would repeat events, and so would a call that times out. */
const PATIENT = { ttlMs: NEVER_MS, timeoutMs: NEVER_MS };

let http: HttpCluster;

beforeAll(async () => {
  http = await HttpCluster.calm({}, RELEASED.node);
});
afterAll(() => http.cluster.end());

function valuesOf({ mails }: Mailers, { child }: StartedProgram): number[] {
  return mails.filter(({ pid }) => pid === child.pid).map(({ value }) => value);
}

async function shows(mailers: Mailers, waiting: number): Promise<void> {
  const poll = async () => (await mailers.status())?.waiting === waiting || undefined;
  await until(SERVES_WITHIN_MS, `${waiting} events are waiting`, poll);
}

/** Makes the working instance save, and waits until it has. */
async function requestSave({ log }: Mailers, name: string): Promise<void> {
  const indexOf = async (key: string) => (await log.kv().get(key))?.index ?? NaN;
  const { control, progress } = recordKeysOf(name);
  await retryConsumer(log, name);
  const requestedAt = await indexOf(control);
  await until(SERVES_WITHIN_MS, 'a save', async () => (await indexOf(progress)) > requestedAt || undefined);
}

test.each([
  { ending: 'kill -9', signal: 'SIGKILL' },
  { ending: 'the deadline of a stop', signal: 'SIGTERM' },
] as const)(
  'after $ending within a batch that has seen a save, consume of 0.7.0 gets the whole batch, and then consumeBatches the rest',
  async ({ signal }) => {
    const name = `batches-${signal}`;
    const mailers = new Mailers(http, name);
    const batching = { batchesOf: BATCH, options: PATIENT, stopMs: 0 };
    await mailers.append(4 * BATCH);
    const { values } = mailers;
    mailers.allow(BATCH + 10);
    const first = await mailers.start(batching);
    await mailers.sent(BATCH + 10);
    await requestSave(mailers, name);
    const [finished, running] = mailers.batches;
    expect(running).toMatchObject({
      values: values.slice(BATCH, 2 * BATCH),
      finishedBefore: (finished?.lastIndex ?? NaN) + 1,
    });
    first.child.kill(signal);
    expect(await first.ended).toMatchObject(signal === 'SIGKILL' ? { signal } : { status: 0 });
    // In place of the lock's expiry.
    await mailers.log.kv().delete(recordKeysOf(name).lock);

    // This one too ends within that batch.
    const handedOverAt = BATCH + KEYS + 2;
    mailers.allow(handedOverAt);
    const released = { module: RELEASED.client, options: { ...PATIENT, order: 'log' }, stopMs: 0 } as const;
    const second = await mailers.start(released);
    await shows(mailers, values.length - handedOverAt);
    await mailers.stop([second]);
    await mailers.log.kv().delete(recordKeysOf(name).lock);
    expect(valuesOf(mailers, second)).toEqual(values.slice(BATCH, handedOverAt));

    mailers.allow(Infinity);
    const third = await mailers.start(batching);
    await shows(mailers, 0);
    expect(valuesOf(mailers, third)).toEqual(values.slice(handedOverAt));
    const later = mailers.batches.slice(2);
    expect(later.map(({ finishedBefore }) => finishedBefore)).toEqual([
      null,
      ...later.slice(0, -1).map(({ lastIndex }) => lastIndex + 1),
    ]);
  },
);

test('events that are not due count as waiting at nodes of 0.7.0, and an instance of 0.7.0 runs them early', async () => {
  const mailers = new Mailers(http, 'early');
  const options = { ...PATIENT, minAgeMs: DAY_MS };
  await mailers.append(KEYS);
  const working = await mailers.start({ options });
  await until(SERVES_WITHIN_MS, 'minAgeMs is saved', async () => {
    const progress = await mailers.log.kv().get(recordKeysOf('early').progress);
    return progress?.value.includes(`"minAgeMs":${DAY_MS}`) === true || undefined;
  });
  await shows(mailers, KEYS);
  expect(await mailers.status()).toMatchObject({ fault: null, oldest: { key: 'early/order/0' } });
  const released = await mailers.start({ module: RELEASED.client, options });
  await mailers.stop([working]);
  await mailers.expectMailedOnce();
  expect(valuesOf(mailers, released)).toHaveLength(KEYS);
});

test.each([
  { call: 'consume', behaviour: {} },
  { call: 'consumeBatches', behaviour: { batchesOf: BATCH } },
])('at nodes of 0.7.0, $call waits for minAgeMs and obeys RetryLater', async ({ call, behaviour }) => {
  const mailers = new Mailers(http, call);
  const minAgeMs = 2000;
  const target = await BusyTarget.start(0);
  const options = { ...PATIENT, minAgeMs };
  const instance = await mailers.start({ ...behaviour, options, target: { url: target.url } });
  await mailers.append(2 * KEYS);
  await mailers.expectMailedOnce();
  await shows(mailers, 0);
  await mailers.stop();
  target.expectObeyed();
  expect(mailers.mails.filter(({ ageMs }) => !(ageMs >= minAgeMs))).toEqual([]);
  expect(instance.stderr).toBe('');
});

test.each([
  ['delay', DAY_MS],
  ['delayMs', DAY_MS],
  ['batch', 100],
  ['minAge', DAY_MS],
  ['minAgeMS', DAY_MS],
  ['maxEvents', 100],
  ['minAgeMs', 'soon'],
])(
  'consume with %s: %p runs each event at once as in 0.7.0, and only adds a warning',
  async (option, value) => {
    const mailers = new Mailers(http, `ignored-${option}`);
    for (const { client } of [RELEASED, TODAY]) {
      await mailers.append(1);
      const behaviour = { module: client, options: PATIENT, untypedOptions: { [option]: value } };
      const instance = await mailers.start(behaviour);
      await mailers.expectMailedOnce();
      await mailers.stop([instance]);
      expect((await instance.ended).stderr.includes(option)).toBe(client === TODAY.client);
    }
  },
);
