import type { Readable } from 'node:stream';
import { LineReader } from './LineReader';

/**
 * Calls `take` with each line of a stream, as {@link LineReader} splits them. readline is not used, because
 * some versions of Node.js also end a line at U+2028, which may be in a record. For a line over `lineMax`
 * bytes, `take` only gets the beginning. Without `lineMax` there is no limit.
 */
export function eachLine(stream: Readable, take: (line: string) => void, lineMax = Infinity): void {
  const reader = new LineReader(lineMax);
  const takeAll = (): void => {
    for (let line = reader.next(); line !== null; line = reader.next())
      take(typeof line === 'string' ? line : line.head);
  };
  stream.on('data', (chunk: Buffer) => {
    reader.push(chunk);
    takeAll();
  });
  stream.once('end', () => {
    reader.end();
    takeAll();
  });
}
