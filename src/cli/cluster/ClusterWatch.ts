import { CATCH_UP_SHOWN_ENTRIES } from '../../limits/process';
import type { NodeInfo } from '../../api';

/**
 * How often, in ms, `npm start` in a terminal polls its nodes' states: soon for a person, and next to no work
 * for the nodes.
 */
export const STATUS_POLL_MS = 250;

/**
 * `npm start` shows a node as silent when it has not answered a status poll for this time, ms. Longer than a
 * slow sync.
 */
export const STATUS_SILENT_MS = 1500;

/** A follower with this share of the logs is not shown as catching up. */
const KEEPS_UP_SHARE = 0.95;

export interface WatchedNode {
  isRunning(): boolean;
  /** Resolves with the node's current info. Rejects when the node cannot be reached. */
  pollInfo(): Promise<NodeInfo>;
}

/**
 * A node's state in the status line. `silent`: the process runs and has answered before, but does not answer
 * now. A follower that lacks many logs is catching up, with the share that it has.
 */
export type WatchedState = NodeInfo['state'] | 'starting' | 'stopped' | 'silent' | `catching up ${number} %`;

/** The state of a cluster for the status line. */
export interface ClusterState {
  /** The state of each node, by its INDEX. */
  readonly nodes: readonly WatchedState[];
  /** The highest term that a node has reported; 0 before the first report. */
  readonly term: number;
  /** The highest committed index that a node has reported. */
  readonly logs: number;
}

interface LastStatus {
  readonly node: WatchedNode;
  /** The node's last answer; null while it does not answer. */
  info: NodeInfo | null;
  /** Whether the node's current process has ever answered. */
  answered: boolean;
  /** When the unanswered request was sent (performance.now); null: there is none. */
  sentAt: number | null;
}

/**
 * Polls the nodes of a cluster for their states. Each is polled separately, so a node that does not answer
 * delays no other.
 */
export class ClusterWatch {
  private readonly statuses: LastStatus[];
  private readonly timer: NodeJS.Timeout;
  private term = 0;
  private logs = 0;

  /** Polls each node every STATUS_POLL_MS. `onPoll` is called after each request to a node. */
  constructor(nodes: readonly WatchedNode[], onPoll: (state: ClusterState) => void) {
    this.statuses = nodes.map((node) => ({ node, info: null, answered: false, sentAt: null }));
    const pollAll = (): void => {
      for (const status of this.statuses) void this.poll(status).then(() => onPoll(this.state));
    };
    this.timer = setInterval(pollAll, STATUS_POLL_MS).unref();
  }

  get state(): ClusterState {
    const nodes = this.statuses.map((status) => describe(status, this.logs));
    return { nodes, term: this.term, logs: this.logs };
  }

  /** The last info of a node; null when it does not answer now. */
  infoOf(index: number): NodeInfo | null {
    return this.statuses[index]?.info ?? null;
  }

  stop(): void {
    clearInterval(this.timer);
  }

  private async poll(status: LastStatus): Promise<void> {
    if (!status.node.isRunning()) Object.assign(status, { info: null, answered: false });
    else if (status.sentAt === null) await this.requestInfo(status);
    else if (performance.now() - status.sentAt > STATUS_SILENT_MS) status.info = null;
  }

  private async requestInfo(status: LastStatus): Promise<void> {
    status.sentAt = performance.now();
    try {
      status.info = await status.node.pollInfo();
      status.answered = true;
      this.term = Math.max(this.term, status.info.currentTerm);
      this.logs = Math.max(this.logs, status.info.committedIndex);
    } catch {
      status.info = null;
    }
    status.sentAt = null;
  }
}

function describe({ node, info, answered }: LastStatus, logs: number): WatchedState {
  if (!node.isRunning()) return 'stopped';
  if (info?.state === 'follower' && isFarBehind(info.committedIndex, logs))
    return `catching up ${Math.floor((100 * info.committedIndex) / logs)} %`;
  if (info !== null) return info.state;
  return answered ? 'silent' : 'starting';
}

/**
 * Whether a follower is shown as catching up. A small lag does not count: the nodes are not polled at the
 * same moment, so under load even a follower that keeps up seems to lack some logs.
 */
function isFarBehind(index: number, logs: number): boolean {
  return logs - index > CATCH_UP_SHOWN_ENTRIES && index < logs * KEEPS_UP_SHARE;
}
