import * as fc from 'fast-check';
import { Timers, type Timer } from '../../../../src/mokka/expiry/Timers';
import { ownSeed } from '../../../support/ownSeed';

const change = fc.tuple(fc.nat(40), fc.option(fc.nat(20), { freq: 3 }));

test('timers that were set, replaced and deleted come due by time, and then by log number', async () => {
  const property = fc.property(fc.array(change, { minLength: 60, maxLength: 120 }), (changes) => {
    const [timers, model] = [new Timers(), new Map<number, Timer>()];
    for (const [logNumber, [slot, dueAt]] of changes.entries())
      if (dueAt === null) for (const each of [timers, model]) each.delete(slot);
      else {
        timers.set({ slot, logNumber, dueAt });
        model.set(slot, { slot, logNumber, dueAt });
      }
    for (const timer of [...model.values()].sort((a, b) => a.dueAt - b.dueAt || a.logNumber - b.logNumber)) {
      expect([timers.dueBy(timer.dueAt - 1), timers.dueBy(timer.dueAt)]).toEqual([undefined, timer]);
      timers.delete(timer.slot);
    }
    expect([timers.isEmpty, timers.dueBy(Infinity)]).toEqual([true, undefined]);
  });
  await fc.assert(property, { seed: ownSeed(), numRuns: 30 });
});
