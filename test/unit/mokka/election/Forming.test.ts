import { Forming } from '../../../../src/mokka/election/Joining';

const peers = ['b', 'c'];
const empty = (term: number) => ({ term, lastPosition: 0 });

/** All have answered the first question, in these terms, without an entry. */
function askedOnce(terms: readonly [number, number]): Forming {
  const forming = new Forming();
  peers.forEach((peer, at) => forming.count(peer, 1, empty(terms[at] ?? 0)));
  expect(forming.decide(peers)).toEqual({ join: 'next round' });
  return forming;
}

test('a member waits for all answers, sends a second round, and forms if all are still empty', () => {
  const forming = new Forming();
  forming.count('b', 1, empty(0));
  expect(forming.decide(peers)).toEqual({ join: 'wait' });
  expect(forming.missing(peers)).toEqual(['c']);
  forming.count('c', 1, empty(0));
  expect(forming.decide(peers)).toEqual({ join: 'next round' });
  expect(forming.missing(peers)).toEqual(peers);
  expect(forming.hello).toEqual({ round: 2, termAtLeast: 0 });
  for (const peer of peers) forming.count(peer, 2, empty(0));
  expect(forming.decide(peers)).toEqual({ join: 'form', termFloor: 0 });
});

test('an answer to the first round does not count for the second', () => {
  const forming = askedOnce([0, 0]);
  forming.count('b', 2, empty(0));
  forming.count('c', 1, empty(0));
  expect(forming.decide(peers)).toEqual({ join: 'wait' });
});

test.each([1, 2])('a member rejoins if an answer to round %i reports an entry', (round) => {
  const forming = askedOnce([0, 0]);
  forming.count('b', round, { term: 1, lastPosition: 1 });
  expect(forming.decide(peers)).toEqual({ join: 'rejoin' });
});

test('the second round names a term above all first answers, and the member votes in no reported term', () => {
  const forming = askedOnce([3, 5]);
  expect(forming.hello).toEqual({ round: 2, termAtLeast: 6 });
  forming.count('b', 2, empty(6));
  forming.count('c', 2, empty(7));
  expect(forming.decide(peers)).toEqual({ join: 'form', termFloor: 7 });
});

test('a term of the first round still counts if its member loses its disk before the second', () => {
  const forming = askedOnce([3, 5]);
  for (const peer of peers) forming.count(peer, 2, empty(0));
  expect(forming.decide(peers)).toEqual({ join: 'form', termFloor: 5 });
});

test('a cluster of one forms by itself', () => {
  const forming = new Forming();
  expect(forming.decide([])).toEqual({ join: 'next round' });
  expect(forming.decide([])).toEqual({ join: 'form', termFloor: 0 });
});
