import type { LogEntry } from '../../../src/entry/Entry';
import { ERASURES_WAITING_MAX } from '../../../src/limits/erasure';
import { ERASURE_RETRY_MS } from '../../../src/mokka/erasure/Eraser';
import type { PairWrite } from '../../../src/entry/payload';
import { ERASURE_LEVEL, type ErasureStep } from '../../../src/storage/LogStore';
import { orderOf } from '../../support/storage/erasureFixture';
import { localLogOf, storeWith } from '../plants/inside';
import { story, type Scenario } from './Scenario';
import { expectDone, holdErasure, ONE_FILE } from './stories/erasure';
import { present } from '../../support/present';

const NAME = { session: '00c0ffee00c0ffee', nonce: 0 };

/** These writes bypass the clients' history, which a story must then not check. */
function write(scenario: Scenario, key: string, value: string, kv?: PairWrite): void {
  scenario.end = () => undefined;
  const pushed = scenario.call(scenario.leader(), ({ logApi }) => logApi.push(key, { value }, kv && { kv }));
  expect(pushed).toHaveProperty('index');
}

const brief = ({ log, erased }: LogEntry): string => `${log.key}=${erased ? 'erased' : log.value.value}`;

function logsAt(scenario: Scenario, node: number, options = {}): string[] | Error {
  return scenario.call(node, async (mokka) => (await mokka.entries(options)).logs.map(brief));
}

function erasingAt(scenario: Scenario, node: number): unknown {
  return scenario.call(node, async (mokka) =>
    (await mokka.getDb().getState().getStatus()).map(({ erasing = null }) => erasing),
  );
}

const mokkaAt = ({ cluster }: Scenario, node: number) => present(cluster.processAt(node)).mokka;

/** Erases at a lone node whose steps have other results. Returns the pauses between them, in whole ms. */
function pausesOf(scenario: Scenario, step: () => ErasureStep, ms: number): number[] {
  const { cluster } = scenario;
  const times: number[] = [];
  scenario.push(scenario.leader());
  cluster.machine(0).disk.erasure.step = () => {
    times.push(cluster.now);
    return step();
  };
  scenario.erase(0, { key: 'key' });
  scenario.wait(ms);
  return times.slice(1).map((time, at) => Math.round((time - present(times[at])) / 1000));
}

test('a prefix is refused while it has a pair, and then loses all values but later ones', () =>
  story(3, (scenario) => {
    const [node = 0] = scenario.followers();
    write(scenario, 'c/7/note', 'secret');
    write(scenario, 'c/7/name', 'Ada', 'put');
    write(scenario, 'c/70', 'other');
    expect(scenario.erase(node, { keyPrefix: 'c/7/' })).toMatchObject({
      code: 'CHANGE_REFUSED',
      message: expect.stringMatching(/"c\/7\/name".*kv delete --prefix/) as string,
    });
    expect(scenario.info(node).level).toBe(2);
    write(scenario, 'c/7/name', '', 'delete');
    write(scenario, 'c/7/name', 'Bob', 'put');
    expect(scenario.erase(node, { keyPrefix: 'c/7/', to: 4 })).toEqual({ to: 4, notDone: [] });
    for (const each of scenario.nodes)
      expect(logsAt(scenario, each)).toEqual([
        ...['c/7/note=erased', 'c/7/name=erased', 'c/70=other', 'c/7/name=', 'c/7/name=Bob'],
      ]);
    expect(logsAt(scenario, node, { keyPrefix: 'c/7/' })).toEqual(['c/7/name=', 'c/7/name=Bob']);
    expect(logsAt(scenario, node, { key: 'c/7/note' })).toEqual(['c/7/note=erased']);
  }));

test('a key keeps its present pair, and loses the appends after its put too', () =>
  story(1, (scenario) => {
    write(scenario, 'a', 'old', 'put');
    write(scenario, 'a', 'present', 'put');
    write(scenario, 'a', 'appended');
    write(scenario, 'ab', 'other');
    scenario.erase(0, { key: 'a' });
    expect(logsAt(scenario, 0)).toEqual(['a=erased', 'a=present', 'a=erased', 'ab=other']);
  }));

