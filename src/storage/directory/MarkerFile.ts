import { hash } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import { IDENTITY } from '../../shared/contract';
import { invariant, StartError } from '../../shared/errors';
import type { RestoredEnd } from '../../entry/RestoredEnd';
import { isDemoCluster } from '../../config/members/demoCluster';
import { damaged } from '../storeErrors';
import { ERASURE_RELEASE, PAIRS_RELEASE, readProven, TRANSACTIONS_RELEASE } from '../laterVersion';
import { ERASURE_LEVEL, PAIRS_LEVEL, TRANSACTIONS_LEVEL, type LogStore } from '../LogStore';
import { memberRegister, type MemberRegister } from '../MemberRegister';
import { type StoreDisk, readContent } from '../StoreDisk';
import { replaceFile } from './durableFile';
import { earlierFormat } from './earlierFormats';

/**
 * Version of a data directory's layout, in a cluster of level 0. A start converts a directory of format 3 or
 * 4, and refuses the other earlier formats. laterVersion.ts explains how to raise the version.
 */
const STORE_FORMAT = 6;

/**
 * The format of the marker in a cluster whose {@link LogStore.level} is above 0, and of a restored store
 * whose cluster has no identity yet. Release 0.2.0 refuses it, and names the release that is needed. It
 * would give such a restored store the old identity.
 */
const LEVEL_FORMAT = 7;

/** The first release that reads {@link LEVEL_FORMAT}. */
const LEVEL_RELEASE = '0.3.0';

/**
 * The marker's format from {@link PAIRS_LEVEL} on, with the fields of {@link LEVEL_FORMAT}. Releases 0.2.0 to
 * 0.4.0 refuse it before they read a put.
 */
const PAIRS_FORMAT = 8;

/** The marker's format from {@link TRANSACTIONS_LEVEL} on, with the fields of {@link LEVEL_FORMAT}. */
const TRANSACTIONS_FORMAT = 9;

/** The marker's format from {@link ERASURE_LEVEL} on. It may have the field `erasedTo` too. */
const ERASURE_FORMAT = 10;

export const MARKER_NAME = 'marker.json';

/** For stored data: markers up to this format have no checksum. */
const EARLIER_FORMAT_MAX = 4;

const earlier = z.strictObject({
  format: z.number().int().min(1).max(EARLIER_FORMAT_MAX),
  clusterId: z.string(),
  publicKey: z.string(),
  membership: z.string(),
  identity: z.string().nullable().optional(),
});
const checked = z.looseObject({ format: z.number(), checksum: z.string() });
const fields = {
  clusterId: z.string(),
  publicKey: z.string(),
  membership: z.enum(['rejoining', 'voter']),
  identity: z.string().regex(IDENTITY).nullable(),
};
const marker = z.discriminatedUnion('format', [
  z.strictObject({ format: z.literal(STORE_FORMAT), ...fields, checksum: z.string() }),
  z.strictObject({
    format: z.literal([LEVEL_FORMAT, PAIRS_FORMAT, TRANSACTIONS_FORMAT, ERASURE_FORMAT]),
    needs: z.string(),
    ...fields,
    restored: z
      .strictObject({ index: z.number().int().min(1), origin: z.string().regex(/^[0-9a-f]{16}$/) })
      .optional(),
    level: z.number().int().min(0),
    members: memberRegister.optional(),
    erasedTo: z.number().int().min(1).optional(),
    checksum: z.string(),
  }),
]);

/** The node whose data a directory holds. */
export interface StoreOwner {
  /** The fingerprint of the node's cluster. */
  readonly clusterId: string;
  readonly publicKey: string;
  /**
   * The public keys of the cluster's members, by INDEX. If they are known, messages can name the member whose
   * data were found.
   */
  readonly members?: readonly string[];
}

/** The part of a store's state that is in its marker. */
export interface Marked extends Pick<LogStore, 'membership' | 'identity'> {
  /**
   * The end of the backup from which the log was restored; null if there was none, or the cluster's identity
   * is known.
   */
  readonly restored: RestoredEnd | null;
  readonly level: number;
  /** The members of the cluster; null until they first change. */
  readonly memberRegister: MemberRegister | null;
  /** See {@link StoredErasure.doneTo}. */
  erasedTo: number;
}

const UNMARKED: Marked = {
  membership: 'none',
  identity: null,
  restored: null,
  level: 0,
  memberRegister: null,
  erasedTo: 0,
};

/**
 * The file that shows that a directory has a node's data. It names the cluster and the node, and has the
 * node's membership. It is written before the node's first vote. A directory without it belongs to a new
 * member, or to one that lost its data.
 */
export class MarkerFile {
  readonly path: string;

  constructor(
    private readonly disk: StoreDisk,
    private readonly owner: StoreOwner,
  ) {
    this.path = join(disk.place, MARKER_NAME);
  }

