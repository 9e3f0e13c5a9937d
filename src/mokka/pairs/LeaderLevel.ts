import type { StoredFeature } from '../members/ClusterLevel';
import type { FeatureLevels } from '../members/FeatureLevels';
import type { CommittedPairs } from './CommittedPairs';
import type { LeaderPairs } from './LeaderPairs';

/**
 * A put waits at a new leader, and other pushes with it, if the leader has at most this many entries to
 * index: about a second of work. With more, the node where the put was made sends it again later.
 */
const PAIR_WAIT_ENTRIES_MAX = 262_144;

/**
 * On a leader, for one term: which features its pushes may use. A feature may be used once the leader has
 * indexed the pairs, and a quorum has saved the feature's level.
 */
export class LeaderLevel {
  /** The highest level that a quorum is known to have saved. */
  private saved = 0;
  private isRaising = false;
  private wanted: StoredFeature | null = null;

  constructor(
    private readonly features: Pick<FeatureLevels, 'obstacleTo' | 'isOpenToAll' | 'raise'>,
    private readonly pairs: Pick<LeaderPairs, 'isKnown'>,
    private readonly committed: Pick<CommittedPairs, 'unread'>,
  ) {}

  allows({ level }: StoredFeature): boolean {
    return this.saved >= level && this.pairs.isKnown;
  }

  isOpenToAll(feature: StoredFeature): boolean {
    return this.features.isOpenToAll(feature);
  }

  /** Whether a push waits for its feature, and will be taken in a moment. */
  get isPreparing(): boolean {
    const { wanted } = this;
    if (wanted === null || this.allows(wanted)) return false;
    return this.committed.unread <= PAIR_WAIT_ENTRIES_MAX && this.features.obstacleTo(wanted) === null;
  }

  /** A push waits for a feature. Raises the cluster's level, once the push can be checked. */
  prepare(feature: StoredFeature): void {
    this.wanted = feature;
    if (this.isRaising || !this.pairs.isKnown || this.features.obstacleTo(feature) !== null) return;
    this.isRaising = true;
    this.features.raise(feature, (isSaved) => {
      this.isRaising = false;
      if (isSaved) this.saved = Math.max(this.saved, feature.level);
    });
  }

  /** Called every few ms. A push that still waits then calls {@link prepare} again. */
  tick(): void {
    this.wanted = null;
  }
}
