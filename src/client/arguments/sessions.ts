import { badArgument } from '../../shared/requestErrors';

/** The length of a session, which is written as hex digits. */
const SESSION_BYTES = 8;

/** A random session that nobody else has: 16 hex digits. */
export function randomSession(): string {
  return hex(crypto.getRandomValues(new Uint8Array(SESSION_BYTES)));
}

/**
 * Derives a session from a text: the first 16 hex digits of its SHA-256.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export async function namedSession(name: string): Promise<string> {
  // Browsers provide `crypto.subtle` only to pages with https and to those of this machine.
  const { subtle } = crypto as Partial<typeof crypto>;
  if (subtle === undefined)
    throw badArgument(
      'on a page without https, session is not available, and idempotency keys must be ASCII',
    );
  const digest = await subtle.digest('SHA-256', new TextEncoder().encode(name));
  return hex(new Uint8Array(digest).subarray(0, SESSION_BYTES));
}

/**
 * Whether every runtime sends this text in a header as it is. Bun and Node.js encode other characters
 * differently.
 */
export function isAscii(text: string): boolean {
  return /^[\x20-\x7e]*$/.test(text);
}

/**
 * The session that a node makes of an idempotency key, whose UTF-8 it reads as one character for each byte.
 */
export function sessionOfKey(idempotencyKey: string): Promise<string> {
  const bytes = new TextEncoder().encode(/^"([^]*)"$/.exec(idempotencyKey)?.[1] ?? idempotencyKey);
  return namedSession(`idempotency-key:${String.fromCharCode(...bytes)}`);
}

function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
