import { WriteTimes } from '../../../../src/mokka/election/WriteTimes';
import { Successor } from '../../../../src/mokka/changes/Handover';

/** A leader that has chosen `a`, and has heard `c` since. It heard `b` last, which is not linked. */
function afterChoice(writeMs = 0) {
  const log = { term: 1, upToDateVoters: ['c', 'a', 'b'] };
  const heardAt: Record<string, number> = { a: 20, b: 30, c: 10 };
  const linked = new Set(['a', 'c']);
  const time = { now: 0 };
  const writeTimes = new WriteTimes(100);
  writeTimes.reported('a', writeMs);
  const successor = new Successor({
    log,
    links: { linkState: (peer) => ({ connected: linked.has(peer) }) },
    election: { followerHeardAt: (peer) => heardAt[peer] ?? 0 },
    timing: { heartbeat: 50, electionTimeout: 200 },
    writeTimes,
    clock: { now: () => time.now },
  });
  expect(successor.choose()).toBe('a');
  heardAt['c'] = 25;
  return { successor, log, linked, time };
}

test.each([
  [0, 1000],
  [400, 2200],
])('a follower that writes in %i ms stays chosen for %i ms', (writeMs, patience) => {
  const { successor, time } = afterChoice(writeMs);
  time.now = patience - 1;
  expect(successor.choose()).toBe('a');
  time.now = patience;
  expect(successor.choose()).toBe('c');
});

test('nobody is asked while the chosen follower lacks entries', () => {
  const { successor, log } = afterChoice();
  log.upToDateVoters = ['c'];
  expect(successor.choose()).toBeNull();
});

test('a follower that loses its link is given up at once', () => {
  const { successor, linked } = afterChoice();
  linked.delete('a');
  expect(successor.choose()).toBe('c');
  linked.delete('c');
  expect(successor.choose()).toBeNull();
});

test('a choice holds for one term', () => {
  const { successor, log } = afterChoice();
  log.term++;
  expect(successor.choose()).toBe('c');
});
