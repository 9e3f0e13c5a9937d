import * as fc from 'fast-check';
import { PrefixMap } from '../../../src/collections/PrefixMap';
import { ownSeed } from '../../support/ownSeed';
import { runs } from '../../support/runs';

const text = fc.string({ unit: fc.constantFrom('a', 'b', '\xff'), maxLength: 4 });

interface Branch {
  readonly children: ReadonlyMap<number, Branch>;
}

function nodesBelow({ children }: Branch): number {
  return [...children.values()].reduce((sum, child) => sum + 1 + nodesBelow(child), 0);
}

test('after any sets and deletes, a PrefixMap finds what a search of all prefixes finds, and has no spare nodes', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.boolean(), text, text), { minLength: 10, maxLength: 30 }), (steps) => {
      const map = new PrefixMap<string>();
      const model = new Set<string>();
      for (const [isSet, prefix, asked] of steps) {
        if (isSet) map.set(prefix, prefix);
        else map.delete(prefix);
        model[isSet ? 'add' : 'delete'](prefix);
        const found: string[] = [];
        map.forPrefixesOf(asked, (value) => found.push(value));
        expect(found).toEqual([...model].filter((each) => asked.startsWith(each)).sort());
        expect(map.get(asked)).toBe(model.has(asked) ? asked : undefined);
      }
      for (const prefix of [...model]) {
        expect(nodesBelow(map['root'])).toBeLessThan(2 * model.size);
        map.delete(prefix);
        model.delete(prefix);
      }
      expect(nodesBelow(map['root'])).toBe(0);
    }),
    { seed: ownSeed(), numRuns: runs(300, 20) },
  );
});
