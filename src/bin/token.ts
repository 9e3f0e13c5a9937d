/** `mokka-cluster token create|list|remove`: manages the tokens for a cluster's HTTP. */
import { statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fingerprintOf, resultOf } from '../cli/local/localNodes';
import { changeText } from '../system/changeText';
import { writing } from '../system/Replacement';
import { badArgument } from '../shared/requestErrors';
import { defineProgram } from '../cli/shell/Program';
import { readConfig } from '../config/ClusterConfig';
import { readClusterFile } from '../config/clusterFile';
import { dataDirectoryOf } from '../config/input/dataDirectory';
import { quote } from '../config/input/faults';
import { TOKENS_FILE_NAME } from '../config/httpConfig';
import { requireWorkingDirectory } from '../config/input/workingDirectory';
import { foundersOf } from '../config/members/clusterFingerprint';
import { isDemoCluster } from '../config/members/demoCluster';
import { KEY_FILE_MODE } from '../config/members/keyFile';
import { CLUSTER_FILE_NAME } from '../config/writeCluster';
import { StartError } from '../shared/errors';
import { escapeControls } from '../text/escapeControls';
import {
  SCOPES,
  type Grant,
  type Scope,
  prefixFault,
  randomToken,
  formatTokenFile,
  hashToken,
  readTokenFile,
  type StoredToken,
} from '../http/access/tokenFile';
import { CONFIG_FILE_BYTES_MAX } from '../limits/config';
import { TOKENS_MAX } from '../limits/http';
import { makeDirectory } from '../storage/directory/durableFile';
import { nodesIn } from '../cli/local/runningNodes';
import { OWNER_PATHS } from '../http/contract/ownerContract';
import { nullable, objectOf, text } from '../shared/shapes';

const USAGE = `npx mokka-cluster token create --scope SCOPE[,SCOPE…] [--name NAME] [--prefix PREFIX]…
npx mokka-cluster token list
npx mokka-cluster token remove NAME

Manages the access tokens for HTTP. create prints the new token only once: the token file stores just its SHA-256.
Running nodes pick up a change within a second or two. Copy the file to the nodes on other machines.`;

export const program = defineProgram(USAGE, {
  options: {
    scope: {
      type: 'string',
      value: 'A,B',
      help: `one or more of ${SCOPES.join(', ')}; admin allows everything`,
    },
    name: { type: 'string', value: 'NAME', help: 'a name by which to list and remove the token' },
    prefix: {
      type: 'string',
      multiple: true,
      value: 'PREFIX',
      help: 'allow only the keys that begin with this, such as billing/; may be repeated',
    },
    'open-ended': { type: 'boolean', help: 'allow a prefix that ends in a letter or digit' },
    file: {
      type: 'string',
      value: 'FILE',
      help: 'the token file (default: found through CLUSTER_CONFIG or DATA_DIR)',
    },
  },
  takesWords: true,
  run: async ({ scope, name, prefix, file, 'open-ended': isOpenEnded }, [action, ...words], { env }) => {
    if (prefix !== undefined && action !== 'create')
      throw badArgument('--prefix is only for token create: to change the prefixes, create another token');
    const path = file === undefined ? await fileOfCluster(env) : resolve(file);
    if (action === 'create' && words.length === 0) {
      const grant = grantOf(scopesOf(scope), prefix);
      if (isOpenEnded !== true) refuseOpenEnds(grant);
      return { lines: [await createToken(path, grant, name)], warnings: warningsOf(grant) };
    }
    if (prefix !== undefined)
      throw badArgument('token create takes only options: repeat --prefix for each prefix');
    if (action === 'list' && words.length === 0) return { lines: stored(path).map(row) };
    if (action !== 'remove' || words.length !== 1)
      throw badArgument('token takes create, list or remove NAME: see token --help');
    await removeToken(path, words[0] ?? '');
    return {};
  },
});

function grantOf(scopes: readonly Scope[], prefixes: readonly string[] | undefined): Grant {
  if (prefixes === undefined) return { scopes };
  const grant = { scopes, prefixes: [...new Set(prefixes)] };
  const fault = prefixFault(grant);
  if (fault !== null) throw badArgument(fault);
  return grant;
}

function refuseOpenEnds({ prefixes = [] }: Grant): void {
  const open = prefixes.find((prefix) => /[\p{L}\p{M}\p{N}]$/u.test(prefix));
  if (open !== undefined)
    throw badArgument(
      `the prefix ${quote(open)} also allows ${quote(`${open}2`)}: end it with a separator such as /, or add --open-ended`,
    );
}

function warningsOf({ prefixes = [] }: Grant): string[] {
  return prefixes
    .filter((prefix) => /[*,]|^\s|\s$/.test(prefix))
    .map(
      (prefix) =>
        `warning: ${quote(prefix)} is one prefix, exactly as written: it is no pattern or list, and white space counts`,
    );
}

