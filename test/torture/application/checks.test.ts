import { LAST_VERSION } from '../../released/lastPackage';
import type { Backup, KeptLog, RestoredSeries } from './backupChecks';
import { findViolations, type ObservedLog, type Outcome } from './checks';
import type { StoredClaim } from './conditionChecks';
import {
  falseIndexes,
  FIRST_STOCK,
  REMIND_AFTER_MS,
  type Answer,
  type Batch,
  type Decision,
  type Ticket,
} from './programs/model';
import { PAST_ORDERS } from './programs/pastOrders';
import { tally } from './tally';

/** Its key has the logs 2 and 4 before it, and log 8 after it. */
const WINNER: StoredClaim = { id: 'winner', key: 'old', index: 6, ifKeyLast: 4, isFloor: false };

const LOG: ObservedLog = {
  orders: [
    { id: 'a', item: 'tea', quantity: 1, createdAt: 100 },
    { id: 'b', item: 'tea', quantity: 2, createdAt: 200 },
  ],
  invoices: ['b', 'a'],
  pairs: new Map([
    ['sold/tea', '3'],
    ['stock/tea', String(FIRST_STOCK - 3)],
  ]),
  lastHash: 'f00d',
  events: [1, 2, 4, 5, 6, 8],
  erasable: new Set([7]),
  replies: [2, 3, 1].map((number) => ({ person: 'ann', number })),
  claims: [WINNER],
  indexesOfKeys: new Map([['old', [2, 4, 6, 8]]]),
};

const FIRST: Backup = {
  series: '1',
  newSeries: 'first',
  lastIndex: 4,
  logs: 4,
  version: LAST_VERSION,
  committed: 4,
};
const SECOND: Backup = { ...FIRST, series: '2', newSeries: 'trimmed', lastIndex: 8, logs: 3 };
/** It extends the first series. */
const ADDED: Backup = { ...FIRST, newSeries: null, lastIndex: 6, logs: 2 };
const KEPT: KeptLog = { ...LOG, floor: 5, lastIndex: 8, digest: 'd1' };
const EARLIER: RestoredSeries = {
  name: '1',
  lastIndex: 4,
  found: LOG,
  observed: LOG,
  kept: { ...KEPT, floor: 0 },
};
const LAST: RestoredSeries = { ...EARLIER, name: '2', lastIndex: 8, kept: KEPT };

const ticket = (number: number, kind: Ticket['kind'] = 'plain') => ({ number, kind, secret: '' });
const reminder = (id: string, createdAt: number) => ({ id, at: createdAt + REMIND_AFTER_MS });
const batch = (...ranges: Batch['ranges']): Batch => ({ ranges, finishedBefore: null });

function answer(ifKeyLast: number, decision: Decision, id = 'loser'): Answer {
  return { id, key: 'old', ifKeyLast, isFloor: false, committed: 5, decision };
}

const GOOD: Outcome = {
  log: LOG,
  members: [LOG, LOG],
  acknowledged: ['a'],
  persons: [
    { id: 'ann', isErased: false, tickets: [ticket(1, 'dies'), ticket(2), ticket(3)] },
    { id: 'bob', isErased: true, tickets: [ticket(4)] },
  ],
  deskLines: ['1 dies', '2 waits', '3 python'],
  filesWithErased: [],
  mails: ['a', 'b', 'a'],
  reminders: [reminder('a', 100), reminder('b', 200), reminder('a', 900)],
  batches: [batch([1, 2], [4, 4]), { ...batch([4, 6]), finishedBefore: 5 }, batch([2, 2]), batch([8, 8])],
  answers: [answer(4, { kind: 'stored', index: 6 }, 'winner'), answer(4, { kind: 'refused', index: 6 })],
  backups: [FIRST, SECOND],
  restored: [EARLIER, LAST],
  cluster: KEPT,
  counts: new Map([['trims', 1]]),
};

