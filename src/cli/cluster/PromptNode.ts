import { setTimeout as pause } from 'node:timers/promises';
import type { NodeInfo } from '../../api';
import type { ParsedCommand } from '../../prompt/commands/Command';
import { TRANSACTION } from '../../prompt/commands/transactionCommand';
import { RequestError } from '../../shared/requestErrors';
import { inspectNode } from '../local/inspectNode';
import { ClusterOverHttp } from '../remote/ClusterOverHttp';
import type { WatchedNode } from './ClusterWatch';
import { contentOf } from '../../client/answers/answers';
import { isInfo } from '../../client/answers/answerShapes';

/**
 * How long, in ms, a command typed in `npm start` waits for its node to start. A start takes one second, and
 * twenty on a very busy machine.
 */
const NODE_START_MS_MAX = 60_000;

/** The pause in ms between two checks whether a node has started. */
const START_POLL_MS = 50;

export interface NodeLife {
  isRunning(): boolean;
  /** Whether the node accepts commands. */
  isServing(): boolean;
}

/** A node of `npm start`, as its prompt uses it. */
export class PromptNode implements WatchedNode {
  private readonly closing = new AbortController();
  /** Settles when the node's last write is answered, and its last transaction. */
  private lastWrite: Promise<unknown> = Promise.resolve();
  private lastTransaction = this.lastWrite;
  /** The client of the unanswered writes, which keeps their order; null while there are none. */
  private writer: ClusterOverHttp | null = null;
  private starting: Promise<void> | null = null;

  /** While the node starts, commands wait for it, but at most `startMsMax`. */
  constructor(
    private readonly directory: string,
    private readonly life: NodeLife,
    private readonly startMsMax = NODE_START_MS_MAX,
  ) {}

  isRunning(): boolean {
    return this.life.isRunning();
  }

  /** Resolves with a command's result. Writes are stored in the order of the calls. */
  async run(parsed: ParsedCommand): Promise<unknown> {
    await (this.starting ??= this.started().finally(() => (this.starting = null)));
    if (parsed.command.effect !== 'write') return this.connect().run(parsed);
    const writer = (this.writer ??= this.connect());
    // A transaction has a request of its own, which could overtake the client's appends, or be overtaken.
    const isTransaction = parsed.command.name === TRANSACTION;
    const result = (isTransaction ? this.lastWrite : this.lastTransaction).then(() => writer.run(parsed));
    const answered = Promise.allSettled([this.lastWrite, result]).then(() => {
      if (this.lastWrite === answered) this.writer = null;
    });
    this.lastWrite = answered;
    if (isTransaction) this.lastTransaction = answered;
    return result;
  }

  /** Requests the node's info. Unlike a command, it does not wait for a node that is starting. */
  async pollInfo(): Promise<NodeInfo> {
    return contentOf(await inspectNode(this.directory, '/v1/info'), isInfo);
  }

  close(): void {
    this.closing.abort(new RequestError('UNKNOWN_OUTCOME', 'the prompt ended before the node answered'));
  }

  private connect(): ClusterOverHttp {
    return new ClusterOverHttp({ endpoints: [this.directory], isLocal: true }, this.closing.signal);
  }

  /** @throws RequestError NODE_UNREACHABLE */
  private async started(): Promise<void> {
    const { life, startMsMax } = this;
    const refuse = (why: string): RequestError =>
      new RequestError('NODE_UNREACHABLE', `the node of this prompt ${why}, or switch nodes with use N`);
    for (const endsAt = performance.now() + startMsMax; ;) {
      if (!life.isRunning()) throw refuse('does not answer: start it');
      if (life.isServing()) return;
      if (performance.now() > endsAt) throw refuse(`has not started within ${startMsMax} ms: wait`);
      await pause(START_POLL_MS);
    }
  }
}
