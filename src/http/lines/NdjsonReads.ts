import { RequestError } from '../../shared/requestErrors';
import { HTTP_BYTES_OWN } from '../../limits/http';
import { LineReader, RefusedLine, type InputLine } from '../../text/LineReader';
import type { HttpExchange } from '../answers/HttpExchange';
import { NDJSON_TYPE, STREAMED } from '../answers/jsonAnswer';
import type { MemoryBudget } from '../answers/MemoryBudget';
import { problemOf } from '../answers/problemAnswer';
import { writeLines } from './writeLines';

/**
 * A request that stays open, in which each line is a read. A line is taken only when the answer to the one
 * before is sent. So the request holds one short line and one answer at most. An error is answered with a
 * line of problem details (RFC 9457), and ends the request.
 */
export class NdjsonReads {
  private readonly reader = new LineReader(HTTP_BYTES_OWN);
  private hasWritten = false;
  private onChange: () => void = () => undefined;

  /** @param read returns the answer to a line */
  constructor(
    private readonly exchange: HttpExchange,
    private readonly bytes: MemoryBudget,
    private readonly read: (line: string) => Promise<object>,
  ) {}

  /** Resolves when the body has ended, the client is gone, or the server closes. */
  async run(headers: Readonly<Record<string, string>>): Promise<void> {
    const { exchange } = this;
    const { incoming, outgoing, signal } = exchange;
    exchange.sendContinue();
    outgoing.writeHead(200, {
      ...headers,
      ...STREAMED,
      ...exchange.sinceHeader(),
      'content-type': NDJSON_TYPE,
    });
    const wake = (): void => this.onChange();
    signal.addEventListener('abort', wake);
    outgoing.on('drain', wake);
    incoming.on('readable', wake).once('end', wake);
    let last = '';
    try {
      while (!signal.aborted) {
        const line = this.nextLine();
        if (line instanceof RefusedLine) throw line.error;
        if (line === null && incoming.readableEnded) break;
        if (line === null) await this.change();
        else if (line.trim() !== '') await this.answer(line);
      }
      exchange.throwIfRefused();
    } catch (thrown) {
      last = `${JSON.stringify(problemOf(thrown))}\n`;
    }
    incoming.off('readable', wake).resume();
    if (!exchange.gone) outgoing.end(last);
  }

  /** The next line of the body; null if no complete line has arrived. */
  private nextLine(): InputLine | null {
    const { reader } = this;
    const { incoming } = this.exchange;
    for (;;) {
      if (incoming.readableEnded) reader.end();
      const line = reader.next();
      const chunk = line === null ? (incoming.read() as Buffer | null) : null;
      if (chunk === null) return line;
      reader.push(chunk);
    }
  }

  private async answer(line: string): Promise<void> {
    const { exchange } = this;
    const { outgoing, signal } = exchange;
    const text = `${JSON.stringify(await this.read(line))}\n`;
    exchange.throwIfRefused();
    const release = this.bytes.tryTake(Buffer.byteLength(text));
    if (release === null)
      throw new RequestError(
        'BUSY',
        'other requests are using all of this node’s memory budget for HTTP: try again',
      );
    if (!exchange.gone) writeLines(outgoing, text, !this.hasWritten);
    this.hasWritten = true;
    while (outgoing.writableNeedDrain && !signal.aborted) await this.change();
    release();
  }

  private change(): Promise<void> {
    return new Promise((resolve) => (this.onChange = resolve));
  }
}
