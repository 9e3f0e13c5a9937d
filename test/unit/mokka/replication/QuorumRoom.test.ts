import { LOG_LIMITS } from '../../../../src/mokka/context';
import { Progress } from '../../../../src/mokka/replication/Progress';
import { QuorumRoom, spareOf, type Disk } from '../../../../src/mokka/replication/QuorumRoom';
import type { Room } from '../../../../src/storage/LogStore';
import { votersOf } from './votersOf';

/** A disk whose next trim must copy 100 bytes. */
function disk(room: Room, freeBytes: number, isFreeing = false): Disk {
  return { room, space: { freeBytes, keptBytes: 100, isFreeing } };
}

const AMPLE: Disk = { room: 'some', space: null };

/** A leader with its own disk, and two followers with theirs. null: that follower does not answer. */
function quorumRoom(own: Disk, ...disks: [Disk | null, Disk | null]) {
  const followers = disks.map((each, at) =>
    Object.assign(new Progress(`f${at}`, 0, LOG_LIMITS), each, {
      voter: true,
      state: each === null ? 'waiting' : 'replicating',
    }),
  );
  const byName = new Map(followers.map((each) => [each.peer, each]));
  return { room: new QuorumRoom(votersOf([...byName.keys()]), byName, own), followers };
}

test('a quorum has no space if the leader has none, whatever its followers have', () => {
  const hasSpace = (freeBytes: number) =>
    quorumRoom(disk('none', freeBytes), AMPLE, AMPLE).room.hasSpace((space) => spareOf(space) >= 0);
  expect([hasSpace(99), hasSpace(100)]).toEqual([false, true]);
});

test('a leader that lacks space only until its trimmed files are gone need not hand over', () => {
  const fullness = (isFreeing: boolean) =>
    quorumRoom(disk('none', 0, isFreeing), disk('none', 100), disk('none', 100)).room.fullness;
  expect([fullness(true), fullness(false)]).toEqual(['quorum', 'leader']);
});

test('pushes wait for short disks only while those have room, so that a refusal comes at once', () => {
  const allows = (room: Room) =>
    quorumRoom(AMPLE, disk(room, 100), disk(room, 100)).room.allowsInFlight(1, 0);
  expect([allows('full'), allows('none')]).toEqual([false, true]);
});

test('the space of a quorum is that of the members that answer', () => {
  expect(quorumRoom(AMPLE, disk('full', 130), null).room.least(spareOf)).toBe(30);
});

test('if no quorum answers, only the space of the leader is a limit', () => {
  expect(quorumRoom(disk('full', 150), null, null).room.least(spareOf)).toBe(50);
});

test('the space that a follower reported is forgotten when another process of it answers', () => {
  const progress = new Progress('f', 0, LOG_LIMITS);
  progress.metIncarnation('first', 0);
  progress.roomReported('none', disk('none', 0).space, 0);
  progress.metIncarnation('second', 0);
  expect(progress).toMatchObject(AMPLE);
});

test('pushes wait while the only follower with room lacks committed entries, unless its space is ample', () => {
  const allows = (lagging: Disk, commitIndex: number) =>
    quorumRoom(AMPLE, disk('full', 1_000_000), lagging).room.allowsInFlight(0, commitIndex);
  const short = disk('some', 1_000_000);
  expect([allows(short, 0), allows(short, 1), allows(AMPLE, 1)]).toEqual([true, false, true]);
});

test('the spare space of a follower that lacks committed entries allows no more in flight', () => {
  const { room, followers } = quorumRoom(AMPLE, disk('some', 100), disk('some', 1_000_000));
  Object.assign(followers[0] ?? {}, { matchIndex: 1 });
  expect([room.allowsInFlight(1, 0), room.allowsInFlight(1, 1)]).toEqual([true, false]);
});

test('while all disks are ample, a push is allowed without counting a quorum', () => {
  const { room } = quorumRoom(AMPLE, AMPLE, AMPLE);
  const isVoter = jest.spyOn(room['members'], 'isVoter');
  expect([room.allowsInFlight(1, 0), room.fullness, isVoter.mock.calls]).toEqual([true, null, []]);
});
