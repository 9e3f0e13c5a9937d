import type { Plant } from '../../simulator/Plant';
import { localLogOf, plantInLeaders } from '../inside';

export const orderTakesPresentPair: Plant = {
  name: 'order-takes-present-pair',
  story: 'The order for a key also covers the put of its present pair.',
  scenario: 'erased-before-order',
  onStart(mokka) {
    plantInLeaders(mokka, (leader) => {
      const proposeOrder = leader.proposeOrder.bind(leader);
      leader.proposeOrder = (order) => proposeOrder({ ...order, keptLogs: [] });
    });
  },
};

export const erasedPutIsIgnored: Plant = {
  name: 'erased-put-is-ignored',
  story: 'An erased put counts as no write. The pair before it stays, in a file that is not rewritten yet.',
  scenario: 'erased-before-order',
  onStart(mokka) {
    mokka['replicatedLog'].pairs['applyErased'] = () => undefined;
  },
};

export const erasedPairIsMissed: Plant = {
  name: 'erased-pair-is-missed',
  story: 'A member gets an erased put before its order. A read that waits there finds no pair.',
  scenario: 'erased-before-order',
  onStart(mokka) {
    const { pairs } = mokka['replicatedLog'];
    Object.defineProperty(pairs, 'gaps' satisfies keyof typeof pairs, { get: () => 0, set: () => {} });
  },
};

export const checksumOfAnyHistory: Plant = {
  name: 'checksum-of-any-history',
  story: 'The checksum of the first erased entry of a file does not cover the hash before it.',
  needsErasures: true,
  onStore(store) {
    store['erasing']['entryBefore'] = () => null;
  },
};

export const cacheKeepsValues: Plant = {
  name: 'cache-keeps-values',
  story: 'A node that is done serves the erased values from its recent entries.',
  scenario: 'erased-before-order',
  onStart(mokka) {
    const log = localLogOf(mokka);
    log.erasedTo = (index) => void log.orders.done(index);
  },
};

export const journalKeepsValues: Plant = {
  name: 'journal-keeps-values',
  story: 'Only segments are rewritten. The old records of the journal keep the values.',
  scenario: 'copied-and-erased',
  onStore(store) {
    store['parts'].journal.beginWipe = () => undefined;
  },
};

export const copiesKeepValues: Plant = {
  name: 'copies-keep-values',
  story: 'A segment is passed if its index lacks the key, although a copy in it has the pair.',
  scenario: 'copied-and-erased',
  onStore(store) {
    const erasing = store['erasing'];
    const erase = erasing['erase'].bind(erasing);
    erasing['erase'] = (segment, search) => {
      search['copiesIn'] = () => [];
      return erase(segment, search);
    };
  },
};

export const floorKeepsJournal: Plant = {
  name: 'floor-keeps-journal',
  story: 'A member that continues from a floor keeps the old records of its journal.',
  scenario: 'floor-passes-order',
  onStore(store) {
    const { indexes } = store['erasing'];
    const beginAt = indexes.beginAt.bind(indexes);
    indexes.beginAt = () => beginAt(0);
  },
};

export const rewriteBeforeRecord: Plant = {
  name: 'rewrite-before-record',
  story: 'The open segment is replaced before the journal has passed it. The next start finds it truncated.',
  scenario: 'killed-after-rewrite',
  onStore(store) {
    const { journal } = store['parts'];
    const field = 'recordedFirst' satisfies keyof typeof journal;
    Object.defineProperty(journal, field, { get: () => Infinity, set: () => {} });
  },
};

export const trimDropsOrder: Plant = {
  name: 'trim-drops-order',
  story: 'A start forgets the orders below the floor. Their values stay in the file that the floor is in.',
  scenario: 'trim-passes-order',
  onStore(store) {
    store['erasing'].indexes.dropTo(store.floor.index);
  },
};
