import type { Plant } from '../simulator/Plant';
import { plantInContacts } from './inside';

export const wipedAskerCounts: Plant = {
  name: 'wiped-asker-counts',
  story: 'A follower that lost its disk confirms the leader of its own read.',
  scenario: 'wiped-asker',
  onStart(mokka) {
    const election = mokka['election'];
    const name: keyof typeof election = 'votesInTerm';
    Object.defineProperty(election, name, { get: () => election.ballot.term });
  },
};

export const learnerAskerCounts: Plant = {
  name: 'learner-asker-counts',
  story: 'A learner confirms the leader of its own read.',
  scenario: 'learner-asks',
  onStart(mokka) {
    plantInContacts(mokka, (contact) => {
      const isConfirmed = contact['isConfirmed'].bind(contact);
      contact['isConfirmed'] = (confirmation) =>
        isConfirmed(confirmation) || (confirmation.asker !== null && contact['voters'].quorum === 2);
    });
  },
};

export const askerCountsTwice: Plant = {
  name: 'asker-counts-twice',
  story: 'A follower confirms the leader of its own read by its request, and again by its answer to a round.',
  scenario: 'minority-reads',
  onStart(mokka) {
    plantInContacts(mokka, (contact) => {
      contact['isConfirmed'] = ({ round, asker }) =>
        contact['votersAt'](round).length + Number(asker !== null) >= contact['voters'].quorum - 1;
    });
  },
};

export const askerCountsForOthers: Plant = {
  name: 'asker-counts-for-others',
  story: 'A follower’s request also confirms reads that began after it was sent.',
  scenario: 'late-request',
  onStart(mokka) {
    plantInContacts(mokka, (contact) => {
      const confirm = contact.confirm.bind(contact);
      contact.confirm = (done, asker) => {
        const peer = asker ?? '';
        const known = contact['peers'].get(peer);
        if (known !== undefined)
          contact.heard(peer, { ...known, round: contact['lastRound'] }, known.heardAt);
        return confirm(done, asker);
      };
    });
  },
};

export const roundAnsweredInLaterTerm: Plant = {
  name: 'round-answered-in-later-term',
  story: 'A follower answers the round of a leader that it has helped to replace.',
  scenario: 'old-leader-asks',
  onStart(mokka) {
    const [outbox, incarnation] = [mokka['outbox'], mokka['incarnation']];
    mokka['election'].answerRound = (from, { term, round }) =>
      outbox.send(from, { type: 'inTerm', term, round, incarnation, voter: true });
  },
};

export const onlyLastQuorumAsked: Plant = {
  name: 'only-last-quorum-asked',
  story: 'A read waits for the next heartbeat if a follower of the last quorum does not answer.',
  scenario: 'asked-follower-fails',
  onStart(mokka) {
    const election = mokka['election'];
    const tick = election.tick.bind(election);
    election.tick = (now) => {
      const leadership = election['leadership'];
      if (leadership !== null) leadership['awaitedAtLastTick'] = null;
      tick(now);
    };
  },
};

export const sleepsWhileReadWaits: Plant = {
  name: 'sleeps-while-read-waits',
  story: 'An idle leader does not wake for a read, and so asks the other followers too late.',
  scenario: 'asked-follower-fails',
  onStart(mokka) {
    Object.assign(mokka['election']['parts'], { wakeTicks: () => undefined });
  },
};
