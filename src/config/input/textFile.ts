import { isUtf8 } from 'node:buffer';
import { type Stats, closeSync, constants, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { toError } from '../../shared/errors';
import { CONFIG_FILE_BYTES_MAX } from '../../limits/config';
import { closedFolderOf } from '../../system/closedFolder';
import { jsonStringEnd } from '../../text/jsonStringEnd';

/**
 * The wait for a pipe given as --token-file or --ca, ms. Its writer may ask a person for a passphrase first.
 */
export const PIPE_WAIT_MS_MAX = 60_000;

/** The pause, in ms, between two reads of a pipe given as --token-file or --ca. Nobody notices it. */
const PIPE_POLL_MS = 10;

/** As in an editor, LF, CRLF and CR each end a line. */
const LINE_END = /\r\n?|\n/;

/**
 * Makes the error for a file. In its message, `reason` follows the file's name, for example "does not exist".
 */
export type Refuse = (reason: string) => Error;

/**
 * Reads a small text file that a person has named. `check` can refuse the file's mode first. The text must be
 * UTF-8. A byte-order mark, which some editors write, is removed. Pipes and devices are refused, since
 * reading them could wait for ever.
 */
export function readTextFile(path: string, refuse: Refuse, check?: (stats: Stats) => void): string {
  const stats = attempt(() => statSync(path), refuse);
  if (!stats.isFile()) throw refuse('is not a file');
  if (stats.size > CONFIG_FILE_BYTES_MAX)
    throw refuse(`has ${stats.size} bytes: at most ${CONFIG_FILE_BYTES_MAX} are allowed`);
  check?.(stats);
  return decodeText(
    attempt(() => readFileSync(path), refuse),
    refuse,
  );
}

/**
 * Reads a small text file like {@link readTextFile}, or a pipe such as the shell's `<(…)`. A pipe blocks the
 * process, so no node may use this.
 */
export function readTextFileOrPipe(path: string, refuse: Refuse): string {
  if (!attempt(() => statSync(path), refuse).isFIFO()) return readTextFile(path, refuse);
  const pipe = attempt(() => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK), refuse);
  try {
    const bytes = Buffer.alloc(CONFIG_FILE_BYTES_MAX + 1);
    const deadline = performance.now() + PIPE_WAIT_MS_MAX;
    // A named pipe (mkfifo) reads as end of file until its writer opens it. The shell's own pipes have their
    // writer from the start.
    const isNamed = !/^\/(dev|proc)\//.test(path);
    for (let length = 0; length < bytes.length;) {
      const count = attempt(() => readAvailable(pipe, bytes.subarray(length)), refuse);
      if (count === 0 && (length > 0 || !isNamed)) return decodeText(bytes.subarray(0, length), refuse);
      if ((count ?? 0) === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PIPE_POLL_MS);
      if (performance.now() > deadline)
        throw refuse(
          `is a pipe that did not end within ${PIPE_WAIT_MS_MAX / 1000} s: check its writer, or use a file`,
        );
      length += count ?? 0;
    }
    throw refuse(`is too long: at most ${CONFIG_FILE_BYTES_MAX} bytes are allowed`);
  } finally {
    closeSync(pipe);
  }
}

/** The number of bytes read, which is 0 without a writer; null if the writer has sent nothing more yet. */
function readAvailable(pipe: number, into: Buffer): number | null {
  try {
    return readSync(pipe, into);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'EAGAIN') throw thrown;
    return null;
  }
}

/** Decodes UTF-8, and removes a byte-order mark. */
export function decodeText(bytes: Buffer, refuse: Refuse): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    const lines = bytes.toString('latin1').split(LINE_END);
    const line = 1 + lines.findIndex((each) => !isUtf8(Buffer.from(each, 'latin1')));
    throw refuse(`is not UTF-8: see line ${line}, and save it as UTF-8`);
  }
}

/** The parts of JSON.parse's messages that give no secret away: a position, or a stray punctuation mark. */
const WITHOUT_TEXT = /line \d+ column \d+(?=\)$)|^Unexpected token '[^\w+-]'/;

/**
 * JSON.parse that refuses an object with the same name twice, where it would silently drop one of the two.
 *
 * @param isSecret keeps the text out of the error, which the message of Node.js may quote
 */
export function parseJson(text: string, refuse: Refuse, { isSecret = false } = {}): unknown {
  if (text.trim() === '') throw refuse('is empty');
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (thrown) {
    const { message } = toError(thrown);
    // A text that does not even begin as JSON may be a token or a key, at the wrong option.
    const mayQuote = !isSecret && /^\s*[{[]/.test(text);
    const detail = mayQuote ? message : WITHOUT_TEXT.exec(message)?.[0];
    throw refuse(`is not valid JSON in UTF-8${detail === undefined ? '' : `: ${detail}`}`);
  }
  const repeated = findRepeatedName(text);
  if (repeated === null) return parsed;
  const { name, at } = repeated;
  const line = text.slice(0, at).split(LINE_END).length;
  throw refuse(
    `has ${isSecret ? 'a name' : JSON.stringify(name)} twice in one object: see line ${line}, and remove one of them`,
  );
}

function attempt<T>(read: () => T, refuse: Refuse): T {
  try {
    return read();
  } catch (thrown) {
    const { code, message } = thrown as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') throw refuse('does not exist');
    const closed = closedFolderOf(toError(thrown));
    const why = closed === null ? '' : `, who may not enter the folder ${closed}`;
    if (code === 'EACCES' || code === 'EPERM') throw refuse(`is not readable by this user${why}`);
    throw refuse(`cannot be read (${code ?? message})`);
  }
}

/** The first name that one object of a valid JSON text has twice, and the offset of its repeat; or null. */
export function findRepeatedName(text: string): { name: string; at: number } | null {
  /** For each open object or list, the innermost last: the names of the object so far. */
  const open: Set<string>[] = [];
  let last: ReturnType<typeof findRepeatedName> = null;
  for (let at = 0; at < text.length; at++) {
    const token = text[at];
    if (token === '{' || token === '[') open.push(new Set());
    else if (token === '}' || token === ']') open.pop();
    else if (token === '"') {
      const end = jsonStringEnd(text, at);
      last = { name: String(JSON.parse(text.slice(at, end))), at };
      at = end - 1;
    } else if (token === ':' && last !== null) {
      const names = open.at(-1);
      if (names?.has(last.name) === true) return last;
      names?.add(last.name);
    }
  }
  return null;
}
