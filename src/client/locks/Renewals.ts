import { contentOf, noAnswer } from '../answers/answers';
import { isRenewed } from '../answers/answerShapes';
import { RequestError } from '../../shared/requestErrors';
import { Fault } from '../clientErrors';
import { CLIENT_LOCK_RENEW_SHARE, CLIENT_LOCK_RETRY_SHARE } from '../clientLimits';
import { pauseAfter } from '../nodes/Deadline';
import { postOf, type NodeRequests } from '../nodes/NodeRequests';
import { RENEWED_PAIRS_MAX } from '../../shared/limits';
import type { HttpRequest } from '../transports/HttpRequest';
import type { HeldLock } from './HeldLock';
import { Moment } from './Moment';

/**
 * Characters of the keys in one renewal. With their escapes they stay below the 1 MiB that proxies allow by
 * default.
 */
const CLIENT_RENEWAL_KEYS_LENGTH_MAX = 128 * 1024;

/**
 * After this many renewals of a lock without an answer, the next uses a new connection. On a slow link, one
 * overdue answer is usual, and must not close the idle connections each time.
 */
const CLIENT_RENEWALS_UNANSWERED_MAX = 2;

/** A lock, and its next renewal. */
interface Plan {
  readonly lock: HeldLock;
  /** When the next renewal is due, monotonic ms. */
  dueAt: number;
  /** The node that got the lock's last renewal; null once a renewal is confirmed. */
  waitsFor: string | null;
  /** How many renewals of the lock were sent since one was last answered. */
  unanswered: number;
}

/**
 * Renews the locks of one client, in shared requests. These do not count towards the client's limit
 * `underWay`, and wait for no other call.
 *
 * A renewal is safe to repeat, and a node lets it wait until there is a leader. So nodes are not probed
 * first, which would cost a lock with a short TTL too much time. If the answer to a renewal is overdue, the
 * next renewal goes to the next node. The earlier one stays open, and each answer counts.
 */
export class Renewals {
  private readonly plans = new Map<HeldLock, Plan>();
  private readonly open = new Set<HttpRequest>();
  /** The node for the next renewal. */
  private node = '';
  private faults = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private timerAt = Infinity;

  constructor(private readonly requests: NodeRequests) {}

  add(lock: HeldLock): void {
    if (this.plans.size === 0) this.node = this.requests.endpoints.current;
    const plan = { lock, dueAt: 0, waitsFor: null, unanswered: 0 };
    this.plans.set(lock, plan);
    this.schedule(plan, nextRenewalOf(lock));
  }

  remove(lock: HeldLock): void {
    this.plans.delete(lock);
    if (this.plans.size > 0) return;
    this.stopTimer();
    for (const request of this.open) request.close();
  }

  private schedule(plan: Plan, dueAt: number): void {
    plan.dueAt = dueAt;
    if (dueAt >= this.timerAt || !this.plans.has(plan.lock)) return;
    this.stopTimer();
    this.timerAt = dueAt;
    this.timer = setTimeout(() => this.sendDue(), Math.max(0, Math.ceil(dueAt - performance.now())));
  }

  private stopTimer(): void {
    clearTimeout(this.timer);
    this.timerAt = Infinity;
  }

  private sendDue(): void {
    // A timer may fire a little early.
    const now = Math.max(performance.now(), this.timerAt);
    this.stopTimer();
    for (const lock of this.plans.keys()) lock.check();
    const plans = [...this.plans.values()];
    const isAnyDue = plans.some(({ dueAt }) => dueAt <= now);
    const due: Plan[] = [];
    for (const plan of plans) {
      const retryMs = CLIENT_LOCK_RETRY_SHARE * plan.lock.ttlMs;
      // Locks that are due soon join in, and so share their requests from now on.
      const isDue = plan.dueAt <= (isAnyDue && plan.waitsFor === null ? now + retryMs : now);
      if (isDue) due.push(plan);
      this.schedule(plan, isDue ? now + retryMs : plan.dueAt);
    }
    if (due.some(({ waitsFor }) => waitsFor === this.node)) this.leave(this.node);
    if (due.some(({ unanswered }) => unanswered >= CLIENT_RENEWALS_UNANSWERED_MAX))
      this.requests.endpoints.reconnect();
    for (const batch of batchesOf(due)) void this.send(batch, this.node);
  }

