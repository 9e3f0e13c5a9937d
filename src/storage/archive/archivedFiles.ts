import { join } from 'node:path';
import { readdirSync } from 'node:fs';
import { StartError } from '../../shared/errors';

/** The layout of an archive: the names of its folders and files, and the search for its segments. */

/** The folder of a cluster in an archive. Its name contains the cluster's identity. */
const CLUSTER_FOLDER = /^cluster-([0-9a-f]{32})$/;

/** The folder of a node in the cluster's folder. Its name contains the node's INDEX. */
const NODE_FOLDER = /^node-\d+$/;

/**
 * The name of an archived segment. It is the segment's own name, which is the position of its first entry. If
 * another file has that name, a number is added.
 */
const ARCHIVED_NAME = /^(\d{20})(?:-\d+)?\.seg$/;

/** The name of an archived segment while it is being copied. `mark`: 8 random hex digits. */
export function partName(name: string, mark: string): string {
  return `${name}.${mark}.part`;
}

/** Matches the result of {@link partName}. */
export const PART_NAME = /^\d{20}(?:-\d+)?\.seg\.[0-9a-f]{8}\.part$/;

/** The folder of a node's files in an archive. Several nodes and clusters may share the archive. */
export function nodeFolder(archive: string, identity: string, index: number): string {
  return join(archive, `cluster-${identity}`, `node-${index}`);
}

export interface ArchivedFile {
  readonly path: string;
  /** The segment's original name in the store. */
  readonly name: string;
  /**
   * The identity of the cluster in whose folder the file was found; null: it was not in a cluster's folder.
   */
  readonly identity: string | null;
}

/** The segments in a folder, and in its folders of clusters and nodes. */
export function archivedFiles(folder: string, identity: string | null = null): ArchivedFile[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((found) => {
    const path = join(folder, found.name);
    if (found.isDirectory()) {
      const cluster = CLUSTER_FOLDER.exec(found.name)?.[1];
      if (cluster !== undefined) return archivedFiles(path, cluster);
      return NODE_FOLDER.test(found.name) ? archivedFiles(path, identity) : [];
    }
    const first = ARCHIVED_NAME.exec(found.name)?.[1];
    return first === undefined ? [] : [{ path, name: `${first}.seg`, identity }];
  });
}

/**
 * The segments in an archive that belong to a store's cluster. Without a store, or if its identity is not
 * known, the archive must contain only one cluster. Segments outside a cluster's folder are always included:
 * their hashes show later whether they fit.
 *
 * @throws StartError STORE_FAILED when there is none, DATA_FOREIGN when all are of other clusters
 */
export function filesOfCluster(
  archive: string,
  store: { readonly place: string; readonly identity: string | null } | null,
): ArchivedFile[] {
  const files = archivedFiles(archive);
  if (files.length === 0)
    throw new StartError(
      'STORE_FAILED',
      `${archive} holds neither a node's data nor archived segments: name a directory like data/node-0, or an archive`,
    );
  const clusters = [...new Set(files.flatMap(({ identity }) => identity ?? []))];
  const own = store?.identity ?? null;
  const chosen = files.filter(({ identity }) => identity === null || identity === (own ?? clusters[0]));
  if (own === null ? clusters.length <= 1 : chosen.length > 0) return chosen;
  const whose = own === null ? '' : `, and ${store?.place} belongs to cluster ${own}`;
  throw new StartError(
    'DATA_FOREIGN',
    `${archive} holds logs of ${clusters.map((identity) => `cluster ${identity}`).join(' and of ')}${whose}: name the archive of this cluster, or one of the folders cluster-… in it`,
  );
}
