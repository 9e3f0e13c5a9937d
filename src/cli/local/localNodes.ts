/**
 * Finds out which nodes a DATA_DIR has, and of which cluster they are. A node that is down or silent is no
 * error here.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { MARKER_NAME } from '../../storage/directory/MarkerFile';
import { SHOW } from '../../prompt/commands/memberCommands';
import { NodeClient, NodeUnreachableError } from './NodeClient';

/** The name of a node's directory in DATA_DIR. */
export const NODE_DIRECTORY = /^node-(0|[1-9]\d*)$/;

/**
 * The fields of the marker file that say which cluster a data directory belongs to. The files of all releases
 * fit this schema.
 */
const markerSchema = z.object({ clusterId: z.string(), identity: z.string().nullish() });
const foundersSchema = z.object({ founders: z.object({ fingerprint: z.string() }) });
const statusSchema = z.object({ members: z.array(z.object({ node: z.number(), address: z.string() })) });

/** The directories of the nodes; none if DATA_DIR cannot be read. */
export async function nodesIn(dataDirectory: string): Promise<string[]> {
  const names = await readdir(dataDirectory).catch(() => []);
  return names.filter((name) => NODE_DIRECTORY.test(name)).map((name) => join(dataDirectory, name));
}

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
    (await resultOf(directory, SHOW, foundersSchema))?.founders.fingerprint ??
    null
  );
}

/** The members that a node knows; none if it does not answer. */
export async function membersOf(directory: string): Promise<z.infer<typeof statusSchema>['members']> {
  return (await resultOf(directory, 'status', statusSchema))?.members ?? [];
}

/** The result of a command; null if the node does not answer, or refuses it. */
export async function resultOf<T>(directory: string, line: string, schema: z.ZodType<T>): Promise<T | null> {
  try {
    const client = await NodeClient.connect(directory);
    const answer = await client.send(line).finally(() => client.close());
    return answer.ok ? schema.parse(answer.result) : null;
  } catch (thrown) {
    if (thrown instanceof NodeUnreachableError) return null;
    throw thrown;
  }
}

async function markerIn(directory: string): Promise<z.infer<typeof markerSchema> | null> {
  try {
    return markerSchema.parse(JSON.parse(await readFile(join(directory, MARKER_NAME), 'utf8')));
  } catch {
    return null;
  }
}
