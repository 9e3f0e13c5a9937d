/** The texts of the page. This file needs no browser. */

/**
 * Characters that are invisible, or that reverse or hide the text around them, as in
 * src/text/escapeControls.ts.
 */
const UNSEEN = /(?![\ufe0e\ufe0f])[\p{Cc}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\ufff9-\ufffb]/v;
/** Emoji that are made with such characters, and drawn as one picture. */
const JOINED_EMOJI = /(?=\p{Extended_Pictographic})[\p{RGI_Emoji_ZWJ_Sequence}\p{RGI_Emoji_Tag_Sequence}]/v;
/** The scripts in which a joiner or a non-joiner after a letter is part of the spelling, as in Persian. */
const JOINING = 'Arab Syrc Nkoo Mong Deva Beng Guru Gujr Orya Taml Telu Knda Mlym Sinh Mymr Khmr'.split(' ');
const JOINING_LETTER = `[${JOINING.map((name) => String.raw`\p{sc=${name}}`).join('')}]`;
const JOINER = String.raw`[\u200c\u200d](?<=${JOINING_LETTER}\p{M}{0,3}.)`;
/** Matches a character to escape in its group, and a text to leave alone without. */
const ESCAPED = new RegExp(`${JOINED_EMOJI.source}|${JOINER}|(${UNSEEN.source})`, 'gv');
const CHARACTERS = new Intl.Segmenter();
/** Spaces that look like an ordinary space. */
const OTHER_SPACES = /(?! )\p{Zs}/gu;

/** Characters of a key that a row shows. A button shows the rest. */
export const KEY_LENGTH_MAX = 80;

/** Characters of a value that a row shows. A button shows the rest. */
export const VALUE_LENGTH_MAX = 200;

/** What a write says from its cancel until its outcome is known. */
export const CANCELLING = 'Cancelled, but one try is already sent. Waiting for its outcome…';

/** @typedef {{ node: number, leader: number | null, currentTerm: number, identity: string | null, level: number, committedIndex: number, floor: number, erasedTo?: number, problem: string | null, pairs?: number, prefixes?: string[] }} Info */
/** @typedef {{ node: number, address: string, role: string, reachable: boolean, reason?: string, behind: number | null, loadsPairs?: boolean, erasing?: string, clockOffset: number | null, version: string | null, http: string | null }} Member */
/** @typedef {{ index: number, term: number, hash: string, createdAt: number, log: { key: string, value: { value: string, nonce: number } }, kv?: 'put' | 'delete', expired?: true, erased?: true, ttlMs?: number, transaction?: { first: number, last: number } }} Entry */

/** @typedef {{ logs: Entry[], next: number | null, floor?: number }} KeyPage */

/**
 * Escapes the invisible characters of a text. With `withLines`, line feeds and tabs stay as they are.
 *
 * @param {string} text
 */
export function visible(text, withLines = false) {
  return text.replace(ESCAPED, (found, unseen) =>
    unseen === undefined || (withLines && /[\n\t]/.test(unseen)) ? found : escaped(unseen),
  );
}

/** The escapes of all invisible characters, each once, except line feed and tab. @param {string} text */
export function unseenIn(text) {
  const found = new Set(text.matchAll(ESCAPED).map(([, unseen]) => unseen ?? '\n'));
  return [...found.difference(new Set('\n\t'))].map(escaped);
}

/** @param {string} character */
function escaped(character) {
  const code = character.codePointAt(0) ?? 0;
  const hex = code.toString(16);
  if (code < 0x100) return `\\x${hex.padStart(2, '0')}`;
  return code < 0x10000 ? `\\u${hex.padStart(4, '0')}` : `\\u{${hex}}`;
}

/**
 * Writes a key so that no two keys look the same. A key that could be misread is in quotes, as in a command.
 * Examples are keys with spaces at an end, or with a text that looks like an escape.
 *
 * @param {string} key
 * @param {number} length the most characters of the key; an ellipsis replaces the rest
 */
