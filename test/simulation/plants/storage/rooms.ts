import type { Plant } from '../../simulator/Plant';
import { localLogOf, plantAroundReceive, plantInLeaders } from '../inside';

export const roomUnasked: Plant = {
  name: 'room-unasked',
  story: 'A follower puts its leader’s entries on a disk whose last room is gone.',
  onStart(mokka) {
    const log = localLogOf(mokka);
    const replaceFrom = log.replaceFrom.bind(log);
    const replicatedLog = mokka['replicatedLog'];
    plantAroundReceive(mokka, (from, message, receive) => {
      receive();
      if (message.type !== 'append' || log.room !== 'none' || replicatedLog.leader !== from) return;
      const [first] = message.entries;
      if (first?.index === log.lastIndex + 1) replaceFrom(message.entries, log.commitIndex);
    });
  },
};

export const neededForGood: Plant = {
  name: 'needed-for-good',
  story: 'A follower without room that was to store what a trim needs takes all logs from then on.',
  scenario: 'full-after-needed',
  onStart(mokka) {
    const log = mokka['replicatedLog']['following'];
    const mayStore = log['mayStore'].bind(log);
    log['mayStore'] = (entries) => log['neededIndex'] > 0 || mayStore(entries);
  },
};

export const storedThoughFull: Plant = {
  name: 'stored-though-full',
  story: 'A leader refuses a push since no quorum has room, and has made an entry of it.',
  onStart(mokka) {
    plantInLeaders(mokka, (replication) => {
      const log = localLogOf(mokka);
      const propose = replication.propose.bind(replication);
      replication.propose = (push, pusher) => {
        const result = propose(push, pusher);
        if (result === 'STORE_FULL') log.stage(replication.term, 1, push);
        return result;
      };
    });
  },
};

export const fullRefusesTrim: Plant = {
  name: 'full-refuses-trim',
  story: 'A leader whose disk has no room for logs refuses the trim that would bring it back.',
  onStart(mokka) {
    const log = localLogOf(mokka);
    const stageTrim = log.stageTrim.bind(log);
    log.stageTrim = (term, createdAt, floorIndex) =>
      log.room === 'some' ? stageTrim(term, createdAt, floorIndex) : null;
  },
};

export const deletesTakeRoomOfCopies: Plant = {
  name: 'deletes-take-room-of-copies',
  story: 'A full store takes deletes until its disk has no room, although the next trim must copy pairs.',
  scenario: 'gets-out-of-full-disks',
  onStore(store) {
    const room = store['storeRoom'];
    const of = room.of.bind(room);
    room.of = (bytes) => (of(bytes) === 'none' && bytes < room['usersEnd'] ? 'full' : of(bytes));
  },
};

export const noDeletesWithoutRoom: Plant = {
  name: 'no-deletes-without-room',
  story: 'A leader without room refuses even the deletes that would let the next trim fit.',
  scenario: 'other-files-fill-disks',
  onStore: () => undefined,
  onStart(mokka) {
    plantInLeaders(mokka, (leader) => {
      leader.checks['takesDelete'] = () => localLogOf(mokka).room !== 'none' && leader.room.hasQuorumWithRoom;
    });
  },
};

export const copiesIgnoreSpace: Plant = {
  name: 'copies-ignore-space',
  story: 'A leader makes copies for which the disks of a quorum have no space.',
  scenario: 'other-files-fill-disks',
  onStore: () => undefined,
  onStart(mokka) {
    plantInLeaders(mokka, ({ room }) => (room.least = () => Infinity));
  },
};

export const copiesNeedWholeFile: Plant = {
  name: 'copies-need-whole-file',
  story: 'A leader makes no copy, however small, unless there is space for a whole file.',
  scenario: 'one-small-pair',
  onStore(store) {
    const { SEGMENT_BYTES } = store['limits'];
    const room = store['storeRoom'];
    const spaceOf = room.spaceOf.bind(room);
    room.spaceOf = (bytes) => spaceOf(bytes + SEGMENT_BYTES);
  },
};

export const failedTrimBeginsAgain: Plant = {
  name: 'failed-trim-begins-again',
  story: 'A leader reports that a trim has failed, and goes on with it as soon as there is space.',
  scenario: 'other-files-fill-disks',
  onStore: () => undefined,
  onStart(mokka) {
    plantInLeaders(mokka, ({ copies }) => {
      const failureOf = copies.failureOf.bind(copies);
      copies.failureOf = (floorIndex) => {
        copies.trimTo(floorIndex);
        return failureOf(floorIndex);
      };
    });
  },
};
