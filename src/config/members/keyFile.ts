import type { Stats } from 'node:fs';
import { z } from 'zod';
import { StartError } from '../../shared/errors';
import { escapeControls } from '../../text/escapeControls';
import { keyPairFromSecret, type NodeKeys } from './keyPair';
import { parseJson, readTextFile, type Refuse } from '../input/textFile';
import { GROUP_AND_OTHERS, HAS_FILE_MODES } from '../../system/files';
import { shellQuote } from '../../system/shell';

/** The mode of a key file: only its owner may read and write. */
export const KEY_FILE_MODE = 0o600;

const GROUP_READS = 0o040;

const keyFileSchema = z.strictObject({ secretKey: z.string() });

/** Name of a node's key file, which is next to its cluster.json. */
export function keyFileName(index: number): string {
  return `node-${index}.key`;
}

export function formatKeyFile(keys: NodeKeys): string {
  return `${JSON.stringify({ secretKey: keys.secretKey })}\n`;
}

/**
 * Reads a node's key file: `{"secretKey": "…"}`, or only the hex digits.
 *
 * @throws StartError BAD_KEY when other users may read or write the file (not checked on Windows, which has
 * no such modes), or when it has no valid secret. The message never contains the secret.
 */
export function readKeyFile(path: string): NodeKeys {
  const name = `key file ${JSON.stringify(path)}`;
  const refuse: Refuse = (reason) => new StartError('BAD_KEY', escapeControls(`${name} ${reason}`));
  const text = readTextFile(path, refuse, (stats) => requireOwnersAlone(path, stats, refuse)).trim();
  const secretKey = text.startsWith('{')
    ? secretOf(parseJson(text, refuse, { isSecret: true }), refuse)
    : text;
  try {
    return keyPairFromSecret(secretKey);
  } catch (thrown) {
    throw thrown instanceof StartError ? refuse(`is not usable: ${thrown.message}`) : thrown;
  }
}

/**
 * Checks that only its owner has access to a file. As an exception, the group may read a file of root, as
 * with PostgreSQL's keys. Only root can have chosen that group, and a Kubernetes Secret reaches a user other
 * than root in no other way.
 *
 * @throws the error that `refuse` makes, when other users may read or write the file. Windows has no such
 * modes: there it never throws.
 */
export function requireOwnersAlone(
  path: string,
  { mode, uid }: Pick<Stats, 'mode' | 'uid'>,
  refuse: Refuse,
): void {
  const forbidden = uid === 0 ? GROUP_AND_OTHERS & ~GROUP_READS : GROUP_AND_OTHERS;
  if (!HAS_FILE_MODES || (mode & forbidden) === 0) return;
  const octal = (mode & 0o777).toString(8).padStart(4, '0');
  // With mode 0600 this user could not read a file of root.
  const advice =
    uid === 0 && process.getuid?.() !== 0
      ? `give it the node's group and mode 0640 or 0440; in Kubernetes, set fsGroup and the Secret's defaultMode`
      : `run  chmod 600 ${shellQuote(path)}`;
  throw refuse(`is open to other users (mode ${octal}): ${advice}`);
}

function secretOf(content: unknown, refuse: Refuse): string {
  const parsed = keyFileSchema.safeParse(content);
  if (!parsed.success) throw refuse('must hold {"secretKey": "…"} and no other field');
  return parsed.data.secretKey;
}
