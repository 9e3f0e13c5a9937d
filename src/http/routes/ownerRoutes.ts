/** The routes that only the socket in the data directory has. No OpenAPI document lists them. */
import { z } from 'zod';
import type { BackedUpLog, ServedNode } from '../../api';
import { readExtent } from '../../entry/EntryExtent';
import { encodeEntries } from '../../entry/entryFrames';
import { RequestError } from '../../shared/requestErrors';
import { jsonAnswer } from '../answers/jsonAnswer';
import { BACKUP_EXTENTS, OWNER_PATHS, type BackupExtent } from '../contract/ownerContract';
import type { ServedRoute } from '../contract/Route';
import { checked } from '../requests/requestBody';
import { entriesAnswer, entriesQuerySchema, headOf, headQuerySchema } from './backupRoutes';

const extent = z.enum(BACKUP_EXTENTS);
const headSchema = headQuerySchema.extend({ extent });
/** With `checked`, the node reads through its store, and so finds out itself that its disk is damaged. */
const entriesSchema = entriesQuerySchema.pick({ from: true }).extend({ extent, checked: z.stringbool() });

/** @param tokensFile the token file of the node's HTTP server; null if it is not known */
export function ownerRoutes(tokensFile: string | null): ServedRoute[] {
  return [
    get(OWNER_PATHS.tokensFile, (exchange) => exchange.answer(jsonAnswer(200, { tokensFile }))),
    get(OWNER_PATHS.backupHead, async (exchange, { node }) => {
      const query = checked(exchange.query, headSchema);
      const source = logOf(node, query.extent);
      const range = await source.log.head(query.extent === 'confirmed');
      if (range === null) throw nothingToCopy(query.extent);
      exchange.answer(jsonAnswer(200, await headOf(source, range, query.receipts !== undefined)));
    }),
    get(OWNER_PATHS.backupEntries, async (exchange, { node }) => {
      const query = checked(exchange.query, entriesSchema);
      const { log } = logOf(node, query.extent);
      const located = query.checked ? null : await log.locate?.(query.from);
      const bytes = located && (await readExtent(located));
      exchange.answer(entriesAnswer(bytes ?? encodeEntries(await log.read(query.from))));
    }),
  ];
}

function get(path: string, serve: ServedRoute['serve']): ServedRoute {
  return { method: 'get', path, scope: 'admin', serve };
}

function logOf(node: ServedNode, wanted: BackupExtent): BackedUpLog {
  const { log, clusterId } = node.backedUpLog();
  return { log: wanted === 'all' ? (log.whole ?? log) : log, clusterId };
}

function nothingToCopy(wanted: BackupExtent): RequestError {
  return new RequestError(
    'NOT_FOUND',
    wanted === 'all'
      ? 'this node has no log: there is nothing to back up'
      : 'this node knows of no committed entry: backup --all copies all that it has',
  );
}
