import { badArgument, type RequestError } from '../../shared/requestErrors';
import { shellQuote } from '../../system/shell';
import { durationMs } from '../../text/duration';
import { wholeNumber } from '../../prompt/commands/wholeNumber';

/** A day, a time of day, and a zone. psql prints a zone without its minutes. */
const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d(?::?\d\d)?)?)?$/;

/** The forms of a time, for help and errors. */
export const TIME_FORMS = '"2026-11-27 16:34", 2026-11-27T16:34:29Z, or an age: 90s, 15m, 2h, 7d';

/**
 * Parses the value of `--from`. A time with two meanings has the earlier one.
 *
 * @param words the option's other values, for the error
 * @throws RequestError BAD_ARGUMENT
 */
export function indexOrTime(option: string, text: string, words: readonly string[] = []): number | Date {
  const value = wholeNumber(text) ?? new Date(timeOf(text));
  if (!Number.isNaN(Number(value))) return value;
  const fault = TIME.test(text)
    ? `${text}: there is no such date or time; the order is year-month-day hour:minute`
    : `must be ${[...words, 'an index (1, 2, …)'].join(', ')} or a time such as ${TIME_FORMS}`;
  throw badArgument(`${option} ${fault}`);
}

/**
 * Parses the value of `--to` or `--until`. It refuses a time with two meanings, because the earlier one would
 * leave out logs in silence.
 *
 * @param call the program's name and its arguments, for the error
 * @throws RequestError BAD_ARGUMENT
 */
export function lastIndexOrTime(option: string, text: string, call: readonly string[]): number | Date {
  const value = indexOrTime(option, text);
  const [, day, time, zone] = TIME.exec(text) ?? [];
  if (day === undefined || zone !== undefined) return value;
  const commandWith = (end: string): string[] =>
    call.map((word, at) => {
      if (call[at - 1] === option) return end;
      return word === `${option}=${text}` ? `${option}=${end}` : word;
    });
  if (time === undefined)
    throw severalMeanings(`${option} ${text} is a whole day`, [
      ['its start', commandWith(`${day}T00:00`)],
      ['its end', commandWith(`${day}T23:59:59.999`)],
    ]);
  const [earlier, later] = momentsOf(`${day}T${time}`, new Date(value));
  if (earlier === undefined || later === undefined) return value;
  throw severalMeanings(`${option} ${text} is a local time that a change of the clocks repeats or skips`, [
    ['the earlier moment', commandWith(earlier)],
    ['the later moment', commandWith(later)],
  ]);
}

/** BAD_ARGUMENT, with the arguments of `mokka-cluster` for each meaning. */
export function severalMeanings(
  reason: string,
  meanings: readonly (readonly [meaning: string, call: readonly string[]])[],
): RequestError {
  const choices = meanings.map(([meaning, call]) => `For ${meaning}, run \`${commandOf(call)}\``);
  return badArgument([`${reason}; nothing was done`, ...choices].join('. '));
}

/** The line for a shell that runs `mokka-cluster` with these arguments. */
export function commandOf(call: readonly string[]): string {
  const words = call.map((word) => (/^[\w:.=-]+$/.test(word) ? word : shellQuote(word)));
  return ['npx mokka-cluster', ...words].join(' ');
}

/**
 * Parses a time or an age into ms since 1970; NaN if it is invalid. A time without a zone is local, as are
 * those that commands print.
 */
function timeOf(text: string): number {
  if (/^\d+[a-z]$/.test(text)) return Date.now() - durationMs(text);
  const [, day = '', time = '00:00', zone = ''] = TIME.exec(text) ?? [];
  // Date takes 30 February for a day in March.
  const isDay = new Date(day).getUTCDate() === Number(day.slice(-2));
  return isDay ? Date.parse(`${day}T${time}${zone.replace(/^...$/, '$&:00')}`) : NaN;
}

/** The one or two moments in UTC that a local time may mean, in order. `near` is any of them. */
function momentsOf(local: string, near: Date): string[] {
  const moments = [-1, 1].map((days) => {
    const offset = new Date(near.getTime() + days * durationMs('1d')).getTimezoneOffset();
    const moment = new Date(Date.parse(`${local}Z`) + offset * durationMs('1m'));
    return { text: moment.toISOString(), exists: moment.getTimezoneOffset() === offset };
  });
  const existing = moments.filter(({ exists }) => exists);
  return [...new Set((existing.length > 0 ? existing : moments).map(({ text }) => text))].sort();
}
