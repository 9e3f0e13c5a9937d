import type { Writable } from 'node:stream';

/**
 * Writes log records and final messages to stderr. If a prompt uses the same terminal, they appear above the
 * line being typed.
 */
export class Stderr {
  /** Writes above the line being typed. A prompt on the same terminal sets it. */
  writeAbove: ((text: string) => void) | null = null;

  constructor(readonly stream: NodeJS.WriteStream) {}

  writeLine(text: string): void {
    if (this.writeAbove === null) writeOrDrop(this.stream, `${text}\n`);
    else this.writeAbove(text);
  }
}

const ignore = (): void => undefined;

/**
 * Writes a text, or drops it if the stream fails. A closed stderr reports an error for each write, and the
 * node must go on even if nobody reads its records. Only the error of this write is ignored, because the node
 * may run inside another program.
 */
export function writeOrDrop(stream: Writable, text: string): void {
  stream.write(text, (error) => {
    if (error != null && !stream.listeners('error').includes(ignore)) stream.once('error', ignore);
  });
}
