import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { DISPOSE } from '../../../src/client/dispose';
import { startNode, type EmbeddedNode } from '../../../src';
import {
  AppendManyError,
  ConditionFailedError,
  connect,
  LogClient,
  RequestError,
  TrimmedError,
  type LogEntry,
  type NewLog,
  type RequestErrorCode,
  type RequestOptions,
} from '../../../src/client';
import { HTTP_PORT_OFFSET } from '../../../src/config/httpConfig';
import type { ClientOptions } from '../../../src/embedded/startOptions';
import { KEY_BYTES_MAX } from '../../../src/shared/limits';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { all } from '../../support/all';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { freeStartPort } from '../../support/ports';
import { refusalOf } from '../../support/refusalOf';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';

/** The client's whole interface has the same results and errors over HTTP and as `node.log`. */

/** A wait that no test sits out, ms. */
const LONG_MS = 30_000;
const OTHER_IDENTITY = '0123456789abcdef'.repeat(2);

const running: EmbeddedNode[] = [];

async function inMemory(client: ClientOptions): Promise<LogClient> {
  const node = await startNode({ memory: true, client, logLevel: 'error' });
  running.push(node);
  return node.log;
}

/** Starts three members on disk, and returns both ways to a follower. */
async function onDisk(client: ClientOptions): Promise<{ inside: LogClient; overHttp: LogClient }> {
  const [dataDir, startPort] = [temporaryFolder(), await freeStartPort()];
  for (const index of [0, 1, 2])
    running.push(await startNode({ index, dataDir, startPort, client, logLevel: 'error', env: {} }));
  const follower = await until(SERVES_WITHIN_MS, 'a member follows a leader', async () => {
    for (const node of running) {
      const { state, leader, membership } = await node.log.info();
      if (state === 'follower' && leader !== null && membership === 'voter') return node;
    }
    return undefined;
  });
  const endpoints = `http://127.0.0.1:${startPort + HTTP_PORT_OFFSET + running.indexOf(follower)}`;
  const token = readFileSync(join(dataDir, 'token'), 'utf8');
  return { inside: follower.log, overHttp: connect({ endpoints, token, ...client }) };
}

/** Expects an error of exactly this class, with exactly these fields. */
async function fails<Failure extends RequestError>(
  call: Promise<unknown>,
  type: new (...args: never[]) => Failure,
  fields: Partial<Failure>,
): Promise<Failure> {
  const error = (await call.then(
    () => new Error('the call succeeded'),
    (thrown: unknown) => thrown,
  )) as Failure;
  if (error.constructor !== type) throw new Error(`expected ${type.name}, got ${String(error)}`);
  expect(Object.fromEntries(Object.entries(error))).toEqual({ name: type.name, ...fields });
  return error;
}

const refused = (call: Promise<unknown>, code: RequestErrorCode) => fails(call, RequestError, { code });
const newLogOf = ({ log }: LogEntry): NewLog => ({ key: log.key, value: log.value.value });
const numbered = (key: string, length: number): NewLog[] =>
  Array.from({ length }, (_, at) => ({ key, value: String(at) }));

/** One use of each call that ends by itself. */
const CALLS: Record<string, (log: LogClient, options?: RequestOptions) => Promise<unknown>> = {
  append: (log, options) => log.append('key', 'value', options),
  appendMany: (log, options) => log.appendMany(numbered('key', 1), options),
  get: (log, options) => log.get(1, options),
  latest: (log, options) => log.latest('key', options),
  history: (log, options) => log.history('key', options),
  entries: (log, options) => log.entries(options),
  scan: (log, options) => all(log.scan(options)),
  trim: (log, options) => log.trim(1, options),
  info: (log, options) => log.info(options),
  clusterIdentity: (log, options) => log.clusterIdentity(options),
  since: (log, options) => log.since(options),
  'kv.put': (log, options) => log.kv().put('key', 'value', options),
  'kv.get': (log, options) => log.kv().get('key', options),
  'kv.delete': (log, options) => log.kv().delete('key', options),
  'kv.list': (log, options) => all(log.kv().list(options)),
};

test('this suite calls every method of LogClient', () => {
  const suite = readFileSync(__filename, 'utf8');
  const calls = Reflect.ownKeys(LogClient.prototype)
    .filter((name) => name !== 'constructor' && name !== 'toJSON')
    .map((name) => (name === DISPOSE ? '[DISPOSE]' : `.${String(name)}`));
  expect(calls).toContain('.append');
  expect(calls.filter((call) => !suite.includes(`log${call}(`))).toEqual([]);
});

