import { explainRefusal } from '../../client/answers/nodeFeatures';
import { RequestError } from '../../errors';
import { backupHeadSchema } from '../../http/contract/backupHeadJson';
import { headOfJson } from '../../storage/backup/BackupHead';
import type { BackupSource } from '../../storage/backup/BackupSource';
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
} from '../commands/backupCommands';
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
    const answer = await client.request(`${RECEIPTS}${ending} ${from}`).catch(noneIfUnknown);
    const receipts = answer === null ? null : receiptsSchema.parse(answer).receipts;
    return receipts === null ? null : Receipts.decode(Buffer.from(receipts, 'base64'));
  };
  let canLocate = true;
  const readFromFile = async (from: number): Promise<Buffer | null> => {
    const answer = await client.request(`${LOCATE}${ending} ${from}`).catch(noneIfUnknown);
    canLocate = answer !== null;
    const extent = canLocate ? locatedSchema.parse(answer).extent : null;
    // A node in a container may have another path for its directory.
    return extent && readExtent({ ...extent, directory: client.directory });
  };
  return {
    mayChange: extent === 'all',
    head: async (withReceipts) => {
      const line = extent === 'confirmed' ? HEAD : `${HEAD}${ending} ${UNCONFIRMED}`;
      const answer = await requestHead(client, line, FEATURE_WORDS).catch((error: unknown) => {
        throw explainRefusal(error, extent === 'all' ? ['backupOfAll'] : []);
      });
      const head = headOfJson(backupHeadSchema.parse(answer));
      const receipts = withReceipts ? await collectReceipts(head.floor, readReceipts) : null;
      return receipts === null ? head : { ...head, receipts };
    },
    read: async (from, { check }) => {
      const bytes = check === undefined && canLocate ? await readFromFile(from) : null;
      if (bytes !== null) return decodeEntries(bytes);
      const { entries } = pageSchema.parse(await client.request(`${PAGE}${ending} ${from}`));
      return decodeEntries(Buffer.from(entries, 'base64'));
    },
  };
}

/**
 * Requests the header of a backup, and lists the features that this program supports. For earlier releases:
 * their nodes refuse the names of later features. So each retry leaves out the newest feature.
 */
async function requestHead(client: NodeClient, line: string, features: readonly string[]): Promise<unknown> {
  try {
    return await client.request([line, ...features].join(' '));
  } catch (error) {
    if (features.length === 0 || !(error instanceof RequestError) || error.code !== 'BAD_ARGUMENT')
      throw error;
    return requestHead(client, line, features.slice(0, -1));
  }
}

/** For earlier releases: nodes of 0.2.0 have no receipts, and those before 0.8.0 locate no entries. */
function noneIfUnknown(error: unknown): null {
  if (error instanceof RequestError && error.code === 'BAD_COMMAND') return null;
  throw error;
}
