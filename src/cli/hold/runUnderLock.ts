import { HOLD_GRACE_MS } from '../../limits/hold';
import type { CommandSession } from '../../system/CommandSession';
import { STOP_SIGNALS } from '../../system/signals';

/**
 * The time between SIGTERM and SIGKILL when `hold` loses its lock, as a fraction of the TTL. The client
 * reports the loss a tenth of the TTL before the pair can expire. Half of that tenth is left for timers that
 * fire late.
 */
const HOLD_KILL_PART = 1 / 20;

/**
 * How long, in ms, processes that outlive the command may take to end after SIGTERM. The lock is held
 * meanwhile.
 */
const HOLD_LEFT_MS_MAX = 2000;

/**
 * How long, in ms, `hold` waits for processes to end after SIGKILL. That usually takes a few ms. One that
 * belongs to another user, or hangs on a disk, may never end.
 */
const HOLD_KILLED_MS_MAX = 1000;

/**
 * How often `hold` polls for processes that outlive its command, ms. No event reports their end, and the
 * lock's next holder waits for it.
 */
const HOLD_LEFT_POLL_MS = 10;

const PASSED_SIGNALS = [...STOP_SIGNALS, 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

/**
 * Starts a command, and waits until its whole session has ended. It passes signals on, and kills the session
 * if the lock is lost.
 *
 * @param lost is aborted when the lock is lost; it must not be aborted yet
 * @param warn gets a line for each process that had to be stopped after the command's end, or still runs
 * @returns the command's exit status, or null if the lock was lost before it ended
 * @throws the error of a command that cannot be started
 */
export async function runUnderLock(
  start: () => CommandSession,
  lost: AbortSignal,
  ttlMs: number,
  warn: (line: string) => void,
): Promise<number | null> {
  let job: Job | undefined;
  let killTimer: NodeJS.Timeout | undefined;
  const pass = (signal: NodeJS.Signals): void => job?.send(signal);
  const onLost = (): void => {
    killTimer = setTimeout(() => job?.sendOnce('SIGKILL'), ttlMs * HOLD_KILL_PART);
    job?.sendOnce('SIGTERM');
  };
  const ignore = (): void => undefined;
  for (const signal of PASSED_SIGNALS) process.on(signal, pass);
  // Ctrl-Z is ignored. It would suspend only this process: the command would go on, and nobody would renew
  // its lock.
  process.on('SIGTSTP', ignore);
  lost.addEventListener('abort', onLost);
  try {
    job = new Job(start());
    const status = await job.session.exited;
    const isLost = lost.aborted;
    const warnings = await job.endRemaining();
    if (warnings.length > 0 && lost.aborted !== isLost) warn('the lock was lost after the command had ended');
    for (const line of warnings) warn(line);
    return isLost ? null : status;
  } finally {
    job?.session.end();
    clearTimeout(killTimer);
    lost.removeEventListener('abort', onLost);
    for (const signal of PASSED_SIGNALS) process.off(signal, pass);
    process.off('SIGTSTP', ignore);
  }
}

/** A command's session, and how far its stop has come. */
class Job {
  private readonly sent = new Set<NodeJS.Signals>();
  /** The processes that were signalled to stop after the command's end. Undefined until that end. */
  private stopped: Set<string> | undefined;

  constructor(readonly session: CommandSession) {}

  send(signal: NodeJS.Signals): void {
    if (this.stopped !== undefined && isStop(signal))
      for (const name of this.session.remaining()) this.stopped.add(name);
    this.sent.add(signal);
    this.session.send(signal);
  }

  /** Sends a signal unless it was sent before. Many programs skip their cleanup at a second SIGTERM. */
  sendOnce(signal: NodeJS.Signals): void {
    if (!this.sent.has(signal)) this.send(signal);
  }

  /** Waits for the processes that outlive the command, and then stops them. Returns warnings about them. */
  async endRemaining(): Promise<string[]> {
    const { session, sent } = this;
    this.stopped = new Set();
    await this.poll(HOLD_GRACE_MS, () => session.wasKilled || [...sent].some(isStop));
    if (session.isRunning) this.sendOnce('SIGTERM');
    await this.poll(HOLD_LEFT_MS_MAX, () => sent.has('SIGKILL'));
    if (session.isRunning) this.sendOnce('SIGKILL');
    await this.poll(HOLD_KILLED_MS_MAX, () => {
      // A process may have started a new group just before it was killed.
      session.send('SIGKILL');
      return false;
    });
    const running = session.remaining();
    return [...new Set([...this.stopped, ...running])].map((name) =>
      running.includes(name)
        ? `${name} could not be stopped, and may run beside the next holder: end it yourself`
        : `${name} outlived the command, and was stopped: if its work matters, let the command wait for it`,
    );
  }

  /** Waits until the session has ended or `isDone` returns true, but no longer than `ms`. */
  private async poll(ms: number, isDone: () => boolean): Promise<void> {
    const endsAt = performance.now() + ms;
    while (this.session.isRunning && performance.now() < endsAt && !isDone())
      await new Promise((resolve) => setTimeout(resolve, HOLD_LEFT_POLL_MS));
  }
}

function isStop(signal: NodeJS.Signals): boolean {
  return signal === 'SIGKILL' || STOP_SIGNALS.includes(signal);
}
