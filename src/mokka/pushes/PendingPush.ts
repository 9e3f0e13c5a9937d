import { Deque } from '../../collections/Deque';
import { encodePayload, type LogEntry, type PushId } from '../../entry/Entry';
import type { PushOrder } from '../messages/pushes';
import type { Proposal } from '../replication/Replication';

/** Settles the promise of one call of `push`. */
export interface PushAnswers {
  readonly resolve: (entry: LogEntry) => void;
  readonly reject: (error: Error) => void;
  /** The sequence that the call belongs to, if any, and the call's position there. */
  readonly sequence: PushSequence | null;
  readonly position: number;
}

/** The arguments of a push, after they were checked. */
export interface PushContent {
  readonly id: PushId;
  readonly key: string;
  readonly value: string;
  /** Length of the payload, bytes. */
  readonly bytes: number;
  /** Whether the caller gave both session and nonce. Then the push may be a retry of an earlier call. */
  readonly named: boolean;
  /** Whether the caller's `since` is of another cluster. Then the push is searched for, and never sent. */
  readonly isForeign: boolean;
  /** See ForwardedPush. */
  readonly ifLast: number | null;
  /** See ForwardedPush. */
  readonly ifKeyLast: number | null;
  /** See PushOptions, ms; null if the caller gave none. */
  readonly deadline: number | null;
  /** Monotonic ms. */
  readonly acceptedAt: number;
}

/**
 * A push of this node's users that is not answered yet. On the leader it is also a proposal to the log.
 *
 * It is a single object with all fields, since a program may push hundreds of thousands at once.
 */
export class PendingPush implements Proposal {
  readonly id: PushId;
  readonly key: string;
  readonly value: string;
  readonly bytes: number;
  readonly named: boolean;
  readonly isForeign: boolean;
  readonly ifLast: number | null;
  readonly ifKeyLast: number | null;
  readonly deadline: number | null;
  readonly acceptedAt: number;
  readonly answers: PushAnswers[];
  /** Those of its first call. */
  readonly sequence: PushSequence | null;
  readonly position: number;
  /** How often the push was sent without a definite answer. */
  attempts = 0;
  /** Monotonic ms of the last try. */
  sentAt = 0;
  /** Whether an answer to the last try may still come. */
  underWay = false;
  /** Why it is not sent now: an earlier push of its sequence must go first, or the log is searched for it. */
  heldFor: 'sequence' | 'search' | null = null;
  /** Whether its callers have their answer. */
  ended = false;
  isCommitted = false;
  private encoded: Buffer | null = null;
  private wasSentInTime = false;

  constructor(
    content: PushContent,
    /** The push's number on this node: 1, 2, 3, … Pushes are sent in this order. */
    readonly place: number,
    /** When its deadline is checked, monotonic ms. It must not change while the push is in a list. */
    public dueAt: number,
    /** See ForwardedPush. If the push is not `named`, this is null until the first try. */
    public since: number | null,
    answer: PushAnswers,
  ) {
    this.id = content.id;
    this.key = content.key;
    this.value = content.value;
    this.bytes = content.bytes;
    this.named = content.named;
    this.isForeign = content.isForeign;
    this.ifLast = content.ifLast;
    this.ifKeyLast = content.ifKeyLast;
    this.deadline = content.deadline;
    this.acceptedAt = content.acceptedAt;
    this.answers = [answer];
    this.sequence = answer.sequence;
    this.position = answer.position;
  }

  /** Its place in its sequence; null if it has none. */
  get order(): PushOrder | null {
    const { sequence, position } = this;
    return sequence === null ? null : { sequence: sequence.id, position, committed: sequence.committed };
  }

  /** A try is sent whose `since` is recent enough for a leader to store it. */
  sentInTime(): void {
    this.wasSentInTime = true;
    const { sequence, position } = this;
    if (sequence !== null) sequence.lastSentInTime = Math.max(sequence.lastSentInTime, position);
  }

  /**
   * Whether a try may store this push, or a later one of its sequence. A leader that finds a too old push in its log goes on
   * with the sequence.
   */
  get mayStore(): boolean {
    return this.wasSentInTime || (this.sequence?.lastSentInTime ?? -1) > this.position;
  }

  /** Encoded when the push is first sent, since a program may push thousands in one step. */
  get payload(): Buffer {
    return (this.encoded ??= encodePayload(this.id, this.key, this.value, this.bytes));
  }
}

/**
 * Pushes of one caller that are stored in their order. A push is appended only if all earlier ones are in the log before
 * it. So the first failure ends the sequence.
 *
 * The leader keeps this rule for pushes that are under way together: see SequencePositions. This class says which pushes
 * may be sent to it.
 *
 * A repeat of a push that still waits on this node joins that push, which belongs to another sequence, or to none. The
 * leader cannot know its place in this one. So the pushes after it wait until it is committed.
 */
export class PushSequence {
  /** The number of pushes from the first one on that are committed. Only this class sets it, and the next field. */
  committed = 0;
  /** Whether a push has failed. No later one is accepted then. */
  hasFailed = false;
  /** The highest position of a push that was {@link PendingPush.sentInTime}; -1 if there is none. */
  lastSentInTime = -1;
  /** The pushes from position `committed` on. */
  private readonly pushes = new Deque<PendingPush>();

  /** @param id differs from that of every other sequence in the cluster */
  constructor(readonly id: number) {}

  /** The position of the next push: 0, 1, 2, … */
  get end(): number {
    return this.committed + this.pushes.length;
  }

  /** Adds a push at the {@link end}. */
  add(push: PendingPush): void {
    this.pushes.push(push);
  }

  /** The push at a position, if it belongs to this sequence and waits. */
  at(position: number): PendingPush | undefined {
    const push = this.pushes.at(position - this.committed);
    return push?.sequence === this && push.position === position && !push.ended ? push : undefined;
  }

  /** The pushes of this sequence that wait after a position. */
  after(position: number): PendingPush[] {
    const later: PendingPush[] = [];
    for (let at = position + 1; at < this.end; at++) {
      const push = this.at(at);
      if (push !== undefined) later.push(push);
    }
    return later;
  }

  /**
   * Whether the push at a position may be sent now.
   *
   * @param leaderKeepsOrder false for a leader of release 0.3.0 or earlier, which gets one push at a time
   */
  maySend(position: number, leaderKeepsOrder: boolean): boolean {
    return position === this.committed || (leaderKeepsOrder && this.at(position - 1)?.underWay === true);
  }

  /** One of the pushes is committed. Returns the first push that is not. */
  advance(): PendingPush | undefined {
    while (this.pushes.at(0)?.isCommitted === true) {
      this.pushes.shift();
      this.committed++;
    }
    return this.at(this.committed);
  }

  /** The push at a position has failed. Returns the later ones, which must fail too. */
  fail(position: number): PendingPush[] {
    const later = this.after(position);
    this.hasFailed = true;
    while (this.end > position) this.pushes.pop();
    return later;
  }
}
