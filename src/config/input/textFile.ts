import { isUtf8 } from 'node:buffer';
import { type Stats, closeSync, constants, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { toError } from '../../errors';
import { CONFIG_FILE_BYTES_MAX, PIPE_POLL_MS, PIPE_WAIT_MS_MAX } from '../../limits';
import { closedFolderOf } from '../../system/closedFolder';
import { jsonStringEnd } from '../../text/jsonStringEnd';

/** Reads the text and JSON files that people write, with errors that name the line. */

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
  if (isUtf16(bytes)) throw refuse('is text in UTF-16: save it as UTF-8');
  if (!isUtf8(bytes)) throw refuse(`is not UTF-8: see line ${lineOfFirstFault(bytes)}, and save it as UTF-8`);
  return bytes.toString().replace(/^\uFEFF/, '');
}

const UTF_16_MARKS = ['fffe', 'feff'];

/**
 * Whether the text is UTF-16: it begins with a byte-order mark, or one of its first two bytes is NUL, as for
 * ASCII characters in UTF-16.
 */
function isUtf16(bytes: Buffer): boolean {
  const first = bytes.subarray(0, 2);
  return UTF_16_MARKS.includes(first.toString('hex')) || first.includes(0);
}

/** The line of the first character that is not UTF-8. */
function lineOfFirstFault(bytes: Buffer): number {
  let line = 1;
  for (
    let start = 0, end = bytes.indexOf('\n');
    end >= 0;
    start = end + 1, end = bytes.indexOf('\n', start)
  ) {
    if (!isUtf8(bytes.subarray(start, end))) return line;
    line++;
  }
  return line;
}

/**
 * JSON.parse with better errors. They name the line, and never quote the text, which may contain a
 * secret. An object with the same name twice is refused: JSON.parse would silently drop one of the two.
 */
export function parseJson(text: string, refuse: Refuse): unknown {
  if (text.trim() === '') throw refuse('is empty');
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    throw refuse(`is not valid JSON: ${describeSyntaxFault(text)}`);
  }
  const repeated = findRepeatedName(text);
  if (repeated === null) return parsed;
  const { name, at } = repeated;
  throw refuse(
    `has ${JSON.stringify(name)} twice in one object: see line ${lineAt(text, at)}, and remove one of them`,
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

/** A property name that a JSON object has twice, and the offset of its second occurrence. */
interface RepeatedName {
  readonly name: string;
  readonly at: number;
}

/** The first name that occurs twice in one object of a valid JSON text; null: there is none. */
export function findRepeatedName(text: string): RepeatedName | null {
  /** For each open object or list, the innermost last: the names of the object so far. */
  const open: Set<string>[] = [];
  let last: RepeatedName | null = null;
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

/** The line of the first fault in a text that is not valid JSON, and its cause if it is a common one. */
export function describeSyntaxFault(text: string): string {
  const at = firstFault(text);
  const before = text.slice(0, at).trimEnd();
  const rest = text.slice(at);
  if (rest === '') return `see line ${lineAt(text, before.length)}, where the text ends too early`;
  if (/^[}\]]/.test(rest) && before.endsWith(','))
    return `see line ${lineAt(text, before.length)}, which has a comma before the closing bracket`;
  const line = `see line ${lineAt(text, at)}`;
  // After a missing quote, the // of an address is outside its string. Do not report it as a comment.
  if (/^(?:\/[/*]|#)/.test(rest) && !/\w:$/.test(before)) return `${line}, JSON has no comments`;
  return /^['“”„]/.test(rest) ? `${line}, names and strings need straight double quotes` : line;
}

/** The line of a position, from 1. As in an editor, LF, CRLF and CR each end one. */
function lineAt(text: string, position: number): number {
  return text.slice(0, position).split(/\r\n?|\n/).length;
}

/**
 * The position of the first character that cannot continue the JSON; the text's length if it only ends too
 * early. JSON.parse names no position for an unexpected token, so this searches the longest prefix without a
 * fault.
 */
function firstFault(text: string): number {
  let good = 0;
  let bad = text.length + 1;
  while (bad - good > 1) {
    const middle = Math.floor((good + bad) / 2);
    if (canContinue(text.slice(0, middle))) good = middle;
    else bad = middle;
  }
  return good;
}

/**
 * Matches the position at the end of an error message of JSON.parse. Later versions of Node.js add line and
 * column. Messages that quote the text do not match.
 */
const POSITION = / JSON at position (\d+)(?: \(line \d+ column \d+\))?$/;

/** Whether some JSON begins with this text. */
function canContinue(beginning: string): boolean {
  try {
    JSON.parse(beginning);
    return true;
  } catch (thrown) {
    const { message } = toError(thrown);
    return message.startsWith('Unexpected end') || Number(POSITION.exec(message)?.[1]) >= beginning.length;
  }
}
