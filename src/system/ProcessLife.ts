import { StartError, toError } from '../shared/errors';
import { escapeControls } from '../text/escapeControls';
import { STOP_MS_MAX } from '../limits/process';
import { onStopSignal } from './signals';
import { environmentOf, parentOf } from './processes';
import { Stderr } from './Stderr';

/**
 * A second signal within this many ms counts as the same key press: both the terminal and npm pass on a
 * Ctrl-C.
 */
const SAME_SIGNAL_MS = 500;

/**
 * Ends the process, in one of two ways.
 *
 * A clean stop ends with status 0. It begins on SIGTERM or SIGINT, when npm or `npm start` has ended, or with
 * {@link stop}. The cleanup functions given to {@link beforeExit} run in reverse order. A stop that takes
 * longer than `stopMsMax` is cut short, with status 1. A second signal ends the process at once, also
 * with status 1.
 *
 * {@link fail} ends the process at once, with the error's status and one line on stderr.
 */
export class ProcessLife {
  readonly stderr = new Stderr(process.stderr);
  private readonly steps: (() => Promise<void> | void)[] = [];
  private stopping = false;
  private firstSignalAt: number | null = null;
  private report: (error: Error) => void = () => undefined;

  constructor(private readonly stopMsMax = STOP_MS_MAX) {
    // Nothing that writes to a closed stderr may end this process.
    process.stderr.on('error', () => undefined);
    onStopSignal(() => this.onSignal());
    // A service must survive the end of the terminal that started it. A prompt notices the end of its
    // terminal by itself.
    process.on('SIGHUP', () => undefined);
    process.on('uncaughtException', (error) => this.fail(error));
    process.on('unhandledRejection', (reason) => this.fail(toError(reason)));
    // npm start watches its nodes over IPC. When it has ended, even by kill -9, they stop.
    process.on('disconnect', () => void this.stop());
    watchNpm(() => void this.stop());
  }

  /** Sets the logger for unexpected errors, which includes their stacks. */
  reportTo(report: (error: Error) => void): void {
    this.report = report;
  }

  /** Adds a cleanup function for a clean shutdown. It runs before those that were added earlier. */
  beforeExit(step: () => Promise<void> | void): void {
    this.steps.unshift(step);
  }

  /** Stops cleanly. A second call does nothing. */
  async stop(): Promise<void> {
    if (this.stopping) return;
    this.stopping = true;
    setTimeout(() => {
      this.stderr.writeLine(`stopping took longer than ${this.stopMsMax} ms and was cut short`);
      process.exit(1);
    }, this.stopMsMax);
    try {
      for (const step of this.steps) await step();
    } catch (thrown) {
      this.fail(thrown);
    }
    process.exit(0);
  }

  /** Ends the process at once, because it cannot start or go on. */
  fail(thrown: unknown): never {
    const error = toError(thrown);
    if (error instanceof StartError) {
      this.stderr.writeLine(escapeControls(`${error.code}: ${error.message}`));
      process.exit(error.exitStatus);
    }
    this.report(error);
    this.stderr.writeLine(escapeControls(`INTERNAL: ${error.message}`));
    process.exit(1);
  }

  private onSignal(): void {
    const now = performance.now();
    this.firstSignalAt ??= now;
    if (now - this.firstSignalAt > SAME_SIGNAL_MS) process.exit(1);
    void this.stop();
  }
}

/** How often the node checks whether npm still runs, ms. */
const NPM_POLL_MS = 500;

/**
 * Calls `onGone` when the npm that runs this process as a script has ended. npm passes a signal only to the
 * shell that it started, and that shell passes it to nobody. kill -9 is never passed on. Without this check,
 * the node would go on and keep its port. A process that npm has not started is not watched: a service under
 * nohup or setsid is meant to outlive its parent.
 */
export function watchNpm(onGone: () => void): void {
  if (process.env['npm_lifecycle_event'] === undefined) return;
  const chain = chainToNpm();
  setInterval(() => {
    if (!isUnbroken(chain)) onGone();
  }, NPM_POLL_MS).unref();
}

/** The pids of this process, its parent and so on, up to npm. If they cannot be read, only the first two. */
export function chainToNpm(): number[] {
  // npm itself does not have this variable.
  const script = `npm_lifecycle_event=${process.env['npm_lifecycle_event'] ?? ''}`;
  const chain = [process.pid, process.ppid];
  for (let last = process.ppid; environmentOf(last)?.includes(script) === true;) {
    const parent = parentOf(last);
    if (parent === null || parent <= 1) break;
    chain.push(parent);
    last = parent;
  }
  return chain;
}

/**
 * Whether each process of the chain still has the next one as its parent. Unreadable processes count as
 * unchanged.
 */
function isUnbroken(chain: readonly number[]): boolean {
  return chain.slice(0, -1).every((pid, at) => {
    const parent = parentOf(pid);
    return parent === null || parent === chain[at + 1];
  });
}