  /**
   * Reads the node's membership, and its cluster's identity, level and members; {@link UNMARKED} when there
   * is no marker.
   *
   * @throws StartError DATA_FOREIGN for the marker of another node, cluster or version, DATA_DAMAGED for an
   * unreadable one.
   */
  read(): Marked {
    const content = readMarker(this.disk);
    if (content === undefined) return UNMARKED;
    const { clusterId, publicKey, membership, identity } = content;
    checkOwner(this.path, { clusterId, publicKey }, this.owner);
    if (!('level' in content)) return { ...UNMARKED, membership, identity };
    const { restored = null, level, members = null, erasedTo = 0 } = content;
    return { membership, identity, restored, level, memberRegister: members, erasedTo };
  }

  /**
   * Writes the marker to disk. After a crash at any moment, either the old or the new marker is there,
   * complete.
   */
  write({ membership, identity, restored, level, memberRegister: members, erasedTo }: Marked): void {
    invariant(membership !== 'none', () => 'a marker of a node that is nothing');
    const { clusterId, publicKey } = this.owner;
    const fields = { clusterId, publicKey, membership, identity };
    const content =
      level === 0 && restored === null
        ? { format: STORE_FORMAT, ...fields }
        : {
            ...formatAt(level),
            ...fields,
            ...(restored === null ? {} : { restored }),
            level,
            ...(members === null ? {} : { members }),
            ...(erasedTo === 0 ? {} : { erasedTo }),
          };
    replaceFile(this.disk, MARKER_NAME, asText({ ...content, checksum: checksumOf(content) }));
  }
}

function formatAt(level: number): { format: number; needs: string } {
  if (level >= ERASURE_LEVEL) return { format: ERASURE_FORMAT, needs: ERASURE_RELEASE };
  if (level >= TRANSACTIONS_LEVEL) return { format: TRANSACTIONS_FORMAT, needs: TRANSACTIONS_RELEASE };
  if (level >= PAIRS_LEVEL) return { format: PAIRS_FORMAT, needs: PAIRS_RELEASE };
  return { format: LEVEL_FORMAT, needs: LEVEL_RELEASE };
}

/**
 * The node whose data a directory has; null when it has no marker.
 *
 * @throws StartError DATA_FOREIGN for a marker of another version, DATA_DAMAGED for an unreadable one.
 */
export function readStoreOwner(disk: StoreDisk): StoreOwner | null {
  const content = readMarker(disk);
  return content === undefined ? null : { clusterId: content.clusterId, publicKey: content.publicKey };
}

function readMarker(disk: StoreDisk): z.infer<typeof marker> | undefined {
  const path = join(disk.place, MARKER_NAME);
  const text = readContent(disk, MARKER_NAME)?.toString();
  if (text === undefined) return undefined;
  const content = parseJson(path, text);
  const old = earlier.safeParse(content);
  if (old.success) throw earlierFormat(path, old.data.format);
  // The checksum is checked before any field is used, even the format.
  const found = checked.safeParse(content);
  if (!found.success) throw damaged(path, 'is not a marker that this program wrote', found.error);
  // The order of the fields is that of the text, as the checksum requires.
  const { checksum, ...rest } = content as z.infer<typeof checked>;
  if (checksum !== checksumOf(rest) || text !== asText({ ...rest, checksum }))
    throw damaged(path, 'is damaged: its checksum is wrong');
  if (rest.format < STORE_FORMAT) throw earlierFormat(path, rest.format);
  return readProven(path, marker, text);
}

function asText(content: object): string {
  return `${JSON.stringify(content, null, 2)}\n`;
}

/** SHA-256, in hex, over all other fields of the marker. */
function checksumOf(content: object): string {
  return hash('sha256', asText(content));
}

function parseJson(path: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw damaged(path, 'is not valid JSON', error);
  }
}

/**
 * Checks that the data of a file belong to this node and its cluster.
 *
 * @throws StartError DATA_FOREIGN with advice on what to check. It never advises to remove data, which others
 * may need.
 */
export function checkOwner(path: string, found: StoreOwner, own: StoreOwner): void {
  if (found.clusterId !== own.clusterId)
    throw new StartError(
      'DATA_FOREIGN',
      `${path} belongs to ${clusterName(found)}, and this node belongs to ${clusterName(own)}: check that CLUSTER_CONFIG names the cluster.json of these data, with the members and keys that it had (if it is unset, the demo cluster runs), and that DATA_DIR is that of this cluster. Each cluster needs a DATA_DIR of its own`,
    );
  if (found.publicKey !== own.publicKey)
    throw new StartError(
      'DATA_FOREIGN',
      `${path} belongs to ${memberName(found, own)}, and this node is ${memberName(own, own)}: check INDEX, that the members in cluster.json are in the order that they had, and that DATA_DIR/node-INDEX is not the directory of another node, renamed, copied or mounted there`,
    );
}

function clusterName({ clusterId }: StoreOwner): string {
  return isDemoCluster(clusterId) ? 'the demo cluster' : `cluster ${clusterId}`;
}

function memberName({ publicKey }: StoreOwner, { members = [] }: StoreOwner): string {
  const index = members.indexOf(publicKey);
  return `node ${index < 0 ? publicKey : index}`;
}
