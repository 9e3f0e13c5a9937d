import type { ServedNode, StoredLogs, NodeInfo } from '../../api';

/**
 * Streams with fast keep-alives are ended when no quorum has confirmed the node's log for this many ticks of
 * KEEP_ALIVE_MS_MIN, if the node also reports a problem. Most elections take less time.
 */
export const UNCONFIRMED_TICKS_MIN = 2;

/**
 * Ticks without a quorum's confirmation after which streams with fast keep-alives are ended, if the node
 * reports no problem. The cluster may only be slow, so this allows four syncs of 500 ms.
 */
export const UNCONFIRMED_TICKS_MAX = 8;

/**
 * Keeps checking that this node gets all committed logs. It counts ticks instead of reading a clock, so that
 * time in which the node was blocked does not count.
 */
export class QuorumWatch {
  private isChecking = false;
  /** Ticks since a quorum last confirmed that this node has all committed logs. */
  private unconfirmedTicks = 0;
  /** Whether the node has reported a problem, or no leader, since a quorum last confirmed its log. */
  private knowsCause = false;

  constructor(private readonly node: Pick<ServedNode, 'storedLogs' | 'getDb'>) {}

  /** Counts a tick, and begins the next check. Returns whether the node may go on serving readers. */
  tick(): boolean {
    const ticksMax = this.knowsCause ? UNCONFIRMED_TICKS_MIN : UNCONFIRMED_TICKS_MAX;
    if (this.unconfirmedTicks > 0) void this.findCause();
    const isServing = this.unconfirmedTicks++ < ticksMax;
    void this.check();
    return isServing;
  }

  async check(): Promise<void> {
    if (this.isChecking) return;
    this.isChecking = true;
    if (await isConfirmed(this.node.storedLogs)) {
      this.unconfirmedTicks = 0;
      this.knowsCause = false;
    }
    this.isChecking = false;
  }

  private async findCause(): Promise<void> {
    const info = await infoOrNull(this.node);
    this.knowsCause = this.unconfirmedTicks > 0 && (info?.problem !== null || info.leader === null);
  }
}

/**
 * Whether a quorum confirms that this node has all committed logs. It reads an index that no log has, because
 * a quorum must confirm each miss.
 */
export function isConfirmed(logs: Pick<StoredLogs, 'get'>): Promise<boolean> {
  return logs.get(Number.MAX_SAFE_INTEGER).then(
    () => true,
    () => false,
  );
}

/** The node's `info`; null if the call fails, as when the node has stopped. */
export function infoOrNull(node: Pick<ServedNode, 'getDb'>): Promise<NodeInfo | null> {
  const state = node.getDb().getState();
  return state.getInfo().catch(() => null);
}