test('a prefix reaches the records only if it names them, and then spares the present ones', () =>
  story(1, (scenario) => {
    write(scenario, '_mokka/events/r', 'old', 'put');
    write(scenario, '_mokka/events/r', 'present', 'put');
    write(scenario, '_mine', 'secret');
    expect(scenario.erase(0, { keyPrefix: '_m' })).toEqual({ to: 3, notDone: [] });
    expect(logsAt(scenario, 0, { key: '_mokka/events/r' })).toEqual([
      '_mokka/events/r=old',
      '_mokka/events/r=present',
    ]);
    scenario.erase(0, { keyPrefix: '_mokka/events/' });
    expect(logsAt(scenario, 0, { key: '_mokka/events/r' })).toEqual([
      '_mokka/events/r=erased',
      '_mokka/events/r=present',
    ]);
  }));

test.each([
  [{}, 'BAD_ARGUMENT'],
  [{ keyPrefix: '' }, 'BAD_ARGUMENT'],
  [{ key: 'a', keyPrefix: 'a' }, 'BAD_ARGUMENT'],
  [{ keyPrefix: '_mokka/' }, 'BAD_ARGUMENT'],
  [{ key: '_mokka/consumers/c#progress' }, 'BAD_ARGUMENT'],
  [{ keyPrefix: '_mokka/consumers/c#marks#failing/' }, 'BAD_ARGUMENT'],
  [{ key: 'a', to: -1 }, 'BAD_ARGUMENT'],
  [{ key: 'a'.repeat(5000) }, 'TOO_LARGE'],
  [{ key: 'key', to: 2 }, 'NOT_FOUND'],
])('the request %#, which is wrong, erases nothing and leaves the level', (request, code) =>
  story(1, (scenario) => {
    scenario.push(scenario.leader());
    expect(scenario.erase(0, request)).toMatchObject({ code });
    expect(scenario.info(0).level).toBe(0);
  }),
);

test('a repeated request appends no second order, even if its message is repeated too', () =>
  story(3, (scenario) => {
    const [node = 0] = scenario.followers();
    scenario.push(node);
    scenario.intercept((_from, _to, words) => (words.startsWith('erase') ? [1, 300, 301] : null));
    scenario.erase(node, { key: 'key' });
    scenario.wait(1000);
    const { committed } = scenario;
    for (const each of scenario.nodes)
      expect(scenario.erase(each, { key: 'key', to: 1 })).toEqual({ to: 1, notDone: [] });
    expect([committed, scenario.committed]).toEqual([3, 3]);
  }));

test('a repeat of an erased append gets its index and stores nothing, and another value is refused', () =>
  story(3, (scenario) => {
    const [node = 0] = scenario.followers();
    const push = (value: string) =>
      scenario.call(node, ({ logApi }) => logApi.push('key', { value, nonce: 0 }, { session: NAME.session }));
    scenario.push(node, NAME, 'secret');
    scenario.erase(node, { key: 'key' });
    expect(push('secret')).toMatchObject({ index: 1 });
    expect(push('guess')).toMatchObject({ code: 'NONCE_REUSED' });
    expect(scenario.logs).toHaveLength(1);
  }));

test('a node that has not rewritten anything hides the value from every read and cache', () =>
  story(
    1,
    (scenario) => {
      for (const value of ['one', 'two', 'three']) write(scenario, 'a', value);
      const { mokka } = present(scenario.cluster.processAt(0));
      const [early, paused] = [mokka.follow(), mokka.follow()];
      const next = (reader = early) =>
        scenario.call(0, async () => brief(present((await reader.next()).value)));
      expect([next(), next(), next(), next(paused)]).toEqual(['a=one', 'a=two', 'a=three', 'a=one']);
      holdErasure(scenario, 0);
      expect(scenario.erase(0, { key: 'a' })).toEqual({ to: 3, notDone: [{ node: 0, state: 'working' }] });
      expect([next(paused), next(paused), next(mokka.follow())]).toEqual(Array(3).fill('a=erased'));
      const reads = scenario.call(0, async (node) => [
        await node.getDb().getEntry().get(1),
        await node.getDb().getEntry().latest('a'),
        ...(await node.entries({ key: 'a', limit: 1 })).logs,
      ]);
      expect(reads).toMatchObject(Array(3).fill({ erased: true, log: { value: { value: '' } } }));
      expect(scenario.call(0, (node) => node.getCommittedLog().head(true))).toMatchObject({
        isErasing: true,
      });
      expect(scenario.call(0, async (node) => node.getCommittedLog().locate?.(2))).toBeNull();
    },
    ONE_FILE,
  ));

