import type { ClusterNode } from '../../api';
import { CATCH_UP_SHOWN_ENTRIES } from '../../limits/process';
import { describeProgress } from '../../system/ProgressLine';

/** Time between two checks, ms. */
const POLL_MS = 1000;

/** Describes the progress of a node that is getting missing entries from its leader. */
export class CatchUp {
  private begun: { readonly at: number; readonly held: number } | null = null;

  /**
   * The progress in words; '' when the node lacks only few entries.
   *
   * @param behind the number of entries that the node lacks; null if unknown, as without a leader
   */
  describe(held: number, behind: number | null, now: number): string {
    if (behind === null || behind < CATCH_UP_SHOWN_ENTRIES) {
      this.begun = null;
      return '';
    }
    this.begun ??= { at: now, held };
    const { at, held: from } = this.begun;
    const progress = { done: held, from, total: held + behind, unit: 'entries', elapsed: now - at };
    return `catching up: ${describeProgress(progress)}`;
  }
}

/**
 * Polls a node, and calls `show` with its progress while it lacks many entries, otherwise with ''. The
 * returned function ends the polling.
 */
export function watchCatchUp(node: ClusterNode, show: (line: string) => void): () => void {
  const catchUp = new CatchUp();
  let polling = false;
  const poll = async (): Promise<void> => {
    if (polling) return;
    polling = true;
    try {
      const state = node.getDb().getState();
      const [info, members] = await Promise.all([state.getInfo(), state.getStatus()]);
      const behind = members.find((member) => member.node === info.node)?.behind ?? null;
      show(catchUp.describe(info.index, behind, performance.now()));
    } catch {
      show('');
    }
    polling = false;
  };
  const timer = setInterval(() => void poll(), POLL_MS).unref();
  return () => clearInterval(timer);
}
