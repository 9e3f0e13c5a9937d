import { SortedList } from '../../collections/SortedList';
import { FORWARD_BYTES_MAX } from '../../limits/pushes';
import { UNCOMMITTED_BYTES_MAX } from '../../limits/log';
import type { ForwardInOrderMessage, ForwardMessage, ForwardedPush } from '../messages/shapes';
import { encodeCondition } from '../messages/pushCondition';
import type { LogLimits } from '../context';
import type { PendingPush } from './PendingPushes';

/**
 * The pushes of this node's users on their way to the leader. Until it ends, each push waits to be sent, is
 * held back, or is in flight: sent, and not answered yet. On the leader, a push counts as sent when it is
 * proposed to the log. Pushes are sent in the order in which they were made, even if they are sent again.
 */
export class OutgoingPushes {
  private readonly unsent = new SortedList<PendingPush>(serialOf);
  private readonly unanswered = new SortedList<PendingPush>(serialOf);
  private bytesInFlight = 0;

  constructor(private readonly limits: LogLimits) {}

  /** The number of pushes that wait to be sent. */
  get length(): number {
    return this.unsent.length;
  }

  /** On the leader: whether a push waits to be proposed, and the limits of pushes in flight allow it. */
  get hasProposable(): boolean {
    return (
      this.unsent.length > 0 &&
      this.unanswered.length < this.limits.FORWARDS_IN_FLIGHT_MAX &&
      this.bytesInFlight < UNCOMMITTED_BYTES_MAX
    );
  }

  /** On the leader: the next push for its log, if there is one. */
  nextProposal(): PendingPush | undefined {
    return this.hasProposable ? this.next() : undefined;
  }

  add(push: PendingPush): void {
    this.unsent.add(push);
  }

  /**
   * Marks a push as sent to the leader. Before its first try a push is in no log, however long it has waited.
   * So it gets its `since` only now: `commitIndex`, the cluster's commitIndex as far as this node knows.
   */
  sent(push: PendingPush, now: number, commitIndex: number): void {
    if (!push.named) push.since ??= commitIndex;
    // A leader appends a push at most REMEMBERED_PUSHES_MAX + 1 entries after its `since`. If all of those
    // are committed already, this try can never be stored.
    if (push.since === null || commitIndex <= push.since + this.limits.REMEMBERED_PUSHES_MAX)
      push.sentInTime();
    this.unsent.delete(push);
    push.attempts++;
    push.sentAt = now;
    push.inFlight = true;
    this.unanswered.add(push);
    this.bytesInFlight += push.bytes;
    push.sequence?.sent(push);
    this.release(push.sequence?.beside(push.position, 1), 'sequence');
  }

  /** Holds a push back until {@link release}. A try that is in flight counts as lost. */
  hold(push: PendingPush, reason: 'sequence' | 'search'): void {
    this.end(push);
    push.heldFor = reason;
  }

  /** Queues a push for sending again, if it is held back for this reason. */
  release(push: PendingPush | undefined, reason: 'sequence' | 'search'): void {
    if (push?.heldFor !== reason) return;
    push.heldFor = null;
    this.unsent.add(push);
  }

  /** If a push is in flight, it is to be sent again. */
  sendAgain(push: PendingPush): void {
    if (!push.inFlight) return;
    this.endTry(push);
    this.unsent.add(push);
  }

  /** Like {@link sendAgain}, and also for the later pushes of its sequence, which the leader has dropped. */
  sendAgainFrom(push: PendingPush): void {
    this.sendAgain(push);
    for (const later of push.sequence?.after(push.position) ?? []) this.sendAgain(later);
  }

  /** All pushes in flight are to be sent again. */
  sendAllAgain(): void {
    for (const push of this.inFlight) this.sendAgain(push);
  }

  /** A push was answered or rejected. */
  end(push: PendingPush): void {
    if (push.inFlight) this.endTry(push);
    else if (push.heldFor === null) this.unsent.delete(push);
  }

  /** Returns the pushes in flight, in a new array. */
  get inFlight(): PendingPush[] {
    return this.unanswered.list();
  }

  /** Whether {@link nextForwarded} has something to send. */
  get hasForwardable(): boolean {
    return (
      this.unsent.length > 0 &&
      this.bytesInFlight < this.limits.FORWARD_BYTES_IN_FLIGHT_MAX &&
      this.unanswered.length < this.limits.FORWARDS_IN_FLIGHT_MAX
    );
  }

  /**
   * Returns the next message to the leader, and marks its pushes as sent. Returns null if none waits or the
   * limits of pushes in flight are reached.
   */
  nextForwarded(now: number, commitIndex: number): ForwardMessage | ForwardInOrderMessage | null {
    const head = this.hasForwardable ? this.next() : undefined;
    if (head === undefined) return null;
    const first = head.order;
    const pushes: ForwardedPush[] = [];
    let bytes = 0;
    const capacity = this.limits.FORWARDS_IN_FLIGHT_MAX - this.unanswered.length;
    const countMax = Math.min(this.limits.FORWARD_PUSHES_MAX, capacity);
    while (pushes.length < countMax) {
      const push = this.next();
      if (push === undefined || push.sequence !== head.sequence) break;
      if (first !== null && push.order?.position !== first.position + pushes.length) break;
      bytes += push.bytes;
      if (bytes > FORWARD_BYTES_MAX && pushes.length > 0) break;
      this.sent(push, now, commitIndex);
      const { serial, since, payload, transaction } = push;
      const { ifLast, ifKeyLast } = encodeCondition(push.condition);
      pushes.push({ serial, since, ifLast, ifKeyLast, payload, transaction });
    }
    return first === null ? { type: 'forward', pushes } : { type: 'forwardInOrder', first, pushes };
  }

  /** The first push that may be sent now. Those before it are held back. */
  private next(): PendingPush | undefined {
    for (;;) {
      const push = this.unsent.first;
      if (push?.sequence?.maySend(push.position) !== false) return push;
      this.hold(push, 'sequence');
    }
  }

  /** The push was answered, or its last try counts as lost. */
  private endTry(push: PendingPush): void {
    push.inFlight = push.isDeferred = false;
    this.unanswered.delete(push);
    this.bytesInFlight -= push.bytes;
  }
}

function serialOf({ serial }: PendingPush): number {
  return serial;
}
