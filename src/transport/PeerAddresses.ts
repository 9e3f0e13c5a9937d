import { isIP } from 'node:net';
import { NAME_LOOKUP_PAUSE_MS } from '../limits/connections';
import { toError } from '../shared/errors';
import type { NameLookup } from './nameLookup';

/**
 * A DNS look-up that takes longer than this, ms, is reported as the reason why a peer is not connected.
 * Normal ones take a fraction of it.
 */
const NAME_UNRESOLVED_REPORT_MS = 1000;

/**
 * The addresses of a peer's host, in the order in which to try them; the one that worked last comes first. A
 * name is looked up when no address is known. When all addresses have been tried, it is looked up again,
 * while the tries go on. The old addresses are used until the new answer comes. So a broken link can be
 * restored without the name server.
 */
export class PeerAddresses {
  /** The addresses, in the order of the tries. */
  private known: readonly string[] = [];
  private tried = 0;
  /** The address that worked last. */
  private good: string | null = null;
  private pendingLookup: Promise<void> | null = null;
  private lookupEndedAt = -Infinity;
  /** Since when the name does not resolve, and the resolver's last error. */
  private unresolved: { since: number; code: string | null } | null = null;

  /** @param now a monotonic clock, ms. */
  constructor(
    private readonly host: string,
    private readonly lookUp: NameLookup,
    private readonly now: () => number = () => performance.now(),
  ) {
    if (!this.isName) this.known = [host];
  }

  /**
   * Whether the host is a name rather than an IP address. Messages mention the resolved address only for a
   * name.
   */
  get isName(): boolean {
    return isIP(this.host) === 0;
  }

  /** Whether this round of tries has an address left. */
  get hasUntried(): boolean {
    return this.tried < this.known.length;
  }

  /** The next address to try. null: none is known yet, see {@link answered}. */
  next(): string | null {
    if (!this.hasUntried) {
      this.tried = 0;
      this.startLookup();
    }
    return this.known[this.tried++] ?? null;
  }

  /** Resolves when the current look-up has ended, or at once if there is none. Never rejects. */
  answered(): Promise<void> {
    return this.pendingLookup ?? Promise.resolve();
  }

  /** Notes that a connection to this address has succeeded, so that it is tried first from now on. */
  worked(address: string): void {
    this.good = address;
    this.known = [address, ...this.known.filter((other) => other !== address)];
    this.tried = 0;
  }

  /**
   * A message that the name does not resolve, and for how long, as the end of a sentence. null while it
   * resolves, or its look-up has only just begun.
   */
  get problem(): string | null {
    if (this.unresolved === null) return null;
    const { since, code } = this.unresolved;
    const forMs = this.now() - since;
    if (code === null && forMs < NAME_UNRESOLVED_REPORT_MS) return null;
    return `the name ${this.host} does not resolve (for ${Math.round(forMs / 1000)} s: ${code ?? 'no answer'})`;
  }

  private startLookup(): void {
    if (!this.isName || this.pendingLookup !== null || this.now() - this.lookupEndedAt < NAME_LOOKUP_PAUSE_MS)
      return;
    this.unresolved ??= { since: this.now(), code: null };
    const { since } = this.unresolved;
    this.pendingLookup = this.lookUp(this.host)
      .then(
        (addresses) => this.resolved(addresses),
        (thrown: unknown) => (this.unresolved = { since, code: codeOf(toError(thrown)) }),
      )
      .then(() => {
        this.lookupEndedAt = this.now();
        this.pendingLookup = null;
      });
  }

  private resolved(addresses: readonly string[]): void {
    this.unresolved = null;
    const { good } = this;
    // An address that worked, but is not in the answer, is tried last. The answer may lack an address family
    // whose query was lost.
    if (good === null) this.known = addresses;
    else if (!addresses.includes(good)) this.known = [...addresses, good];
    else this.known = [good, ...addresses.filter((address) => address !== good)];
    this.tried = 0;
  }
}

function codeOf(error: NodeJS.ErrnoException): string {
  return error.code ?? error.message;
}
