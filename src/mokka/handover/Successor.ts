import type { Election } from '../election/Election';
import type { ElectionTiming } from '../election/ElectionNode';
import { WRITES_IN_A_ROW, type WriteTimes } from '../election/WriteTimes';
import type { Clock } from '../replication/Clock';
import type { ReplicatedLog } from '../replication/ReplicatedLog';

/** A follower has this many election timeouts to become a candidate, beyond its writes. A busy machine needs several. */
const CANDIDACY_TIMEOUTS = 5;

export interface SuccessorParts {
  readonly log: Pick<ReplicatedLog, 'term' | 'upToDateVoters'>;
  readonly links: { linkState(publicKey: string): { readonly connected: boolean } };
  readonly election: Pick<Election, 'followerHeardAt'>;
  readonly timing: ElectionTiming;
  readonly writeTimes: WriteTimes;
  readonly clock: Clock;
}

/**
 * Chooses the follower that a leader hands over to, and keeps that choice for a while. The chosen one is silent while it writes
 * its vote. If the leader asked another one meanwhile, both would be candidates of one term, and split the votes.
 */
export class Successor {
  private chosen: { readonly publicKey: string; readonly term: number; readonly until: number } | null = null;

  constructor(private readonly parts: SuccessorParts) {}

  /** Returns the follower to ask; null while none can be asked. */
  choose(): string | null {
    const { log, links, election, timing, writeTimes, clock } = this.parts;
    const { chosen } = this;
    const isConnected = (peer: string): boolean => links.linkState(peer).connected;
    const able = log.upToDateVoters.filter(isConnected);
    if (chosen?.term === log.term && clock.now() < chosen.until && isConnected(chosen.publicKey))
      return able.includes(chosen.publicKey) ? chosen.publicKey : null;
    const [publicKey] = able.sort((a, b) => election.followerHeardAt(b) - election.followerHeardAt(a));
    if (publicKey === undefined) return null;
    const patience = CANDIDACY_TIMEOUTS * timing.electionTimeout + WRITES_IN_A_ROW * writeTimes.of(publicKey);
    this.chosen = { publicKey, term: log.term, until: clock.now() + patience };
    return publicKey;
  }
}
