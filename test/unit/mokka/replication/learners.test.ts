import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { LogBus, run } from './LogBus';

/** A bus on which a leads. Its peers are the voter b and the learner d. */
function withLearner(bus: LogBus, term: number): void {
  bus.log('a').lead(term, { peers: ['b', 'd'], isVoter: (peer) => peer !== 'd', quorum: 2 });
  for (const name of bus.names) bus.store(name).saveHardState({ term, votedFor: 'a' });
  for (const name of ['b', 'd']) {
    bus.log(name).follow(term, 'a');
    bus.leader('a').heard(name, run(1), bus.now);
  }
  bus.settle('a');
}

test('a learner that has the whole log is no candidate for a handover', () => {
  const bus = new LogBus(['a', 'b', 'd']);
  withLearner(bus, 1);
  expect(bus.terms('d')).toEqual(bus.terms('a'));
  expect(bus.leader('a').upToDateVoters).toEqual(['b']);
});

test('a leader whose only other voter has another history is blocked, although a learner agrees', () => {
  const bus = new LogBus(['a', 'b', 'd']);
  bus.elect('a', 1);
  const shared = bus.store('a').snapshot();
  bus.isolate('a');
  const ofLearner = bus.store('d').snapshot();
  bus.elect('b', 2, ['d']);
  // The directories of a and d go back to old copies.
  bus.cut.clear();
  bus.start('a', MemoryLogStore.from(shared));
  bus.start('d', MemoryLogStore.from(ofLearner));
  withLearner(bus, 3);
  expect(bus.log('a').sharedIndex).toBe(1);
});
