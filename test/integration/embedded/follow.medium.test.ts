import { join } from 'node:path';
import {
  clusterFingerprint,
  generateKeyPair,
  DurableLogStore,
  TCPMokka,
  TrimmedError,
  type LogEntry,
  type PageOptions,
} from '../../../src/index';
import { PAGE_LOGS_MAX } from '../../../src/shared/limits';
import { freePort } from '../../support/ports';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';

/** A program's own node, a cluster of one, that reads its log in order. */

const silent = (): void => undefined;
const logger = { error: silent, warn: silent, info: silent, debug: silent, trace: silent };
const keys = generateKeyPair();
let directory: string;
let address: string;
let mokka: TCPMokka;
let store: DurableLogStore;

async function start(): Promise<void> {
  const { publicKey, secretKey, votingKey: privateKey } = keys;
  const clusterId = clusterFingerprint([publicKey]);
  store = await DurableLogStore.open({ directory: join(directory, 'node-0'), clusterId, publicKey });
  const timing = { heartbeat: 50, electionTimeout: 200 };
  mokka = new TCPMokka({ address, members: [address], ...timing, logger, store, privateKey, secretKey });
  mokka.nodeApi.join(address);
  mokka.connect();
}

async function stop(): Promise<void> {
  await mokka.disconnect();
  store.close();
}

beforeEach(async () => {
  directory = temporaryFolder();
  address = `tcp://127.0.0.1:${await freePort()}/${keys.publicKey}`;
  await start();
});
afterEach(async () => {
  await stop();
});

function push(from: number, to: number): Promise<LogEntry[]> {
  const numbers = Array.from({ length: to - from + 1 }, (_, at) => from + at);
  return Promise.all(
    numbers.map((number) => mokka.logApi.push('key', { value: `value ${number}` }, { deadline: 120_000 })),
  );
}

/** Follows until the log `to` has come. */
async function followTo(to: number, from = 1): Promise<LogEntry[]> {
  const logs: LogEntry[] = [];
  for await (const log of mokka.follow({ from })) {
    logs.push(log);
    if (log.index === to) break;
  }
  return logs;
}

test('follow yields the pushed logs in order, during pushes and after a restart', async () => {
  const following = [followTo(12_000), followTo(12_000, 11_000)];
  const pushed = [...(await push(1, 6000)), ...(await push(6001, 12_000))];
  const [all, last] = await Promise.all(following);
  expect(all).toEqual(pushed);
  expect(last).toEqual(pushed.slice(10_999));
  await stop();
  await start();
  expect(await followTo(12_000)).toEqual(pushed);
});

test('entries pages through the log, marks only the last page upToDate, and refuses bad bounds', async () => {
  const pushed = await push(1, PAGE_LOGS_MAX + 1);
  const first = await mokka.entries();
  expect(first).toEqual({ logs: pushed.slice(0, -1), next: PAGE_LOGS_MAX + 1, upToDate: false });
  expect(await mokka.entries({ from: first.next })).toEqual({
    logs: pushed.slice(-1),
    next: PAGE_LOGS_MAX + 2,
    upToDate: true,
  });
  expect(await mokka.entries({ from: 2, limit: 3 })).toEqual({
    logs: pushed.slice(1, 4),
    next: 5,
    upToDate: false,
  });
  const none = { logs: [], next: 5000, upToDate: true };
  expect(await mokka.entries({ from: 5000 })).toEqual(none);
  for (const page of [{ from: 0 }, { limit: 0 }, { limit: PAGE_LOGS_MAX + 1 }, { limit: 1.5 }])
    await expect(mokka.entries(page)).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
});

test('reading trimmed logs throws TrimmedError with the floor, also for a reader that has fallen behind', async () => {
  await push(1, PAGE_LOGS_MAX);
  const reader = mokka.follow();
  expect((await reader.next()).value).toMatchObject({ index: 1 });
  expect(await mokka.trim(PAGE_LOGS_MAX - 1)).toEqual({ floor: PAGE_LOGS_MAX - 1 });
  const rest = (async (): Promise<void> => {
    for await (const { index } of reader) if (index === PAGE_LOGS_MAX) return;
  })();
  const atOnce = expect(rest.catch((thrown: unknown) => thrown)).resolves;
  const readings = [mokka.getDb().getEntry().get(1), mokka.entries(), mokka.follow().next()];
  for (const thrown of await Promise.all(readings.map((each) => each.catch((error: unknown) => error)))) {
    expect(thrown).toBeInstanceOf(TrimmedError);
    expect(thrown).toMatchObject({ floor: PAGE_LOGS_MAX - 1 });
  }
  await atOnce.toBeInstanceOf(TrimmedError);
});

test('entries and follow return the logs of a key or a prefix, across segments, a restart and a trim', async () => {
  const other = 'v'.repeat(1_000_000);
  const wanted: LogEntry[] = [];
  const following = mokka.follow({ key: 'order-1' });
  const first = following.next();
  for (let round = 0; round < 5; round++) {
    wanted.push(await mokka.logApi.push('order-1', { value: `event ${round}` }));
    await mokka.logApi.push('order-17', { value: 'of a longer key' });
    await Promise.all(
      Array.from({ length: 8 }, () => mokka.logApi.push('other', { value: other }, { deadline: Infinity })),
    );
  }
  expect([(await first).value, (await following.next()).value]).toEqual(wanted.slice(0, 2));
  await following.return();
  await stop();
  await start();
  const scan = async (options: PageOptions): Promise<number[]> => {
    const { logs, next, upToDate } = await mokka.entries(options);
    return [...logs.map(({ index }) => index), ...(upToDate ? [] : await scan({ ...options, from: next }))];
  };
  expect(store.trimmable().length).toBeGreaterThan(0);
  await until(
    30_000,
    'the names are loaded',
    () => mokka['replicatedLog'].localLog.names.isComplete || undefined,
  );
  const read = jest.spyOn(store, 'read');
  expect(await scan({ key: 'order-1' })).toEqual([1, 11, 21, 31, 41]);
  expect(read).not.toHaveBeenCalled();
  expect(await scan({ keyPrefix: 'order-1', from: 22 })).toEqual([22, 31, 32, 41, 42]);

  await mokka.trim(21);
  await expect(mokka.entries({ key: 'order-1' })).rejects.toMatchObject({ code: 'TRIMMED', floor: 21 });
  await expect(mokka.follow({ key: 'order-1', from: 21 }).next()).rejects.toBeInstanceOf(TrimmedError);
  expect(await scan({ key: 'order-1', from: 22 })).toEqual([31, 41]);
  const history = await mokka.getDb().getEntry().history('order-1');
  expect(history).toEqual({ logs: wanted.slice(3).reverse(), next: null, floor: 21 });
});

test('a node that stops ends its readers with NODE_UNREACHABLE', async () => {
  await push(1, 3);
  const following = followTo(4);
  await mokka.disconnect();
  await expect(following).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
  await expect(mokka.entries()).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
});
