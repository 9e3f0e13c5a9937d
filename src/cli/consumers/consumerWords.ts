import type { LogStart } from '../../client';
import { wholeNumber } from '../../prompt/commands/wholeNumber';
import { indexOrTime } from '../shell/indexOrTime';
import type { Values } from '../shell/parseOptions';
import { badArgument } from '../../shared/requestErrors';

export const CHANGE_OPTIONS = {
  after: { type: 'string', value: 'INDEX', help: 'with NAME alone: list the events after this index' },
  dead: { type: 'boolean', help: 'with retry or skip: run again, or drop, the dead events' },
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
  ['retry', 'consumers retry NAME [INDEX|--dead]'],
  ['skip', 'consumers skip NAME INDEX|--all-failing|--dead|--trimmed'],
  ['pause', 'consumers pause NAME'],
  ['resume', 'consumers resume NAME'],
  ['reset', 'consumers reset NAME --from INDEX|TIME|end'],
  ['remove', 'consumers remove NAME'],
]);

/** The changes without a value, by their words and options. */
const PLAIN_FORMS = [
  ['retry', 'retry'],
  ['retry dead', 'revive'],
  ['skip all-failing', 'skipFailing'],
  ['skip dead', 'skipDead'],
  ['skip trimmed', 'skipTrimmed'],
  ['pause', 'pause'],
  ['resume', 'resume'],
  ['remove', 'remove'],
] as const;

export type Change =
  | { readonly type: (typeof PLAIN_FORMS)[number][1] }
  | { readonly type: 'skip' | 'revive'; readonly index: number }
  | { readonly type: 'reset'; readonly from: LogStart };

/**
 * The requested change; null if consumers are only shown. A single word is a name, even if it is `retry`.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function changeOf(values: Values<typeof CHANGE_OPTIONS>, words: readonly string[]): Change | null {
  const [action = '', name, ...rest] = words;
  const options = (['all-failing', 'dead', 'trimmed', 'from'] as const).filter((option) => option in values);
  if (name === undefined && options.length === 0 && values.yes !== true) return null;
  const form = [action, ...rest.map(() => 'INDEX'), ...options].join(' ');
  const change = name === undefined ? null : changeOfForm(form, rest[0] ?? values.from ?? '');
  if (change !== null) return change;
  const usage =
    CHANGE_USAGES.get(action) ?? 'consumers [NAME], or consumers retry|skip|pause|resume|reset|remove NAME';
  throw badArgument(`expected ${usage}: see consumers --help`);
}

/** @throws RequestError BAD_ARGUMENT */
export function afterOf(
  { after }: Values<typeof CHANGE_OPTIONS>,
  words: readonly string[],
): number | undefined {
  if (after === undefined) return undefined;
  const index = wholeNumber(after, 0);
  if (index !== null && words.length === 1) return index;
  throw badArgument('expected consumers NAME --after INDEX: see consumers --help');
}

/** Whether a change drops events, or repeats some that a program has finished or given up. */
export function isIrreversible({ type }: Change): boolean {
  return !['retry', 'pause', 'resume'].includes(type);
}

function changeOfForm(form: string, value: string): Change | null {
  const plain = PLAIN_FORMS.find(([words]) => words === form);
  if (plain !== undefined) return { type: plain[1] };
  if (form === 'reset from')
    return { type: 'reset', from: value === 'end' ? value : indexOrTime('--from', value, ['end']) };
  const index = wholeNumber(value);
  if (form === 'retry INDEX' && index !== null) return { type: 'revive', index };
  return form === 'skip INDEX' && index !== null ? { type: 'skip', index } : null;
}
