import { createHash, randomBytes } from 'node:crypto';
import { z } from 'zod';
import { requireOwnersAlone } from '../../config/members/keyFile';
import { parseJson, readTextFile, type Refuse } from '../../config/input/textFile';
import { StartError } from '../../errors';
import { escapeControls } from '../../text/escapeControls';
import { TOKENS_MAX } from '../../limits/http';
import { SCOPES, type Scope } from './scopes';

/** A token as a file stores it. The file has only a hash, so its readers cannot use the token. */
export interface StoredToken {
  /** sha256 of the token, 64 hex digits. */
  readonly sha256: string;
  readonly scopes: readonly Scope[];
  /** What the token is for, as its maker described it. */
  readonly name?: string | undefined;
}

/** Bytes of a token's secret. */
const TOKEN_BYTES = 32;

const fileSchema = z.strictObject({
  tokens: z
    .array(
      z.strictObject({
        sha256: z.string().regex(/^[0-9a-f]{64}$/),
        scopes: z.array(z.enum(SCOPES)).min(1),
        name: z.string().optional(),
      }),
    )
    .max(TOKENS_MAX),
});

/** A new random token: 256 bits in base64url. */
export function drawToken(): string {
  return randomBytes(TOKEN_BYTES).toString('base64url');
}

/** The SHA-256 of a token. */
export function hashToken(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}

/** The text of a token file. */
export function formatTokenFile(tokens: readonly StoredToken[]): string {
  return `${JSON.stringify({ tokens }, null, 2)}\n`;
}

/**
 * Reads a token file.
 *
 * @throws StartError BAD_KEY when it does not exist, is open to other users, or is malformed.
 */
export function readTokenFile(path: string): readonly StoredToken[] {
  const name = `token file ${JSON.stringify(path)}`;
  const refuse: Refuse = (reason) => new StartError('BAD_KEY', escapeControls(`${name} ${reason}`));
  const text = readTextFile(path, refuse, (stats) => requireOwnersAlone(path, stats, refuse));
  const parsed = fileSchema.safeParse(parseJson(text, refuse));
  if (!parsed.success)
    throw refuse(
      `must hold {"tokens": [{"sha256": 64 hex digits, "scopes": some of ${SCOPES.join(', ')}, "name"?: text}]} with at most ${TOKENS_MAX} of them, as mokka-cluster token create writes it`,
    );
  return parsed.data.tokens;
}
