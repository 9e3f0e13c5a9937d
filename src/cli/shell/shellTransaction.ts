/** `transaction` at a shell: its JSON may come from a file, or from stdin. */
import { createReadStream } from 'node:fs';
import { decodeText, parseJson } from '../../config/input/textFile';
import { FileError, toError } from '../../shared/errors';
import { RequestError, badArgument } from '../../shared/requestErrors';
import { hasTooManyParts } from '../../http/requests/requestBody';
import { HTTP_WRITE_BYTES_MAX, JSON_PARTS_MAX } from '../../limits/http';
import { transaction, TRANSACTION } from '../../prompt/commands/transactionCommand';
import { checkTransaction, isJsonObject, transactionWords } from '../../prompt/commands/transactionWords';
import { requireOwnStdin } from '../remote/remoteCluster';
import type { ParsedCommand } from '../../prompt/commands/Command';
import { oneFile } from './parseOptions';
import type { OneShot } from './shellWords';
import { readAtMost } from './valueFromInput';

/** @throws RequestError BAD_ARGUMENT, TOO_LARGE; FileError FILE_FAILED */
export async function readTransaction({ words: [, ...words], choice }: OneShot): Promise<ParsedCommand> {
  const [first = ''] = words;
  const file = words.length === 1 && isJsonObject(first) ? null : oneFile(words, `${TRANSACTION} FILE`);
  if (file === '-') requireOwnStdin(choice);
  const source = file === null ? 'the argument' : file === '-' ? 'stdin' : `the file ${JSON.stringify(file)}`;
  const refuse = (reason: string): RequestError => badArgument(`${source} ${reason}`);
  const text = file === null ? first : decodeText(await readAll(file, source), refuse);
  if (hasTooManyParts(text)) throw tooLarge(source, `${JSON_PARTS_MAX} fields, items or brackets`);
  const given = transactionWords(parseJson(text, refuse));
  checkTransaction(given.transaction);
  return { command: transaction.variantFor?.(given) ?? transaction, given };
}

/** Reads a file, or stdin for `-`. It stops with TOO_LARGE after HTTP_WRITE_BYTES_MAX bytes. */
async function readAll(file: string, source: string): Promise<Buffer> {
  const input = file === '-' ? process.stdin : createReadStream(file);
  const bytes = await readAtMost(input, HTTP_WRITE_BYTES_MAX).catch((cause: unknown) => {
    throw new FileError('FILE_FAILED', `${source} cannot be read (${toError(cause).message})`, { cause });
  });
  if (bytes !== null) return bytes;
  throw tooLarge(source, `${HTTP_WRITE_BYTES_MAX} bytes`);
}

function tooLarge(source: string, limit: string): RequestError {
  return new RequestError(
    'TOO_LARGE',
    `${source} has more than ${limit}, which no transaction needs; nothing was stored: import takes any number of logs`,
  );
}
