import { NamedPushes, type NamedPush } from '../../../../src/mokka/pushes/NamedPushes';
import { Random } from '../../../support/Random';

interface Push extends NamedPush<Push> {
  readonly step: number;
}

test('a growing table finds, lists and deletes what a Map does', () => {
  const random = new Random(1, 'named');
  const [table, model] = [new NamedPushes<Push>(7), new Map<string, Push>()];
  for (let step = 0; step < 12_000; step++) {
    const session = random.below(6000).toString(16).padStart(16, 'f');
    const [held, other] = [model.get(session), { id: { session, nonce: 0 }, nextNamed: null, step }];
    expect([table.find(session) === held, table.delete(other)]).toEqual([true, false]);
    if (held === undefined) table.add(model.getOrInsert(session, other));
    else expect(table.delete(held)).toBe(model.delete(session));
  }
  const stepsOf = (pushes: Iterable<Push>) => Array.from(pushes, ({ step }) => step).sort();
  expect(stepsOf(table.list())).toEqual(stepsOf(model.values()));
});
