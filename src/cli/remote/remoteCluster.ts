/** The options with which a program at the shell names a cluster on other machines. */
import { X509Certificate } from 'node:crypto';
import { fstatSync, statSync } from 'node:fs';
import { readTextFileOrPipe } from '../../config/input/textFile';
import { StartError, toError } from '../../shared/errors';
import { badArgument } from '../../shared/requestErrors';

/** The nodes that a program of the shell talks to. */
export interface Cluster {
  /** The nodes' URLs, or the data directories of local nodes. */
  readonly endpoints: readonly string[];
  /** Whether they are nodes of this machine, whose sockets need no token. */
  readonly isLocal?: true;
  readonly token?: string | undefined;
  /** The certificates that https trusts, as PEM; undefined: those that Node.js trusts. */
  readonly ca?: string | undefined;
}

/**
 * The options that name a cluster over HTTP. There is none for the token itself, since every user of a
 * machine can read the arguments of its processes.
 */
export const REMOTE_OPTIONS = {
  url: { type: 'string', value: 'A,B,C', help: 'connect to these HTTP addresses (default: MOKKA_URL)' },
  'token-file': { type: 'string', value: 'FILE', help: 'read the token from FILE instead of MOKKA_TOKEN' },
  ca: { type: 'string', value: 'FILE', help: 'verify https with the CA certificates in FILE (PEM)' },
} as const;

/** The values that parseArgs returns for {@link REMOTE_OPTIONS}. */
export type RemoteValues = { readonly [Name in keyof typeof REMOTE_OPTIONS]?: string | undefined };

/** The characters of a bearer token, by RFC 6750. */
const TOKEN = /^[\w.~+/-]+=*$/;
/**
 * Matches the base64 of each certificate in a PEM file. It is decoded here, because OpenSSL refuses PEM with
 * CR or spaces as line ends.
 */
const CERTIFICATE = /(?<=-----BEGIN CERTIFICATE-----)[^-]*(?=-----END CERTIFICATE-----)/g;

/**
 * The cluster of --url or MOKKA_URL; null if neither is given. An empty variable counts as unset.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function remoteClusterOf(values: RemoteValues, env: NodeJS.ProcessEnv): Cluster | null {
  const urls = values.url ?? nonEmpty(env['MOKKA_URL']);
  if (urls === undefined) return null;
  return {
    endpoints: endpointsOf(urls, values.url === undefined ? 'MOKKA_URL' : '--url'),
    token: givenToken(values, env),
    ca: values.ca === undefined ? undefined : certificatesIn(values.ca),
  };
}

/**
 * The token of --token-file, or else of MOKKA_TOKEN. No error contains it.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function givenToken(values: RemoteValues, env: NodeJS.ProcessEnv): string | undefined {
  const path = values['token-file'];
  // Errors do not name the path, because the user may have given the token instead of a path.
  const source = path === undefined ? 'MOKKA_TOKEN' : 'the file of --token-file';
  const token = path === undefined ? nonEmpty(env['MOKKA_TOKEN']) : textIn(path, source).trim();
  if (token === undefined || TOKEN.test(token)) return token;
  throw badArgument(
    `${source} ${token === '' ? 'is empty' : 'holds something other than a token in UTF-8'}: ` +
      'it must contain only the token that mokka-cluster token create printed',
  );
}

/**
 * Refuses a --token-file or --ca that is the pipe of stdin, for a program that reads its data from there.
 * Reading the option would consume the data.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function requireOwnStdin(values: RemoteValues): void {
  const option = (['token-file', 'ca'] as const).find((name) => isPipeOfStdin(values[name]));
  if (option !== undefined)
    throw badArgument({
      cause: `--${option} and - cannot both read stdin`,
      outcome: 'nothing was stored',
      advice: `give --${option} a file`,
    });
}

function isPipeOfStdin(path = ''): boolean {
  try {
    const file = statSync(path, { bigint: true });
    const stdin = fstatSync(0, { bigint: true });
    return file.isFIFO() && file.dev === stdin.dev && file.ino === stdin.ino;
  } catch {
    // A missing or unreadable file is reported when it is read.
    return false;
  }
}

/** The value of a variable without white space at its ends; undefined if nothing is left. */
export function nonEmpty(variable: string | undefined): string | undefined {
  const value = variable?.trim();
  return value === '' ? undefined : value;
}

function endpointsOf(urls: string, source: string): readonly string[] {
  const example = 'http://10.0.0.1:2100,http://10.0.0.2:2100';
  // The user info, query or fragment of a URL may hold a secret, so the error does not repeat the URL.
  if (/[@?#]/.test(urls))
    throw badArgument(
      `${source} takes addresses without @, ? and #, like ${example}: a token goes in MOKKA_TOKEN or --token-file`,
    );
  const given = urls.split(/[\s,]+/).filter((url) => url !== '');
  if (given.length === 0) throw badArgument(`${source} names no node: it takes addresses like ${example}`);
  const wrong = given.find((url) => !/^https?:\/\//i.test(url) || !URL.canParse(url));
  if (wrong !== undefined)
    throw badArgument(`${source} takes addresses like ${example}, not ${JSON.stringify(wrong)}`);
  return [...new Set(given.map((url) => new URL(url).href.replace(/\/+$/, '')))];
}

/**
 * Reads and validates the certificates of --ca, and returns them as PEM. Node.js ignores a `ca` that it
 * cannot parse, and would then blame the node's certificate.
 */
function certificatesIn(path: string): string {
  const source = `the file of --ca, ${JSON.stringify(path)},`;
  const found = textIn(path, source).match(CERTIFICATE);
  if (found === null)
    throw badArgument(
      `${source} has no certificate: it must be PEM text in UTF-8, with the line -----BEGIN CERTIFICATE-----`,
    );
  try {
    return found.map((text) => new X509Certificate(Buffer.from(text, 'base64')).toString()).join('');
  } catch {
    throw badArgument(`${source} has a damaged certificate: copy the file again`);
  }
}

function textIn(path: string, source: string): string {
  try {
    return readTextFileOrPipe(path, (reason) => new StartError('BAD_CONFIG', `${source} ${reason}`));
  } catch (thrown) {
    // zsh gives `<(…)` a low file descriptor, which npm does not pass on.
    const advice = /\/fd\/1\d$/.test(path) ? '; with npx or npm in zsh, write =(…) instead of <(…)' : '';
    throw badArgument(toError(thrown).message + advice);
  }
}