test('every node names the members that are not done, until they are', () =>
  story(5, (scenario) => {
    const [asked = 0, away = 0, slow = 0] = scenario.followers();
    scenario.push(asked);
    scenario.crash(away);
    const release = holdErasure(scenario, slow);
    const notDone = [
      { node: away, state: 'unreachable' },
      { node: slow, state: 'working' },
    ].sort((one, other) => one.node - other.node);
    expect(scenario.erase(asked, { key: 'key' })).toEqual({ to: 1, notDone });
    const states = scenario.nodes.map((node) => notDone.find((each) => each.node === node)?.state ?? null);
    for (const node of scenario.nodes) if (node !== away) expect(erasingAt(scenario, node)).toEqual(states);
    release();
    expectDone(scenario, slow);
    const begun = scenario.cluster.now;
    expect(scenario.erase(asked, { key: 'key' })).toEqual({
      to: 1,
      notDone: [{ node: away, state: 'unreachable' }],
    });
    expect(scenario.cluster.now - begun).toBeLessThan(500_000);
    scenario.start(away);
    expectDone(scenario, away);
    scenario.wait(500);
    expect(erasingAt(scenario, asked)).toEqual(Array(5).fill(null));
  }));

test('a member without room for a rewrite is blocked, says why, and goes on when there is room', () =>
  story(
    3,
    (scenario) => {
      const leader = scenario.leader();
      const [full = 0] = scenario.followers();
      const { durable } = scenario.cluster.machine(full).disk;
      const leaveFree = (bytes: number): void => {
        Object.assign(durable ?? {}, { sizeBytes: 1_000_000 });
        durable?.leaveFree(bytes);
        durable?.checkDisk();
      };
      scenario.push(leader);
      leaveFree(110_000);
      const warn = jest.spyOn(mokkaAt(scenario, full)['erasure'].eraser['parts'].logger, 'warn');
      expect(scenario.erase(leader, { key: 'key' })).toEqual({
        to: 1,
        notDone: [{ node: full, state: 'blocked' }],
      });
      expect(scenario.info(full).problem).toMatch(
        /hides erased values, but cannot remove them.*its disk lacks 1 MiB/,
      );
      leaveFree(800_000);
      scenario.wait(ERASURE_RETRY_MS + 500);
      expect(erasingAt(scenario, leader)).toEqual([null, null, null]);
      expect(scenario.info(full).problem).toBeNull();
      expect(warn.mock.calls).toContainEqual([{ event: 'erasure_waits' }, expect.any(String)]);
    },
    ONE_FILE,
  ));

test('a member without room for the order is blocked, and goes on when there is room', () =>
  story(3, (scenario) => {
    const leader = scenario.leader();
    const [full = 0, other = 0] = scenario.followers();
    const { disk } = scenario.cluster.machine(full);
    scenario.push(leader);
    scenario.expectEqualLogs();
    disk.room = 'none';
    for (const asked of [leader, other])
      expect(scenario.erase(asked, { key: 'key' })).toEqual({
        to: 1,
        notDone: [{ node: full, state: 'blocked' }],
      });
    expect(erasingAt(scenario, full)).toEqual(
      scenario.nodes.map((node) => (node === full ? 'blocked' : null)),
    );
    disk.room = 'some';
    expectDone(scenario, full);
  }));

