import { RequestError } from '../../errors';
import { IMPORT_HEAD_BYTES, IMPORT_LINE_BYTES_MAX } from '../../limits';
import { LineReader, RefusedLine } from '../../text/LineReader';
import { logOfLine, type InputLog } from './logOfLine';
import { alteredLine, otherFormat } from './otherFormats';

/**
 * Reads NDJSON in bounded memory, and yields the logs of each chunk together. The logs before a bad line are
 * yielded too.
 *
 * @param name of the input, for errors
 * @throws RequestError BAD_ARGUMENT or TOO_LARGE at the first bad line; the errors of `chunks`
 */
export async function* readLogs(chunks: AsyncIterable<Buffer>, name: string): AsyncGenerator<InputLog[]> {
  const lines = new LogLines(name);
  for await (const chunk of chunks) yield* lines.logsOf(chunk);
  yield* lines.logsOf(null);
}

class LogLines {
  private readonly reader = new LineReader(IMPORT_LINE_BYTES_MAX);
  private head = Buffer.alloc(0);
  /** The number of the line that is being read. */
  private line = 1;
  private hasLogs = false;

  constructor(private readonly name: string) {}

  /** @param chunk null: the input has ended */
  *logsOf(chunk: Buffer | null): Generator<InputLog[]> {
    if (chunk === null) this.reader.end();
    else this.push(chunk);
    const logs: InputLog[] = [];
    const failure = this.readInto(logs);
    this.hasLogs ||= logs.length > 0;
    yield logs;
    if (failure !== null) throw this.located(failure);
  }

  private push(chunk: Buffer): void {
    const lacking = IMPORT_HEAD_BYTES - this.head.length;
    if (lacking > 0) this.head = Buffer.concat([this.head, chunk.subarray(0, lacking)]);
    this.reader.push(chunk);
  }

  /** Returns the fault of the first bad line, if there is one. */
  private readInto(logs: InputLog[]): RequestError | null {
    const { reader } = this;
    for (let line = reader.next(); line !== null; line = reader.next()) {
      if (line instanceof RefusedLine)
        return line.error.code === 'TOO_LARGE' ? tooLong() : explained(notUtf8(), line.head);
      // `trim` removes a byte-order mark too. Files that were joined have one in the middle.
      const text = line.trim();
      try {
        if (text !== '') logs.push(logOfLine(text, this.line));
      } catch (thrown) {
        if (thrown instanceof RequestError) return explained(thrown, text);
        throw thrown;
      }
      this.line++;
    }
    // A line that is too long is refused at once, since its end may never come.
    return reader.unfinishedBytes > IMPORT_LINE_BYTES_MAX ? tooLong() : null;
  }

  private located({ code, message }: RequestError): RequestError {
    const place = `line ${this.line} of ${this.name}`;
    const format = this.hasLogs ? null : otherFormat(this.head);
    return format === null
      ? new RequestError(code, `${place}: ${message}`)
      : new RequestError('BAD_ARGUMENT', `${place}: the input ${format}`);
  }
}

/** Replaces the fault of a line with its cause, if that is known. */
function explained(fault: RequestError, line: string): RequestError {
  return new RequestError(fault.code, alteredLine(line) ?? fault.message);
}

function tooLong(): RequestError {
  return new RequestError(
    'TOO_LARGE',
    `it has more than ${IMPORT_LINE_BYTES_MAX} bytes: write one log on each line`,
  );
}

function notUtf8(): RequestError {
  return new RequestError(
    'BAD_ARGUMENT',
    'it is not UTF-8: save text as UTF-8, and binary data as hex or base64',
  );
}
