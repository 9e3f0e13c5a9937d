/** Formats logs, info, help and errors for people, and fits texts into the columns of a terminal. */
import { styleText } from 'node:util';
import type { WriteStream } from 'node:tty';
import type { NodeInfo, Pair, PeerInfo } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import { durationText } from '../../text/duration';
import { escapeControls, quoted } from '../../text/escapeControls';

export interface Style {
  /** The width of the terminal in characters. */
  readonly columns: number;
  readonly color: boolean;
  /** Called for each key or value that is cut. */
  readonly onShortened?: () => void;
}

/** Begins the note for a result in which {@link Style.onShortened} was called. */
export const SHORTENED = 'long keys and values are shortened in this output';

/** The usual width, for a terminal that reports none. */
const COLUMNS_DEFAULT = 80;

/** The number of lines that a value may fill. Longer values are cut. */
const VALUE_LINES_MAX = 5;

/** The least width to which text is wrapped. Narrower terminals wrap the lines themselves. */
const COLUMNS_MIN = 20;

const LABEL_GAP = 2;

export type Color = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan';

/** Where to learn more after an error. Only its message knows the outcome, and whether to try again. */
const HINTS: Readonly<Partial<Record<string, string>>> = {
  BAD_COMMAND: 'help lists the commands',
  NO_LEADER: 'info says which nodes are missing',
  INTERNAL: 'the node’s log on stderr has the details',
};

/** Colours a text, if colours are enabled. */
export function paint(text: string, color: Color, style: Style): string {
  return style.color ? styleText(color, text, { validateStream: false }) : text;
}

export function renderEntry(entry: LogEntry, style: Style): string {
  const { index, kv, log, erased, expired, ttlMs, transaction, term, hash } = entry;
  const fields = {
    index,
    kv,
    key: log.key,
    value: kv !== 'delete' && !erased && log.value.value,
    erased,
    ttl: ttlMs !== undefined && durationText(ttlMs),
    expired,
    transaction: transaction && `logs ${transaction.first} to ${transaction.last}`,
    term,
    createdAt: localTime(entry.createdAt),
    nonce: log.value.nonce,
    hash,
  };
  return renderFields(fields, style);
}

export function renderPair({ index, key, value, ttlMs, createdAt }: Pair, style: Style): string {
  const ttl = ttlMs !== undefined && durationText(ttlMs);
  return renderFields({ index, key, value, ttl, createdAt: localTime(createdAt) }, style);
}

/** Formats a node's info, with its peers below. */
export function renderInfo(info: NodeInfo, style: Style): string {
  const { identity = null, level = 0, floor, pairs, pairBytes = 0 } = info;
  // Only `info` over HTTP reports the prefixes of the request's token.
  const prefixes = info.prefixes?.map(quoted).join(', ');
  const fields = {
    node: `${info.node} (${info.state})`,
    version: info.version ?? 'unknown',
    leader: info.leader === null ? 'none' : `node ${info.leader}`,
    currentTerm: info.currentTerm,
    membership: info.membership,
    identity: identity ?? undefined,
    level: level > 0 && levelWords(level),
    index: info.index,
    committedIndex: info.committedIndex,
    floor: floor > 0 && `${floor} (trimmed: the log begins with ${floor + 1})`,
    pairs: pairs !== undefined && `${pairs} (${pairBytes} bytes)`,
    prefixes: prefixes !== undefined && `${prefixes} (this token is only for keys that begin so)`,
    term: info.term,
    createdAt: createdWords(info),
    hash: info.hash,
  };
  const peers = info.peers.map((peer) => renderPeer(peer, style));
  const problem = info.problem === null ? [] : [renderProblem(info.problem, style)];
  return [renderFields(fields, style), ...peers, ...problem].join('\n');
}

export function renderProblem(text: string, style: Style): string {
  return paint(wrap(escapeControls(text), style.columns), 'yellow', style);
}

/** A level above 0, with its meaning. At 0 the cluster uses nothing that an earlier release does not know. */
export function levelWords(level: number): string {
  return `${level} (the cluster uses features that some earlier releases do not know)`;
}

function createdWords({ index, createdAt }: NodeInfo): string {
  if (createdAt > 0) return localTime(createdAt);
  return index === 0 ? 'no log yet' : 'unknown: the last log is trimmed';
}

