import type { Condition } from '../../../../src/api';
import { TRANSACTION_CONDITIONS_MAX } from '../../../../src/shared/limits';
import { KEY_STEP_ENTRIES, KEY_STEPS_A_TURN } from '../../../../src/limits/reads';
import { ConditionSearch } from '../../../../src/mokka/log/ConditionSearch';
import { encodeConditions } from '../../../../src/mokka/pushes/transactions';
import { LeaderConditions } from '../../../../src/mokka/replication/LeaderConditions';
import { ConditionReads } from '../../../../src/mokka/requests/ConditionReads';
import { PairBus } from '../pairs/PairBus';

const EVENT = [{ key: 'event', value: 'v' }];
const put = (key: string, value = 'v') => ({ key, value, kv: 'put' as const });

/** The pairs k0@1 and k1@2, a delete of k2 at 4, and a log of k0 at 5. */
function filled() {
  const bus = new PairBus();
  bus.fill('put', 3);
  bus.write('delete', 'k2');
  bus.fill(null, 1);
  return bus;
}

function readsOf(bus: PairBus) {
  const onConfirm = jest.fn();
  const reads = new ConditionReads(
    { confirmed: () => Promise.resolve(), turn: () => Promise.resolve(), readNow: (read) => read() },
    bus.log('b'),
    { whenComplete: (read) => Promise.resolve().then(onConfirm).then(read) },
    { withinReadLimit: (read) => read() },
  );
  return { reads, onConfirm };
}

const HOLDING: Condition[] = [
  { key: 'k0', ifIndex: 1 },
  { key: 'k0', ifNoLogAfter: 5 },
  { key: 'k2', ifNoLogAfter: 4 },
  { key: 'never', ifNoLogAfter: 0 },
];

test('a transaction whose conditions hold is stored, and passes the check without writes', async () => {
  const bus = filled();
  expect(await readsOf(bus).reads.check({ conditions: HOLDING })).toEqual({ index: 5 });
  expect(bus.transact(EVENT, HOLDING)).toMatchObject({ logNumber: 6 });
});

test.each([
  [{ key: 'k1', ifIndex: 1 }, 'changed', 2],
  [{ key: 'k2', ifIndex: 3 }, 'changed', 0],
  [{ key: 'k0', ifNoLogAfter: 4 }, 'changed', 5],
  [{ key: 'k2', ifNoLogAfter: 3 }, 'changed', 4],
  [{ key: 'never', ifNoLogAfter: 6 }, 'unreached', 5],
  [{ key: 'k0', ifIndex: 6 }, 'unreached', 5],
])('the condition %j fails as %s, with the index %i', async (condition, reason, lastLogNumber) => {
  const bus = filled();
  const conditions = [...HOLDING, condition];
  const final = reason !== 'unreached';
  expect(bus.transact(EVENT, conditions)).toEqual({
    unmet: { position: 4, reason },
    lastLogNumber,
    checkedAtIndex: 6,
    ...(!final && { needsQuorum: true }),
  });
  await expect(readsOf(bus).reads.check({ conditions })).rejects.toMatchObject({
    code: 'CONDITION_FAILED',
    condition: 4,
    key: condition.key,
    lastIndex: lastLogNumber,
    final,
  });
  expect([bus.log('a').localLog.lastLogNumber, bus.store('a').level]).toEqual([5, 2]);
});

test('a refusal is not final while any condition is not reached, also if an earlier one is false', () => {
  const conditions = [
    { key: 'k1', ifIndex: 1 },
    { key: 'k1', ifNoLogAfter: 9 },
  ];
  expect(filled().transact(EVENT, conditions)).toMatchObject({ unmet: { position: 1, reason: 'unreached' } });
});

test.each(['staged', 'written'])(
  'a log that is only %s fails a condition before it, and none at it',
  (state) => {
    const bus = filled();
    bus.transact([put('new'), put('k1')]);
    if (state === 'written') bus.log('a').flush(bus.now);
    expect(bus.transact(EVENT, [{ key: 'new', ifNoLogAfter: 5 }])).toMatchObject({ lastLogNumber: 6 });
    expect(bus.transact(EVENT, [{ key: 'k1', ifIndex: 2 }])).toMatchObject({
      lastLogNumber: 7,
      checkedAtIndex: 8,
    });
    expect(bus.transact(EVENT, [{ key: 'new', ifNoLogAfter: 6 }])).toMatchObject({ logNumber: 8 });
  },
);

test('a staged log of a key beyond ASCII fails a condition before it', () => {
  const bus = filled();
  bus.transact([put('ключ')]);
  expect(bus.transact(EVENT, [{ key: 'ключ', ifNoLogAfter: 5 }])).toMatchObject({ lastLogNumber: 6 });
});

test('a check without writes ignores a log that is not committed', async () => {
  const bus = filled();
  bus.write(null, 'never', 'v');
  bus.log('a').flush(bus.now);
  bus.deliverOne();
  expect(bus.store('b').last?.logNumber).toBe(6);
  expect(await readsOf(bus).reads.check({ conditions: HOLDING })).toEqual({ index: 5 });
});