function withLog(change: Partial<ObservedLog>): Pick<Outcome, 'log' | 'members'> {
  const log = { ...LOG, ...change };
  return { log, members: [log, log] };
}

const withPair = (key: string, value: string) => withLog({ pairs: new Map(LOG.pairs).set(key, value) });

test('an outcome with an unacknowledged order, and repeated mails, reminders and events passes', () => {
  expect(findViolations(GOOD)).toEqual([]);
});

test.each<[string, Partial<Outcome>]>([
  ['a stored append whose outcome was unknown', { answers: [answer(4, { kind: 'unknown' }, 'winner')] }],
  ['an append after a floor', withLog({ claims: [{ ...WINNER, ifKeyLast: 5, isFloor: true }] })],
  ['a final refusal by a deposed leader', { answers: [answer(0, { kind: 'refused', index: 2 })] }],
  ['a refused condition that is ahead', { answers: [answer(5, { kind: 'refused', index: 4 })] }],
  ['a refusal for a trimmed key', { answers: [answer(4, { kind: 'trimmed', index: 5 })] }],
  [
    'an append at a floor that is the last log of its key',
    withLog({ claims: [{ ...WINNER, isFloor: true }] }),
  ],
  ['the first append of a key', withLog({ claims: [{ ...WINNER, key: 'new', ifKeyLast: 0 }] })],
  [
    'a refusal for a key without logs',
    { answers: [{ ...answer(4, { kind: 'refused', index: 0 }), key: 'new' }] },
  ],
  ['a series of two backups', { backups: [FIRST, ADDED], restored: [{ ...LAST, name: '1' }] }],
  ['a trim just past the end of a series', { backups: [FIRST, { ...SECOND, logs: 4 }] }],
])('an outcome with %s passes', (_, change) => {
  expect(findViolations({ ...GOOD, ...change })).toEqual([]);
});

test.each([
  ['tickets without a reply (1): 1', [2, 3]],
  ['tickets with a second reply (1): 4', [1, 2, 3, 4, 4]],
  ['replies without a ticket (1): 5', [1, 2, 3, 5]],
  ['persons whose replies are out of order (1): ann', [1, 3, 2]],
])('an outcome fails with %s', (fault, numbers) => {
  const replies = numbers.map((number) => ({ person: 'ann', number }));
  expect(findViolations({ ...GOOD, ...withLog({ replies }) })).toEqual([fault]);
});

test('a second winner fails, and so does its false condition', () => {
  const claims = [WINNER, { ...WINNER, id: 'second', index: 8 }];
  expect(findViolations({ ...GOOD, ...withLog({ claims }) })).toEqual([
    'appends that are stored although their condition was false (1): log 8',
    'conditions with a second winner (1): old after 4',
  ]);
});

test.each([0, 1, 17_852])('the false conditions for index %i name no floor that a trim can reach', (last) => {
  const indexes = falseIndexes(last);
  expect(indexes).not.toEqual([]);
  expect(indexes.filter((index) => index >= last && index < 1e9)).toEqual([]);
});

const FALSE_CONDITION = 'appends that are stored although their condition was false (1): log 6';
const CONTRADICTION = 'conditional appends whose answer contradicts the log (1)';
const FALSE_REASON = 'conditions that were refused for a false reason (1): loser';
const BROKEN_BATCH = 'batches that are no run of consecutive events (1): the batch from log';
const NO_REASON = 'series that began without a reason (1): 2 as';
const WRONG_SERIES = 'restored series that differ from the observed log (1): 1 in';
const WRONG_LAST_SERIES = 'differences between the last series and the cluster (1)';