describe.each([
  ['connect', async (client: ClientOptions) => (await onDisk(client)).overHttp, 2],
  ['node.log in memory', inMemory, 0],
  ['node.log of a follower', async (client: ClientOptions) => (await onDisk(client)).inside, 2],
])('%s', (way, open, peers) => {
  let log: LogClient;
  /** The index of the last log before this test, and that of its first. */
  let end: number;
  let from: number;

  /** The tests of a block share a new log, since an election takes time. */
  function useLog(client: ClientOptions): void {
    beforeAll(async () => {
      log = await open(client);
    });
    beforeEach(async () => {
      from = (await log.entries({ from: 'end' })).next;
      end = from - 1;
    });
    afterAll(() => Promise.all(running.splice(0).map((node) => node.stop())));
  }

  /**
   * Wraps a write that must fail. Only over HTTP may it be sent twice, which hides its refusal in
   * UNKNOWN_OUTCOME.
   */
  async function write(call: Promise<unknown>): Promise<unknown> {
    if (way === 'connect') throw await refusalOf(call);
    return call;
  }

  const conflicts = (call: Promise<unknown>, lastIndex: number) =>
    fails(write(call), ConditionFailedError, { code: 'CONDITION_FAILED', lastIndex });
  const add = (...keys: string[]) => Promise.all(keys.map((key) => log.append(key, 'value')));
  const added = () => all(log.scan({ from }));

  describe('with the default options', () => {
    useLog({});

    test('reads of an empty log find nothing', async () => {
      expect([await log.get(1), await log.latest('key'), await all(log.scan())]).toEqual([null, null, []]);
      expect(await log.history('key')).toStrictEqual({ logs: [], next: null });
      expect(await log.entries()).toStrictEqual({
        identity: await log.clusterIdentity(),
        logs: [],
        next: 1,
        upToDate: true,
      });
    });

    test('append returns the entry that get, latest and info then show', async () => {
      const entry = await log.append('order', 'tea', { deadline: Infinity });
      const number = expect.any(Number) as number;
      expect(entry).toStrictEqual({
        ...{ index: from, term: number, createdAt: number },
        hash: expect.stringMatching(/^[0-9a-f]{64}$/) as string,
        log: { key: 'order', value: { value: 'tea', nonce: number } },
      });
      expect([await log.get(from), await log.latest('order')]).toStrictEqual([entry, entry]);
      const info = await log.info();
      expect(info).toMatchObject({
        index: from,
        committedIndex: from,
        hash: entry.hash,
        floor: 0,
        membership: 'voter',
      });
      expect(info.peers).toHaveLength(peers);
      expect(Object.keys(info).sort().join(' ')).toBe(
        'committedIndex createdAt currentTerm floor hash identity index leader level membership node peers problem state term version',
      );
    });

    test('a change to a returned entry does not reach the log', async () => {
      for (const entry of [...(await add('own')), await log.get(from), ...(await added())])
        Object.assign(entry?.log.value ?? {}, { value: 'changed' });
      expect((await added()).map(newLogOf)).toEqual([{ key: 'own', value: 'value' }]);
    });

    test('concurrent appends are stored in the order of their calls', async () => {
      const logs = numbered('ordered', 500);
      const entries = await Promise.all(logs.map(({ key, value }) => log.append(key, value)));
      expect(entries.map(newLogOf)).toEqual(logs);
      expect(await added()).toEqual(entries);
      expect(await Promise.all(entries.slice(0, 100).map(({ index }) => log.get(index)))).toEqual(
        entries.slice(0, 100),
      );
    });

    test('an append whose condition does not hold fails alone, with the last index', async () => {
      await log.append('if', 'first', { ifKeyLast: 0 });
      await log.append('other', 'second', { ifLast: from });
      await conflicts(log.append('if', 'no', { ifLast: from }), from + 1);
      await conflicts(log.append('if-new', 'no', { ifKeyLast: from }), 0);
      await Promise.all([
        log.append('if', 'third', { ifKeyLast: from }),
        conflicts(log.append('if', 'no', { ifKeyLast: from }), from + 2),
        log.append('if', 'fourth'),
      ]);
      expect((await added()).map((entry) => entry.log.value.value)).toEqual([
        'first',
        'second',
        'third',
        'fourth',
      ]);
    });

    test.each([
      ['ASCII', 'order-17'],
      ['unicode and quotes', '"ü" 100% \\ 茶 🍵'],
      ['255 bytes', 'n'.repeat(255)],
    ])('an append with an idempotency key of %s is stored once', async (_name, idempotencyKey) => {
      const since = await log.since();
      const repeat = () => log.append('once', 'tea', { idempotencyKey, since, ifLast: end });
      const entry = await repeat();
      expect(await Promise.all([repeat(), repeat(), repeat()])).toEqual([entry, entry, entry]);
      expect(await log.append('once', 'tea', { idempotencyKey })).toEqual(entry);
      expect(await log.appendMany([{ key: 'once', value: 'tea', idempotencyKey }], { since })).toEqual({
        count: 1,
        last: entry,
      });
      await refused(write(log.append('once', 'coffee', { idempotencyKey, since })), 'NONCE_REUSED');
      expect(await added()).toEqual([entry]);
    });

    test('an append with the since of another cluster fails with STALE_NONCE', async () => {
      const since = await (await inMemory({})).since();
      await refused(write(log.append('key', 'value', { idempotencyKey: 'foreign', since })), 'STALE_NONCE');
    });

    test.each([
      'a/b',
      '../info',
      'x/log',
      '?a=1&b#c',
      '%2F%',
      ' a+b ',
      '"\\',
      'a\r\n\0b',
      '__proto__',
      '\ufeffé茶🍵\u2028',
    ])('every reader returns the key and value %j unchanged', async (key) => {
      const entry = await log.append(key, key);
      expect(newLogOf(entry)).toEqual({ key, value: key });
      expect(await log.latest(key)).toEqual(entry);
      expect(await log.history(key)).toEqual({ logs: [entry], next: null });
      expect((await log.entries({ key })).logs).toEqual([entry]);
      expect(await all(log.scan({ from, keyPrefix: key }))).toEqual([entry]);
      expect(await all(log.follow({ key }), 1)).toEqual([entry]);
    });

    test.each(['.', '..'])('the key %j is found by entries, latest and history', async (key) => {
      const entries = await add(key);
      expect((await log.entries({ key })).logs).toEqual(entries);
      expect([await log.latest(key)]).toEqual(entries);
      expect((await log.history(key)).logs).toEqual(entries);
    });

    test.each([
      ['an empty value', 'empty', ''],
      ['the longest key', 'é'.repeat(KEY_BYTES_MAX / 2), 'value'],
      ['the longest value', 'long', '🍵'.repeat(VALUE_BYTES_MAX / 4)],
      ['a value whose JSON has nearly 2 MiB', 'escaped', '"'.repeat(VALUE_BYTES_MAX - 1024)],
    ])('a log with %s is stored and read', async (_name, key, value) => {
      const entry = await log.append(key, value);
      expect(newLogOf(entry)).toEqual({ key, value });
      expect([await log.latest(key), ...(await added()), ...(await all(log.follow({ from }), 1))]).toEqual([
        entry,
        entry,
        entry,
      ]);
    });

    test.each([
      ['a key that is one byte too long', 'k'.repeat(KEY_BYTES_MAX + 1), 'value'],
      ['a value that is one byte too long', 'key', 'v'.repeat(VALUE_BYTES_MAX + 1)],
    ])('%s is TOO_LARGE, alone and among other appends', async (_name, key, value) => {
      await refused(write(log.append(key, value)), 'TOO_LARGE');
      const [before, , after] = await Promise.all([
        add('a', 'b'),
        refused(write(log.append(key, value)), 'TOO_LARGE'),
        add('c'),
      ]);
      expect(await added()).toEqual([...before, ...after]);
    });

    test('the largest value is stored with six bytes of JSON for each, alone and among other appends', async () => {
      const value = '\u0001'.repeat(VALUE_BYTES_MAX);
      const append = () => log.append('key', value);
      const [alone, [, among]] = [await append(), await Promise.all([add('a'), append(), add('b')])];
      for (const { index } of [alone, among])
        expect((await log.get(index))?.log.value.value === value).toBe(true);
    });

    test('appendMany stores no logs, more than one request holds, and those of an async source', async () => {
      expect(await log.appendMany([])).toStrictEqual({ count: 0, last: null });
      const logs = numbered('many', 4200);
      expect(await log.appendMany(logs)).toEqual({
        count: logs.length,
        last: await log.get(end + logs.length),
      });
      async function* copies(): AsyncGenerator<NewLog> {
        for await (const entry of log.scan({ from, to: from + 2 })) yield newLogOf(entry);
      }
      expect(await log.appendMany(copies(), { deadline: Infinity })).toEqual({
        count: 3,
        last: await log.latest('many'),
      });
      expect((await added()).map(newLogOf)).toEqual([...logs, ...logs.slice(0, 3)]);
    });

    test.each([
      ['CONDITION_FAILED', { key: 'stops', value: 'no', ifKeyLast: 0 }, ConditionFailedError],
      ['TOO_LARGE', { key: 'k'.repeat(KEY_BYTES_MAX + 1), value: 'no' }, RequestError],
    ] as const)('appendMany stops at %s, and says what is stored', async (code, bad, type) => {
      const rest = [bad, ...numbered('never', 2)];
      const last = expect.objectContaining({ index: end + 2 }) as LogEntry;
      const error = await fails(log.appendMany([...numbered('stops', 2), ...rest]), AppendManyError, {
        code,
        stored: 2,
        uncertain: 0,
        last,
      });
      expect(error.cause).toBeInstanceOf(type);
      expect([error.unconfirmed, await error.pending]).toEqual([rest, null]);
      expect((await added()).slice(1)).toEqual([error.last]);
    });

    test('appendMany whose source throws fails with that cause, after the earlier logs', async () => {
      const cause = new Error('the source failed');
      function* source(): Generator<NewLog> {
        yield { key: 'source', value: 'stored' };
        throw cause;
      }
      const last = expect.objectContaining({ index: from }) as LogEntry;
      const error = await fails(log.appendMany(source()), AppendManyError, {
        code: 'BAD_ARGUMENT',
        stored: 1,
        uncertain: 0,
        last,
      });
      expect([error.cause, error.unconfirmed]).toEqual([cause, []]);
    });

    test('history pages through a key’s logs, latest first', async () => {
      const [first, , second, third] = await add('past', 'other', 'past', 'past');
      expect(await log.history('past', { limit: 2 })).toStrictEqual({
        logs: [third, second],
        next: from + 2,
      });
      expect(await log.history('past', { before: from + 2 })).toStrictEqual({ logs: [first], next: null });
    });

    test('entries and scan select by from, to, limit, key and keyPrefix', async () => {
      const [a, b, c] = await add('page-a', 'page-b', 'other');
      expect(await log.entries({ from, limit: 2 })).toStrictEqual({
        identity: await log.clusterIdentity(),
        logs: [a, b],
        next: from + 2,
        upToDate: false,
      });
      for (const [options, logs, next] of [
        [{ from }, [a, b, c], from + 3],
        [{ from, to: from + 1 }, [a, b], from + 2],
        [{ key: 'page-b' }, [b], from + 3],
        [{ from, keyPrefix: 'page-' }, [a, b], from + 3],
        [{ from: 'end' }, [], from + 3],
        [{ from: from + 9 }, [], from + 9],
        [{ from: new Date(0), to: 1 }, [await log.get(1)], 2],
        [{ from: new Date('2200-01-01') }, [], from + 3],
      ] as const) {
        expect(await log.entries(options)).toStrictEqual({
          identity: await log.clusterIdentity(),
          logs,
          next,
          upToDate: true,
        });
        expect(await all(log.scan(options))).toStrictEqual(logs);
      }
    });

    test('a scan yields nothing that its loop appends', async () => {
      await add('a', 'b');
      for await (const entry of log.scan({ from })) await add(entry.log.key);
      expect((await added()).map((entry) => entry.log.key)).toEqual(['a', 'b', 'a', 'b']);
    });

    test('a long poll returns the first selected log, or an empty page after its wait', async () => {
      const waiting = log.entries({ from, key: 'awaited', wait: LONG_MS });
      expect(await log.entries({ from, wait: 1 })).toStrictEqual({
        identity: await log.clusterIdentity(),
        logs: [],
        next: from,
        upToDate: true,
      });
      await add('other');
      const logs = await add('awaited');
      expect(await waiting).toMatchObject({ logs, next: from + 2 });
    });

    test('follow yields the stored logs that it selects, then new ones', async () => {
      const [a, b] = await add('live-a', 'other');
      const readers = Promise.all([
        all(log.follow({ from }), 4),
        all(log.follow({ from: 'end' }), 2),
        all(log.follow({ from: from + 3 }), 1),
        all(log.follow({ from, keyPrefix: 'live-' }), 2),
        all(log.follow({ from: new Date(0), key: 'live-d' }), 1),
      ]);
      const [c, d] = await add('other', 'live-d');
      expect(await readers).toStrictEqual([[a, b, c, d], [c, d], [d], [a, d], [d]]);
    });

    test('a reader that pauses holds up no append, and then misses no log', async () => {
      const reader = log.follow({ from });
      await Promise.all([reader.next(), add('slow')]);
      const logs = numbered('slow', 64).map(({ key, value }) => ({ key, value: value.padEnd(65_536) }));
      await log.appendMany(logs);
      expect((await all(reader, logs.length)).map(newLogOf)).toEqual(logs);
    });

    test('an abort ends a waiting follow, and rejects a long poll and a scan with its reason', async () => {
      await add('a', 'b');
      const [stop, reason] = [new AbortController(), new Error('enough')];
      const { signal } = stop;
      const poll = log.entries({ from: from + 2, wait: LONG_MS, signal });
      const [scan, reader] = [log.scan({ from, signal }), log.follow({ from: from + 1, signal })];
      await Promise.all([scan.next(), reader.next()]);
      const rest = all(reader);
      stop.abort(reason);
      await expect(poll).rejects.toBe(reason);
      await expect(scan.next()).rejects.toBe(reason);
      expect(await rest).toEqual([]);
    });

    test('return ends a waiting follow', async () => {
      const reader = log.follow({ from });
      await Promise.all([reader.next(), add('a')]);
      const rest = all(reader);
      await reader.return();
      expect(await rest).toEqual([]);
    });

    test.each(Object.entries(CALLS))(
      '%s does nothing with an aborted signal, or a bad deadline',
      async (name, call) => {
        const reason = new Error('too late');
        const error = await call(log, { signal: AbortSignal.abort(reason) }).catch(
          (thrown: unknown) => thrown,
        );
        expect(name === 'appendMany' ? (error as AppendManyError).cause : error).toBe(reason);
        await refused(call(log, { deadline: 'soon' as never }), 'BAD_ARGUMENT');
        expect(await added()).toEqual([]);
      },
    );

    test('a put accepts the cluster’s identity, and refuses another with POSITION_FOREIGN', async () => {
      const put = (identity: string) => log.kv().put('of one cluster', '', { ifIndex: 0, identity });
      await refused(write(put(OTHER_IDENTITY)), 'POSITION_FOREIGN');
      expect(await put(await log.clusterIdentity())).toMatchObject({ index: from });
      await log.kv().delete('of one cluster');
    });

    test('readers accept the cluster’s identity, and refuse another with POSITION_FOREIGN', async () => {
      const logs = await add('a');
      const { identity } = await log.info();
      expect(identity).toMatch(/^[0-9a-f]{32}$/);
      for (const given of [null, identity])
        expect(await log.entries({ from, identity: given })).toStrictEqual({
          logs,
          next: from + 1,
          upToDate: true,
          identity,
        });
      expect(await all(log.scan({ from, identity }))).toEqual(logs);
      expect(await all(log.follow({ from, identity }), 1)).toEqual(logs);
      const foreign = { from, identity: OTHER_IDENTITY };
      await refused(log.entries(foreign), 'POSITION_FOREIGN');
      await refused(all(log.scan(foreign)), 'POSITION_FOREIGN');
      await refused(all(log.follow(foreign), 1), 'POSITION_FOREIGN');
    });

    test.each<[string, () => Promise<unknown>]>([
      ['an empty key', () => write(log.append('', 'value'))],
      ['an object as value', () => write(log.append('key', {} as never))],
      ['half a surrogate pair', () => write(log.append('key', '\ud83c'))],
      ['a second condition', () => write(log.append('key', 'value', { ifLast: end, ifKeyLast: 0 }))],
      ['a negative condition', () => write(log.append('key', 'value', { ifLast: -1 }))],
      ['a misspelt option', () => write(log.append('key', 'value', { ifKeylast: 0 } as never))],
      ['a nonce without a session', () => write(log.append('key', 'value', { nonce: 1 }))],
      [
        'a long idempotency key',
        () => write(log.append('key', 'value', { idempotencyKey: 'n'.repeat(256) })),
      ],
      [
        'a malformed since',
        () => write(log.append('key', 'value', { idempotencyKey: 'name', since: 'today' })),
      ],
      ['appendMany of one object', () => log.appendMany({ key: 'key', value: 'value' } as never)],
      ['get of a fraction', () => log.get(1.5)],
      ['history with from', () => log.history('key', { from: 1 } as never)],
      ['a limit of 0', () => log.history('key', { limit: 0 })],
      ['a limit of 1001', () => log.entries({ limit: 1001 })],
      ['key with keyPrefix', () => all(log.scan({ key: 'a', keyPrefix: 'a' }))],
      ['a malformed identity', () => log.entries({ identity: 'ours' })],
      ['follow from a negative index', async () => all(log.follow({ from: -1 }), 1)],
      ['a negative trim', () => write(log.trim(-1))],
    ])('%s is refused with BAD_ARGUMENT', async (_name, call) => {
      await refused(call(), 'BAD_ARGUMENT');
      expect(await added()).toEqual([]);
    });

    test('a read of a key that is too long is refused with TOO_LARGE', async () => {
      for (const key of ['k'.repeat(KEY_BYTES_MAX + 1), 'k'.repeat(32 * KEY_BYTES_MAX)]) {
        await refused(log.latest(key), 'TOO_LARGE');
        await refused(log.entries({ key }), 'TOO_LARGE');
      }
    });

    // The last two tests leave the log trimmed, and the client closed.

    test('an erasure of a key leaves its log without a value', async () => {
      const { index } = await log.append('erased', 'secret');
      expect(await log.erase({ key: 'erased' })).toStrictEqual({ to: index, notDone: [] });
      expect(await log.get(index)).toMatchObject({ erased: true, log: { value: { value: '' } } });
    });

    test('after a trim, calls that need a removed log fail with the floor', async () => {
      const [, , kept] = await add('gone', 'kept', 'kept');
      const floor = from + 1;
      await refused(write(log.trim(floor + 2)), 'NOT_FOUND');
      for (const index of [floor, floor, from]) expect(await log.trim(index)).toStrictEqual({ floor });
      const calls = [
        ...[log.get(floor), log.latest('gone'), log.latest('unknown'), log.history('gone'), log.entries()],
        ...[all(log.scan()), all(log.follow(), 1), write(log.append('gone', 'no', { ifKeyLast: 0 }))],
      ];
      await Promise.all(calls.map((call) => fails(call, TrimmedError, { code: 'TRIMMED', floor })));
      expect(await log.info()).toMatchObject({ floor });
      expect(await log.history('kept')).toStrictEqual({ logs: [kept], next: null, floor });
      const again = await log.append('gone', 'again', { ifKeyLast: floor });
      expect(await all(log.scan({ from: floor + 1 }))).toEqual([kept, again]);
    });

    test('puts and deletes are marked logs, in order with appends, and stored once', async () => {
      const pairs = log.kv('marked/');
      const once = { idempotencyKey: 'put-1', ifIndex: 0 };
      const entries = await Promise.all([
        pairs.put('a', '', once),
        log.append('marked/a', 'plain'),
        pairs.put('b', 'long'.repeat(50_000)),
        pairs.delete('b'),
        pairs.delete('none'),
      ]);
      expect(entries.map(({ kv }) => kv)).toEqual(['put', undefined, 'put', 'delete', 'delete']);
      expect(await pairs.put('a', '', once)).toStrictEqual(entries[0]);
      await refused(write(pairs.delete('a', once)), 'NONCE_REUSED');
      expect(await added()).toStrictEqual(entries);
      expect(await all(log.follow({ from }), 5)).toStrictEqual(entries);
      expect(await log.latest('marked/b')).toStrictEqual(entries[3]);
      expect(await all(pairs.list())).toStrictEqual([{ key: 'a', value: '', index: from }]);
    });

    test('after a trim, a pair is read, watched, and changed by its index', async () => {
      const pairs = log.kv<number[]>('trimmed/', JSON);
      await log.trim((await pairs.put('a', [1])).index);
      const pair = { key: 'a', value: [1], index: from };
      expect([await pairs.get('a'), await pairs.get('')]).toStrictEqual([pair, null]);
      expect(await all(pairs.watch(), 2)).toStrictEqual([
        { type: 'put', ...pair },
        { type: 'ready', index: from },
      ]);
      await conflicts(pairs.put('a', [], { ifIndex: 0 }), from);
      await pairs.delete('a', { ifIndex: from });
      await conflicts(pairs.delete('a', { ifIndex: from }), 0);
      await pairs.put('a', [], { ifIndex: 0 });
    });

    test('concurrent puts with ifIndex each get their true result', async () => {
      const pairs = log.kv('claims/');
      await Promise.all([pairs.put('old', '1'), pairs.put('old', '2')]);
      await Promise.all(
        numbered('', 10).flatMap(({ value: key }, at) => [
          pairs.put(key, 'first', { ifIndex: 0 }),
          conflicts(pairs.put('old', 'no', { ifIndex: from }), from + 1),
          conflicts(pairs.put(key, 'no', { ifIndex: 0 }), from + 2 + at),
          conflicts(pairs.put(key, 'no', { ifIndex: 0 }), from + 2 + at),
          conflicts(pairs.delete('none', { ifIndex: from }), 0),
        ]),
      );
      expect(await added()).toHaveLength(12);
    });

    test('close waits for appends, ends readers, and refuses new calls with BAD_COMMAND', async () => {
      await add('a', 'b');
      const followed = all(log.follow({ from, key: 'none' }));
      const poll = refused(log.entries({ from, key: 'none', wait: LONG_MS }), 'BAD_COMMAND');
      const scan = log.scan({ from });
      await scan.next();
      const appends = [log.append('c', 'value'), log.appendMany(numbered('d', 2))];
      await log.close();
      expect(
        await Promise.all(appends.map((call) => Promise.race([call, setImmediate('open')]))),
      ).toMatchObject([{ index: from + 2 }, { count: 2 }]);
      expect(await followed).toEqual([]);
      await poll;
      await refused(scan.next(), 'BAD_COMMAND');
      for (const call of Object.values(CALLS)) await refused(call(log), 'BAD_COMMAND');
      await log.close();
    });
  });

  describe('with transactions', () => {
    useLog({});

    test('typed reads of a key with an event and a put give only the event', async () => {
      const orders = log.events('order/', JSON);
      await log.transaction((tx) => {
        tx.events('order/', JSON).append('17', { type: 'placed' });
        tx.kv('order/').put('17', 'open');
      });
      const event = { key: '17', value: { type: 'placed' }, index: from };
      expect([await orders.latest('17'), ...(await all(orders.scan()))]).toMatchObject([event, event]);
    });

    test('200 transactions at once on one key all succeed, in about two runs each', async () => {
      let runs = 0;
      const count = () =>
        log.transaction(async (tx) => {
          runs++;
          const pairs = tx.kv<number>('', JSON);
          pairs.put('count', ((await pairs.get('count'))?.value ?? 0) + 1);
        });
      await Promise.all(Array.from({ length: 200 }, count));
      expect((await log.kv().get('count'))?.value).toBe('200');
      expect(runs).toBeLessThan(3 * 200);
    });
  });

  describe('with a named session, no deadline, and one call under way', () => {
    useLog({ session: 'billing', deadline: Infinity, underWay: 1 });

    test('an append needs a nonce, and is stored once for each', async () => {
      const since = await log.since();
      await refused(log.append('bill', 'tea'), 'BAD_ARGUMENT');
      const entry = await log.append('bill', 'tea', { nonce: 7, since });
      expect(entry.log).toEqual({ key: 'bill', value: { value: 'tea', nonce: 7 } });
      expect(await log.append('bill', 'tea', { nonce: 7, since })).toEqual(entry);
      await refused(write(log.append('bill', 'coffee', { nonce: 7, since })), 'NONCE_REUSED');
      const { last } = await log.appendMany(
        [7, 8].map((nonce) => ({ key: 'bill', value: 'tea', nonce })),
        { since },
      );
      expect(await added()).toEqual([entry, last]);
    });

    test('concurrent reads all get their turn while a long poll waits', async () => {
      const poll = log.entries({ from, wait: LONG_MS });
      expect(await Promise.all([log.get(from), log.latest('none')])).toEqual([null, null]);
      const entry = await log.append('bill', 'tea', { nonce: 9, since: await log.since() });
      expect((await poll).logs).toEqual([entry]);
    });

    test('the end of an await using closes the client', async () => {
      await log[DISPOSE]();
      await refused(log.info(), 'BAD_COMMAND');
    });
  });
});
