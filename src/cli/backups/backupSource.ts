import { backupHeadSchema } from '../../http/contract/backupHeadJson';
import { headOfJson } from '../../backup/BackupHead';
import type { BackupSource } from '../../backup/BackupSource';
import { readExtent } from '../../entry/EntryExtent';
import { decodeEntries } from '../../entry/entryFrames';
import { collectReceipts, Receipts } from '../../entry/Receipts';
import {
  FEATURE_WORDS,
  HEAD,
  LOCATE,
  locatedSchema,
  OF_ALL,
  PAGE,
  pageSchema,
  RECEIPTS,
  receiptsSchema,
  UNCONFIRMED,
} from '../../prompt/commands/backupCommands';
import type { NodeClient } from '../local/NodeClient';

/**
 * Which entries a backup has. Only `confirmed` needs a leader.
 * - `confirmed`: the committed ones. The leader confirms first that none is missing.
 * - `unconfirmed`: those that the node knows to be committed.
 * - `all`: the node's whole log.
 */
export type BackupExtent = 'confirmed' | 'unconfirmed' | 'all';

/** Uses a running node as the source of a backup. */
export function backupSourceOf(client: NodeClient, extent: BackupExtent): BackupSource {
  const ending = extent === 'all' ? OF_ALL : '';
  const readReceipts = async (from: number): Promise<Receipts | null> => {
    const { receipts } = receiptsSchema.parse(await client.request(`${RECEIPTS}${ending} ${from}`));
    return receipts === null ? null : Receipts.decode(Buffer.from(receipts, 'base64'));
  };
  const readFromFile = async (from: number): Promise<Buffer | null> => {
    const { extent } = locatedSchema.parse(await client.request(`${LOCATE}${ending} ${from}`));
    // A node in a container may have another path for its directory.
    return extent && readExtent({ ...extent, directory: client.directory });
  };
  return {
    mayChange: extent === 'all',
    head: async (withReceipts) => {
      const line = extent === 'confirmed' ? HEAD : `${HEAD}${ending} ${UNCONFIRMED}`;
      const answer = await client.request([line, ...FEATURE_WORDS].join(' '));
      const head = headOfJson(backupHeadSchema.parse(answer));
      const receipts = withReceipts ? await collectReceipts(head.floor, readReceipts) : null;
      return receipts === null ? head : { ...head, receipts };
    },
    read: async (from, { check }) => {
      const bytes = check === undefined ? await readFromFile(from) : null;
      if (bytes !== null) return decodeEntries(bytes);
      const { entries } = pageSchema.parse(await client.request(`${PAGE}${ending} ${from}`));
      return decodeEntries(Buffer.from(entries, 'base64'));
    },
  };
}