export function keyWords(key, length = Infinity) {
  const isQuoted = /^$|^[" ]| $| {2}|\\[xu]/.test(key);
  const first = beginning(key, length);
  const shown = visible(isQuoted ? first.replace(/["\\]/g, String.raw`\$&`) : first).replace(
    OTHER_SPACES,
    escaped,
  );
  const cut = key.length > length ? '…' : '';
  return isQuoted ? `"${shown}${cut}"` : shown + cut;
}

/** A key as rows and titles show it. @param {string} key */
export function shortKey(key) {
  return keyWords(key, KEY_LENGTH_MAX);
}

/** A value as a row shows it. @param {string} value */
export function shortValue(value) {
  return visible(beginning(value, VALUE_LENGTH_MAX)) + (value.length > VALUE_LENGTH_MAX ? '…' : '');
}

/**
 * The beginning of a text. It never ends in the middle of a character.
 *
 * @param {string} text
 * @param {number} length
 */
function beginning(text, length) {
  if (text.length <= length) return text;
  return text.slice(0, CHARACTERS.segment(text.slice(0, length + 2)).containing(length)?.index);
}

/** @param {number} count */
export function number(count) {
  return count.toLocaleString('en');
}

/** @param {number} count @param {string} one */
export function counted(count, one) {
  return `${number(count)} ${count === 1 ? one : `${one}s`}`;
}

/** Day and time, to the second. @param {number} ms since 1970 */
export function dayAndTime(ms) {
  return new Date(ms).toLocaleString('sv');
}

/** @param {Info} info */
export function leaderSentence({ leader, currentTerm }) {
  return leader === null ? `No leader, term ${currentTerm}` : `Node ${leader} leads, term ${currentTerm}`;
}

/**
 * A sentence about the cluster's problem, and whether there is one. A member that is unreachable is reported
 * even if the others can work without it.
 *
 * @param {Info} info
 * @param {readonly Member[]} members
 * @returns {[string, boolean]}
 */
export function problemSentence({ problem }, members) {
  if (problem !== null) return [`Problem: ${visible(problem)}`, true];
  const away = members.filter(({ reachable }) => !reachable).map(({ node }) => `node ${node}`);
  if (away.length === 0) return ['No problem.', false];
  return [`Logs can be added, though this node does not reach ${away.join(' and ')}.`, true];
}

/** The cluster's level; '' if it is 0. @param {Info} info */
export function levelSentence({ level }) {
  return level > 0
    ? `The cluster has level ${level}: it uses features that some earlier releases do not know.`
    : '';
}

/**
 * Where the log begins; '' if nothing is trimmed.
 *
 * @param {number} floor index of the last trimmed log; 0 for none
 */
export function beginSentence(floor) {
  if (floor === 0) return '';
  return `The log begins with #${number(floor + 1)}. What came before was trimmed.`;
}

/**
 * Says which logs a page of the list has; '' for the last logs, if there are any.
 *
 * @param {number} count
 * @param {string} prefix
 * @param {number | undefined} end the index before which the page ends, unless it is the first page
 */
export function logPageSentence(count, prefix, end) {
  const which = prefix === '' ? '' : ` with the prefix ${shortKey(prefix)}`;
  if (end === undefined) return count === 0 ? `There is no log${which}.` : '';
  return `${counted(count, 'log')}${which} before #${number(end)}. New logs are on the first page.`;
}

/** Why a key has no logs. @param {number} floor index of the last trimmed log; 0 for none */
export function noneOfKey(floor) {
  if (floor === 0) return 'There is no log of this key.';
  return `There is no log of this key from #${number(floor + 1)} on. What came before was trimmed.`;
}

/** Why a key with a pair has no logs. @param {number} floor index of the last trimmed log */
export function putTrimmed(floor) {
  return `The logs of this key were trimmed, with all before #${number(floor + 1)}. A pair outlasts a trim.`;
}

/** Why a key has no earlier page. @param {number} floor index of the last trimmed log; 0 for none */
export function noneBefore(floor) {
  if (floor === 0) return 'There is none before.';
  return `What came before #${number(floor + 1)} was trimmed.`;
}

/**
 * Says which logs of a key a page has, and what comes before them.
 *
 * @param {KeyPage} page
 */
export function keyPageSentence({ logs, next, floor = 0 }) {
  const [latest, earliest] = [logs.at(0), logs.at(-1)].map((entry) => `#${number(entry?.index ?? 0)}`);
  const range =
    logs.length < 2 ? `1 log, ${latest}` : `${counted(logs.length, 'log')}, ${latest} to ${earliest}`;
  // Whether there is a log before a full page is known only when the next page is requested.
  if (next !== null && floor === 0) return `${range}.`;
  return `${range}. ${noneBefore(floor)}`;
}

/** How many logs a member lacks. @param {number | null} behind */
export function behindWords(behind) {
  if (behind === null) return 'unknown';
  return behind === 0 ? 'up to date' : counted(behind, 'log');
}

/** How far a member's clock is from this node's. @param {number | null} offset ms */
export function clockWords(offset) {
  if (offset === null) return 'unknown';
  if (Math.abs(offset) < 1) return 'the same';
  const size = Math.abs(offset);
  const words = size < 1000 ? `${number(Math.round(size))} ms` : `${number(Math.round(size / 100) / 10)} s`;
  return `${words} ${offset > 0 ? 'ahead' : 'behind'}`;
}

/** @param {number} rate */
export function rateWords(rate) {
  return number(rate < 10 ? Math.round(rate * 10) / 10 : Math.round(rate));
}
