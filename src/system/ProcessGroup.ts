import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { IS_WINDOWS } from './platform';
import { isRunning } from './processes';
import { statusOfSignal } from './signals';

/** A shell script that reads the id of a process group, and kills that group when the script's stdin ends. */
const GUARD_SCRIPT = 'read group && { read end; kill -s KILL -- "-$group"; }';

/**
 * A command with the processes that it starts. It shares stdin, stdout and stderr with this process. A
 * watchdog process (the guard) kills the group if this process dies, even by SIGKILL.
 *
 * Windows has no such groups. There the command's descendants are found only while it runs, and if this
 * process dies, Node.js kills only the command itself.
 */
export class ProcessGroup {
  /** Resolves with the command's exit status. Rejects if it cannot be started. */
  readonly exited: Promise<number>;
  private readonly command: ChildProcess;
  private readonly guard: ChildProcess | null;

  constructor(file: string, args: readonly string[], env: NodeJS.ProcessEnv) {
    this.guard = IS_WINDOWS ? null : startGuard();
    try {
      this.command = spawn(file, args, { env, stdio: 'inherit', detached: !IS_WINDOWS });
    } catch (thrown) {
      this.guard?.kill('SIGKILL');
      throw thrown;
    }
    if (this.command.pid !== undefined) this.guard?.stdin?.write(`${this.command.pid}\n`);
    this.exited = once(this.command, 'exit').then(([status, signal]) =>
      typeof status === 'number' ? status : statusOfSignal(signal as NodeJS.Signals),
    );
  }

  /** Whether any process of the group is left. */
  get isRunning(): boolean {
    const { pid, exitCode, signalCode } = this.command;
    return pid !== undefined && (IS_WINDOWS ? (exitCode ?? signalCode) === null : isRunning(-pid));
  }

  /**
   * Sends a signal to all processes of the group. On Windows, SIGTERM kills as SIGKILL does. Other signals do
   * nothing there, since the console sends them to the command itself.
   */
  send(signal: NodeJS.Signals): void {
    const { pid } = this.command;
    if (pid === undefined || !this.isRunning) return;
    if (IS_WINDOWS) {
      if (signal === 'SIGTERM' || signal === 'SIGKILL') this.killTree(pid);
      return;
    }
    try {
      process.kill(-pid, signal);
    } catch {
      // The group has just ended, or only another user's processes are left.
    }
  }

  /** Kills the remaining processes of the group, and the watchdog process. */
  end(): void {
    this.send('SIGKILL');
    this.guard?.kill('SIGKILL');
  }

  private killTree(pid: number): void {
    const killCommand = (): void => void this.command.kill();
    spawn('taskkill', ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' })
      .on('error', killCommand)
      .on('exit', killCommand);
  }
}

/**
 * Starts the guard: a shell that kills the command's group if this process dies. The guard has a group of its
 * own, so no signal for this process reaches it. Without /bin/sh there is no guard.
 */
function startGuard(): ChildProcess {
  const guard = spawn('/bin/sh', ['-c', GUARD_SCRIPT], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  guard.on('error', () => undefined).stdin.on('error', () => undefined);
  return guard;
}
