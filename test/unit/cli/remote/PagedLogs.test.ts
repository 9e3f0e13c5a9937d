import { listLogs, tailLogs } from '../../../../src/prompt/commands/logLists';
import { PagedLogs } from '../../../../src/cli/remote/PagedLogs';
import {
  TrimmedError,
  type EntriesOptions,
  type LogEntry,
  type LogPage,
  type NodeInfo,
} from '../../../../src/client';
import { LIST_BYTES_MAX } from '../../../../src/limits/reads';
import { FakeNode } from '../../prompt/FakeNode';

/** A client of a cluster in which `info` comes from a node that lags. */
class FakeClient {
  requests = 0;
  floor = 0;
  lag = 0;
  /** Logs that others add during each request. */
  growth = 0;
  valueOf: (index: number) => string = () => 'v';
  /** Whether pages leave a log out. */
  isHidden: (index: number) => boolean = () => false;

  constructor(public last: number) {}

  info(): Promise<NodeInfo> {
    return this.answer(() => ({ committedIndex: this.last - this.lag }) as NodeInfo);
  }

  get(index: number): Promise<LogEntry | null> {
    return this.answer(() => this.logAt(index));
  }

  entries({ from: start = 1, limit = 1 }: EntriesOptions = {}): Promise<LogPage> {
    const from = Number(start);
    return this.answer(() => {
      const logs: LogEntry[] = [];
      let next = from;
      for (let bytes = 0; logs.length < limit; next++) {
        const entry = this.logAt(next);
        if (entry !== null && this.isHidden(next)) continue;
        bytes += entry?.log.value.value.length ?? 0;
        if (entry === null || (logs.length > 0 && bytes > LIST_BYTES_MAX)) break;
        logs.push(entry);
      }
      return { logs, next, upToDate: logs.length < limit && next > this.last };
    });
  }

  private logAt(index: number): LogEntry | null {
    if (index <= this.floor) throw new TrimmedError(this.floor, 'trimmed');
    const log = { key: 'k', value: { value: this.valueOf(index), nonce: 0 } };
    return index > this.last ? null : { index, term: 1, hash: '', createdAt: 0, log };
  }

  private answer<T>(make: () => T): Promise<T> {
    this.requests++;
    return Promise.resolve()
      .then(make)
      .finally(() => (this.last += this.growth));
  }
}

const sourceOf = (client: FakeClient): PagedLogs => new PagedLogs(client, new AbortController().signal);
const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, at) => first + at);

async function tail(client: FakeClient, count: number): Promise<number[]> {
  return (await tailLogs(new FakeNode(), count, sourceOf(client))).logs.map(({ index }) => index);
}

async function list(client: FakeClient, from: number, count: number): Promise<number[]> {
  return (await listLogs(new FakeNode(), from, count, sourceOf(client))).logs.map(({ index }) => index);
}

test('tail of 1000 small logs takes three requests, and list one', async () => {
  const client = new FakeClient(5000);
  expect(await tail(client, 1000)).toEqual(range(4001, 5000));
  expect(client.requests).toBe(3);
  expect(await list(client, 4500, 1000)).toEqual(range(4500, 5000));
  expect(client.requests).toBe(4);
});

test.each([1, 2, 777, 1_000_000])('tail ends with the last log when info lags by %i logs', async (lag) => {
  const client = Object.assign(new FakeClient(1_000_000), { lag, floor: 999_000 });
  expect(await tail(client, 2)).toEqual([999_999, 1_000_000]);
  expect(client.requests).toBeLessThan(45);
});

test('tail ends, and misses no earlier log, while others add 5000 logs during each request', async () => {
  const client = Object.assign(new FakeClient(100), { lag: 50, growth: 5000 });
  expect((await tail(client, 1))[0]).toBeGreaterThanOrEqual(100);
  expect(client.requests).toBeLessThan(45);
});

test('tail and list of large logs stop at the limit of bytes, and read few pages', async () => {
  const large = 'x'.repeat(LIST_BYTES_MAX / 2 - 10);
  const client = Object.assign(new FakeClient(2000), {
    valueOf: (index: number) => (index > 1900 ? 'v' : large),
  });
  expect(await tail(client, 1000)).toEqual(range(1900, 2000));
  expect(client.requests).toBeLessThan(30);
  expect(await list(client, 1, 1000)).toEqual([1, 2]);
});

test('tail ends at the floor, and a list that begins there is TRIMMED', async () => {
  const client = Object.assign(new FakeClient(10), { floor: 7 });
  expect(await tail(client, 5)).toEqual([8, 9, 10]);
  await expect(list(client, 7, 5)).rejects.toMatchObject({ code: 'TRIMMED', floor: 7 });
  expect(await tail(Object.assign(client, { floor: 10 }), 5)).toEqual([]);
  expect(await tail(new FakeClient(0), 5)).toEqual([]);
});

test('tail fails with POSITION_FOREIGN if its last logs are gone when it reads them', async () => {
  const client = new FakeClient(10);
  const logs = sourceOf(client).downwards(12, 5);
  await expect(logs.next()).rejects.toMatchObject({ code: 'POSITION_FOREIGN' });
});

test('a list ends with its first page if the next one is trimmed meanwhile', async () => {
  const client = Object.assign(new FakeClient(10), { valueOf: () => 'x'.repeat(LIST_BYTES_MAX) });
  const logs = sourceOf(client).upwards(1, 5);
  expect((await logs.next()).value).toMatchObject({ index: 1 });
  client.floor = 5;
  expect(await Array.fromAsync(logs)).toEqual([expect.any(Number)]);
});

test('a list of several pages does not count the hidden logs between its logs', async () => {
  const client = Object.assign(new FakeClient(10), {
    valueOf: () => 'x'.repeat(LIST_BYTES_MAX),
    isHidden: (index: number) => index % 2 === 0,
  });
  const all = await Array.fromAsync(sourceOf(client).upwards(1, 3));
  expect(all.flatMap((each) => (typeof each === 'number' ? [] : each.index))).toEqual([1, 3, 5]);
});

test('tail passes long runs of hidden logs in few requests, and has each other log once', async () => {
  const shown = [1, 2, 5000];
  const client = Object.assign(new FakeClient(10_000), {
    isHidden: (index: number) => !shown.includes(index),
  });
  expect(await tail(client, 3)).toEqual(shown);
  expect(client.requests).toBeLessThan(30);
});

test('a list goes on after the hidden logs at the end', async () => {
  const client = Object.assign(new FakeClient(10), { isHidden: (index: number) => index > 2 });
  expect(await listLogs(new FakeNode(), 1, 5, sourceOf(client))).toMatchObject({ logs: [{}, {}], next: 11 });
});
