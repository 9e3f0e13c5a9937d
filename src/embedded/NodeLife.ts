import { StartError, toError } from '../shared/errors';
import { RequestError } from '../shared/requestErrors';
import { runtimeAdvice } from '../system/runtime';
import type { ElectionLogger } from '../mokka/election/ElectionNode';

/**
 * Runs the shutdown of an embedded node, and leaves the process running. ProcessLife does that job for a node
 * with its own process. A failure also runs the whole shutdown.
 */
export class NodeLife {
  private readonly ending = Promise.withResolvers<void>();
  /** Settles when all callbacks of {@link onStop} have run. It rejects with the first failure. */
  readonly closed = this.ending.promise;
  private readonly steps: (() => Promise<void> | void)[] = [];
  private stopping: Promise<void> | null = null;
  private failure: Error | null = null;

  constructor(private readonly logger: ElectionLogger) {}

  /** Adds a callback for the shutdown. It runs before those that were added earlier. */
  onStop(step: () => Promise<void> | void): void {
    this.steps.unshift(step);
  }

  /** Runs the callbacks of {@link onStop} once, however often it is called. Never rejects. */
  stop(): Promise<void> {
    return (this.stopping ??= this.runSteps());
  }

  /** Logs why the node cannot go on, and stops it. */
  fail(thrown: unknown): void {
    if (this.failure !== null) return;
    const err = withCode(thrown);
    this.failure = err;
    void this.stop();
    this.logger.error({ event: 'failed', err }, `${err.code}: ${err.message}`);
  }

  private async runSteps(): Promise<void> {
    // The async wrapper defers a synchronous throw. Otherwise `fail` would call `stop` before `stopping` is
    // set, and the steps would run twice.
    for (const step of this.steps) await (async () => step())().catch((thrown: unknown) => this.fail(thrown));
    if (this.failure === null) this.ending.resolve();
    else this.ending.reject(this.failure);
  }
}

/** The error, with the code that `cluster_node` prints for it. */
export function withCode(thrown: unknown): StartError | RequestError {
  const cause = toError(thrown);
  if (cause instanceof StartError) return cause;
  return new RequestError('INTERNAL', [cause.message, runtimeAdvice() ?? []].flat().join('; '), { cause });
}
