import { timingSafeEqual } from 'node:crypto';
import { AUTHORIZATION_KEPT_LENGTH_MAX } from '../../limits/http';
import type { HttpExchange } from '../answers/HttpExchange';
import type { Connection, Incoming } from '../answers/messages';
import { StatusError } from '../answers/problemAnswer';
import { allows, type Scope } from './tokenFile';
import type { Tokens } from './Tokens';

const BEARER = /^bearer +([\w.~+/-]+=*) *$/i;
const CHALLENGE = 'Bearer realm="mokka-cluster"';

type RequestHead = Pick<Incoming, 'headers' | 'socket'>;

/** A request in progress, and the scope that it needs. */
export interface AdmittedRequest {
  readonly exchange: HttpExchange;
  readonly scope: Scope | null;
}

/** A valid Authorization header, and what it allows. */
interface Grant {
  readonly authorization: Buffer;
  readonly scopes: readonly Scope[];
  /** See {@link Tokens.edition}. */
  readonly edition: number;
}

/**
 * Checks what a request may do. The requests of one connection mostly have the same Authorization header. So the last
 * valid one is remembered, and recognised without hashing its token, until the tokens change.
 */
export class Authorizer {
  private readonly lastGrants = new WeakMap<Connection, Grant>();

  constructor(private readonly tokens: Tokens) {}

  /**
   * Admits a request whose token allows `scope`.
   *
   * @throws StatusError UNAUTHENTICATED or FORBIDDEN, with the header that RFC 6750 requires.
   */
  check({ headers: { authorization }, socket }: RequestHead, scope: Scope): void {
    const scopes = this.scopesOf(authorization, socket);
    if (!allows(scopes, scope))
      throw new StatusError(
        403,
        'FORBIDDEN',
        `the token lacks the scope ${scope}: it only has ${scopes.join(', ')}`,
        {
          'www-authenticate': `${CHALLENGE}, error="insufficient_scope", scope="${scope}"`,
        },
      );
  }

  /** Ends those requests in progress that the present tokens do not allow. */
  checkAgain(requests: Iterable<AdmittedRequest>): void {
    // Thousands of readers may share a token, and each check compares it with all known ones.
    const refusals = new Map<string, StatusError | null>();
    for (const { exchange, scope } of requests) {
      if (scope === null) continue;
      const name = `${scope} ${exchange.incoming.headers.authorization ?? ''}`;
      if (!refusals.has(name)) refusals.set(name, this.refusalOf(exchange.incoming, scope));
      const refusal = refusals.get(name);
      if (refusal) exchange.refuse(refusal);
    }
  }

  private refusalOf(head: RequestHead, scope: Scope): StatusError | null {
    try {
      this.check(head, scope);
      return null;
    } catch (thrown) {
      if (thrown instanceof StatusError) return thrown;
      throw thrown;
    }
  }

  private scopesOf(authorization: string | undefined, socket: Connection): readonly Scope[] {
    const { edition } = this.tokens;
    const last = this.lastGrants.get(socket);
    const bytes = Buffer.from(authorization ?? '', 'latin1');
    if (last?.edition === edition && isSame(last.authorization, bytes)) return last.scopes;
    const scopes = this.knownScopes(authorization);
    if (bytes.length <= AUTHORIZATION_KEPT_LENGTH_MAX)
      this.lastGrants.set(socket, { authorization: bytes, scopes, edition });
    return scopes;
  }

  private knownScopes(authorization: string | undefined): readonly Scope[] {
    const token = BEARER.exec(authorization ?? '')?.[1];
    if (token === undefined)
      throw unauthenticated(
        authorization === undefined
          ? 'the request has no token: send Authorization: Bearer TOKEN'
          : 'the Authorization header must have the form Bearer TOKEN',
        CHALLENGE,
      );
    const scopes = this.tokens.scopesOf(token);
    if (scopes === null)
      throw unauthenticated(
        'this node does not know the token: mokka-cluster token create makes one; the demo’s is in DATA_DIR/token',
        `${CHALLENGE}, error="invalid_token"`,
      );
    return scopes;
  }
}

/**
 * Takes the same time wherever the two differ, so that nobody can guess a token byte by byte. A proxy may send the
 * requests of many clients over one connection.
 */
function isSame(one: Buffer, other: Buffer): boolean {
  return one.length === other.length && timingSafeEqual(one, other);
}

function unauthenticated(message: string, challenge: string): StatusError {
  return new StatusError(401, 'UNAUTHENTICATED', message, { 'www-authenticate': challenge });
}
