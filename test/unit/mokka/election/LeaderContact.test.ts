import { LeaderContact } from '../../../../src/mokka/election/LeaderContact';
import { votersOf } from '../replication/votersOf';

const [first, second] = ['process 1', 'process 2'];

/** The leader of three, which has begun so many rounds; one follower makes a quorum with it. */
function contact(rounds: number): LeaderContact {
  const made = new LeaderContact(votersOf(['b', 'c']), 0);
  for (let round = 0; round < rounds; round++) made.beginRound();
  return made;
}

/** A confirmation that counts from the next round on, and whether it has come. */
function confirm(of: LeaderContact): { confirmed: boolean } {
  const state = { confirmed: false };
  of.confirm((leads) => (state.confirmed = leads));
  return state;
}

describe('a follower’s answer counts only for the process that sent it', () => {
  const asVoter = { incarnation: first, voter: true };
  const withoutDisk = { incarnation: second, voter: false };

  test('a late answer of the earlier process does not make the later one a voter', () => {
    const leader = contact(2);
    const asked = confirm(leader);
    leader.beginRound();
    leader.heard('b', { ...withoutDisk, round: 3 }, 10);
    leader.heard('b', { ...asVoter, round: 2 }, 11);
    expect(asked.confirmed).toBe(false);
    expect(leader.quorumHeardAt()).toBe(11);
    const later = confirm(leader);
    leader.beginRound();
    leader.heard('b', { ...withoutDisk, round: 4 }, 12);
    expect(later.confirmed).toBe(false);
    expect(leader.quorumHeardAt()).toBe(0);
  });

  test('a late answer of the earlier process does not inherit the rounds of the later one', () => {
    const leader = contact(0);
    const asked = confirm(leader);
    leader.beginRound();
    leader.beginRound();
    leader.heard('b', { ...withoutDisk, round: 2 }, 1);
    leader.heard('b', { ...asVoter, round: 0 }, 2);
    expect(asked.confirmed).toBe(false);
    leader.heard('b', { ...withoutDisk, round: 2 }, 3);
    expect(asked.confirmed).toBe(false);
    leader.heard('b', { ...asVoter, round: 1 }, 4);
    expect(asked.confirmed).toBe(true);
  });

  test('an append’s answer of another process does not count as contact with the known one', () => {
    const leader = contact(1);
    leader.heard('b', { ...asVoter, round: 1 }, 5);
    leader.heardOtherwise('b', { ...asVoter, incarnation: second }, 100);
    expect(leader.quorumHeardAt()).toBe(5);
    leader.heardOtherwise('b', asVoter, 101);
    expect(leader.quorumHeardAt()).toBe(101);
  });

  test('an append’s answer counts for a quorum from the first one as a voter on', () => {
    const leader = contact(1);
    leader.heard('b', { incarnation: first, voter: false, round: 1 }, 5);
    const heardAt = [false, true, false].map((voter, at) => {
      leader.heardOtherwise('b', { incarnation: first, voter }, 10 + at);
      return leader.quorumHeardAt();
    });
    expect(heardAt).toEqual([0, 11, 12]);
  });

  test('answers of one process may come in any order: it stays a voter, and its highest round counts', () => {
    const leader = contact(0);
    const asked = confirm(leader);
    leader.beginRound();
    leader.beginRound();
    leader.heard('b', { incarnation: first, voter: true, round: 2 }, 1);
    expect(asked.confirmed).toBe(true);
    leader.heard('b', { incarnation: first, voter: false, round: 1 }, 2);
    expect(leader.quorumHeardAt()).toBe(2);
  });
});

describe('a stall of the leader does not count as silence', () => {
  test('of the followers that it had heard', () => {
    const leader = contact(1);
    leader.heard('b', { incarnation: first, voter: true, round: 1 }, 100);
    leader.stalled(500, 700);
    expect(leader.quorumHeardAt()).toBe(600);
    expect(leader.heardAt('b')).toBe(600);
  });

  test('of the followers that it has not heard since it began to lead', () => {
    const leader = contact(1);
    leader.stalled(500, 700);
    expect(leader.quorumHeardAt()).toBe(500);
  });

  test('and never moves a contact into the future', () => {
    const leader = contact(1);
    leader.heard('b', { incarnation: first, voter: true, round: 1 }, 650);
    leader.stalled(500, 700);
    expect(leader.quorumHeardAt()).toBe(700);
    leader.stalled(500, 701);
    expect(leader.quorumHeardAt()).toBe(701);
  });
});

test('an answer to a round that was never begun is ignored', () => {
  const leader = contact(1);
  const asked = confirm(leader);
  leader.heard('b', { incarnation: first, voter: true, round: 9 }, 1);
  expect(asked.confirmed).toBe(false);
  expect(leader.heardAt('b')).toBeUndefined();
});

test('a new leader counts as having heard a quorum when it began', () => {
  const leader = new LeaderContact(votersOf(['b', 'c']), 1000);
  expect(leader.quorumHeardAt()).toBe(1000);
});

test('a confirmation counts no round that was in flight when it was requested (dissertation 6.4)', () => {
  const leader = contact(1);
  const asked = confirm(leader);
  leader.heard('b', { incarnation: first, voter: true, round: 1 }, 1);
  expect(asked.confirmed).toBe(false);
  leader.beginRound();
  leader.heard('b', { incarnation: first, voter: true, round: 2 }, 2);
  expect(asked.confirmed).toBe(true);
});

describe('a follower that asks for a confirmation', () => {
  const answer = { incarnation: first, voter: true, round: 1 };

  test('makes a quorum of three with the leader, without a round', () => {
    const done = jest.fn();
    expect(contact(0).confirm(done, 'b')).toBe(false);
    expect(done.mock.calls).toEqual([[true]]);
  });

  test('does not count if it is a learner', () => {
    const done = jest.fn();
    const leader = new LeaderContact({ quorum: 2, isVoter: (peer) => peer !== 'learner' }, 0);
    expect(leader.confirm(done, 'learner')).toBe(true);
    expect(done).not.toHaveBeenCalled();
  });

  test('counts once among five, and only for its own request', () => {
    const leader = new LeaderContact(votersOf(['b', 'c', 'd', 'e']), 0);
    const confirmed: string[] = [];
    leader.confirm(() => confirmed.push('own'));
    leader.confirm(() => confirmed.push('of b'), 'b');
    leader.confirm(() => confirmed.push('of c'), 'c');
    leader.beginRound();
    leader.heard('b', answer, 1);
    expect(confirmed).toEqual(['of c']);
    leader.heard('d', answer, 2);
    expect(confirmed).toEqual(['of c', 'own', 'of b']);
  });
});
