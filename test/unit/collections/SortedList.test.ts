import * as fc from 'fast-check';
import { SortedList } from '../../../src/collections/SortedList';

interface Value {
  readonly number: number;
}

function listOf(numbers: readonly number[]): { list: SortedList<Value>; values: Value[] } {
  const list = new SortedList<Value>(({ number }) => number);
  const values = numbers.map((number) => ({ number }));
  for (const value of values) list.add(value);
  return { list, values };
}

const sorted = (values: readonly Value[]): number[] =>
  values.map(({ number }) => number).sort((a, b) => a - b);

test('a SortedList has the same content as an array after any additions and deletions', async () => {
  const steps = fc.array(fc.record({ number: fc.nat(700), removes: fc.nat(3) }), {
    minLength: 2000,
    maxLength: 4000,
  });
  await fc.assert(
    fc.property(steps, (all) => {
      const { list } = listOf([]);
      const naive: Value[] = [];
      for (const { number, removes } of all) {
        const value = { number };
        const gone = removes === 0 ? naive.splice(number % Math.max(1, naive.length), 1)[0] : undefined;
        if (gone !== undefined && !list.delete(gone)) throw new Error(`no ${gone.number}`);
        naive.push(value);
        list.add(value);
      }
      expect(list.length).toBe(naive.length);
      expect(list.list().map(({ number }) => number)).toEqual(sorted(naive));
      expect(naive.filter(({ number }) => list.find(number)?.number !== number)).toEqual([]);
      expect(list.find(701)).toBeUndefined();
      expect(list.delete({ number: 5 })).toBe(false);
      expect(naive.filter((value) => !list.delete(value))).toEqual([]);
      expect([list.length, list.first]).toEqual([0, undefined]);
    }),
    { numRuns: 5 },
  );
});

test.each([
  ['up', (at: number) => at],
  ['down', (at: number, count: number) => count - at],
  ['mixed', (at: number, count: number) => (at * 7919) % count],
])('a SortedList of 20,000 values keeps its pieces at 512 values or fewer: %s', (_, numberOf) => {
  const count = 20_000;
  const { list, values } = listOf(Array.from({ length: count }, (_value, at) => numberOf(at, count)));
  const lengths = list['pieces'].map((piece) => piece.length);
  expect(Math.max(...lengths)).toBeLessThanOrEqual(512);
  expect(lengths.length).toBeLessThan(count / 200);
  expect(values.filter((value) => !list.delete(value))).toEqual([]);
  expect([list.length, list['pieces'].length]).toEqual([0, 1]);
});

test('a SortedList finds its lowest and highest number, and no absent one', () => {
  const list = new SortedList<number>((number) => number);
  for (const number of [4, 2]) list.add(number);
  expect([1, 2, 3, 4, 5].map((number) => list.find(number))).toEqual([undefined, 2, undefined, 4, undefined]);
});
