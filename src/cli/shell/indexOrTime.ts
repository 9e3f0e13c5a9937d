import { badArgument } from '../../shared/requestErrors';
import { durationMs } from '../../text/duration';
import { wholeNumber } from '../../prompt/commands/wholeNumber';

const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:?\d\d)?)?$/;

/** The forms of a time, for help and errors. */
export const TIME_FORMS = '2026-11-27, "2026-11-27 16:34", 2026-11-27T16:34:29Z, or an age: 90s, 15m, 2h, 7d';

/**
 * Parses the value of `--from` or `--to`.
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
 * Parses a time or an age into ms since 1970; NaN if it is invalid. A time without a zone is local, as are
 * those that commands print.
 */
function timeOf(text: string): number {
  if (/^\d+[a-z]$/.test(text)) return Date.now() - durationMs(text);
  const [, day = '', time = '00:00', zone = ''] = TIME.exec(text) ?? [];
  // Date takes 30 February for a day in March.
  const isDay = new Date(day).getUTCDate() === Number(day.slice(-2));
  return isDay ? Date.parse(`${day}T${time}${zone}`) : NaN;
}
