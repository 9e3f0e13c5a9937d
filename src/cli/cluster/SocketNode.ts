import { setTimeout as pause } from 'node:timers/promises';
import { badArgument, RequestError } from '../../shared/requestErrors';
import type { NodeInfo } from '../../api';
import type { WatchedNode } from './ClusterWatch';
import { NodeClient, NodeUnreachableError } from '../local/NodeClient';
import type { Effect } from '../../prompt/commands/Command';

/**
 * How long, in ms, a command typed in `npm start` waits for its node to start. A start takes one second, and
 * twenty on a very busy machine.
 */
const NODE_START_MS_MAX = 60_000;

/** The pause in ms between two tries to connect to a node that is starting. */
const CONNECT_AGAIN_MS = 50;

/** Errors for a node that does not answer, with advice. */
const NOT_RUNNING = 'the node of this prompt does not answer: start it, or switch nodes with use N';
const notStarted = (startMsMax: number): string =>
  `the node of this prompt has not started within ${startMsMax} ms: wait, or switch nodes with use N`;

/** The state of a node's process. */
export interface NodeLife {
  isRunning(): boolean;
  /**
   * Whether the node accepts commands. A starting node may already listen, but answers nothing until its code
   * is loaded.
   */
  isServing(): boolean;
}

/** A node in another process of this machine, reached through the socket in its data directory. */
export class SocketNode implements WatchedNode {
  /**
   * Separate connections. On a single one, the answer to `info` would wait for earlier reads, and these for
   * earlier adds.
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

  /**
   * Sends the line of a command with this effect, and resolves with its result.
   *
   * @throws RequestError the node's error; NODE_UNREACHABLE; UNKNOWN_OUTCOME if a write or a trim gets no
   * answer; BAD_ARGUMENT for a line with LF, which the node would run as two commands.
   */
  async send(line: string, effect: Effect): Promise<unknown> {
    if (line.includes('\n')) throw badArgument('a command must be one line');
    // The node drops one CR at the end of a line. Without this extra CR, it would drop a CR that ends the
    // value.
    const sent = `${line}\r`;
    if (effect === 'write' || effect === 'control') return this.writes.request(sent, { writes: true });
    return (effect === 'inspect' ? this.polls : this.reads).request(sent);
  }

  /** Requests the node's info. Unlike a command, it does not wait for a node that is starting. */
  async pollInfo(): Promise<NodeInfo> {
    return (await this.polls.request('info', { waits: false })) as NodeInfo;
  }

  close(): void {
    this.writes.close();
    this.reads.close();
    this.polls.close();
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
        throw new RequestError(
          'UNKNOWN_OUTCOME',
          `${thrown.message}; it may be committed: look for it before you try again`,
          {
            cause: thrown,
          },
        );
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
   * Returns the connection, and reopens it if it was closed. While the node is starting, it retries until the
   * start should be complete.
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
