import type { PushId } from '../../entry/Entry';
import { UNANSWERED_PUSHES_MAX } from '../../limits/pushes';

/**
 * The ids of this node's pushes that ended while one of their tries had no answer. That try, or its answer, may still arrive. An
 * answer names its push and not the try. So if a caller repeats such a push, a refusal may be that of the other try.
 */
export class UnansweredPushes {
  private newer = new Set<string>();
  private older = new Set<string>();

  add(id: PushId): void {
    if (this.newer.size >= UNANSWERED_PUSHES_MAX) [this.older, this.newer] = [this.newer, new Set()];
    this.newer.add(nameOf(id));
  }

  has(id: PushId): boolean {
    const name = nameOf(id);
    return this.newer.has(name) || this.older.has(name);
  }
}

function nameOf({ session, nonce }: PushId): string {
  return `${session} ${nonce}`;
}