function renderPeer(peer: PeerInfo, style: Style): string {
  const state = peer.connected ? 'connected' : 'unreachable';
  const match = peer.matchIndex === undefined ? '' : `, holds ${peer.matchIndex}`;
  const version = peer.version === undefined ? '' : `, version ${peer.version ?? 'unknown'}`;
  const reason = peer.connected || peer.reason === undefined ? '' : `: ${peer.reason}`;
  const line = `peer ${peer.node} at ${hostAndPort(peer.address)} ${state}${version}${match}${reason}`;
  return paint(wrap(escapeControls(line), style.columns), peer.connected ? 'green' : 'red', style);
}

export interface ErrorHelp {
  readonly code: string;
  /** The exit status of a program with this error; null: no program ends with it. */
  readonly status: number | null;
  readonly happened: string;
  readonly advice: string;
}

export interface CommandHelp {
  readonly name: string;
  readonly usage: string;
  readonly summary: string;
  /** Only when help for a single command was requested: further details, or ''. */
  readonly details?: string;
}

/** The answer to `help`: all commands, or the requested command or codes. */
export interface HelpResult {
  readonly commands?: readonly CommandHelp[];
  readonly errors?: readonly ErrorHelp[];
}

export function renderHelp({ commands = [], errors = [] }: HelpResult, style: Style): string {
  if (errors.length > 0) return errors.map((error) => renderErrorHelp(error, style)).join('\n');
  const width = Math.max(...commands.map(({ usage }) => usage.length)) + LABEL_GAP;
  const fits = commands.every(({ summary }) => width + summary.length <= style.columns);
  return commands
    .map(({ usage, summary, details }) => {
      if (fits && details === undefined) return paint(usage.padEnd(width), 'bold', style) + summary;
      const text = details === undefined ? summary : `${summary}. ${details}`.trimEnd();
      return `${paint(usage, 'bold', style)}\n${wrap(text, style.columns, '  ')}`;
    })
    .join('\n');
}

function renderErrorHelp({ code, status, happened, advice }: ErrorHelp, style: Style): string {
  const title = status === null ? code : `${code} (status ${status})`;
  return `${paint(title, 'bold', style)}\n${wrap(`${happened}: ${advice}`, style.columns, '  ')}`;
}

/** Formats an error, with a hint for its code. */
export function renderError(error: { code: string; message: string }, style: Style): string {
  const hint = HINTS[error.code];
  const first = wrap(escapeControls(`${error.code}: ${error.message}`), style.columns);
  const lines = [paint(first, 'red', style)];
  if (hint !== undefined) lines.push(paint(wrap(hint, style.columns, '  '), 'dim', style));
  return lines.join('\n');
}

