import { findViolations, type ObservedLog, type Outcome } from './checks';
import { FIRST_STOCK } from './programs/model';

const LOG: ObservedLog = {
  orders: [
    { id: 'a', item: 'tea', quantity: 1 },
    { id: 'b', item: 'tea', quantity: 2 },
  ],
  invoices: ['b', 'a'],
  pairs: new Map([
    ['sold/tea', '3'],
    ['stock/tea', String(FIRST_STOCK - 3)],
  ]),
  lastHash: 'f00d',
};

const GOOD: Outcome = {
  log: LOG,
  members: [LOG, LOG],
  acknowledged: ['a'],
  mails: ['a', 'b', 'a'],
  counts: new Map([['trims', 1]]),
};

function withLog(change: Partial<ObservedLog>): Pick<Outcome, 'log' | 'members'> {
  const log = { ...LOG, ...change };
  return { log, members: [log, log] };
}

const withPair = (key: string, value: string) => withLog({ pairs: new Map(LOG.pairs).set(key, value) });

test('an outcome with a repeated mail and an unacknowledged order passes', () => {
  expect(findViolations(GOOD)).toEqual([]);
});

test.each<[string, Partial<Outcome>]>([
  ['acknowledged orders that the log lacks (1): c', { acknowledged: ['a', 'c'] }],
  [
    'orders that are stored twice (1): a',
    withLog({ orders: [...LOG.orders, { id: 'a', item: 'tea', quantity: 0 }] }),
  ],
  ['orders without an invoice (1): b', withLog({ invoices: ['a'] })],
  ['orders with a second invoice (1): a', withLog({ invoices: ['a', 'b', 'a'] })],
  ['invoices without an order (1): c', withLog({ invoices: ['a', 'b', 'c'] })],
  ['orders without a mail (1): b', { mails: ['a', 'a'] }],
  ['mails without an order (1): c', { mails: ['a', 'b', 'c'] }],
  ['items with a wrong read model (1): tea', withPair('sold/tea', '2')],
  ['items with a wrong read model (1): milk', withPair('sold/milk', '1')],
  ['items with a wrong stock (1): tea', withPair('stock/tea', String(FIRST_STOCK - 2))],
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
  ['things that never happened (1): trims', { counts: new Map([['trims', 0]]) }],
])('an outcome with one flaw fails with "%s"', (line, flaw) => {
  expect(findViolations({ ...GOOD, ...flaw })).toEqual([line]);
});
