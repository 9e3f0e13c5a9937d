import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type * as Client from '../../src/client';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../src/config/httpConfig';
import { all } from '../support/all';
import { Cluster, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { refusalOf } from '../support/refusalOf';
import { until } from '../support/until';
import { BOTH_ORDERS, clientIn, TODAY } from './Release';

/** A program with the client of one release, and the nodes of another. */

const PAIRS = BOTH_ORDERS.map(([program, nodes]) => ({ program, nodes }));

describe.each(PAIRS)('the client of $program.version, nodes of $nodes.version', ({ program, nodes }) => {
  const client = clientIn(program);
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await Cluster.create();
    cluster.startAll(nodes.node);
    await cluster.leader();
  });
  afterAll(() => cluster.end());

  function connect(session?: string, release = client): Client.LogClient {
    return release.connect({
      endpoints: [0, 1, 2].map((node) => `http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET + node}`),
      token: readFileSync(join(cluster.dataDirectory, SHARED_TOKEN_NAME), 'utf8').trim(),
      deadline: 120_000,
      ...(session === undefined ? {} : { session }),
    });
  }

  test('appends, with conditions too, are read by index, by key and in pages', async () => {
    const log = connect();
    const first = await log.append('color', 'red');
    const second = await log.append('color', 'dark\nblue', { ifLast: first.index });
    const third = await log.append('color', '', { ifKeyLast: second.index });
    expect([second.index, third.index]).toEqual([first.index + 1, first.index + 2]);
    for (const condition of [{ ifLast: first.index }, { ifKeyLast: first.index }]) {
      const refused = log.append('color', 'late', condition);
      await expect(refused).rejects.toThrow(client.ConditionFailedError);
      await expect(refused).rejects.toMatchObject({ code: 'CONDITION_FAILED', lastIndex: third.index });
    }
    expect(await log.get(second.index)).toEqual(second);
    expect(await log.get(third.index + 1)).toBeNull();
    expect(await log.latest('color')).toEqual(third);
    expect(await log.latest('nowhere')).toBeNull();
    expect(await log.history('color', { limit: 2 })).toEqual({ logs: [third, second], next: second.index });
    expect(await log.entries({ from: first.index })).toMatchObject({
      ...{ logs: [first, second, third], next: third.index + 1 },
      upToDate: true,
    });
    expect(await log.info()).toMatchObject({ committedIndex: third.index, problem: null });
  });

  test('follow yields each log once while the nodes are killed and restarted', async () => {
    const log = connect();
    const { index: from } = await log.append('followed', 'from here');
    const followed: Client.LogEntry[] = [];
    const appended: Client.LogEntry[] = [];
    const following = (async () => {
      for await (const entry of connect().follow({ from: from + 1 })) {
        followed.push(entry);
        if (entry.log.value.value === 'last') break;
      }
    })();
    for (const node of [0, 1, 2]) {
      appended.push(await log.append('followed', `before ${node} is killed`));
      await cluster.node(node).kill();
      appended.push(await log.append('followed', `without ${node}`));
      cluster.start(node, {}, nodes.node);
      await cluster.leader();
    }
    appended.push(await log.append('followed', 'last'));
    await following;
    expect(followed).toEqual(appended);
  });

  test('concurrent appends are stored in the order of their calls', async () => {
    const log = connect();
    const entries = await Promise.all(
      Array.from({ length: 200 }, (_, at) => log.append('ordered', String(at))),
    );
    const indexes = entries.map(({ index }) => index);
    expect(new Set(indexes).size).toBe(200);
    expect(indexes).toEqual(indexes.toSorted((one, other) => one - other));
    const logs = ['a', 'é'].map((name) => ({ key: 'named', value: name, idempotencyKey: name }));
    expect(await log.appendMany(logs)).toEqual(await connect().appendMany(logs));
  });

  test('a key and a prefix select their logs, also while nodes are killed', async () => {
    const log = connect();
    const { index: from } = await log.append('other', 'from here');
    const followed = connect().follow({ from, key: 'order-1' });
    const wanted: Client.LogEntry[] = [];
    for (const node of [0, 1, 2]) {
      await log.appendMany(Array.from({ length: 20 }, () => ({ key: 'order-17', value: '' })));
      wanted.push(await log.append('order-1', `before ${node} is killed`));
      expect((await followed.next()).value).toEqual(wanted.at(-1));
      await cluster.node(node).kill();
      cluster.start(node, {}, nodes.node);
      await cluster.leader();
    }
    await followed.return();
    const scanned: Client.LogEntry[] = [];
    for await (const entry of log.scan({ from, key: 'order-1' })) scanned.push(entry);
    expect(scanned).toEqual(wanted);
    const { logs } = await log.entries({ from, keyPrefix: 'order-', limit: 21, wait: 1000 });
    expect([logs.length, logs.at(-1)]).toEqual([21, wanted[0]]);
  });

  test('an append of a named session is stored once', async () => {
    const saved = { nonce: 17, since: await connect('billing').since() };
    const { index } = await connect('billing').append('once', 'value', saved);
    expect((await connect('billing').append('once', 'value', saved)).index).toBe(index);
    const reused = connect('billing').append('once', 'another', saved);
    expect(await refusalOf(reused)).toMatchObject({ code: 'NONCE_REUSED' });
  });

  test('reading a trimmed log throws TrimmedError with the floor', async () => {
    const log = connect();
    const { index: floor } = await log.append('trimmed', 'value');
    const kept = await log.append('kept', 'value');
    expect(await log.trim(floor)).toEqual({ floor });
    await until(SERVES_WITHIN_MS, 'all nodes have trimmed', async () =>
      (await cluster.infos()).every((info) => info.floor === floor) ? true : undefined,
    );
    for (const reading of [log.get(floor), log.entries(), log.follow().next()]) {
      const thrown = await reading.catch((error: unknown) => error);
      expect(thrown).toBeInstanceOf(client.TrimmedError);
      expect(thrown).toMatchObject({ code: 'TRIMMED', floor });
    }
    expect(await log.get(kept.index)).toEqual(kept);
  });

  test('pairs are put, read, listed, watched and deleted, with conditions too, and outlast a trim', async () => {
    const log = connect();
    const pairs = log.kv('ui/');
    const theme = {
      key: 'theme',
      value: 'dark',
      index: (await pairs.put('theme', 'dark', { ifIndex: 0 })).index,
    };
    const watched = connect().kv('ui/').watch();
    const next = async (): Promise<unknown> => (await watched.next()).value;
    expect([await next(), await next()]).toEqual([
      { type: 'put', ...theme },
      { type: 'ready', index: theme.index },
    ]);

    const font = { key: 'é font', value: '', index: (await pairs.put('é font', '')).index };
    expect(await next()).toEqual({ type: 'put', ...font });
    expect([await pairs.get('theme'), await pairs.get('none')]).toEqual([theme, null]);
    expect(await all(pairs.list())).toEqual([theme, font]);

    const stale = { ifIndex: theme.index };
    const { index } = await pairs.put('theme', 'light', stale);
    for (const write of [() => pairs.put('theme', 'late', stale), () => pairs.delete('theme', stale)]) {
      const thrown = await write().catch((error: unknown) => error);
      expect(thrown).toBeInstanceOf(client.ConditionFailedError);
      expect(thrown).toMatchObject({ code: 'CONDITION_FAILED', lastIndex: index });
    }
    const deleted = await pairs.delete('theme', { ifIndex: index });
    expect([await next(), await next()]).toEqual([
      { type: 'put', key: 'theme', value: 'light', index },
      { type: 'delete', key: 'theme', index: deleted.index },
    ]);
    await watched.return();
    await log.trim(deleted.index);
    expect(await all(pairs.list())).toEqual([font]);
  });

  test('a watch of a key yields only that pair', async () => {
    const pairs = connect().kv('one/');
    const [, first] = await Promise.all([pairs.put('a2', 'other'), pairs.put('a', '1')]);
    const watched = pairs.watch({ key: 'a' });
    const next = async (): Promise<unknown> => (await watched.next()).value;
    expect([await next(), await next()]).toEqual([
      { type: 'put', key: 'a', value: '1', index: first.index },
      { type: 'ready', index: first.index },
    ]);
    const [, deleted] = await Promise.all([pairs.put('a2', 'other'), pairs.delete('a')]);
    expect(await next()).toEqual({ type: 'delete', key: 'a', index: deleted.index });
    await watched.return();
  });

  test('a lock is renewed past its TTL, guards a transaction that runs again, and is released', async () => {
    const log = connect();
    const pairs = log.kv('guarded/');
    const lock = await pairs.hold('lock', 'a', { ttlMs: 10_000 });
    const { index } = await pairs.put('timer', '', { ttlMs: 10_000 });
    const expiry = await log.entries({ keyPrefix: 'guarded/', from: index + 1, wait: 120_000 });
    expect(expiry.logs).toMatchObject([{ log: { key: 'guarded/timer' }, expired: true }]);

    const copy = async (tx: Client.Transaction) => {
      const stock = await tx.kv('guarded/').get('stock');
      if (stock === null) await connect().kv('guarded/').put('stock', '5');
      tx.append('copy', stock?.value ?? 'stale');
    };
    const { logs } = await log.transaction(copy, { holding: lock });
    expect(logs).toMatchObject([{ log: { value: { value: '5' } } }]);
    await lock.release();
    expect(await pairs.get('lock')).toBeNull();
  });

  test('puts and deletes are read as ordinary logs', async () => {
    const log = connect();
    const pairs = log.kv('config/');
    const [put, deleted] = await Promise.all([pairs.put('a', 'value'), pairs.delete('a')]);
    expect([await log.get(put.index), await log.latest('config/a')]).toEqual([put, deleted]);
    expect((await log.entries({ from: put.index })).logs).toEqual([put, deleted]);
    const followed = log.follow({ from: put.index });
    expect((await followed.next()).value).toEqual(put);
    await followed.return();
    await log.append('config/a', 'plain', { ifKeyLast: deleted.index });
  });

  test('an erasure at earlier nodes is refused, and an earlier client reads on past an erased log', async () => {
    const log = connect();
    const { index, hash } = await log.append('person', 'name');
    const erasure = connect(undefined, clientIn(TODAY)).erase({ key: 'person' });
    if (nodes === TODAY) await erasure;
    else await expect(erasure).rejects.toThrow('nothing was erased: upgrade all nodes');
    const value = nodes === TODAY ? '' : 'name';
    expect(await log.get(index)).toMatchObject({ hash, log: { value: { value } } });
  });
});
