import { isUtf8 } from 'node:buffer';
import { fstatSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { VALUE_BYTES_MAX } from '../../limits/log';

/**
 * Reads a value from a stream to its end, without changes. It stops reading when the value is too long.
 *
 * @throws RequestError TOO_LARGE; BAD_ARGUMENT when the input is no stream or not UTF-8, or when `signal` is
 * aborted first.
 */
export async function valueFromInput(
  input: Readable & { readonly fd?: number },
  signal: AbortSignal,
): Promise<string> {
  if (input.fd !== undefined && !isStream(input.fd))
    throw badArgument('cannot read the value: stdin is a directory or a device; use a file or a pipe');
  const chunks: Buffer[] = [];
  let length = 0;
  const stop = (): void => void input.destroy();
  signal.addEventListener('abort', stop);
  try {
    for await (const chunk of input as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      length += chunk.length;
      if (length > VALUE_BYTES_MAX)
        throw new RequestError(
          'TOO_LARGE',
          `the value from stdin has more than ${VALUE_BYTES_MAX} bytes; nothing was stored`,
        );
    }
  } catch (thrown) {
    if (!signal.aborted) throw thrown;
  } finally {
    signal.removeEventListener('abort', stop);
  }
  if (signal.aborted) throw badArgument('interrupted before the value was read; nothing was stored');
  const bytes = Buffer.concat(chunks);
  if (isUtf8(bytes)) return bytes.toString();
  throw badArgument('the value from stdin is not UTF-8: send text in UTF-8, binary data as hex or base64');
}

/** Whether stdin can be read as a stream. If it cannot, as for a directory, Node.js treats it as empty. */
function isStream(fd: number): boolean {
  const stats = fstatSync(fd);
  return stats.isFile() || stats.isFIFO() || stats.isSocket() || stats.isCharacterDevice();
}
