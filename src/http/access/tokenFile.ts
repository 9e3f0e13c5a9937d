/**
 * Tokens and their scopes, and the two files that store them: a cluster's hashed tokens, and the demo's
 * shared one.
 */
import { createHash, randomBytes } from 'node:crypto';
import { z } from 'zod';
import { linkSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { requireOwnersAlone } from '../../config/members/keyFile';
import { parseJson, readTextFile, type Refuse } from '../../config/input/textFile';
import { StartError, toError } from '../../shared/errors';
import { escapeControls } from '../../text/escapeControls';
import { KEY_BYTES_MAX } from '../../shared/limits';
import { TOKEN_PREFIXES_BYTES_MAX, TOKENS_MAX } from '../../limits/http';

/** The scopes of tokens: to read, to append, or to do everything. */
export const SCOPES = ['read', 'append', 'admin'] as const;
export type Scope = (typeof SCOPES)[number];

/** Whether a token with these scopes may do what needs `scope`. `admin` allows everything. */
export function allows(scopes: readonly Scope[], scope: Scope): boolean {
  return scopes.includes(scope) || scopes.includes('admin');
}

export interface Grant {
  readonly scopes: readonly Scope[];
  /**
   * The token may use only the keys that begin with one of these prefixes. By default it may use all keys.
   */
  readonly prefixes?: readonly string[] | undefined;
}

/** Says why a token cannot have its prefixes; null if it can, or has none. */
export function prefixFault({ scopes, prefixes }: Grant): string | null {
  if (prefixes === undefined) return null;
  if (scopes.includes('admin'))
    return 'the scope admin allows everything, and takes no prefix: use read and append';
  if (prefixes.length === 0 || prefixes.includes(''))
    return 'a prefix must not be empty: a token for all keys has none';
  if (prefixes.some((prefix) => !prefix.isWellFormed() || Buffer.byteLength(prefix) > KEY_BYTES_MAX))
    return `a prefix must be the beginning of a key: UTF-8 of at most ${KEY_BYTES_MAX} bytes`;
  if (Buffer.byteLength(JSON.stringify(prefixes)) > TOKEN_PREFIXES_BYTES_MAX)
    return `the prefixes of a token may have ${TOKEN_PREFIXES_BYTES_MAX} bytes together, as JSON: use fewer, or a common one`;
  return null;
}

/** A token as a file stores it. The file has only a hash, so its readers cannot use the token. */
export interface StoredToken extends Grant {
  /** sha256 of the token, 64 hex digits. */
  readonly sha256: string;
  /** The purpose of the token, as its maker described it. */
  readonly name?: string | undefined;
}

const TOKEN_BYTES = 32;

const fileSchema = z.strictObject({
  tokens: z
    .array(
      z.strictObject({
        sha256: z.string().regex(/^[0-9a-f]{64}$/),
        scopes: z.array(z.enum(SCOPES)).min(1),
        name: z.string().optional(),
        prefixes: z.array(z.string()).optional(),
      }),
    )
    .max(TOKENS_MAX),
});

/** A new random token: 256 bits in base64url. */
export function randomToken(): string {
  return randomBytes(TOKEN_BYTES).toString('base64url');
}

/** The SHA-256 of a token. */
export function hashToken(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}

export function formatTokenFile(tokens: readonly StoredToken[]): string {
  return `${JSON.stringify({ tokens }, null, 2)}\n`;
}

/**
 * Reads a token file.
 *
 * @param mayBeOpen whether a file that is open to other users is read too
 * @throws StartError BAD_KEY when it does not exist, is open to other users, or is malformed.
 */
export function readTokenFile(path: string, mayBeOpen = false): readonly StoredToken[] {
  const name = `token file ${JSON.stringify(path)}`;
  const refuse: Refuse = (reason) => new StartError('BAD_KEY', escapeControls(`${name} ${reason}`));
  const text = readTextFile(path, refuse, (stats) => {
    if (!mayBeOpen) requireOwnersAlone(path, stats, refuse);
  });
  const parsed = fileSchema.safeParse(parseJson(text, refuse, { isSecret: true }));
  if (!parsed.success)
    throw refuse(
      `must hold {"tokens": [{"sha256": 64 hex digits, "scopes": some of ${SCOPES.join(', ')}, "name"?: text, "prefixes"?: [text]}]} with at most ${TOKENS_MAX} of them, as mokka-cluster token create writes it`,
    );
  const { tokens } = parsed.data;
  for (const [at, token] of tokens.entries()) {
    const fault = prefixFault(token);
    if (fault !== null) throw refuse(`has a fault in token ${at + 1}: ${fault}`);
  }
  return tokens;
}

/** A token: 256 bits in base64url. */
const TOKEN = /^[\w-]{43}$/;

/**
 * Returns the token in a file of mode 0600, and makes the file if it is missing. Processes that start at the
 * same time get the same token. The directory must exist.
 *
 * @throws StartError BAD_KEY when the file is open to other users or holds something else; STORE_FAILED when
 * it cannot be made.
 */
export function sharedToken(path: string): string {
  const refuse: Refuse = (reason) =>
    new StartError('BAD_KEY', escapeControls(`token file ${JSON.stringify(path)} ${reason}`));
  if (statSync(path, { throwIfNoEntry: false }) === undefined) makeToken(path);
  requireOwnersAlone(path, statSync(path), refuse);
  const token = readFileSync(path, 'utf8').trim();
  if (!TOKEN.test(token)) throw refuse('holds no token: remove it, and the next start creates a new one');
  return token;
}

/**
 * Makes the token file atomically: the token is written to a temporary file, which is then linked to `path`.
 * If another process was faster, its file stays.
 */
function makeToken(path: string): void {
  const temporary = `${path}.${process.pid}.new`;
  try {
    writeFileSync(temporary, `${randomToken()}\n`, { mode: 0o600, flush: true });
    linkSync(temporary, path);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'EEXIST') return;
    throw new StartError(
      'STORE_FAILED',
      escapeControls(`cannot make the token file ${JSON.stringify(path)}: ${toError(thrown).message}`),
      { cause: thrown },
    );
  } finally {
    rmSync(temporary, { force: true });
  }
}
