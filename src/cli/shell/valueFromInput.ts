import { isUtf8 } from 'node:buffer';
import { fstatSync } from 'node:fs';
import { type Readable, addAbortSignal } from 'node:stream';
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
  const bytes = await readAtMost(addAbortSignal(signal, input), VALUE_BYTES_MAX).catch((thrown: unknown) => {
    throw signal.aborted ? badArgument('interrupted before the value was read; nothing was stored') : thrown;
  });
  if (bytes === null)
    throw new RequestError(
      'TOO_LARGE',
      `the value from stdin has more than ${VALUE_BYTES_MAX} bytes; nothing was stored`,
    );
  if (isUtf8(bytes)) return bytes.toString();
  throw badArgument('the value from stdin is not UTF-8: send text in UTF-8, binary data as hex or base64');
}

/** Reads a stream to its end. Returns null as soon as it has more bytes than this. */
export async function readAtMost(input: Readable, bytesMax: number): Promise<Buffer | null> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of input as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > bytesMax) return null;
  }
  return Buffer.concat(chunks);
}

/** Whether stdin can be read as a stream. If it cannot, as for a directory, Node.js treats it as empty. */
function isStream(fd: number): boolean {
  const stats = fstatSync(fd);
  return stats.isFile() || stats.isFIFO() || stats.isSocket() || stats.isCharacterDevice();
}
