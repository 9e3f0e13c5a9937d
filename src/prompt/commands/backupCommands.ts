import { z } from 'zod';
import { encodeEntries } from '../../entry/entryFrames';
import { badArgument, RequestError } from '../../shared/requestErrors';
import type { CommittedLog } from '../../api';
import { backupHeadJson, type BackupHeadJson } from '../../http/contract/backupHeadJson';
import type { Command } from './Command';

/**
 * The names of the socket's commands for a backup. With the argument UNCONFIRMED, HEAD needs no confirmation
 * by a quorum.
 */
export const HEAD = 'backup_head';
export const PAGE = 'backup_page';
export const LOCATE = 'backup_locate';
export const RECEIPTS = 'backup_receipts';
export const UNCONFIRMED = 'unconfirmed';
/**
 * For 0.8.0: its programs send these words with `backup_head`, and its nodes refuse a backup without them.
 */
export const FEATURE_WORDS = ['pairs', 'transactions'] as const;
/** The suffix of the backup commands that read the node's whole log, including uncommitted entries. */
export const OF_ALL = '_all';

const HEAD_WORDS: readonly string[] = [UNCONFIRMED, ...FEATURE_WORDS];

export const pageSchema = z.strictObject({ entries: z.string() });
/** An EntryExtent, which the program reads itself; null: it must request a page. */
export const locatedSchema = z.strictObject({
  extent: z.object({ name: z.string(), start: z.int(), end: z.int(), skipped: z.int() }).nullable(),
});
/** The bytes of {@link Receipts}, in base64; null: none are kept. */
export const receiptsSchema = z.strictObject({ receipts: z.string().nullable() });

/**
 * Commands that `npm run backup` sends to a node's socket. Prompts do not have them, and help does not show
 * them.
 */
export function backupCommands(log: CommittedLog, clusterId: string): readonly Command[] {
  const committed = commandsOf(
    log,
    clusterId,
    'this node knows of no committed entry: backup --all copies all that it has',
  );
  const all = log.whole
    ? commandsOf(log.whole, clusterId, 'this node has no log: there is nothing to back up')
    : [];
  return [...committed, ...all.map((command) => ({ ...command, name: command.name + OF_ALL }))];
}

function commandsOf(log: CommittedLog, clusterId: string, whyEmpty: string): readonly Command[] {
  const head = {
    name: HEAD,
    parse: parseHead,
    run: async (_context, { confirmed }) => {
      const range = await log.head(confirmed);
      if (range === null) throw new RequestError('NOT_FOUND', whyEmpty);
      return backupHeadJson(range, clusterId);
    },
    ...internal(`${HEAD} ${HEAD_WORDS.map((word) => `[${word}]`).join(' ')}`),
  } satisfies Command<ReturnType<typeof parseHead>, BackupHeadJson>;
  const page = {
    name: PAGE,
    parse: (text) => parsePosition(PAGE, text),
    run: async (_context, from) => ({ entries: encodeEntries(await log.read(from)).toString('base64') }),
    ...internal(`${PAGE} FROM`),
  } satisfies Command<number, z.infer<typeof pageSchema>>;
  const locate = {
    name: LOCATE,
    parse: (text) => parsePosition(LOCATE, text),
    run: async (_context, from) => ({ extent: (await log.locate?.(from)) ?? null }),
    ...internal(`${LOCATE} FROM`),
  } satisfies Command<number, z.infer<typeof locatedSchema>>;
  const receipts = {
    name: RECEIPTS,
    parse: (text) => parsePosition(RECEIPTS, text),
    run: async (_context, from) => ({
      receipts: (await log.receipts(from))?.bytes.toString('base64') ?? null,
    }),
    ...internal(`${RECEIPTS} FROM`),
  } satisfies Command<number, z.infer<typeof receiptsSchema>>;
  return [head, page, locate, receipts];
}

function internal(usage: string): Pick<Command, 'usage' | 'summary' | 'effect' | 'internal' | 'render'> {
  const render = (result: unknown): string => JSON.stringify(result);
  return { usage, summary: 'for mokka-cluster backup', effect: 'read', internal: true, render };
}

function parseHead(text: string): { confirmed: boolean } {
  const words = text === '' ? [] : text.split(' ');
  if (words.every((word) => HEAD_WORDS.includes(word))) return { confirmed: !words.includes(UNCONFIRMED) };
  throw badArgument(`${HEAD} takes no argument except ${HEAD_WORDS.join(', ')}`);
}

function parsePosition(name: string, text: string): number {
  const position = /^[1-9]\d{0,14}$/.test(text) ? Number(text) : NaN;
  if (Number.isSafeInteger(position)) return position;
  throw badArgument(`${name} needs a position, a plain whole number from 1`);
}