/** Formats a time for people: local time, with ms. */
export function localTime(ms: number): string {
  const date = new Date(ms);
  const two = (part: number): string => String(part).padStart(2, '0');
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  const time = `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
  return `${day} ${time}.${String(date.getMilliseconds()).padStart(3, '0')}`;
}

/** The host and port of a node's address, without the public key. */
export function hostAndPort(address: string): string {
  return address.replace(/^tcp:\/\//, '').replace(/\/[0-9a-f]*$/, '');
}

/**
 * Wraps words into lines of at most `columns`, each with `indent`. A longer word is not cut. Existing line
 * ends are kept.
 */
export function wrap(text: string, columns: number, indent = ''): string {
  return text
    .split('\n')
    .map((line) => wrapLine(line, columns, indent))
    .join('\n');
}

function wrapLine(text: string, columns: number, indent: string): string {
  const width = Math.max(columns, COLUMNS_MIN);
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && indent.length + line.length + 1 + word.length > width) {
      lines.push(indent + line);
      line = word;
    } else line = line === '' ? word : `${line} ${word}`;
  }
  lines.push(indent + line);
  return lines.join('\n');
}

/** Formats a field in each line. Those that are false or undefined are left out. */
function renderFields(all: Record<string, string | number | boolean | undefined>, style: Style): string {
  const fields = Object.entries(all).filter(([, value]) => value !== undefined && value !== false);
  const labelWidth = Math.max(...fields.map(([label]) => label.length)) + LABEL_GAP;
  const available = Math.max(style.columns, COLUMNS_MIN) - labelWidth;
  const indent = ' '.repeat(labelWidth);
  return fields
    .map(([label, value]) => {
      const { lines, isCut } = foldValue(String(value), available, label === 'hash' ? 1 : VALUE_LINES_MAX);
      if (isCut && (label === 'key' || label === 'value')) style.onShortened?.();
      return paint(label.padEnd(labelWidth), 'dim', style) + lines.join(`\n${indent}`);
    })
    .join('\n');
}

/**
 * Folds a value into at most `linesMax` lines of `available` columns. If it does not fit, it is cut, and its
 * length is shown at the end.
 */
function foldValue(value: string, available: number, linesMax: number): { lines: string[]; isCut: boolean } {
  if (available === Infinity) return { lines: [escapeControls(value)], isCut: false };
  const note = `… (${value.length} characters)`;
  // Only the part that may be shown is processed: a value may have a million characters.
  const start = value.slice(0, available * linesMax + 1);
  const characters = splitCharacters(escapeControls(start));
  const whole = fold(characters, available, linesMax, 0);
  if (start === value && whole.used === characters.length) return { lines: whole.lines, isCut: false };
  const cut = fold(characters, available, linesMax, note.length);
  return { lines: [...cut.lines.slice(0, -1), (cut.lines.at(-1) ?? '') + note], isCut: true };
}

/**
 * Fills lines with characters, and leaves `reserved` columns free in the last one. Also returns the number of
 * characters used.
 */
function fold(
  characters: readonly string[],
  available: number,
  linesMax: number,
  reserved: number,
): { lines: string[]; used: number } {
  const lines: string[] = [];
  let line = '';
  let width = 0;
  let used = 0;
  for (const character of characters) {
    const wide = columnsOf(character);
    const last = lines.length === linesMax - 1;
    if (width + wide > (last ? available - reserved : available)) {
      if (last) break;
      lines.push(line);
      line = '';
      width = 0;
    }
    line += character;
    width += wide;
    used++;
  }
  return { lines: [...lines, line], used };
}

/** Cuts a text to a number of columns. A cut text ends with "…". */
export function fitColumns(text: string, columns: number): string {
  const available = Math.max(columns, 1);
  // Splitting into characters would take most of the time of a long list.
  if (2 * text.length <= available) return text;
  const characters = splitCharacters(text.slice(0, available * 4));
  const whole = fold(characters, available, 1, 0);
  if (whole.used === characters.length && text.length <= available * 4) return text;
  return `${fold(characters, available, 1, 1).lines[0] ?? ''}…`;
}

/**
 * Characters that take two columns of a terminal: emoji, and those that Unicode calls wide or fullwidth (UAX
 * 11, by blocks: Hangul Jamo, CJK, kana, Yi, Hangul, compatibility and vertical forms, fullwidth forms,
 * Tangut, Khitan, Nushu, counting signs, the two planes of CJK extensions). The available libraries only
 * support ESM, or have old Unicode data.
 */
const WIDE = new RegExp(
  `^(?:${[
    '[\\u1100-\\u115f\\u2329\\u232a\\u2630-\\u2637\\u268a-\\u268f\\u2e80-\\u303e\\u3041-\\u3247\\u3250-\\ua4cf]',
    '[\\ua960-\\ua97c\\uac00-\\ud7a3\\uf900-\\ufaff\\ufe10-\\ufe19\\ufe30-\\ufe6b\\uff01-\\uff60\\uffe0-\\uffe6]',
    '[\\u{16fe0}-\\u{18dff}\\u{1aff0}-\\u{1b2ff}\\u{1d300}-\\u{1d376}\\u{1f200}-\\u{1f265}]',
    '[\\u{20000}-\\u{2fffd}\\u{30000}-\\u{3fffd}]',
    '\\p{Emoji_Presentation}',
  ].join('|')})`,
  'u',
);

/** The number of columns of a character from {@link splitCharacters}. */
export function columnsOf(character: string): number {
  return WIDE.test(character) ? 2 : 1;
}

/** Made at its first use, because loading its rules would delay each start. */
let segmenter: Intl.Segmenter | null = null;

/** Splits a text into characters as readers see them. An accent is not separated from its letter. */
export function splitCharacters(text: string): string[] {
  segmenter ??= new Intl.Segmenter();
  return Array.from(segmenter.segment(text), ({ segment }) => segment);
}

/** The width of a terminal. One without a size reports 0, as under `script` with a pipe as its input. */
export function terminalWidth({ columns = 0 }: { readonly columns?: number }): number {
  return columns > 0 ? columns : COLUMNS_DEFAULT;
}

/** How a command at a shell prints its result. Only a terminal gets folded and shortened values. */
export function shellStyle(output: WriteStream, env: NodeJS.ProcessEnv): Style {
  const { isTTY } = output;
  return {
    columns: isTTY ? terminalWidth(output) : Infinity,
    color: isTTY && (env['NO_COLOR'] ?? '') === '',
  };
}
