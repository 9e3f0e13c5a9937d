import { Comparison } from './Comparison';

const hash = (digit: string): string => digit.repeat(64);
const log = (index: number, digit: string, more: object = {}): object => ({
  index,
  hash: hash(digit),
  createdAt: index,
  log: { key: 'a' },
  ...more,
});

/** What programs would miss, of a release whose last log that both have is log 1. */
function missed(released: unknown, today: unknown): string[] {
  const comparison = new Comparison(1);
  comparison.compare('it', released, today);
  return comparison.differences.map((difference) => difference.split(': ')[0] ?? '');
}

test('a comparison ignores added fields, measured values and prose', () => {
  const released = {
    logs: [log(1, 'a'), log(2, 'b')],
    error: { code: 'BUSY', message: 'too much' },
    commands: [{ name: 'help' }],
    address: 'tcp://127.0.0.1:35700',
  };
  const today = {
    logs: [log(1, 'a', { more: 1 }), log(2, 'c', { createdAt: 7 })],
    error: { code: 'BUSY', message: 'wait', floor: 1 },
    commands: [{ name: 'new' }, { name: 'help' }],
    address: 'tcp://127.0.0.1:23000',
  };
  expect(missed(released, today)).toEqual([]);
});

test.each<[string, unknown, unknown, string]>([
  ['a field', { a: 1, b: 2 }, { a: 1 }, 'it.b'],
  ['a code', { error: { code: 'BUSY' } }, { error: { code: 'LATE' } }, 'it.error.code'],
  ['a type', { term: 1 }, { term: '1' }, 'it.term'],
  ['the end of a list', { logs: [] }, { logs: [log(2, 'a')] }, 'it.logs.length'],
  ['a command', [{ name: 'help' }], [{ name: 'halp' }], 'it[help].name'],
  ['a log that both have', log(1, 'a'), log(1, 'b'), 'it.hash'],
  ['that two logs are one', [log(2, 'a'), log(2, 'a')], [log(2, 'b'), log(2, 'c')], 'it[1].hash'],
])('a comparison reports a difference in %s', (_what, released, today, path) => {
  expect(missed(released, today)).toEqual([path]);
});
