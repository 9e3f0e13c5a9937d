import { timingSafeEqual } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { SOURCE_HEADER } from '../../shared/consumers/work';
import type { HttpExchange } from '../answers/HttpExchange';
import type { Connection, Incoming } from '../answers/messages';
import { StatusError } from '../answers/problemAnswer';
import { ConfinedKeys, describePrefixes } from './ConfinedKeys';
import { allows, type Grant, type Scope } from './tokenFile';
import type { Tokens } from './Tokens';

/**
 * An Authorization header of up to this many characters is remembered for the connection's next request. The
 * tokens of this package fit, and many others.
 */
const AUTHORIZATION_KEPT_LENGTH_MAX = 256;

const BEARER = /^bearer +([\w.~+/-]+=*) *$/i;
const CHALLENGE = 'Bearer realm="mokka-cluster"';

type RequestHead = Pick<Incoming, 'headers' | 'socket'>;

/** A request in progress, and the scope that it needs. */
export interface AdmittedRequest {
  readonly exchange: HttpExchange;
  readonly scope: Scope | null;
  /** The prefixes that the request's token had when the request began. */
  readonly prefixes?: Grant['prefixes'];
}

/** A valid Authorization header, and what it allows. */
interface KnownHeader {
  readonly authorization: Buffer;
  readonly grant: Grant;
  /**
   * The value of {@link Tokens.edition} when the header was checked. After the tokens have changed, the
   * header must be checked again.
   */
  readonly edition: number;
}

/**
 * Checks what a request may do. The requests of one connection mostly have the same Authorization header. So
 * the last valid one is remembered, and recognised without hashing its token, until the tokens change.
 */
export class Authorizer {
  private readonly lastHeaders = new WeakMap<Connection, KnownHeader>();

  constructor(private readonly tokens: Tokens) {}

  /**
   * Admits a request whose token allows `scope`. The caller must confine it to the returned prefixes.
   *
   * @throws StatusError UNAUTHENTICATED or FORBIDDEN, with the header that RFC 6750 requires.
   */
  check({ headers: { authorization }, socket }: RequestHead, scope: Scope): Grant['prefixes'] {
    const { scopes, prefixes } = this.grantOf(authorization, socket);
    if (allows(scopes, scope)) return prefixes;
    const keys = prefixes === undefined ? '' : `, for ${describePrefixes(prefixes)}`;
    throw new StatusError(
      403,
      'FORBIDDEN',
      `the token lacks the scope ${scope}: it only has ${scopes.join(', ')}${keys}`,
      { 'www-authenticate': `${CHALLENGE}, error="insufficient_scope", scope="${scope}"` },
    );
  }

  /**
   * Checks that a worker's request may read events, by the token of its `source` if it has one.
   *
   * @throws as {@link check}
   */
  checkReads({ headers, socket }: RequestHead, keyPrefix: string): void {
    const source = headers[SOURCE_HEADER.toLowerCase()];
    const authorization = typeof source === 'string' ? source : headers.authorization;
    try {
      const prefixes = this.check({ headers: { authorization }, socket }, 'read');
      if (prefixes !== undefined) new ConfinedKeys(prefixes).selection({ keyPrefix });
    } catch (thrown) {
      if (source === undefined || !(thrown instanceof StatusError)) throw thrown;
      const message = `the second token, for the source of the events, is refused: ${thrown.message}`;
      throw new StatusError(thrown.status, thrown.code, message, thrown.headers);
    }
  }

  /** Ends those requests in progress that the present tokens do not allow. */
  checkAgain(requests: Iterable<AdmittedRequest>): void {
    // Thousands of readers may share a token, and each check compares it with all known tokens. So equal
    // requests are checked only once.
    const refusals = new Map<string, StatusError | null>();
    for (const { exchange, scope, prefixes } of requests) {
      if (scope === null) continue;
      const name = JSON.stringify([scope, prefixes, exchange.incoming.headers.authorization]);
      const refusal = refusals.getOrInsertComputed(name, () =>
        this.refusalOf(exchange.incoming, scope, prefixes),
      );
      if (refusal) exchange.refuse(refusal);
    }
  }

  private refusalOf(head: RequestHead, scope: Scope, prefixes: Grant['prefixes']): StatusError | null {
    try {
      // No command changes the prefixes of a token, but somebody may edit the file.
      if (isDeepStrictEqual(this.check(head, scope), prefixes)) return null;
      return new StatusError(
        403,
        'FORBIDDEN',
        'the prefixes of the token have changed: send the request again',
      );
    } catch (thrown) {
      if (thrown instanceof StatusError) return thrown;
      throw thrown;
    }
  }

  private grantOf(authorization: string | undefined, socket: Connection): Grant {
    const { edition } = this.tokens;
    const last = this.lastHeaders.get(socket);
    const bytes = Buffer.from(authorization ?? '', 'latin1');
    if (last?.edition === edition && isSame(last.authorization, bytes)) return last.grant;
    const grant = this.knownGrant(authorization);
    if (bytes.length <= AUTHORIZATION_KEPT_LENGTH_MAX)
      this.lastHeaders.set(socket, { authorization: bytes, grant, edition });
    return grant;
  }

  private knownGrant(authorization: string | undefined): Grant {
    const token = BEARER.exec(authorization ?? '')?.[1];
    if (token === undefined) throw unauthenticated(whyNoToken(authorization), CHALLENGE);
    const grant = this.tokens.grantOf(token);
    if (grant === null)
      throw unauthenticated(
        'this node does not know the token, which may have been removed: mokka-cluster token create makes one; the demo’s is in DATA_DIR/token',
        `${CHALLENGE}, error="invalid_token"`,
      );
    return grant;
  }
}

/**
 * Compares two headers in constant time, so that nobody can guess a token byte by byte. That matters even
 * within one connection, since a proxy may send the requests of many clients over it.
 */
function isSame(one: Buffer, other: Buffer): boolean {
  return one.length === other.length && timingSafeEqual(one, other);
}

function unauthenticated(message: string, challenge: string): StatusError {
  return new StatusError(401, 'UNAUTHENTICATED', message, { 'www-authenticate': challenge });
}

function whyNoToken(authorization: string | undefined): string {
  if (authorization === undefined) return 'the request has no token: send Authorization: Bearer TOKEN';
  if (/^Bearer *$/i.test(authorization))
    return 'the token is empty: check the variable or file that you read it from';
  return 'the Authorization header must have the form Bearer TOKEN';
}