  private leave(node: string): void {
    if (node === this.node) this.node = this.requests.endpoints.after(node);
  }

  private async send(batch: readonly Plan[], node: string): Promise<void> {
    const { requests } = this;
    const locks = batch.map(({ lock }) => lock);
    const pairs = locks.map(({ key, index }) => ({ key, index }));
    const content = postOf('/v1/renew', { pairs, identity: locks[0]?.identity });
    // A response that comes after the TTL is of no use. The timeout also limits the number of open requests.
    const ms = Math.min(requests.idle, Math.max(...locks.map(({ ttlMs }) => ttlMs)));
    const request = requests.newRequest(undefined, node);
    const sent = new Moment();
    for (const plan of batch) {
      plan.waitsFor = node;
      plan.unanswered++;
    }
    this.open.add(request);
    try {
      const answer = await requests.answerTo(request, content, () => ms);
      for (const plan of batch) plan.unanswered = 0;
      const { results } = contentOf(answer, isRenewed);
      if (results.length !== batch.length) throw noAnswer(answer);
      this.faults = 0;
      for (const [at, plan] of batch.entries())
        if (results[at] !== 'renewed') plan.lock.changed();
        else if (sent.at >= plan.lock.confirmed.at) this.confirm(plan, node, sent);
    } catch (thrown) {
      // A later renewal may have been confirmed meanwhile.
      const unconfirmed = batch.filter(({ lock }) => lock.end === null && sent.at >= lock.confirmed.at);
      if (unconfirmed.length > 0) this.failed(unconfirmed, node, thrown);
    } finally {
      this.open.delete(request);
    }
  }

  private confirm(plan: Plan, node: string, sent: Moment): void {
    this.node = node;
    plan.waitsFor = null;
    plan.lock.renewed(sent);
    this.schedule(plan, nextRenewalOf(plan.lock));
  }

  /** Handles a failed renewal. Renewals continue even after a refusal, since another node may accept them. */
  private failed(plans: readonly Plan[], node: string, thrown: unknown): void {
    this.leave(node);
    const refusal = thrown instanceof RequestError ? thrown : undefined;
    const fault = thrown instanceof Fault ? thrown : null;
    const retryAt = fault?.retryAfterMs === 0 ? performance.now() + pauseAfter(this.faults++) : Infinity;
    for (const plan of plans) {
      const { lock } = plan;
      lock.failure = refusal ?? fault?.error ?? null;
      if (refusal?.code === 'POSITION_FOREIGN') lock.changed();
      else if (refusal !== undefined) lock.onRenewal(refusal);
      else if (plan.waitsFor === node) this.schedule(plan, Math.min(plan.dueAt, retryAt));
    }
  }
}

function nextRenewalOf({ confirmed, ttlMs }: HeldLock): number {
  return performance.now() - confirmed.ageMs + CLIENT_LOCK_RENEW_SHARE * ttlMs;
}

/** Splits renewals into batches. Each fits into one request, and has the locks of one cluster. */
function* batchesOf(plans: readonly Plan[]): Generator<Plan[]> {
  let batch: Plan[] = [];
  let length = 0;
  for (const plan of plans) {
    const { key, identity } = plan.lock;
    const isFull = batch.length === RENEWED_PAIRS_MAX || length + key.length > CLIENT_RENEWAL_KEYS_LENGTH_MAX;
    if (isFull || identity !== (batch[0] ?? plan).lock.identity) {
      yield batch;
      batch = [];
      length = 0;
    }
    batch.push(plan);
    length += key.length;
  }
  if (batch.length > 0) yield batch;
}