test('a leader that is not done names itself after a trim of the order and a restart', () =>
  story(
    1,
    (scenario) => {
      scenario.push(scenario.leader());
      const release = holdErasure(scenario, 0);
      scenario.erase(0, { key: 'key' });
      scenario.trim(0, scenario.push(0));
      scenario.wait(1000);
      scenario.crash(0);
      scenario.start(0);
      expect(erasingAt(scenario, scenario.leader())).toEqual(['working']);
      release();
      expectDone(scenario, 0);
      expect(erasingAt(scenario, 0)).toEqual([null]);
    },
    ONE_FILE,
  ));

test('a cluster refuses to erase while a member’s own store cannot', () => {
  let made = 0;
  const store = (disk: Parameters<typeof storeWith>[0]) =>
    storeWith(disk, made++ === 2 ? { erasure: undefined } : {});
  return story(
    3,
    (scenario) => {
      scenario.push(scenario.leader());
      for (const node of scenario.nodes)
        expect(scenario.erase(node, { key: 'key' })).toMatchObject({
          code: 'CHANGE_REFUSED',
          message: expect.stringMatching(/node 2 cannot keep erasures/) as string,
        });
    },
    { plant: { name: 'own-store', story: 'The last node has a store without erasure.', store } },
  );
});

test('a node refuses more erasures than may wait', () =>
  story(1, (scenario) => {
    scenario.push(scenario.leader());
    holdErasure(scenario, 0);
    const keys = Array.from({ length: ERASURES_WAITING_MAX + 1 }, (_, at) => ({ key: `k${at}` }));
    for (const each of keys) scenario.cluster.checks.erasures.requested(each);
    const ended = scenario.call(0, ({ served }) =>
      Promise.allSettled(keys.map((each) => served.erasures.erase(each))),
    );
    expect(ended).toMatchObject([
      ...keys.slice(1).map(() => ({ status: 'fulfilled' })),
      { reason: { code: 'BUSY' } },
    ]);
  }));

test('an erasure whose order never reaches the leader ends with UNKNOWN_OUTCOME', () =>
  story(3, (scenario) => {
    const [node = 0] = scenario.followers();
    scenario.push(node);
    scenario.intercept((_from, _to, words) => (words.startsWith('erase') ? [] : null));
    expect(scenario.erase(node, { key: 'key' })).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  }));

test('an order that is never committed is not confirmed, and hides nothing once it is replaced', () =>
  story(3, (scenario) => {
    const leader = scenario.leader();
    const others = scenario.followers();
    write(scenario, 'a', 'kept');
    const log = localLogOf(mokkaAt(scenario, leader));
    const { lastIndex } = log;
    scenario.intercept((from) => (from === leader && log.lastIndex > lastIndex ? [] : null));
    expect(scenario.erase(leader, { key: 'a' })).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
    scenario.leader(others);
    scenario.intercept(() => null);
    write(scenario, 'b', 'later');
    expect(logsAt(scenario, leader)).toEqual(['a=kept', 'b=later']);
  }));

test('a node that stops answers its waiting erasure', () =>
  story(1, (scenario) => {
    scenario.push(scenario.leader());
    holdErasure(scenario, 0);
    const { cluster } = scenario;
    const answers: unknown[] = [];
    cluster.checks.erasures.requested({ key: 'key' });
    cluster.processAt(0)?.handle(() => {
      void mokkaAt(scenario, 0)
        .served.erasures.erase({ key: 'key' })
        .then((erased) => answers.push(erased));
    });
    scenario.wait(500);
    cluster.stop(0, () => undefined);
    scenario.wait(2000);
    expect(answers).toEqual([{ to: 1, notDone: [{ node: 0, state: 'working' }] }]);
  }));

test('a leader appends no order for logs that it does not have', () =>
  story(1, (scenario) => {
    scenario.push(scenario.leader());
    scenario.erase(0, { key: 'key' });
    const { committed } = scenario;
    const order = orderOf('key', { to: 2 });
    const { requests } = mokkaAt(scenario, 0)['erasure'];
    scenario.cluster.processAt(0)?.handle(() => requests.receive({ order, after: 0 }));
    scenario.push(0);
    expect(scenario.committed).toBe(committed + 1);
  }));

