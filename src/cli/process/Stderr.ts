import type { Writable } from 'node:stream';

/**
 * Writes log records and final messages to stderr. If a prompt uses the same terminal, they appear above the line
 * being typed.
 */
export class Stderr {
  /** Set by a prompt on the same terminal. */
  writeAbove: ((text: string) => void) | null = null;

  constructor(readonly stream: NodeJS.WriteStream) {}

  /** Writes a line. */
  writeLine(text: string): void {
    if (this.writeAbove === null) writeOrDrop(this.stream, `${text}\n`);
    else this.writeAbove(text);
  }
}

const ignore = (): void => undefined;

/**
 * A closed stderr reports an error for each write. The node goes on, even if nobody reads its records. Only the error of this write
 * is ignored, because the process may be another program's.
 */
export function writeOrDrop(stream: Writable, text: string): void {
  stream.write(text, (error) => {
    if (error != null && !stream.listeners('error').includes(ignore)) stream.once('error', ignore);
  });
}
