import type { Readable, Writable } from 'node:stream';

/** The input of a terminal, such as process.stdin. */
export type RawInput = Readable & { setRawMode?(raw: boolean): unknown };

const BRACKETED_PASTE_ON = '\x1b[?2004h';
const BRACKETED_PASTE_OFF = '\x1b[?2004l';

/** Turns a terminal's raw mode and its bracketed paste on and off. */
export class TerminalMode {
  constructor(
    private readonly input: RawInput,
    private readonly output: Writable,
    private readonly marksPastes: boolean,
  ) {}

  enter(): void {
    this.set(true);
    // After a fatal error, Node.js ends the raw mode, but not the marks.
    process.once('exit', this.leave);
  }

  readonly leave = (): void => {
    process.off('exit', this.leave);
    this.set(false);
  };

  private set(isOn: boolean): void {
    if (this.input.setRawMode === undefined) return;
    this.input.setRawMode(isOn);
    if (this.marksPastes) this.output.write(isOn ? BRACKETED_PASTE_ON : BRACKETED_PASTE_OFF);
  }
}
