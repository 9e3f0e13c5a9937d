import { setTimeout as pause } from 'node:timers/promises';
import type { KeyOptions, NodeInfo } from '../../api';
import { indexAt, type GetLog } from '../../client/reads/findIndex';
import type { LogEntry } from '../../entry/Entry';
import { RequestError, TrimmedError } from '../../shared/requestErrors';
import { escapeControls } from '../../text/escapeControls';
import type { TailedLog } from '../../prompt/commands/logLists';
import type { LogList } from '../../prompt/render/renderTables';
import { pageLine } from '../../prompt/socket/keyPageCommand';
import { NodeClient, NodeUnreachableError } from './NodeClient';
import { otherNodesAdvice } from './runningNodes';

/**
 * How often, in ms, a `tail` that follows tries to reach a lost node: soon for a person, and next to no work
 * while the node is down.
 */
const FOLLOW_RETRY_MS = 250;

/** Where following begins. */
interface Position {
  /** Index or time of the first log; null: begin with the last logs. */
  readonly from: number | Date | null;
  /** The identity of the cluster that the logs before `from` were read from; null: not known. */
  readonly identity: string | null;
  /** Only the logs of this key are read. */
  readonly key?: string | undefined;
  /** The logs with this prefix are read, perhaps beside others. */
  readonly prefix?: string | undefined;
}

/**
 * Reads the logs of a node in another process, while it starts and over its restarts. When the node does not
 * answer, it tries again until it does.
 */
export class FollowedNode implements TailedLog {
  private client: NodeClient | null = null;
  private hasAnswered = false;
  private hasNotified = false;
  private readonly keys: KeyOptions;
  /** The identity of the cluster that the logs are read from; null until the user or a node has given it. */
  private identity: string | null;
  /** Whether the user gave the cluster's identity. */
  private readonly isNamed: boolean;
  /**
   * Index of the last log that was read or skipped, 0 for none. The hash is null if the log was not read
   * here.
   */
  private last: { readonly index: number; readonly hash: string | null };

  /**
   * `notify` is called once each time the node stops answering, and also if it is not running at the start.
   * When `signal` is aborted, requests reject.
   */
  constructor(
    private readonly directory: string,
    private readonly notify: (text: string) => void,
    private readonly signal: AbortSignal,
    { from, identity, key, prefix }: Position = { from: null, identity: null },
  ) {
    this.keys = { key, keyPrefix: prefix };
    this.identity = identity;
    this.isNamed = identity !== null;
    this.last = { index: typeof from === 'number' ? from - 1 : 0, hash: null };
    signal.addEventListener('abort', () => this.client?.close());
  }

  async committedIndex(): Promise<number> {
    return ((await this.request('info')) as NodeInfo).committedIndex;
  }

  /** The index at which following begins. @throws TrimmedError if logs of that time may be trimmed */
  async indexOf(from: number | Date): Promise<number> {
    if (typeof from === 'number') return from;
    const get: GetLog = (index) => logAt(this, index);
    const first = await indexAt(from.getTime(), await this.committedIndex(), get);
    this.last = { index: first - 1, hash: null };
    return first;
  }

  list(from: number, count: number): Promise<LogList> {
    return this.logsOf(pageLine(this.keys, from, count));
  }

  /** The result of a command that lists logs. */
  async logsOf(line: string): Promise<LogList> {
    const list = (await this.request(line)) as LogList;
    const last = list.logs.at(-1);
    const index = list.next - 1;
    if (last?.index === index) this.last = { index, hash: last.hash };
    else if (index > this.last.index) this.last = { index, hash: null };
    return list;
  }

  close(): void {
    this.client?.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** The result of a reading command. Waits until the node answers. */
  async request(line: string): Promise<unknown> {
    for (;;) {
      try {
        // A node closes a connection that is idle, as it is while a slow reader takes the logs.
        if (this.client?.closed === true && !this.signal.aborted) this.client = null;
        this.client ??= await this.connect();
        const result = await this.client.request(line);
        this.hasAnswered = true;
        this.hasNotified = false;
        return result;
      } catch (thrown) {
        if (this.signal.aborted || !isTransient(thrown)) throw thrown;
        this.client?.close();
        this.client = null;
        if (!this.hasNotified) this.notify(await this.whyWaiting(thrown));
        this.hasNotified = true;
        await pause(FOLLOW_RETRY_MS, undefined, { signal: this.signal });
      }
    }
  }

  private async connect(): Promise<NodeClient> {
    const client = await NodeClient.connect(this.directory);
    try {
      await this.checkPosition(client);
      return client;
    } catch (thrown) {
      client.close();
      throw thrown;
    }
  }

  /**
   * Checks that the node's log continues the logs that were read. Its data may have been restored in the
   * meantime.
   *
   * @throws RequestError POSITION_FOREIGN
   */
  private async checkPosition(client: NodeClient): Promise<void> {
    const { identity = null } = (await client.request('info')) as NodeInfo;
    const { identity: before, isNamed } = this;
    if (identity === null && before !== null)
      throw new RequestError('NO_LEADER', 'the node has not joined its cluster yet');
    const isOther = before !== null && identity !== before;
    const { index, hash } = this.last;
    // If the last log was not read here, its hash is unknown. Then only the cluster's identity shows whether
    // it is the same log.
    const isWrong = isOther && (isNamed || (index > 0 && hash === null));
    const checksLast = index > 0 && (isNamed || hash !== null);
    if (isWrong || (checksLast && !(await this.hasLast(client, isOther)))) throw this.foreign(identity);
    this.identity = identity;
  }

  private async hasLast(client: NodeClient, isOther: boolean): Promise<boolean> {
    const { index, hash } = this.last;
    try {
      const found = await logAt(client, index);
      return found !== null && (hash === null || found.hash === hash);
    } catch (thrown) {
      if (thrown instanceof TrimmedError) return !isOther;
      throw thrown;
    }
  }

  private foreign(identity: string | null): RequestError {
    const { index } = this.last;
    return new RequestError(
      'POSITION_FOREIGN',
      `cannot continue after log ${index}: this node now has different data (identity ${identity ?? 'unknown'}), after a restore or a wipe; find where the logs differ, and follow from there`,
    );
  }

  /**
   * The notice that the node does not answer. If it has never answered, the notice names its directory, which
   * may be the wrong one.
   */
  private async whyWaiting(error: Error): Promise<string> {
    if (this.hasAnswered) return 'the node does not answer; waiting for it to come back';
    const others = error instanceof NodeUnreachableError ? await otherNodesAdvice(this.directory) : '';
    return escapeControls(`${error.message}; waiting for the node${others} (Ctrl-C to stop)`);
  }
}

async function logAt(node: Pick<NodeClient, 'request'>, index: number): Promise<LogEntry | null> {
  try {
    return (await node.request(`get_log ${index}`)) as LogEntry;
  } catch (thrown) {
    if (thrown instanceof RequestError && thrown.code === 'NOT_FOUND') return null;
    throw thrown;
  }
}

function isTransient(thrown: unknown): thrown is Error {
  return (
    thrown instanceof NodeUnreachableError || (thrown instanceof RequestError && thrown.code === 'NO_LEADER')
  );
}
