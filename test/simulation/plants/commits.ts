import type { Plant } from '../simulator/Plant';
import { localLogOf, plantField, plantInContacts } from './inside';

export const confirmRoundInFlight: Plant = {
  name: 'confirm-round-under-way',
  story: 'A read is confirmed by a round that began before it was asked (Raft dissertation, 6.4).',
  scenario: 'round-under-way',
  onStart(mokka) {
    plantInContacts(mokka, (contact) => {
      const confirm = contact.confirm.bind(contact);
      contact.confirm = (done, asker) => {
        contact['lastRound']--;
        const wantsRound = confirm(done, asker);
        contact['lastRound']++;
        return wantsRound;
      };
    });
  },
};

export const remembersAllAtOnce: Plant = {
  name: 'remembers-all-at-once',
  story: 'A leader refuses pushes as too old that it has only not read back yet (Raft dissertation, 6.3).',
  scenario: 'retry-after-start',
  onStart(mokka) {
    const { readBack } = localLogOf(mokka);
    Object.defineProperty(readBack, 'remembersAll' satisfies keyof typeof readBack, { value: true });
  },
};

export const groupWaitsWithoutTimer: Plant = {
  name: 'group-waits-without-timer',
  story: 'A flush that waits for more pushes is made only after the next packet or tick.',
  scenario: 'user-does-not-come-back',
  onStart(mokka) {
    const group = mokka['groupCommit'];
    plantField(group, 'giveUp', group['giveUp'], () => undefined);
  },
};
