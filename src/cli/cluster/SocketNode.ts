import { setTimeout as pause } from 'node:timers/promises';
import { RequestError } from '../../errors';
import { PAGE_LOGS_MAX, NODE_START_MS_MAX } from '../../limits';
import type {
  ClusterNode,
  Db,
  LogHistory,
  PushApi,
  MemberStatus,
  NodeInfo,
  PairPage,
  PairReader,
  Trimmed,
} from '../../api';
import type { LogEntry } from '../../entry/Entry';
import type { WatchedNode } from './ClusterWatch';
import { NodeClient, NodeUnreachableError } from '../local/NodeClient';
import { exactAddLine } from '../commands/addWords';
import { exactGetLine, exactHistoryLine } from '../commands/keyCommands';
import { exactPairLine } from '../commands/pairWords';
import type { CommandTransactions } from '../commands/Command';
import { exactTransactionLine } from '../commands/transactionWords';

/** Pause between two tries to connect to a node that is starting, ms. */
const CONNECT_AGAIN_MS = 50;

/** Errors for a node that does not answer, with advice. */
const NOT_RUNNING = 'the node of this prompt does not answer: start it, or switch nodes with use N';
const notStarted = (startMsMax: number): string =>
  `the node of this prompt has not started within ${startMsMax} ms: wait, or switch nodes with use N`;

/** The state of a node's process. */
export interface NodeLife {
  isRunning(): boolean;
  /**
   * Whether it accepts commands. A starting node may already listen, but answers nothing until its code is loaded.
   */
  isServing(): boolean;
}

/** A node in another process of this machine, reached through the socket in its data directory. */
export class SocketNode implements ClusterNode, WatchedNode {
  /**
   * Separate connections. On a single one, the answer to `info` would wait for earlier reads, and these for earlier
   * adds.
   */
  private readonly writes: Connection;
  private readonly reads: Connection;
  private readonly polls: Connection;

  /** While the node starts, commands wait for it, but at most `startMsMax`. */
  constructor(
    directory: string,
    private readonly life: NodeLife,
    startMsMax = NODE_START_MS_MAX,
  ) {
    this.writes = new Connection(directory, life, startMsMax);
    this.reads = new Connection(directory, life, startMsMax);
    this.polls = new Connection(directory, life, startMsMax);
  }

  isRunning(): boolean {
    return this.life.isRunning();
  }

  /** The node picks the nonce of each push. A given nonce is not sent. */
  readonly logApi: PushApi = {
    push: async (key, { value }, condition = {}) => {
      const { kv, ifIndex, identity, ttlMs } = condition;
      const line =
        kv === undefined
          ? exactAddLine({ key, value, condition })
          : exactPairLine(`kv ${kv}`, { key, value, ifIndex, identity, ttlMs });
      return (await this.writes.request(line, { writes: true })) as LogEntry;
    },
  };

  readonly pairs: PairReader = {
    get: (key) => this.read(exactPairLine('kv get', { key })),
    page: async ({ keyPrefix: key = '', ...rest } = {}) =>
      (await this.reads.request(exactPairLine('kv list', { key, ...rest }))) as PairPage,
  };

  readonly transactions: CommandTransactions = {
    transact: async (transaction, options) => {
      const line = exactTransactionLine(transaction, options);
      return ((await this.writes.request(line, { writes: true })) as { logs: LogEntry[] }).logs;
    },
    check: async (conditions) =>
      (await this.reads.request(exactTransactionLine({ ...conditions, logs: [] }))) as { index: number },
  };

  async trim(index: number): Promise<Trimmed> {
    return (await this.writes.request(`trim ${index} --yes`, { writes: true })) as Trimmed;
  }

  getDb(): Db {
    return {
      getEntry: () => ({
        get: (index) => this.read(`get_log ${index}`),
        latest: (key) => this.read(exactGetLine(key)),
        history: async (key, { limit = PAGE_LOGS_MAX, before = null } = {}) =>
          (await this.reads.request(exactHistoryLine({ key, count: limit, before }))) as LogHistory,
      }),
      getState: () => ({
        getInfo: async () => (await this.polls.request('info')) as NodeInfo,
        getStatus: async () =>
          ((await this.polls.request('status')) as { members: readonly MemberStatus[] }).members,
      }),
    };
  }

  /** As `getInfo`, but does not wait for a node that is starting. */
  async pollInfo(): Promise<NodeInfo> {
    return (await this.polls.request('info', { waits: false })) as NodeInfo;
  }

  close(): void {
    this.writes.close();
    this.reads.close();
    this.polls.close();
  }

  private async read<Found>(line: string): Promise<Found | null> {
    try {
      return (await this.reads.request(line)) as Found;
    } catch (thrown) {
      if (thrown instanceof RequestError && thrown.code === 'NOT_FOUND') return null;
      throw thrown;
    }
  }
}

/** One connection. It is opened when needed, and again after the node was lost. */
class Connection {
  private client: Promise<NodeClient> | null = null;

  constructor(
    private readonly directory: string,
    private readonly life: NodeLife,
    private readonly startMsMax: number,
  ) {}

  async request(line: string, { writes = false, waits = true } = {}): Promise<unknown> {
    try {
      return await (await this.connected(waits)).request(line);
    } catch (thrown) {
      if (!(thrown instanceof NodeUnreachableError)) throw thrown;
      if (writes && thrown.sent)
        throw new RequestError('UNKNOWN_OUTCOME', `${thrown.message}; it may be committed`, {
          cause: thrown,
        });
      const reason = !thrown.sent && this.life.isRunning() ? notStarted(this.startMsMax) : NOT_RUNNING;
      throw new RequestError('NODE_UNREACHABLE', reason, { cause: thrown });
    }
  }

  close(): void {
    void this.client?.then(
      (client) => client.close(),
      () => undefined,
    );
    this.client = null;
  }

  private async connect(): Promise<NodeClient> {
    if (this.life.isRunning() && !this.life.isServing())
      throw new NodeUnreachableError('it is starting', false);
    return NodeClient.connect(this.directory);
  }

  /**
   * Returns the connection, and reopens it if it was closed. While the node is starting, it retries until the start
   * should be complete.
   */
  private async connected(waits: boolean): Promise<NodeClient> {
    const deadlineAt = performance.now() + this.startMsMax;
    for (;;) {
      this.client ??= this.connect();
      const tried = this.client;
      try {
        const client = await tried;
        if (!client.closed) return client;
        if (this.client === tried) this.client = null;
      } catch (thrown) {
        if (this.client === tried) this.client = null;
        if (!waits || !this.life.isRunning() || performance.now() > deadlineAt) throw thrown;
        await pause(CONNECT_AGAIN_MS);
      }
    }
  }
}
