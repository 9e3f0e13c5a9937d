import { badArgument, RequestError } from '../../shared/requestErrors';
import { IMPORT_LINE_BYTES_MAX } from '../../limits/transfer';
import { LineReader, RefusedLine } from '../../text/LineReader';
import { FORMAT_ADVICE, logOfLine, type InputLog } from './logOfLine';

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
  /** The number of the line that is being read. */
  private line = 1;

  constructor(private readonly name: string) {}

  /** @param chunk null: the input has ended */
  *logsOf(chunk: Buffer | null): Generator<InputLog[]> {
    if (chunk === null) this.reader.end();
    else this.reader.push(chunk);
    const logs: InputLog[] = [];
    const failure = this.readInto(logs);
    yield logs;
    if (failure !== null)
      throw new RequestError(failure.code, `line ${this.line} of ${this.name}: ${failure.message}`);
  }

  /** Returns the fault of the first bad line, if there is one. */
  private readInto(logs: InputLog[]): RequestError | null {
    const { reader } = this;
    for (let line = reader.next(); line !== null; line = reader.next()) {
      if (line instanceof RefusedLine) return line.error.code === 'TOO_LARGE' ? tooLong() : notUtf8();
      // `trim` removes a byte-order mark too. Files that were joined have one in the middle.
      const text = line.trim();
      try {
        if (text !== '') logs.push(logOfLine(text, this.line));
      } catch (thrown) {
        if (thrown instanceof RequestError) return thrown;
        throw thrown;
      }
      this.line++;
    }
    // A line that is too long is refused at once, since its end may never come.
    return reader.unfinishedBytes > IMPORT_LINE_BYTES_MAX ? tooLong() : null;
  }
}

function tooLong(): RequestError {
  return new RequestError('TOO_LARGE', `it has more than ${IMPORT_LINE_BYTES_MAX} bytes: ${FORMAT_ADVICE}`);
}

function notUtf8(): RequestError {
  return badArgument(`it is not UTF-8: ${FORMAT_ADVICE}, and binary data as hex or base64`);
}
