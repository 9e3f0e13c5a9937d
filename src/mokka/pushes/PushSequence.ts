import { Deque } from '../../collections/Deque';
import type { PushOrder } from '../messages/shapes';

/** The fields of a PendingPush that its sequence uses. */
interface SequencedPush {
  readonly sequence: object | null;
  readonly position: number;
  readonly inFlight: boolean;
  readonly ended: boolean;
  readonly isCommitted: boolean;
  rank: number | null;
}

/**
 * Pushes of one caller that are stored in their order. A push is appended only if all earlier ones are in the
 * log before it. So the first failure ends the sequence.
 *
 * The leader keeps this rule for pushes that are in flight together: see SequencePositions. This class says
 * which pushes may be sent to the leader.
 *
 * A repeat of a push that still waits on this node joins that push, which belongs to another sequence, or to
 * none. The leader cannot know that push's position in this sequence. So the pushes after it wait until it is
 * committed.
 *
 * A push that is found in the log before it is sent does not count in the positions that the leader gets. So
 * new pushes between found ones can be sent together.
 */
export class PushSequence<Push extends SequencedPush> {
  /** The number of pushes from the first one on that are committed. Only this class sets it. */
  committed = 0;
  /** Whether a push has failed. No later one is accepted then. Only this class sets it. */
  hasFailed = false;
  /** The highest position of a push that was {@link PendingPush.sentInTime}; -1 if there is none. */
  lastSentInTime = -1;
  /** The pushes from position `committed` on. */
  private readonly pushes = new Deque<Push>();
  private nextRank = 0;

  /** @param id differs from that of every other sequence in the cluster */
  constructor(readonly id: number) {}

  /** The position of the next push: 0, 1, 2, … */
  get end(): number {
    return this.committed + this.pushes.length;
  }

  /** Adds a push at the {@link end}. */
  add(push: Push): void {
    this.pushes.push(push);
  }

  /** The push at a position, if it belongs to this sequence and waits. */
  at(position: number): Push | undefined {
    const push = this.pushes.at(position - this.committed);
    return push?.sequence === this && push.position === position && !push.ended ? push : undefined;
  }

  /**
   * The nearest push before or after a position, if it belongs to this sequence and waits. Pushes that were
   * found in the log without being sent are skipped.
   */
  beside(position: number, direction: 1 | -1): Push | undefined {
    for (let at = position + direction; at >= this.committed; at += direction) {
      const push = this.pushes.at(at - this.committed);
      if (push?.isCommitted !== true || push.rank !== null) return this.at(at);
    }
    return undefined;
  }

  /** A push is sent. All earlier ones were sent before, or are committed. */
  sent(push: Push): void {
    push.rank ??= this.nextRank++;
  }

  /** The order of a push that was sent, or is the next one to be sent. */
  orderOf({ rank }: Push): PushOrder {
    const { id, nextRank } = this;
    return { sequence: id, position: rank ?? nextRank, committed: this.pushes.at(0)?.rank ?? nextRank };
  }

  /** The pushes of this sequence that wait after a position. */
  after(position: number): Push[] {
    const later: Push[] = [];
    for (let at = position + 1; at < this.end; at++) {
      const push = this.at(at);
      if (push !== undefined) later.push(push);
    }
    return later;
  }

  /** Whether the push at a position may be sent now. */
  maySend(position: number): boolean {
    return position === this.committed || this.beside(position, -1)?.inFlight === true;
  }

  /** One of the pushes is committed. Returns the first push that is not. */
  advance(): Push | undefined {
    while (this.pushes.at(0)?.isCommitted === true) {
      this.pushes.shift();
      this.committed++;
    }
    return this.at(this.committed);
  }

  /** The push at a position has failed. Returns the later ones, which must fail too. */
  fail(position: number): Push[] {
    const later = this.after(position);
    this.hasFailed = true;
    while (this.end > position) this.pushes.pop();
    return later;
  }
}