test('a node that restarts before its rewrite still hides the value', () =>
  story(
    1,
    (scenario) => {
      write(scenario, 'a', 'secret');
      holdErasure(scenario, 0);
      scenario.erase(0, { key: 'a' });
      scenario.crash(0);
      scenario.start(0);
      holdErasure(scenario, 0);
      scenario.leader();
      expect(logsAt(scenario, 0)).toEqual(['a=erased']);
      expect(scenario.cluster.machine(0).disk.erasure.isDue).toBe(true);
    },
    ONE_FILE,
  ));

test('a node that waits for its disk looks half as often each time, and at least every 64 ms', () =>
  story(1, (scenario) => {
    const pauses = pausesOf(scenario, () => 'wait', 0);
    expect([pauses.slice(0, 7), Math.max(...pauses)]).toEqual([[8, 2, 4, 8, 16, 32, 64], 64]);
  }));

test('a node whose erasure fails tries again only after a pause', () =>
  story(1, (scenario) => {
    expect(pausesOf(scenario, () => 'failed', ERASURE_RETRY_MS + 100)).toEqual([
      ERASURE_RETRY_MS,
      ERASURE_RETRY_MS,
    ]);
  }));

test('a long erasure works in turns of 1 ms, and pauses after one only if entries were appended', () =>
  story(1, (scenario) => {
    let steps = 0;
    const step = (): ErasureStep => {
      present(scenario.cluster.processAt(0))['localTime'] += 1000;
      return ++steps < 4 ? 'worked' : 'failed';
    };
    expect(pausesOf(scenario, step, 0).slice(0, 3)).toEqual([9, 1, 1]);
  }));

test('a quiet node carries out an order at once, without waiting for a later write', () =>
  story(1, (scenario) => {
    scenario.push(scenario.leader());
    scenario.erase(0, { key: 'none' });
    const begun = scenario.cluster.now;
    expect(scenario.erase(0, { key: 'key' })).toEqual({ to: 1, notDone: [] });
    expect(scenario.cluster.now - begun).toBeLessThan(50_000);
  }));

test('a read of pairs that an erasure overtakes returns the new value', () =>
  story(1, (scenario) => {
    write(scenario, 'a', 'old', 'put');
    const { pairs } = mokkaAt(scenario, 0)['erasure']['parts'].reads;
    const turn = Promise.withResolvers<void>();
    // The read finds the put, and must give way before it reads the value.
    const pairsAt = pairs['pairsAt'].bind(pairs);
    pairs['pairsAt'] = (locations) => turn.promise.then(() => pairsAt(locations));
    const reads: Promise<unknown>[] = [];
    scenario.cluster.processAt(0)?.handle(() => reads.push(pairs.getMany(['a'])));
    write(scenario, 'a', 'new', 'put');
    scenario.erase(0, { key: 'a' });
    const read = scenario.call(0, async () => {
      turn.resolve();
      return reads[0];
    });
    expect(read).toMatchObject({ results: [{ value: 'new' }] });
  }));

test('a repeated request is not confirmed by an equal order that is not committed', () =>
  story(3, (scenario) => {
    const leader = scenario.leader();
    scenario.push(leader);
    scenario.erase(leader, { key: 'none' });
    scenario.reportLate(60_000, scenario.followers());
    for (let count = 0; count < 2; count++)
      expect(scenario.erase(leader, { key: 'key' })).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  }));

test('a follower that gets an order before the heartbeat with its level saves that level first', () =>
  story(3, (scenario) => {
    const leader = scenario.leader();
    const [late = 0] = scenario.followers();
    scenario.push(leader);
    const levelAt = (node: number): number => scenario.cluster.machine(node).disk.level;
    const isLost = (to: number, words: string) =>
      to === late && levelAt(leader) === ERASURE_LEVEL && !words.startsWith('append');
    scenario.intercept((_from, to, words) => (isLost(to, words) ? [] : null));
    scenario.erase(leader, { key: 'key' });
    expect(levelAt(late)).toBe(ERASURE_LEVEL);
  }));
