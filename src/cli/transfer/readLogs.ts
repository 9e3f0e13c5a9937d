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
  const reader = new LineReader(IMPORT_LINE_BYTES_MAX);
  let line = 1;
  function* completeLines(): Generator<InputLog[]> {
    const logs: InputLog[] = [];
    try {
      for (let read = reader.next(); read !== null; read = reader.next(), line++) {
        if (read instanceof RefusedLine) throw read.error.code === 'TOO_LARGE' ? tooLong() : notUtf8();
        // `trim` removes a byte-order mark too. Files that were joined have one in the middle.
        const text = read.trim();
        if (text !== '') logs.push(logOfLine(text, line));
      }
      // A line that is too long is refused at once, since its end may never come.
      if (reader.unfinishedBytes > IMPORT_LINE_BYTES_MAX) throw tooLong();
    } catch (thrown) {
      if (!(thrown instanceof RequestError)) throw thrown;
      yield logs;
      throw new RequestError(thrown.code, `line ${line} of ${name}: ${thrown.message}`);
    }
    yield logs;
  }
  for await (const chunk of chunks) {
    reader.push(chunk);
    yield* completeLines();
  }
  reader.end();
  yield* completeLines();
}

function tooLong(): RequestError {
  return new RequestError('TOO_LARGE', `it has more than ${IMPORT_LINE_BYTES_MAX} bytes: ${FORMAT_ADVICE}`);
}

function notUtf8(): RequestError {
  return badArgument(`it is not UTF-8: ${FORMAT_ADVICE}, and binary data as hex or base64`);
}
