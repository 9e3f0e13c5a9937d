import { SPARE_PER_UNCOMMITTED } from '../../limits/trims';
import { hasQuorum, quorumValue, type Voters } from '../members/Members';
import type { Room, Space } from '../../storage/LogStore';
import type { Progress } from './Progress';

/** The state of a member's disk, as the leader knows it. */
export interface Disk {
  readonly room: Room;
  /**
   * The disk's free bytes, and those that its next trim needs. null if the member reports none: it has ample
   * space.
   */
  readonly space: Space | null;
}

/**
 * How fit a disk is for leading, worst first: it has no space for the next trim, it can only trim, or it
 * takes logs of users.
 */
const Rank = { Stuck: 0, Trims: 1, TakesLogs: 2 } as const;

/**
 * On a leader: which entries the disks of a quorum have room for (docs/storage.md, Room). The leader's own
 * disk must be in that quorum, because the leader commits only entries that its own store has taken. A
 * follower counts only while it answers appends.
 */
export class QuorumRoom {
  constructor(
    private readonly members: Voters,
    private readonly followers: ReadonlyMap<string, Progress>,
    private readonly own: Disk,
  ) {}

  /**
   * Whether full disks keep this leader from taking logs of users:
   * - null: the leader has room, and either a quorum has room too, or too few members answer to know.
   * - `leader`: the leader's disk is full, and another member should lead. That is so if a quorum of
   *   followers has room, or too few members answer to know. It is also so if a quorum of followers has the
   *   space for the next trim, and the leader does not.
   * - `quorum`: a quorum answers, but no quorum has room, and another leader would not help.
   */
  get fullness(): 'leader' | 'quorum' | null {
    const isFull = this.own.room !== 'some';
    if (!isFull && this.areFollowersAmple) return null;
    if (this.hasQuorum(takesLogs, !isFull) || !this.hasQuorum(() => true)) return isFull ? 'leader' : null;
    const isStuck = rankOf(this.own) === Rank.Stuck;
    return isStuck && this.hasQuorum((disk) => rankOf(disk) > Rank.Stuck, false) ? 'leader' : 'quorum';
  }

  /**
   * Whether the leader and the followers whose room is not `none` make a quorum. The leader's own room is not
   * checked.
   */
  get hasQuorumWithRoom(): boolean {
    return this.hasQuorum(({ room }) => room !== 'none');
  }

  /** Whether a quorum may have room once its disks have removed their trimmed files. */
  get expectsRoom(): boolean {
    const mayGetRoom = (disk: Disk): boolean => takesLogs(disk) || disk.space?.isFreeing === true;
    return this.hasQuorum(mayGetRoom, mayGetRoom(this.own));
  }

  /** Returns the followers whose disks have the best {@link Rank} among the given ones. */
  fittest(followers: readonly Progress[]): Progress[] {
    const best = Math.max(...followers.map(rankOf));
    return followers.filter((follower) => rankOf(follower) === best);
  }

  /**
   * Whether the leader may take another push while `bytes` are uncommitted.
   *
   * A follower's reported space does not include the entries in flight, which it must store before the next
   * trim. So those entries may take only a fraction of the space that the trim does not need.
   *
   * If a follower is short of space and still lacks committed entries, its report is out of date. If a quorum
   * has room only by such a report, pushes wait for the next report. Otherwise they would use up the reserve
   * of the follower that commits them.
   */
  allowsInFlight(bytes: number, commitIndex: number): boolean {
    if (this.areFollowersAmple) return true;
    const isCurrent = ({ space, matchIndex }: Progress): boolean =>
      space === null || matchIndex >= commitIndex;
    if (!this.hasQuorum((each) => takesLogs(each) && isCurrent(each)) && this.hasQuorum(takesLogs))
      return false;
    const hasSpare = ({ space }: Disk): boolean =>
      space === null || SPARE_PER_UNCOMMITTED * bytes < spareOf(space);
    return (
      bytes === 0 || this.hasQuorum((each) => hasSpare(each) && isCurrent(each)) || !this.hasQuorumWithRoom
    );
  }

  /**
   * Whether the space on the leader's disk, and on those of a quorum, meets a condition. A disk that sends no
   * report of its space passes, unless its room is `none`.
   */
  hasSpace(holds: (space: Space) => boolean): boolean {
    const isMet = ({ room, space }: Disk): boolean => (space === null ? room !== 'none' : holds(space));
    return isMet(this.own) && this.hasQuorum(isMet);
  }

  /**
   * Applies `valueOf` to the space of each disk, and returns the lowest result in the best quorum that
   * includes the leader.
   *
   * A disk that sends no report of its space sets no limit. A follower that does not answer does not count
   * towards the quorum. If no quorum answers, the result is the leader's own value.
   */
  least(valueOf: (space: Space) => number): number {
    const of = ({ space }: Disk): number => (space === null ? Infinity : valueOf(space));
    const own = of(this.own);
    if (!this.hasQuorum(() => true)) return own;
    const ofFollower = (each: Progress): number => (each.state === 'replicating' ? of(each) : -Infinity);
    return Math.min(own, quorumValue(this.members, this.followers, ofFollower, own));
  }

  /** Whether no follower reports a lack of space. A push then needs no count of quorums. */
  private get areFollowersAmple(): boolean {
    for (const { room, space } of this.followers.values())
      if (room !== 'some' || space !== null) return false;
    return true;
  }

  private hasQuorum(holds: (follower: Progress) => boolean, holdsForLeader = true): boolean {
    const { members, followers } = this;
    return hasQuorum(
      members,
      followers,
      (each) => each.state === 'replicating' && holds(each),
      holdsForLeader,
    );
  }
}

/** The free bytes that the next trim does not need. Negative if the trim needs more than are free. */
export function spareOf({ freeBytes, keptBytes }: Space): number {
  return freeBytes - keptBytes;
}

function takesLogs({ room }: Disk): boolean {
  return room === 'some';
}

function rankOf({ room, space }: Disk): number {
  if (room === 'some') return Rank.TakesLogs;
  return (space === null ? room === 'full' : space.isFreeing || spareOf(space) >= 0)
    ? Rank.Trims
    : Rank.Stuck;
}
