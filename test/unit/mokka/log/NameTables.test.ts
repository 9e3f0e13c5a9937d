import { NameTables } from '../../../../src/mokka/log/NameTables';
import { Random } from '../../../support/Random';

test.each([4, 64, 4096])(
  'tables for %i entries find the last entry of each name, also after replacements',
  (span) => {
    const random = new Random(span, 'names');
    const tables = new NameTables(span, 7);
    const log: (number | null)[] = [null];
    for (let step = 0; step < 3000; step++) {
      if (random.perMille(5)) log.length -= random.below(Math.min(20, log.length));
      const name = random.perMille(700) ? random.below(2000) : null;
      if (name !== null) tables.add(name, -name, log.length);
      log.push(name);
    }
    const floor = 1000;
    tables.removeBelow(floor);
    for (let name = 0; name < 2000; name++) {
      const last = log.lastIndexOf(name);
      expect(tables.find(name, -name, (index) => index >= floor && log[index] === name)).toBe(
        last < floor ? 0 : last,
      );
    }
  },
);

test('tables whose entries are all trimmed are dropped, and a miss reads next to no entry', () => {
  const tables = new NameTables(4096, 7);
  for (let index = 1; index <= 20_000; index++) tables.add(index, 0, index);
  tables.removeBelow(15_000);
  const hasName = jest.fn(() => false);
  for (let name = 1; name <= 10_000; name++) tables.find(name, 0, hasName);
  expect(hasName.mock.calls.length).toBeLessThan(5);
});
