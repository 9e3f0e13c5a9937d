/** Parses the arguments of `mokka-cluster consumers`. */
import type { LogStart } from '../../client';
import { wholeNumber } from '../../prompt/commands/wholeNumber';
import { indexOrTime } from '../shell/indexOrTime';
import type { Values } from '../shell/parseOptions';
import { badArgument } from '../../shared/requestErrors';

export const CHANGE_OPTIONS = {
  'all-failing': { type: 'boolean', help: 'with skip: drop each failing event' },
  trimmed: {
    type: 'boolean',
    help: 'with skip: accept the loss of trimmed events, and keep all other progress',
  },
  from: {
    type: 'string',
    value: 'START',
    help: 'with reset: an index, end, or a time such as 2026-11-27 or 2h',
  },
  yes: { type: 'boolean', help: 'do not ask. Without a terminal, a command that would ask requires it' },
} as const;

export const CHANGE_USAGES = new Map([
  ['retry', 'consumers retry NAME'],
  ['skip', 'consumers skip NAME INDEX|--all-failing|--trimmed'],
  ['reset', 'consumers reset NAME --from INDEX|TIME|end'],
  ['remove', 'consumers remove NAME'],
]);

export type Change =
  | { readonly type: 'retry' | 'remove' | 'skipFailing' | 'skipTrimmed' }
  | { readonly type: 'skip'; readonly index: number }
  | { readonly type: 'reset'; readonly from: LogStart };

/**
 * The requested change; null if consumers are only shown. A single word is a name, even if it is `retry`.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function changeOf(values: Values<typeof CHANGE_OPTIONS>, words: readonly string[]): Change | null {
  const [action = '', name, ...rest] = words;
  const options = (['all-failing', 'trimmed', 'from'] as const).filter((option) => option in values);
  if (name === undefined && options.length === 0 && values.yes !== true) return null;
  const form = [action, ...rest.map(() => 'INDEX'), ...options].join(' ');
  const change = name === undefined ? null : changeOfForm(form, rest[0] ?? values.from ?? '');
  if (change !== null) return change;
  const usage = CHANGE_USAGES.get(action) ?? 'consumers [NAME], or consumers retry|skip|reset|remove NAME';
  throw badArgument(`expected ${usage}: see consumers --help`);
}

function changeOfForm(form: string, value: string): Change | null {
  if (form === 'retry' || form === 'remove') return { type: form };
  if (form === 'skip all-failing') return { type: 'skipFailing' };
  if (form === 'skip trimmed') return { type: 'skipTrimmed' };
  if (form === 'reset from')
    return { type: 'reset', from: value === 'end' ? value : indexOrTime('--from', value, ['end']) };
  const index = wholeNumber(value);
  return form === 'skip INDEX' && index !== null ? { type: 'skip', index } : null;
}
