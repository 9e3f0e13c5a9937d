import type { ErasureApi, ErasureRequest } from '../../api';
import { WaitList } from '../../collections/WaitList';
import type { ErasureOrder } from '../../entry/order';
import { ERASURES_WAITING_MAX } from '../../limits/erasure';
import type { Erased } from '../../shared/contract';
import { ERASURE_WAIT_MS } from '../../shared/limits';
import { RequestError } from '../../shared/requestErrors';
import type { NodeContext } from '../context';
import { ERASURE } from '../members/ClusterLevel';
import type { FeatureLevels } from '../members/FeatureLevels';
import type { MessageOf } from '../messages/LogMessage';
import type { Gate } from '../pushes/NewPushes';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { PairReads } from '../requests/PairReads';
import type { ErasureReports } from './ErasureReports';
import { checkedKeys, newOrder } from './newOrder';
import { isReserved } from '../../shared/consumers/records';

/** An order is sent again after this many ms. A leader drops the first one while it raises the level. */
const SEND_AGAIN_MS = 100;

export interface ErasureRequestsParts extends NodeContext {
  readonly log: ReplicatedLog;
  readonly gate: Pick<Gate, 'refusal'>;
  readonly features: Pick<FeatureLevels, 'obstacleTo'>;
  readonly pairs: Pick<PairReads, 'whenComplete'>;
  readonly reports: Pick<ErasureReports, 'notDone'>;
}

interface WaitingErasure {
  readonly order: ErasureOrder;
  /** When the request fails if its order is not committed, monotonic ms. */
  readonly deadlineAt: number;
  /** When it is answered even if members still work. */
  readonly answerAt: number;
  readonly resolve: (erased: Erased) => void;
  readonly reject: (error: RequestError) => void;
  sentAt: number;
  /** The log's last committed order when this one was last looked for. */
  lookedAt: number;
  /** The index of the committed order; null until this node has it. */
  index: number | null;
}

/**
 * Erasures that users of this node request. This node makes the order, and the leader appends it. A second
 * equal order erases nothing more, so each is sent until it is committed here.
 */
export class ErasureRequests implements ErasureApi {
  /** An erasure of the records of consumers waits for this. It comes from outside: see `src/consumers`. */
  beforeRecords: (() => Promise<void>) | null = null;
  private readonly waiting = new WaitList<WaitingErasure>();

  constructor(private readonly parts: ErasureRequestsParts) {}

  async erase(request: ErasureRequest): Promise<Erased> {
    const { log, pairs, clock, limits, flushes } = this.parts;
    const keys = checkedKeys(request);
    const answerAt = clock.now() + ERASURE_WAIT_MS;
    this.admit();
    if (isReserved(keys.bytes.toString())) await this.beforeRecords?.();
    const order = await pairs.whenComplete(() =>
      newOrder(keys, log.pairs.index, log.localLog.logNumberAt(log.pairs.indexedTo), request.to),
    );
    if (order.to === 0) return { to: 0, notDone: [] };
    this.admit();
    return new Promise((resolve, reject) => {
      const deadlineAt = clock.now() + limits.READ_DEADLINE_MS;
      const unsent = { sentAt: -Infinity, lookedAt: 0, index: null };
      const waiting = { order, deadlineAt, answerAt, resolve, reject, ...unsent };
      this.waiting.add(waiting);
      this.advance(waiting, clock.now());
      flushes.schedule();
    });
  }

  /** On a leader: appends an order, unless its sender will see an equal one. */
  receive({ order, after }: Omit<MessageOf<'erase'>, 'type'>): void {
    const { leading, takesPushes, localLog } = this.parts.log;
    if (!takesPushes || order.to > localLog.lastLogNumber) return;
    if (localLog.orders.indexesOf(order).every((index) => index <= after)) leading?.proposeOrder(order);
  }

  /** Called every few ms. */
  tick(now: number): void {
    if (this.idle) return;
    for (const waiting of this.waiting) this.advance(waiting, now);
    for (const waiting of this.waiting.take((each) => this.hasEnded(each, now))) this.end(waiting);
  }

  get idle(): boolean {
    return this.waiting.length === 0;
  }

  /** Ends all requests, because the node stops. */
  close(): void {
    for (const waiting of this.waiting.takeAll()) this.end(waiting);
  }

  /** @throws RequestError */
  private admit(): void {
    const refusal = this.parts.gate.refusal() ?? this.parts.features.obstacleTo(ERASURE);
    if (refusal !== null) throw refusal;
    if (this.waiting.length >= ERASURES_WAITING_MAX)
      throw new RequestError('BUSY', `${ERASURES_WAITING_MAX} erasures are waiting: try again later`);
  }

  /** Looks for the order among the committed ones, and sends it if it is not there. */
  private advance(waiting: WaitingErasure, now: number): void {
    const { log, outbox } = this.parts;
    const { agreedLeader, takesPushes, localLog } = log;
    const { orders, commitIndex: after } = localLog;
    const { order } = waiting;
    if (waiting.index === null && waiting.lookedAt < orders.lastCommitted)
      waiting.index = orders.indexesOf(order).find((index) => index <= after) ?? null;
    waiting.lookedAt = orders.lastCommitted;
    if (waiting.index !== null || now - waiting.sentAt < SEND_AGAIN_MS) return;
    if (takesPushes) this.receive({ order, after });
    else if (agreedLeader !== null && outbox.supports(agreedLeader, 'erase'))
      outbox.send(agreedLeader, { type: 'erase', order, after });
    else return;
    waiting.sentAt = now;
  }

  private hasEnded({ index, deadlineAt, answerAt }: WaitingErasure, now: number): boolean {
    if (index === null) return now >= deadlineAt;
    return now >= answerAt || this.parts.reports.notDone(index).every(({ state }) => state !== 'working');
  }

  private end({ order, index, sentAt, resolve, reject }: WaitingErasure): void {
    if (index !== null) resolve({ to: order.to, notDone: this.parts.reports.notDone(index) });
    else reject(sentAt === -Infinity ? neverSent() : notSeen());
  }
}

function neverSent(): RequestError {
  return new RequestError('NO_LEADER', {
    cause: 'no leader could take the erasure',
    outcome: 'nothing was erased',
    advice: 'try again',
  });
}

function notSeen(): RequestError {
  return new RequestError(
    'UNKNOWN_OUTCOME',
    'the erasure was not confirmed in time, but may still happen: it is safe to try again',
  );
}
