import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { IS_WINDOWS } from './platform';
import { isRunning, liveProcess, OWN_SESSION, processesOfSession, type LiveProcess } from './processes';
import { SessionGuard } from './SessionGuard';
import { statusOfSignal } from './signals';

/**
 * The signals that go to all process groups of a session. Others go only to the command's group. A command
 * may take SIGHUP or SIGUSR1 as a request to reload, and they would end a child such as `timeout`.
 */
const SESSION_SIGNALS: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGKILL'];

/**
 * A command in a new session, with the processes that it starts. It shares stdin, stdout and stderr with this
 * process. The session is killed if this process dies.
 *
 * Without /proc, only the command's own process group is found. Windows has no such groups. There the
 * command's descendants are found only while it runs, and if this process dies, Node.js kills only the
 * command itself.
 */
export class CommandSession {
  /** Resolves with the command's exit status. Rejects if it cannot be started. */
  readonly exited: Promise<number>;
  private readonly command: ChildProcess;
  private readonly guard = IS_WINDOWS ? null : new SessionGuard();
  private lastListed: readonly LiveProcess[] = [];
  private hasEnded = false;
  /** Whether SIGKILL has reached the command's group. Without /proc, its zombies would seem to run. */
  private isGroupKilled = false;

  constructor(file: string, args: readonly string[], env: NodeJS.ProcessEnv) {
    try {
      this.command = spawn(file, args, { env, stdio: 'inherit', ...OWN_SESSION });
    } catch (thrown) {
      this.guard?.close();
      throw thrown;
    }
    this.guard?.watch(this.command);
    this.exited = once(this.command, 'exit').then(([status, signal]) =>
      typeof status === 'number' ? status : statusOfSignal(signal as NodeJS.Signals),
    );
  }

  /** Whether a signal has ended the command. */
  get wasKilled(): boolean {
    return this.command.signalCode !== null;
  }

  /** Whether any process of the session is left. */
  get isRunning(): boolean {
    const { id } = this;
    // Known processes come first, because a new list reads a file for each process of the machine.
    return this.lastListed.some(({ pid }) => liveProcess(pid)?.session === id) || this.remaining().length > 0;
  }

  /** The processes that are left, in words for a message, such as `process 12 (gzip)`. */
  remaining(): string[] {
    const { id } = this;
    if (id === null) return [];
    const listed = processesOfSession(id);
    const names =
      listed?.map(({ pid, name }) => `process ${pid} (${name})`) ??
      (IS_WINDOWS || (!this.isGroupKilled && isRunning(-id)) ? [`process group ${id}`] : []);
    this.lastListed = listed ?? [];
    this.hasEnded = this.hasExited && names.length === 0;
    return names;
  }

  /**
   * Sends a signal to the session, or to the command's group: see SESSION_SIGNALS. On Windows, SIGTERM kills
   * as SIGKILL does. Other signals do nothing there, since the console sends them to the command itself.
   */
  send(signal: NodeJS.Signals): void {
    const { id } = this;
    if (id === null) return;
    if (IS_WINDOWS) {
      if (signal === 'SIGTERM' || signal === 'SIGKILL') this.killTree(id);
      return;
    }
    if (signalGroup(id, signal) && signal === 'SIGKILL') this.isGroupKilled = true;
    if (!SESSION_SIGNALS.includes(signal)) return;
    // A signal to a group also reaches a child that is newer than the list. No group spans two sessions.
    for (const group of new Set(processesOfSession(id)?.map((each) => each.group)))
      if (group !== id) signalGroup(group, signal);
  }

  /** Kills the remaining processes, and the watchdog process. */
  end(): void {
    this.send('SIGKILL');
    this.guard?.close();
  }

  private get hasExited(): boolean {
    return this.command.exitCode !== null || this.wasKilled;
  }

  /**
   * The id of the session, which is the command's pid; null when the session has ended. Only then can the
   * system reuse the id. So a new process with the command's pid proves that end, and must get no signal.
   */
  private get id(): number | null {
    const { pid } = this.command;
    if (pid === undefined) return null;
    this.hasEnded ||= this.hasExited && (IS_WINDOWS || isRunning(pid));
    return this.hasEnded ? null : pid;
  }

  private killTree(pid: number): void {
    const killCommand = (): void => void this.command.kill();
    spawn('taskkill', ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' })
      .on('error', killCommand)
      .on('exit', killCommand);
  }
}

/** Signals a process group, and returns whether that reached any process. */
function signalGroup(group: number, signal: NodeJS.Signals): boolean {
  try {
    return process.kill(-group, signal);
  } catch {
    // The group has just ended, or only another user's processes are left.
    return false;
  }
}
