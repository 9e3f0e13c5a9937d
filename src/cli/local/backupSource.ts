import type { z } from 'zod';
import { explainRefusal } from '../../client/answers/nodeFeatures';
import { RequestError } from '../../errors';
import type { BackupSource } from '../../storage/backup/takeBackup';
import { decodeEntries } from '../../entry/entryFrames';
import { decodePoint } from '../../entry/LogPoint';
import { Receipts } from '../../entry/Receipts';
import {
  FEATURE_WORDS,
  HEAD,
  headSchema,
  OF_ALL,
  PAGE,
  pageSchema,
  RECEIPTS,
  receiptsSchema,
  UNCONFIRMED,
} from '../commands/backupCommands';
import type { NodeClient } from './NodeClient';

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
  return {
    mayChange: extent === 'all',
    head: async () => {
      const line = extent === 'confirmed' ? HEAD : `${HEAD}${ending} ${UNCONFIRMED}`;
      const answer = await requestHead(client, line, FEATURE_WORDS).catch((error: unknown) => {
        throw explainRefusal(error, extent === 'all' ? ['backupOfAll'] : []);
      });
      const { floor, ...head } = headSchema.parse(answer);
      return { ...head, floor: decodePoint(Buffer.from(floor, 'hex')) };
    },
    receipts: async (from) => {
      const answer = await client.request(`${RECEIPTS}${ending} ${from}`).catch(noneOfEarlier);
      const { receipts } = receiptsSchema.parse(answer);
      return receipts === null ? null : Receipts.decode(Buffer.from(receipts, 'base64'));
    },
    read: async (from) => {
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

/** For earlier releases: nodes of 0.2.0 have no receipts, and do not know the command. */
function noneOfEarlier(error: unknown): z.infer<typeof receiptsSchema> {
  if (error instanceof RequestError && error.code === 'BAD_COMMAND') return { receipts: null };
  throw error;
}
