import { RequestError } from '../../shared/requestErrors';
import type { LogStore } from '../../storage/LogStore';
import { storeLevel, type ClusterLevel, type StoredFeature } from './ClusterLevel';

export interface FeatureLevelsParts {
  readonly self: string;
  readonly store: Pick<LogStore, 'pairs' | 'keepsRuns' | 'erasure'>;
  readonly level: Pick<ClusterLevel, 'level' | 'use'>;
  readonly members: { readonly peers: readonly string[] };
  readonly joined: { numberOf(member: string): number };
  readonly reports: { storeLevelOf(peer: string): number };
  /** The protocol version of the link to a member; null while there is none. */
  readonly protocolVersionOf: (peer: string) => number | null;
}

/**
 * Decides whether the cluster can take the first push that uses a feature. Both the node that received the
 * push and the leader check this.
 */
export class FeatureLevels {
  constructor(private readonly parts: FeatureLevelsParts) {}

  /**
   * The error that names the running members that cannot keep the entries of a feature; null if there are
   * none.
   */
  obstacleTo(feature: StoredFeature): RequestError | null {
    const { self, store, level, members, reports, protocolVersionOf } = this.parts;
    if (level.level >= feature.level) return null;
    const linked = members.peers.filter((peer) => protocolVersionOf(peer) !== null);
    const outdated = linked.filter((peer) => (protocolVersionOf(peer) ?? 0) < feature.protocolVersion);
    if (outdated.length > 0)
      return this.refusal(
        feature,
        outdated,
        `upgrade to release ${feature.release} or later (docs/upgrading.md)`,
      );
    const unfit = linked.filter((peer) => reports.storeLevelOf(peer) < feature.level);
    if (storeLevel(store) < feature.level) unfit.push(self);
    return unfit.length === 0 ? null : this.refusal(feature, unfit, feature.storeAdvice);
  }

  /** Whether the cluster has a feature's level, or all members are running and able to take it. */
  isOpenToAll(feature: StoredFeature): boolean {
    const { level, members, protocolVersionOf } = this.parts;
    if (level.level >= feature.level) return true;
    return (
      members.peers.every((peer) => protocolVersionOf(peer) !== null) && this.obstacleTo(feature) === null
    );
  }

  /** On the leader: raises the level. Calls `done(true)` once a quorum has saved it. */
  raise(feature: StoredFeature, done: (isSaved: boolean) => void): void {
    this.parts.level.use(feature, (refusal) => done(refusal === null));
  }

  private refusal({ name }: StoredFeature, members: readonly string[], advice: string): RequestError {
    const names = members.map((member) => `node ${this.parts.joined.numberOf(member)}`).sort();
    return new RequestError('CHANGE_REFUSED', {
      cause: `${names.join(' and ')} cannot keep ${name}`,
      outcome: 'nothing was stored',
      advice,
    });
  }
}
