import { isLoopback, parseHost } from '../../config/members/Member';
import type { Incoming, Outgoing } from '../answers/messages';
import { StatusError } from '../answers/problemAnswer';

/** How long, in seconds, a browser may remember the methods and headers that other origins may use. */
const CORS_MAX_AGE_S = 600;

const SHOWN_HEADERS =
  'ETag, Location, Mokka-As-Of, Mokka-Keep-Alive, Mokka-Keep-Open, Mokka-Read-Keys, Mokka-Role, Mokka-Since, Preference-Applied, Retry-After';

/** The methods and headers that a page of another origin may use (CORS). */
export interface Allowed {
  readonly methods: string;
  readonly headers: string;
}

/**
 * Decides which web pages may read answers. A page of another origin can read nothing unless its origin is
 * listed. On a loopback address, the Host header must name this machine too. Otherwise a page whose host name
 * was made to lead here would count as the same origin (DNS rebinding).
 */
export class Origins {
  private readonly listed: ReadonlySet<string>;
  private readonly hosts: ReadonlySet<string>;
  private readonly checksHost: boolean;
  /** The last valid Host. Most clients of a node send the same one. */
  private lastHost: string | null = null;

  /**
   * `host`: the address where the node listens. `origins`: the listed origins, such as `https://example.org`.
   */
  constructor(host: string, origins: readonly string[]) {
    this.listed = new Set(origins);
    this.hosts = new Set(origins.map((origin) => new URL(origin).host));
    this.checksHost = isLoopback(host);
  }

  /** @throws StatusError FORBIDDEN, or BAD_ARGUMENT when the header is missing or comes twice */
  checkHost({ headers: { host = '' }, httpVersion }: Incoming): void {
    if (host === this.lastHost) return;
    if ((host === '' && httpVersion !== '1.0') || host.includes(','))
      throw new StatusError(400, 'BAD_ARGUMENT', 'a request must have exactly one Host header');
    if (this.checksHost && !this.isHere(host))
      throw new StatusError(
        403,
        'FORBIDDEN',
        'the Host header does not name this machine: use 127.0.0.1 or localhost, or list the origin in settings.http.origins',
      );
    if (host !== '') this.lastHost = host;
  }

  private isHere(host: string): boolean {
    const name = parseHost(host.replace(/:\d*$/, ''));
    return this.hosts.has(host) || (name !== null && isLoopback(name));
  }

  /**
   * Adds the CORS headers if the origin of the request is listed. Returns true for a preflight request, which
   * needs no more than these headers.
   */
  admit({ method, headers }: Incoming, outgoing: Outgoing, allowed: Allowed): boolean {
    const { origin } = headers;
    if (this.listed.size > 0) outgoing.setHeader('vary', 'Authorization, Origin');
    if (origin === undefined || !this.listed.has(origin)) return false;
    outgoing.setHeader('access-control-allow-origin', origin);
    outgoing.setHeader('access-control-expose-headers', SHOWN_HEADERS);
    if (method !== 'OPTIONS' || headers['access-control-request-method'] === undefined) return false;
    outgoing.setHeader('access-control-allow-methods', allowed.methods);
    outgoing.setHeader('access-control-allow-headers', allowed.headers);
    outgoing.setHeader('access-control-max-age', String(CORS_MAX_AGE_S));
    return true;
  }
}
