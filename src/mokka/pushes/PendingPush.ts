import { encodePayload, type LogEntry, type PushId } from '../../entry/Entry';
import type { Proposal } from '../replication/Replication';

/** Settles the promise of one call of `push`. */
export interface PushAnswers {
  readonly resolve: (entry: LogEntry) => void;
  readonly reject: (error: Error) => void;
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
  readonly ifLast: number | null;
  readonly ifKeyLast: number | null;
  readonly deadline: number | null;
  readonly acceptedAt: number;
  readonly answers: PushAnswers[];
  /** How often the push was sent without a definite answer. */
  attempts = 0;
  /** Monotonic ms of the last try. */
  sentAt = 0;
  /** Whether an answer to the last try may still come. */
  underWay = false;
  /** Whether its callers have their answer. */
  ended = false;
  private encoded: Buffer | null = null;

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
    this.ifLast = content.ifLast;
    this.ifKeyLast = content.ifKeyLast;
    this.deadline = content.deadline;
    this.acceptedAt = content.acceptedAt;
    this.answers = [answer];
  }

  /** Encoded when the push is first sent, since a program may push thousands in one step. */
  get payload(): Buffer {
    return (this.encoded ??= encodePayload(this.id, this.key, this.value, this.bytes));
  }
}
