import type { MemberStatus, NodeInfo } from '../../api';
import type { AddCounts } from '../pushes/AddCounts';
import type { DurationCounts } from '../../collections/DurationCounts';

/** A node's present view. Fields that only the leader knows are null on a follower. */
export interface NodeSight {
  readonly info: NodeInfo;
  /** All members, in the order of their numbers. */
  readonly members: readonly MemberStatus[];
}

/** Values for monitoring. They are there at once, whatever the other members do. */
export interface NodeVitals extends NodeSight {
  /** The part of its allowed room that the store uses, 0 to 1. */
  readonly storeFill: number;
  /** How often the node had a new leader. The same leader in another term counts again. */
  readonly leaderChanges: number;
  readonly adds: AddCounts;
  /** Appends to the store, each until it was on disk. */
  readonly writes: DurationCounts;
  /** Callers of push that wait for their answers. */
  readonly pendingAdds: number;
  /** Readers that follow the log. */
  readonly followers: number;
}
