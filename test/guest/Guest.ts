import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { StartedProgram } from '../support/processes/StartedProgram';
import { until } from '../support/until';

/** Of a boot, a script or a wait, ms. Emulated, the build of the image took 8 to 22 minutes on two cores. */
export const STEP_MS_MAX = 3_600_000;

const CONSOLE_LINES_SHOWN = 20;

/**
 * A Debian machine that QEMU emulates. It has no network: scripts reach agent.sh through a serial port.
 * To see how far a long test is, read the file `scripts` in its folder.
 */
export class Guest {
  private qemu: StartedProgram;
  private linesRead = 0;

  private constructor(private readonly folder: string) {
    this.qemu = this.emulate();
  }

  /** Boots from a disk that is made of `folder/root`. */
  static async booted(folder: string): Promise<Guest> {
    execFileSync('mkfs.ext4', ['-q', '-d', 'root', 'disk', '8G'], { cwd: folder });
    const guest = new Guest(folder);
    await guest.nextLine('the guest has booted');
    return guest;
  }

  /** Runs a script as root in `bash -e`, and returns its stdout. Fails if the script does. */
  async run(script: string): Promise<string> {
    const { status, stdout, stderr } = await this.attempt(script);
    if (status !== 0) throw new Error(`status ${status} of:\n${script}\n${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Repeats a script until it succeeds, and returns the stdout of that run. */
  async until(what: string, script: string): Promise<string> {
    let printed = '';
    const succeeds = async (): Promise<string | undefined> => {
      const { status, stdout, stderr } = await this.attempt(`(${script}) || { sleep 2; exit 1; }`);
      printed = stdout + stderr;
      return status === 0 ? stdout.trim() : undefined;
    };
    return until(STEP_MS_MAX / 2, what, succeeds, () => printed);
  }

  /** Cuts the power, and boots again. The guest loses all writes that it has not synced. */
  async reset(): Promise<void> {
    await this.end();
    this.qemu = this.emulate();
    this.linesRead = 0;
    await this.nextLine('the guest has booted again');
  }

  async end(): Promise<void> {
    this.qemu.child.kill('SIGKILL');
    await this.qemu.ended;
  }

  private async attempt(script: string): Promise<{ status: number; stdout: string; stderr: string }> {
    this.qemu.child.stdin?.write(`${Buffer.from(script).toString('base64')}\n`);
    const [status, ...texts] = (await this.nextLine(`the end of:\n${script}\n`)).split(' ');
    const [stdout = '', stderr = ''] = texts.map((text) => Buffer.from(text, 'base64').toString());
    appendFileSync(
      join(this.folder, 'scripts'),
      `${new Date().toISOString()} ${script}\n${stdout}${stderr}\n`,
    );
    return { status: Number(status), stdout, stderr };
  }

  private async nextLine(what: string): Promise<string> {
    const poll = (): string | undefined => {
      if (this.qemu.child.exitCode !== null) throw new Error(`QEMU has ended: ${this.qemu.stderr}`);
      return this.qemu.lines[this.linesRead];
    };
    const console = (): string =>
      readFileSync(join(this.folder, 'console'), 'utf8').split('\n').slice(-CONSOLE_LINES_SHOWN).join('\n');
    const line = await until(STEP_MS_MAX, what, poll, console);
    this.linesRead++;
    return line;
  }

  private emulate(): StartedProgram {
    return new StartedProgram(
      [
        ...['qemu-system-x86_64', '-accel', 'tcg', '-smp', '2', '-m', '3G', '-no-reboot'],
        ...['-nic', 'none', '-display', 'none', '-monitor', 'none'],
        ...['-serial', 'file:console', '-serial', 'stdio'],
        ...['-kernel', 'root/vmlinuz', '-initrd', 'root/initrd.img'],
        ...['-append', 'root=/dev/vda rw console=ttyS0 quiet'],
        ...['-drive', 'file=disk,format=raw,if=virtio'],
      ],
      { cwd: this.folder, input: true },
    );
  }
}
