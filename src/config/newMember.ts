import { dirname, join } from 'node:path';
import { StartError, toError } from '../shared/errors';
import { escapeControls } from '../text/escapeControls';
import { ADDRESS_ALLOWED, readClusterFile } from './clusterFile';
import { quote } from './input/faults';
import { isDemoKey } from './members/demoCluster';
import { formatKeyFile, KEY_FILE_MODE } from './members/keyFile';
import { generateKeyPair } from './members/keyPair';
import { buildMember, isLoopback, parseAddress, memberNumbers } from './members/Member';
import { writeNewFiles } from './newFiles';

/** How many digits of its public key name the key file of a new member, which has no number yet. */
const NAME_DIGITS = 8;

export interface NewMember {
  /** `tcp://host:port/publicKey` */
  readonly address: string;
  readonly keyFile: string;
  /** The number of the member that has this address now; null: none. */
  readonly replaces: number | null;
}

/**
 * Makes the key of a new member of the cluster that a cluster.json describes, and writes it to a new file in
 * the directory of the cluster.json.
 *
 * @param address `tcp://host:port` of the new member
 * @throws StartError BAD_CONFIG when the cluster cannot have a member there, or the file cannot be written.
 */
export function makeNewMember(clusterFile: string, address: string): NewMember {
  const parsed = parseAddress(address);
  if (parsed === null) throw refused(`must be ${ADDRESS_ALLOWED} (it is ${quote(address)})`);
  const { host, port } = parsed;
  const file = readClusterFile(clusterFile);
  const { members } = file;
  const position = members.findIndex((other) => other.host === host && other.port === port);
  if (!isLoopback(host) && members.some(({ publicKey }) => isDemoKey(publicKey)))
    throw refused(
      'must be on 127.0.0.1, ::1 or localhost: the cluster has a demo key, whose secret is public, so no other machine may reach it',
    );
  const keys = generateKeyPair();
  const directory = dirname(clusterFile);
  const keyFile = join(directory, `member-${keys.publicKey.slice(-NAME_DIGITS)}.key`);
  try {
    writeNewFiles(directory, [{ path: keyFile, text: formatKeyFile(keys), mode: KEY_FILE_MODE }]);
  } catch (thrown) {
    throw new StartError('BAD_CONFIG', escapeControls(`no key was written: ${toError(thrown).message}`));
  }
  const replaces = memberNumbers(file)[position] ?? null;
  return { address: buildMember(host, port, keys.publicKey).address, keyFile, replaces };
}

function refused(reason: string): StartError {
  return new StartError('BAD_CONFIG', `--address ${reason}`);
}