test.each<[string, Partial<Outcome>]>([
  ['acknowledged orders that the log lacks (1): c', { acknowledged: ['a', 'c'] }],
  [
    'orders that are stored twice (1): a',
    withLog({ orders: [...LOG.orders, { id: 'a', item: 'tea', quantity: 0, createdAt: 100 }] }),
  ],
  ['orders without an invoice (1): b', withLog({ invoices: ['a'] })],
  ['orders with a second invoice (1): a', withLog({ invoices: ['a', 'b', 'a'] })],
  ['invoices without an order (1): c', withLog({ invoices: ['a', 'b', 'c'] })],
  ['orders without a mail (1): b', { mails: ['a', 'a'] }],
  ['mails without an order (1): c', { mails: ['a', 'b', 'c'] }],
  ['mails without an order (4): c, d, e', { mails: ['a', 'b', 'c', 'd', 'e', 'f'] }],
  ['items with a wrong read model (1): tea', withPair('sold/tea', '2')],
  ['items with a wrong read model (1): milk', withPair('sold/milk', '1')],
  ['items with a wrong stock (1): tea', withPair('stock/tea', String(FIRST_STOCK - 2))],
  ['items with a wrong stock (1): tea', withPair('stock/tea', String(FIRST_STOCK - 4))],
  ['pairs of orders that remain (1): unbilled/a', withPair('unbilled/a', '')],
  ['sessions that remain (1): session/a', withPair('session/a', '')],
  [
    'members that differ from the observed log (1): node 1 in the last hash',
    { members: [LOG, { ...LOG, lastHash: 'bad' }] },
  ],
  [
    'members that differ from the observed log (1): node 1 in deleted',
    { members: [LOG, withPair('deleted', '').log] },
  ],
  [
    'members that differ from the observed log (1): node 0 in lost',
    { ...withPair('lost', ''), members: [LOG] },
  ],
  [
    'members that differ from the observed log (1): node 0 in sold/tea',
    { members: [withPair('sold/tea', '2').log] },
  ],
  ['orders without a reminder (1): b', { reminders: [reminder('a', 100)] }],
  ['reminders without an order (1): c', { reminders: [...GOOD.reminders, reminder('c', 0)] }],
  ['reminders that came early (1): b by 1 ms', { reminders: [...GOOD.reminders, reminder('b', 199)] }],
  [`${BROKEN_BATCH} 1`, { batches: [...GOOD.batches, batch([1, 1], [4, 4])] }],
  [`${BROKEN_BATCH} 2`, { batches: [...GOOD.batches, batch([2, 2], [1, 1])] }],
  [`${BROKEN_BATCH} 3`, { batches: [...GOOD.batches, batch([3, 4])] }],
  ['batches that skip events (1): the batch from log 4', { batches: [batch([1, 1]), batch([4, 6], [8, 8])] }],
  [
    'batches whose finishedBefore is too high (1): the batch from log 4',
    { batches: [batch([1, 2]), { ...batch([4, 6], [8, 8]), finishedBefore: 4 }] },
  ],
  [
    'batches whose finishedBefore is too high (1): the batch from log 1',
    { batches: [{ ...batch([1, 2]), finishedBefore: 2 }, ...GOOD.batches] },
  ],
  ['events after the last batch (1): log 8', { batches: GOOD.batches.slice(0, -1) }],
  [FALSE_CONDITION, withLog({ claims: [{ ...WINNER, ifKeyLast: 2 }] })],
  [FALSE_CONDITION, withLog({ claims: [{ ...WINNER, ifKeyLast: 5 }] })],
  [FALSE_CONDITION, withLog({ claims: [{ ...WINNER, ifKeyLast: 3, isFloor: true }] })],
  [`${CONTRADICTION}: loser`, { answers: [answer(4, { kind: 'stored', index: 6 })] }],
  [`${CONTRADICTION}: winner`, { answers: [answer(4, { kind: 'stored', index: 8 }, 'winner')] }],
  [`${CONTRADICTION}: winner`, { answers: [answer(4, { kind: 'refused', index: 6 }, 'winner')] }],
  [FALSE_REASON, { answers: [answer(4, { kind: 'refused', index: 4 })] }],
  [FALSE_REASON, { answers: [answer(4, { kind: 'refused', index: 5 })] }],
  [FALSE_REASON, { answers: [answer(4, { kind: 'refused', index: 0 })] }],
  [FALSE_REASON, { answers: [answer(4, { kind: 'trimmed', index: 3 })] }],
  [FALSE_REASON, { answers: [{ ...answer(2, { kind: 'trimmed', index: 3 }), committed: 4 }] }],
  ['backups that lack a committed log (1): 1 to log 4', { backups: [{ ...FIRST, committed: 5 }, SECOND] }],
  [`${NO_REASON} damaged`, { backups: [FIRST, { ...SECOND, newSeries: 'damaged' }] }],
  [`${NO_REASON} first`, { backups: [FIRST, { ...SECOND, newSeries: 'first' }] }],
  [`${NO_REASON} trimmed`, { backups: [FIRST, { ...SECOND, logs: 5 }] }],
  [
    `${NO_REASON} trimmed`,
    { backups: [FIRST, ADDED, SECOND], restored: [{ ...EARLIER, lastIndex: 6 }, LAST] },
  ],
  ['backups that no restore reaches (1): 1 to log 4', { restored: [{ ...EARLIER, lastIndex: 3 }, LAST] }],
  [`${WRONG_SERIES} the last hash`, { restored: [{ ...EARLIER, found: { ...LOG, lastHash: 'bad' } }, LAST] }],
  [`${WRONG_SERIES} deleted`, { restored: [{ ...EARLIER, found: withPair('deleted', '').log }, LAST] }],
  [`${WRONG_LAST_SERIES}: floor`, { cluster: { ...KEPT, floor: 6 } }],
  [`${WRONG_LAST_SERIES}: lastIndex`, { cluster: { ...KEPT, lastIndex: 9 } }],
  [`${WRONG_LAST_SERIES}: digest`, { cluster: { ...KEPT, digest: 'd2' } }],
  [`${WRONG_LAST_SERIES}: the last hash`, { cluster: { ...KEPT, lastHash: 'bad' } }],
  [`${WRONG_LAST_SERIES}: lost`, { cluster: { ...KEPT, pairs: withPair('lost', '').log.pairs } }],
  [`${WRONG_LAST_SERIES}: there is no series`, { backups: [], restored: [] }],
  ['things that never happened (1): trims', { counts: new Map([['trims', 0]]) }],
])('an outcome with one flaw fails with "%s"', (line, flaw) => {
  expect(findViolations({ ...GOOD, ...flaw })).toEqual([line]);
});