test('a check with another identity is POSITION_FOREIGN', async () => {
  const checked = readsOf(filled()).reads.check({ conditions: HOLDING, identity: 'ab'.repeat(16) });
  await expect(checked).rejects.toMatchObject({ code: 'POSITION_FOREIGN' });
});

test('a trim past a condition fails it from its entry on, and a trim up to it does not', async () => {
  const bus = new PairBus();
  bus.fill(null, 3);
  bus.leader('a').proposeTrim(3);
  const [passed, atFloor] = [[{ key: 'never', ifNoLogAfter: 1 }], [{ key: 'never', ifNoLogAfter: 2 }]];
  expect(bus.transact(EVENT, passed)).toMatchObject({ unmet: { reason: 'trimmed' }, lastLogNumber: 2 });
  bus.run();
  await expect(readsOf(bus).reads.check({ conditions: passed })).rejects.toMatchObject({ lastIndex: 2 });
  expect(bus.transact(EVENT, atFloor)).toMatchObject({ logNumber: 4 });
});

test('a condition reads no entry up to its index, and ifKeyLast still finds the older log', () => {
  const bus = new PairBus();
  bus.fill(null, 9);
  const search = jest.spyOn(bus.log('a').localLog, 'firstOfKey');
  bus.transact(EVENT, [{ key: 'k0', ifNoLogAfter: 7 }]);
  expect(search.mock.calls.map(([, from]) => from)).toEqual([9]);
  expect(bus.propose('a', 99, 'v', null, null, { key: 'k0', ifKeyLast: 0 }).failed).toMatchObject([
    { lastLogNumber: 1 },
  ]);
});

test('a long search takes several turns, and a check is confirmed again after it', async () => {
  const bus = new PairBus();
  const count = KEY_STEP_ENTRIES * (KEY_STEPS_A_TURN + 1);
  bus.fill(null, count);
  bus.run(100);
  const { reads, onConfirm } = readsOf(bus);
  const conditions = [{ key: `k${count - 1}`, ifNoLogAfter: 0 }];
  await expect(reads.check({ conditions })).rejects.toMatchObject({ lastIndex: count });
  expect(onConfirm).toHaveBeenCalledTimes(2);
  expect(bus.transact(EVENT, conditions)).toMatchObject({ lastLogNumber: count });
});

test('a search that has stopped before a log of its key finds it when it goes on', () => {
  const { localLog } = filled().log('a');
  const search = new ConditionSearch(encodeConditions([{ key: 'k0', ifNoLogAfter: 1 }]), localLog);
  const state = { lastLogNumber: 5, floor: 0, pairOf: () => 0, unsearchedLogOf: () => 0 };
  const found = [5, 6].map((to) => (search.step(to), search.unmetIn(state)?.lastLogNumber));
  expect(found).toEqual([undefined, 5]);
});

test('while a leader searches for older trims, ifNoLogAfter waits, and ifIndex does not', () => {
  const { localLog } = filled().log('a');
  jest.spyOn(localLog.readBack, 'findOlderTrims').mockReturnValue(false);
  const leader = new LeaderConditions(localLog, { logNumberOf: () => 0 }, { stagedOf: () => 0 });
  const isReady = (condition: Condition) =>
    leader.search({ later: [], conditions: encodeConditions([condition]) });
  expect([isReady({ key: 'k0', ifNoLogAfter: 5 }), isReady({ key: 'k0', ifIndex: 1 })]).toEqual([
    false,
    true,
  ]);
});

test('the most conditions reach the end of a log that has just grown in one turn', () => {
  const bus = filled();
  const conditions = Array.from({ length: TRANSACTION_CONDITIONS_MAX }, (_, at) => ({
    key: `c${at}`,
    ifNoLogAfter: 0,
  }));
  const { localLog } = bus.log('a');
  expect(new ConditionSearch(encodeConditions(conditions), localLog).step(localLog.writtenIndex)).toBe(true);
});

test('the limits of pairs count the net effect of a transaction', () => {
  const bus = new PairBus({ PAIRS_MAX: 2, PAIR_BYTES_MAX: 10 });
  bus.fill('put', 2);
  const remove = (key: string) => ({ key, value: '', kv: 'delete' as const });
  expect(bus.transact([put('k2')])).toBe('PAIRS_FULL');
  expect(bus.transact([remove('k0'), put('k2'), put('k0')])).toBe('PAIRS_FULL');
  expect(bus.transact([put('k2'), { key: 'k0', value: 'no delete' }])).toBe('PAIRS_FULL');
  expect(bus.transact([put('k0', 'longer')])).toBe('PAIRS_FULL');
  expect(bus.transact([put('k2', 'far too long'), put('k2', 'longr'), remove('k0'), ...EVENT])).toMatchObject(
    { logNumber: 3 },
  );
});

test('a full cluster refuses a transaction, also one that begins with a delete', () => {
  const bus = filled();
  for (const name of bus.names) bus.store(name).room = 'full';
  for (const name of bus.names) bus.log(name).tick(bus.now);
  bus.run();
  expect(bus.transact([{ key: 'k0', value: '', kv: 'delete' }, ...EVENT])).toBe('STORE_FULL');
});
