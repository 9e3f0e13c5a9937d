import { SEQUENCES_MAX } from '../../limits/pushes';
import type { PushOrder } from '../messages/pushes';

/**
 * On a leader, for one term: how many pushes of each PushSequence are in its log. A leader's log only grows in its term. So
 * a push whose predecessors are counted here is appended after them. Any other push is dropped, and its node sends it again.
 *
 * A sequence that was not used for long is forgotten. It goes on when its node knows the earlier pushes to be committed.
 */
export class SequencePositions {
  private newer = new Map<number, number>();
  private older = new Map<number, number>();

  /** Whether all earlier pushes of its sequence are in the log. */
  allows({ sequence, position, committed }: PushOrder): boolean {
    return position <= committed || position <= this.countOf(sequence);
  }

  /** A push that {@link allows} accepted is in the log. */
  appended({ sequence, position }: PushOrder): void {
    if (position < this.countOf(sequence)) return;
    if (this.newer.size >= SEQUENCES_MAX) [this.older, this.newer] = [this.newer, new Map<number, number>()];
    this.newer.set(sequence, position + 1);
  }

  /** This node no longer leads, or leads in another term. */
  clear(): void {
    this.newer.clear();
    this.older.clear();
  }

  private countOf(sequence: number): number {
    return this.newer.get(sequence) ?? this.older.get(sequence) ?? 0;
  }
}
