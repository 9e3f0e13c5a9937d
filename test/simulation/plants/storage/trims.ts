import type { Plant } from '../../simulator/Plant';
import { localLogOf, plantAroundReceive } from '../inside';

export const trimBeforeCommit: Plant = {
  name: 'trim-before-commit',
  story: 'A node forgets what a trim in its log says before that trim is committed, and may be cut.',
  onStart(mokka) {
    const trims = localLogOf(mokka)['trims'];
    const committedTo = trims.committedTo.bind(trims);
    trims.committedTo = () => committedTo(Infinity);
  },
};

export const floorDropsMore: Plant = {
  name: 'floor-drops-more',
  story: 'A member that hears of its leader’s floor begins there, though it holds what stands behind it.',
  onStart(mokka) {
    const log = localLogOf(mokka);
    const isSameAt = log.isSameAt.bind(log);
    plantAroundReceive(mokka, (_from, message, receive) => {
      const begins = message.type === 'append' && message.floorLogNumber !== null;
      log.isSameAt = (index, hash) =>
        !(begins && index === message.previousIndex && index > log.commitIndex) && isSameAt(index, hash);
      receive();
    });
  },
};

export const trimForgetsPushes: Plant = {
  name: 'trim-forgets-pushes',
  story:
    'A node forgets with its entries which pushes made them, so that a retry becomes another entry (Raft dissertation, 6.3).',
  onStart(mokka) {
    const log = localLogOf(mokka);
    const trim = log.trim.bind(log);
    log.trim = (searchedTo) => {
      const { index } = log.floor;
      trim(searchedTo);
      if (log.floor.index > index) log.pushes.restart(log.lastIndex + 1, log.floor.index + 1);
    };
  },
};

export const beginsWithoutReceipts: Plant = {
  name: 'begins-without-receipts',
  story: 'A member whose log begins at its leader’s floor does not learn which pushes are forgotten there.',
  scenario: 'retry-at-wiped-leader',
  onStart(mokka) {
    const log = localLogOf(mokka);
    const beginAt = log.beginAt.bind(log);
    log.beginAt = (floor, entries) => beginAt(floor, entries);
  },
};

export const receiptsWithGap: Plant = {
  name: 'receipts-with-gap',
  story: 'A store keeps its old receipts when it trims entries that are too old to need any.',
  onStore({ receipts }) {
    receipts['dropOutdated'] = () => undefined;
  },
};
