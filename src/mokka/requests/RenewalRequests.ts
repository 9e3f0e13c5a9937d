import type { Renewal, RenewalApi, RenewalResult } from '../../api';
import { keyBytes } from '../../entry/payload';
import { RequestError } from '../../shared/requestErrors';
import { RENEWED_PAIRS_MAX } from '../../shared/limits';
import { READ_CONFIRM_RETRY_MS } from '../../limits/reads';
import type { NodeContext } from '../context';
import type { Asker, Election } from '../election/Election';
import { EXPIRY } from '../members/ClusterLevel';
import type { FeatureLevels } from '../members/FeatureLevels';
import type { MessageOf } from '../messages/LogMessage';
import { isEntryNumber, type RenewedPair } from '../messages/shapes';
import { wrongArgument } from '../pushes/checkPush';
import type { Gate } from '../pushes/NewPushes';
import { requireIdentity } from '../pushes/pushErrors';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import { firstRequestId } from '../messages/firstRequestId';

/**
 * Pairs whose renewals wait at one node. That is some seconds of retries by thousands of lock holders, while
 * there is no leader.
 */
const RENEWED_PAIRS_WAITING_MAX = 65_536;

export interface RenewalRequestsParts extends NodeContext {
  readonly log: Pick<ReplicatedLog, 'term' | 'agreedLeader' | 'leading' | 'localLog'>;
  readonly election: Pick<Election, 'confirmLeadership' | 'votesInTerm'>;
  readonly gate: Pick<Gate, 'refusal'>;
  readonly features: Pick<FeatureLevels, 'obstacleTo'>;
}

interface WaitingRenewal {
  readonly pairs: readonly RenewedPair[];
  readonly deadlineAt: number;
  readonly resolve: (results: RenewalResult[]) => void;
  readonly reject: (error: RequestError) => void;
  /** The time and term of the last try; null if none was sent, or it has failed. */
  sent: { readonly at: number; readonly term: number } | null;
}

/**
 * Renewals that users of this node request. The leader restarts the pairs' expiry timers, and answers when a
 * quorum has confirmed that it leads. So every later leader starts its timers after the request. Each call
 * has a message and a confirmation of its own.
 */
export class RenewalRequests implements RenewalApi {
  private readonly waiting = new Map<number, WaitingRenewal>();
  private waitingPairs = 0;
  private lastId = firstRequestId();

  constructor(private readonly parts: RenewalRequestsParts) {}

  renew(renewal: Renewal): Promise<RenewalResult[]> {
    const { clock, limits, flushes } = this.parts;
    return new Promise((resolve, reject) => {
      const pairs = this.admit(renewal);
      const deadlineAt = clock.now() + limits.READ_DEADLINE_MS;
      const waiting = { pairs, deadlineAt, resolve, reject, sent: null };
      this.waiting.set(++this.lastId, waiting);
      this.waitingPairs += weightOf(pairs);
      this.send(this.lastId, waiting, clock.now());
      // The flush wakes the ticks of an idle node.
      flushes.schedule();
    });
  }

  /**
   * Handles a renewal that a follower has forwarded to this node, or a leader's response to a renewal of this
   * node.
   */
  receive(from: string, message: MessageOf<'renew' | 'renewed'>): void {
    const { outbox } = this.parts;
    const { id } = message;
    if (message.type === 'renewed') this.answered(id, message.results);
    else {
      const asker = { peer: from, votesInTerm: message.votesInTerm };
      this.restartTimers(
        message.pairs,
        (results) => outbox.send(from, { type: 'renewed', id, results }),
        asker,
      );
    }
  }

  /** Called every few ms: ends overdue renewals, and repeats those that may be lost. */
  tick(now: number): void {
    let overdue: RequestError | undefined;
    for (const [id, waiting] of this.waiting) {
      const { sent, deadlineAt } = waiting;
      if (now >= deadlineAt) this.take(id)?.reject((overdue ??= noLeader()));
      else if (sent?.term !== this.parts.log.term || now - sent.at >= READ_CONFIRM_RETRY_MS)
        this.send(id, waiting, now);
    }
  }

  get idle(): boolean {
    return this.waiting.size === 0;
  }

  /** Rejects all waiting renewals, because the node stops. */
  close(): void {
    const stopped = new RequestError('NODE_UNREACHABLE', 'this node has stopped: renew at another node');
    for (const id of this.waiting.keys()) this.take(id)?.reject(stopped);
  }

  /** @throws RequestError */
  private admit({ pairs, identity }: Renewal): RenewedPair[] {
    const { gate, features, log } = this.parts;
    if (pairs.length > RENEWED_PAIRS_MAX)
      throw new RequestError(
        'TOO_LARGE',
        `the renewal has ${pairs.length} pairs, and at most ${RENEWED_PAIRS_MAX} are allowed; none was renewed: split it`,
      );
    const renewed = pairs.map(({ key, index }) => {
      if (!isEntryNumber(index)) throw wrongArgument('a renewal needs the index of each pair', index);
      return { key: keyBytes(key), logNumber: index };
    });
    const refusal = gate.refusal() ?? features.obstacleTo(EXPIRY);
    if (refusal !== null) throw refusal;
    if (identity !== undefined) requireIdentity(identity, log.localLog.identity);
    if (this.waitingPairs + weightOf(pairs) > RENEWED_PAIRS_WAITING_MAX)
      throw new RequestError(
        'BUSY',
        'too many renewals are waiting for the leader: try again, or at another node',
      );
    return renewed;
  }

  private send(id: number, waiting: WaitingRenewal, now: number): void {
    const { log, outbox, election } = this.parts;
    const { agreedLeader, leading, term } = log;
    const { pairs } = waiting;
    if (leading === null && agreedLeader === null) return;
    waiting.sent = { at: now, term };
    if (agreedLeader === null) this.restartTimers(pairs, (results) => this.answered(id, results));
    else outbox.send(agreedLeader, { type: 'renew', id, votesInTerm: election.votesInTerm, pairs });
  }

  /**
   * On the leader: restarts the pairs' timers, and calls `done` once a quorum has confirmed that it leads.
   * Calls `done(null)` if this node does not lead, or does not know the pairs yet.
   */
  private restartTimers(
    pairs: readonly RenewedPair[],
    done: (results: RenewalResult[] | null) => void,
    asker?: Asker,
  ): void {
    const { log, election } = this.parts;
    const results = log.leading?.expiry.renew(pairs) ?? null;
    if (results === null) done(null);
    else election.confirmLeadership((leads) => done(leads ? results : null), asker);
  }

  private answered(id: number, results: RenewalResult[] | null): void {
    const waiting = this.waiting.get(id);
    if (waiting === undefined) return;
    if (results?.length === waiting.pairs.length) this.take(id)?.resolve(results);
    else waiting.sent = null;
  }

  private take(id: number): WaitingRenewal | undefined {
    const waiting = this.waiting.get(id);
    this.waiting.delete(id);
    if (waiting !== undefined) this.waitingPairs -= weightOf(waiting.pairs);
    return waiting;
  }
}

/**
 * How much a renewal counts towards RENEWED_PAIRS_WAITING_MAX. It is at least 1, because a renewal without
 * pairs takes memory too.
 */
function weightOf({ length }: readonly unknown[]): number {
  return Math.max(1, length);
}

function noLeader(): RequestError {
  return new RequestError(
    'NO_LEADER',
    'no leader could confirm the renewal in time, so do not rely on the pairs: try again',
  );
}
