/** Finds out of which cluster a node of this machine is. A node that is down or silent is no error here. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RequestError } from '../../shared/requestErrors';
import { listOf, nullable, objectOf, optional, parse, text, type Shape } from '../../shared/shapes';
import { MARKER_NAME } from '../../storage/directory/MarkerFile';
import { isEarlierRelease } from './earlierNode';
import { inspectNode } from './inspectNode';

/** The fields of the marker file that say which cluster a data directory belongs to. All releases fit. */
const isMarker = objectOf({ clusterId: text, identity: optional(nullable(text)) });
const hasFounders = objectOf({ founders: objectOf({ fingerprint: text }) });
const hasMembers = objectOf({ members: listOf(objectOf({ address: text })) });

/** The identity of a node's cluster; null: not known. */
export async function identityOf(directory: string): Promise<string | null> {
  return (await markerIn(directory))?.identity ?? null;
}

/**
 * The fingerprint of the original members of a node's cluster; null: not known. Until the cluster has formed,
 * the directory has no marker file, so the fingerprint is requested from the node.
 */
export async function fingerprintOf(directory: string): Promise<string | null> {
  return (
    (await markerIn(directory))?.clusterId ??
    (await resultOf(directory, '/v1/members', hasFounders))?.founders.fingerprint ??
    null
  );
}

/** The members that a node knows; none if it does not answer. */
export async function membersOf(directory: string): Promise<readonly { address: string }[]> {
  return (await resultOf(directory, '/v1/status', hasMembers))?.members ?? [];
}

/**
 * The content of a path; null if the node does not answer, or refuses it.
 *
 * @throws RequestError NODE_UNREACHABLE for a node of an earlier release, which is not down
 */
export async function resultOf<T>(directory: string, path: string, shape: Shape<T>): Promise<T | null> {
  try {
    const content = parse((await inspectNode(directory, path)).text);
    return shape(content) ? content : null;
  } catch (thrown) {
    if (thrown instanceof RequestError && !(await isEarlierRelease(directory))) return null;
    throw thrown;
  }
}

async function markerIn(
  directory: string,
): Promise<{ clusterId: string; identity: string | null | undefined } | null> {
  const content = parse(await readFile(join(directory, MARKER_NAME), 'utf8').catch(() => ''));
  return isMarker(content) ? content : null;
}