async function createToken(path: string, grant: Grant, name: string | undefined): Promise<string> {
  const token = randomToken();
  const sha256 = hashToken(token).toString('hex');
  await changeTokens(path, (tokens) => {
    if (name !== undefined && tokens.some((other) => other.name === name))
      throw badArgument(`a token named ${quote(name)} already exists: choose another --name, or remove it`);
    if (tokens.length >= TOKENS_MAX)
      throw badArgument(`there are ${TOKENS_MAX} tokens already: remove some that nobody uses`);
    const all = [...tokens, { sha256, ...grant, ...(name === undefined ? {} : { name }) }];
    if (Buffer.byteLength(formatTokenFile(all)) > CONFIG_FILE_BYTES_MAX)
      throw badArgument(
        `nodes read a token file of at most ${CONFIG_FILE_BYTES_MAX} bytes: remove tokens that nobody uses, or give fewer prefixes or a shorter name`,
      );
    return all;
  });
  return token;
}

/** Removes a token by its name, or by the beginning of its sha256. */
function removeToken(path: string, name: string): Promise<void> {
  return changeTokens(path, (tokens) => {
    const left = tokens.filter((token) => nameOf(token) !== name);
    if (left.length === tokens.length)
      throw badArgument(`there is no token ${quote(name)}: token list shows their names`);
    return left;
  });
}

async function changeTokens(
  path: string,
  change: (tokens: readonly StoredToken[]) => readonly StoredToken[],
): Promise<void> {
  const next = (): string => formatTokenFile(change(stored(path)));
  // A dry run, so that a refused change makes no directory and waits for no lock.
  next();
  writing(path, () => makeDirectory(dirname(path)));
  await changeText(path, KEY_FILE_MODE, next);
}

function stored(path: string): readonly StoredToken[] {
  return isAbsent(path) ? [] : readTokenFile(path);
}

/**
 * Whether a file is known not to exist. False if this user may not enter its directory: reading the file then
 * reports the cause.
 */
function isAbsent(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) === undefined;
  } catch {
    return false;
  }
}

function row(token: StoredToken): string {
  const prefixes = (token.prefixes ?? []).map((prefix) => `  ${JSON.stringify(prefix)}`).join('');
  return escapeControls(`${nameOf(token)}  ${token.scopes.join(',')}${prefixes}`);
}

function nameOf({ name, sha256 }: StoredToken): string {
  return name ?? sha256.slice(0, 12);
}

function scopesOf(text: string | undefined): readonly Scope[] {
  const names = text?.split(',') ?? [];
  const scopes = SCOPES.filter((scope) => names.includes(scope));
  if (names.length === 0 || scopes.length !== new Set(names).size)
    throw badArgument(`--scope takes one or more of ${SCOPES.join(', ')}: for example --scope read,append`);
  return scopes;
}

/**
 * The file of tokens of the configured cluster. Key files are not read, since a machine that only makes
 * tokens may have none.
 */
async function fileOfCluster(env: NodeJS.ProcessEnv): Promise<string> {
  const clusterFile = env['CLUSTER_CONFIG'];
  if (clusterFile !== undefined) return fileNamedBy(clusterFile);
  const directory = dataDirectoryOf(env);
  requireWorkingDirectory(directory);
  const nodes = await nodesIn(directory);
  const clusters = (await Promise.all(nodes.map(fingerprintOf))).filter((found) => found !== null);
  if (clusters.length === 0 || clusters.some(isDemoCluster))
    return (
      readConfig({ DATA_DIR: directory, INDEX: '0' }).http?.tokensFile ?? resolve(directory, TOKENS_FILE_NAME)
    );
  return (await fileOfRunning(nodes)) ?? fileWithin(directory, clusters);
}

function fileNamedBy(clusterFile: string): string {
  return resolve(dirname(clusterFile), readClusterFile(clusterFile).http?.tokens ?? TOKENS_FILE_NAME);
}

/** The token file that the running nodes read; null if they report none, or several. */
async function fileOfRunning(nodes: readonly string[]): Promise<string | null> {
  const isReport = objectOf({ tokensFile: nullable(text) });
  const reports = await Promise.all(nodes.map((node) => resultOf(node, OWNER_PATHS.tokensFile, isReport)));
  const [file, ...others] = new Set(reports.flatMap((report) => report?.tokensFile ?? []));
  return others.length === 0 ? (file ?? null) : null;
}

/**
 * Finds the token file of a cluster other than the demo cluster, from the files in its DATA_DIR alone.
 *
 * @param clusters the cluster fingerprints of the nodes in that directory
 * @throws StartError BAD_CONFIG
 */
function fileWithin(directory: string, clusters: readonly string[]): string {
  const clusterFile = join(directory, CLUSTER_FILE_NAME);
  if (!isAbsent(clusterFile) && clusters.includes(foundersOf(readClusterFile(clusterFile)).fingerprint))
    return fileNamedBy(clusterFile);
  throw new StartError(
    'BAD_CONFIG',
    `${JSON.stringify(directory)} does not belong to the demo cluster, so its cluster.json is needed to find the token file: ` +
      'set CLUSTER_CONFIG as for the node, or give the token file with --file',
  );
}
