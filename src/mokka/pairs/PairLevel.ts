import { RequestError } from '../../errors';
import type { LogStore } from '../../storage/LogStore';
import { PAIRS, type ClusterLevel } from '../members/ClusterLevel';

export interface PairLevelParts {
  readonly self: string;
  readonly store: Pick<LogStore, 'pairs'>;
  readonly level: Pick<ClusterLevel, 'level' | 'use'>;
  readonly members: { readonly peers: readonly string[] };
  readonly joined: { numberOf(member: string): number };
  readonly reports: { keepsNoPairs(peer: string): boolean };
  /** The protocol version of the link to a member; null while there is none. */
  readonly protocolVersionOf: (peer: string) => number | null;
}

/** Decides whether the cluster can take its first put or delete. The node of that push asks, and so does the leader. */
export class PairLevel {
  constructor(private readonly parts: PairLevelParts) {}

  /** The error that names the running members that cannot keep pairs; null if there are none. */
  get obstacle(): RequestError | null {
    const { self, store, level, members, reports, protocolVersionOf } = this.parts;
    if (level.level >= PAIRS.level) return null;
    const linked = members.peers.filter((peer) => protocolVersionOf(peer) !== null);
    const outdated = linked.filter((peer) => (protocolVersionOf(peer) ?? 0) < PAIRS.protocolVersion);
    if (outdated.length > 0)
      return this.refusal(outdated, 'upgrade to release 0.5.0 or later (docs/upgrading.md)');
    const unfit = linked.filter((peer) => reports.keepsNoPairs(peer));
    if (store.pairs === undefined) unfit.push(self);
    if (unfit.length === 0) return null;
    return this.refusal(unfit, 'a program’s own LogStore needs pairs, level and setLevel (docs/library.md)');
  }

  /** On the leader: raises the level. Calls `done(true)` once a quorum has saved it. */
  raise(done: (isSaved: boolean) => void): void {
    this.parts.level.use(PAIRS, (refusal) => done(refusal === null));
  }

  private refusal(members: readonly string[], advice: string): RequestError {
    const names = members.map((member) => `node ${this.parts.joined.numberOf(member)}`).sort();
    return new RequestError(
      'CHANGE_REFUSED',
      `${names.join(' and ')} cannot keep pairs; nothing was stored: ${advice}`,
    );
  }
}
