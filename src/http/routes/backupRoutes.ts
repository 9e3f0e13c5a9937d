/**
 * The routes of `mokka-cluster backup --url`. A proxy may send each request to another node, so a node keeps
 * no state between two of them.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { z } from 'zod';
import type { BackedUpLog, CommittedLog, CommittedRange } from '../../api';
import { ENTRIES_TYPE } from '../../shared/contract';
import { ENTRY_BYTES_MAX, ENTRY_NUMBER_MAX } from '../../entry/Entry';
import { readExtent } from '../../entry/EntryExtent';
import { encodeEntries } from '../../entry/entryFrames';
import { collectReceipts } from '../../entry/Receipts';
import { badArgument, RequestError, TrimmedError } from '../../shared/requestErrors';
import {
  BACKUP_MEMORY_BYTES_MAX,
  BACKUP_EXTENT_BYTES,
  BACKUP_RESPONSE_BYTES_MAX,
} from '../../limits/backups';
import { jsonAnswer, JSON_TYPE, NOT_STORED } from '../answers/jsonAnswer';
import { MemoryBudget } from '../answers/MemoryBudget';
import { backupHeadJson, backupHeadSchema, type BackupHeadJson } from '../contract/backupHeadJson';
import type { Route } from '../contract/Route';
import { identitySchema, numberIn } from '../contract/schemas';
import { checkIdentity, notJoined } from '../requests/position';
import { checked } from '../requests/requestBody';
import type { HttpAnswer } from '../answers/problemAnswer';

export const headQuerySchema = z.strictObject({
  receipts: z
    .literal('true', 'must be true, or left out')
    .optional()
    .describe('adds the receipts of trimmed entries'),
});

export const entriesQuerySchema = z.strictObject({
  identity: identitySchema.describe('the identity in the head'),
  from: numberIn(1, ENTRY_NUMBER_MAX).describe(
    'the position of the first entry; positions count all entries',
  ),
  to: numberIn(1, ENTRY_NUMBER_MAX).describe('the position of the backup’s last entry'),
});

export function backupRoutes(): readonly Route[] {
  const memory = new MemoryBudget(BACKUP_MEMORY_BYTES_MAX);
  return [
    {
      method: 'get',
      path: '/v1/backup/head',
      operationId: 'getBackupHead',
      scope: 'read',
      summary: 'For mokka-cluster backup: the range of the committed log, confirmed by the leader.',
      querySchema: headQuerySchema,
      answers: { 200: { description: 'The head of a backup', content: { [JSON_TYPE]: backupHeadSchema } } },
      serve: async (exchange, { node }) => {
        const source = node.backedUpLog();
        const withReceipts = checked(exchange.query, headQuerySchema).receipts !== undefined;
        if (withReceipts) exchange.holdUntilClosed(await memory.take(BACKUP_RESPONSE_BYTES_MAX));
        const range = await source.log.head(true);
        if (range?.identity == null) throw notJoined();
        const head = await headOf(source, range, withReceipts);
        exchange.throwIfRefused();
        exchange.answer(jsonAnswer(200, head));
      },
    },
    {
      method: 'get',
      path: '/v1/backup/entries',
      operationId: 'getBackupEntries',
      scope: 'read',
      summary: 'For mokka-cluster backup: the first entries of a range, as they are stored, and unchecked.',
      querySchema: entriesQuerySchema,
      answers: { 200: { description: 'At least one entry, in binary', content: { [ENTRIES_TYPE]: null } } },
      serve: async (exchange, { node }) => {
        const { log } = node.backedUpLog();
        const query = checked(exchange.query, entriesQuerySchema);
        if (query.from > query.to) throw badArgument('from must not be above to');
        await checkIdentity(node, query.identity);
        await waitForEntry(log, query.to);
        exchange.holdUntilClosed(await memory.take(BACKUP_EXTENT_BYTES + ENTRY_BYTES_MAX));
        if (exchange.gone) return;
        const bytes = await readEntries(log, query.from, query.to - query.from + 1);
        exchange.throwIfRefused();
        exchange.answer(entriesAnswer(bytes));
      },
    },
  ];
}

export function entriesAnswer(bytes: Buffer): HttpAnswer {
  const headers = { ...NOT_STORED, 'content-type': ENTRIES_TYPE };
  return { status: 200, headers, body: { length: bytes.length, toSend: () => bytes } };
}

export async function headOf(
  { log, clusterId }: BackedUpLog,
  range: CommittedRange,
  withReceipts: boolean,
): Promise<BackupHeadJson> {
  const head = backupHeadJson(range, clusterId);
  if (!withReceipts) return head;
  const receipts = await collectReceipts(range.floor, (from) => nextTurn().then(() => log.receipts(from)));
  // A trim may have removed receipts. The caller would not notice, if another node still had the entries.
  const { floor } = (await log.head(false)) ?? range;
  if (floor.index > range.floor.index) throw new TrimmedError(floor.logNumber);
  return receipts === null ? head : { ...head, receipts: receipts.bytes.toString('base64') };
}

/**
 * Waits until this node has committed the entry at an index. @throws RequestError POSITION_FOREIGN, NO_LEADER
 */
async function waitForEntry(log: CommittedLog, index: number): Promise<void> {
  for (const confirmed of [false, true]) if (((await log.head(confirmed))?.last.index ?? 0) >= index) return;
  throw new RequestError(
    'POSITION_FOREIGN',
    `the backup ends at position ${index}, and a quorum confirmed that there is no such entry: take the backup again`,
  );
}

/**
 * The caller checks the hashes. A read through the store would stop a node whose segment is damaged, and so
 * one backup could stop a majority.
 */
async function readEntries(log: CommittedLog, from: number, count: number): Promise<Buffer> {
  const extent = (await log.locate?.(from)) ?? null;
  const bytes = extent && (await readExtent(extent, count));
  if (bytes !== null) return bytes;
  // A trim may have removed the file meanwhile, or an erasure replaced it.
  if (extent === null || extent.isReplaced?.() === true || (await log.locate?.(from)) === null)
    return encodeEntries((await log.read(from)).slice(0, count));
  throw new RequestError('INTERNAL', `the file ${extent.name} of this node is damaged or cannot be read`);
}