describe('the tally', () => {
  const OF_HISTORY = 'conditions that held for a log of the history';

  test('counts the answers and the backups of each kind apart', () => {
    const answers = [
      ...GOOD.answers,
      answer(2, { kind: 'refused', index: 6 }),
      answer(4, { kind: 'trimmed', index: 5 }),
    ];
    const backups: Backup[] = [FIRST, ADDED, { ...SECOND, version: 'today' }];
    expect(Object.fromEntries(tally({ ...GOOD, answers, backups }, 0))).toMatchObject({
      'conditions that got CONDITION_FAILED': 2,
      'conditions that got TRIMMED': 1,
      'backups at a node of the last release': 2,
      'backups at a node of today': 1,
      'series that a trim has passed': 1,
    });
  });

  test('counts a condition for the history only if it names a log of it, and no floor', () => {
    const past = { ...WINNER, key: `${PAST_ORDERS}a` };
    const count = (claim: StoredClaim) =>
      new Map(tally({ ...GOOD, ...withLog({ claims: [claim] }) }, 4)).get(OF_HISTORY);
    expect([past, { ...past, ifKeyLast: 5 }, { ...past, isFloor: true }, WINNER].map(count)).toEqual([
      1, 0, 0, 0,
    ]);
  });

  test('asks for no such condition in a run without a history', () => {
    expect(new Map(tally(GOOD, 0)).has(OF_HISTORY)).toBe(false);
  });
});
