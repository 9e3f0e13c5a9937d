import { SPARE_PER_UNCOMMITTED } from '../../limits/trims';
import { hasQuorum, quorumValue, type Voters } from '../members/Members';
import type { Room, Space } from '../../storage/LogStore';
import type { Progress } from './Progress';

/** What a leader knows of a member's disk. */
export interface Disk {
  readonly room: Room;
  /** null: it has not reported any. It has ample space then, or runs release 0.5.0 or earlier. */
  readonly space: Space | null;
}

/** How fit a disk is for leading. */
const Rank = { Stuck: 0, Trims: 1, TakesLogs: 2 } as const;

/**
 * On a leader: which entries the disks of a quorum have room for (docs/storage.md, Room). The leader's own disk is always among
 * them, because it commits only entries that its own store has taken.
 */
export class QuorumRoom {
  constructor(
    private readonly members: Voters,
    private readonly followers: ReadonlyMap<string, Progress>,
    private readonly own: Disk,
  ) {}

  /**
   * Whether too few disks have room for more logs of users:
   * - `quorum`: a quorum answers, but no quorum has room.
   * - `leader`: another member should lead. Either the leader's disk has no room, and as far as is known a quorum of others has.
   *   Or a quorum of others has the space for the next trim, and the leader has not.
   * - null: there is room, or too few members answer to know.
   */
  get fullness(): 'leader' | 'quorum' | null {
    const isFull = this.own.room !== 'some';
    if (this.hasQuorum(takesLogs, !isFull) || !this.hasQuorum(() => true)) return isFull ? 'leader' : null;
    const isStuck = rankOf(this.own) === Rank.Stuck;
    return isStuck && this.hasQuorum((disk) => rankOf(disk) > Rank.Stuck, false) ? 'leader' : 'quorum';
  }

  /** Whether there is a quorum without the followers that report room `none`. */
  get hasQuorumWithRoom(): boolean {
    return this.hasQuorum(({ room }) => room !== 'none');
  }

  /** Those of these followers whose disks are the fittest for leading. */
  fittest(followers: readonly Progress[]): Progress[] {
    const best = Math.max(...followers.map(rankOf));
    return followers.filter((follower) => rankOf(follower) === best);
  }

  /**
   * Whether users may add to this many uncommitted bytes. A follower's report lags behind the entries in flight, and it must store
   * them before the next trim. So they may take only a part of the space that the trim does not need.
   *
   * The report of a short disk that still lacks committed entries is out of date. If a quorum has room only by such a report,
   * users wait for the next one. Otherwise their logs would use up the reserve of the follower that commits them.
   */
  allowsInFlight(bytes: number, commitIndex: number): boolean {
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

  /** Whether the space of a quorum is known, and meets a condition. */
  hasSpace(holds: (space: Space) => boolean): boolean {
    const isMet = ({ room, space }: Disk): boolean => (space === null ? room !== 'none' : holds(space));
    return isMet(this.own) && this.hasQuorum(isMet);
  }

  /** The highest value that the disks of a quorum reach. A disk whose space is not known, or that does not answer, sets no limit. */
  least(valueOf: (space: Space) => number): number {
    const of = ({ space }: Disk): number => (space === null ? Infinity : valueOf(space));
    const own = of(this.own);
    if (!this.hasQuorum(() => true)) return own;
    const ofFollower = (each: Progress): number => (each.state === 'replicating' ? of(each) : -Infinity);
    return Math.min(own, quorumValue(this.members, this.followers, ofFollower, own));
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

/** The bytes that the next trim does not need. Negative if it needs more than there are. */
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
