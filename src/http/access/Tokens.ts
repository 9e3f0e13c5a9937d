import { timingSafeEqual } from 'node:crypto';
import { TOKENS_GRACE_MS, TOKENS_POLL_MS } from '../../limits/http';
import { SCOPES, type Grant, hashToken, readTokenFile, type StoredToken } from './tokenFile';
import { WatchedFiles } from './WatchedFiles';

interface KnownToken {
  readonly hash: Buffer;
  readonly grant: Grant;
}

/**
 * The tokens that a node accepts: those in a file, and one that the constructor gets. The file is read again
 * when it changes. A file that is open to other users can only remove tokens. If it cannot be parsed, its
 * tokens become invalid after TOKENS_GRACE_MS. If it is removed, they do at once.
 */
export class Tokens {
  onChange: () => void = () => undefined;
  /** Changes whenever the tokens change. Only this class sets it. */
  edition = 0;
  private known: readonly KnownToken[];
  /** The tokens of the last file that could be trusted, without those that were removed since. */
  private trusted: readonly StoredToken[] = [];
  /** Since when the file cannot be parsed, monotonic ms; Infinity if it can. */
  private unparsedSince = Infinity;
  private isSuspended = false;
  private readonly given: readonly KnownToken[];
  private readonly file: WatchedFiles;
  private timer: NodeJS.Timeout | undefined;

  /**
   * @param path the token file, which need not exist yet; null for none
   * @param token a token with all scopes; null for none
   * @param unreadable called once for each change of the file that makes it unreadable
   */
  constructor(
    private readonly path: string | null,
    token: string | null,
    private readonly unreadable: (error: Error) => void,
  ) {
    this.given = token === null ? [] : [{ hash: hashToken(token), grant: { scopes: SCOPES } }];
    this.known = this.given;
    this.file = new WatchedFiles(path === null ? [] : [path]);
  }

  /** Reads the file, if there is one, and watches it until {@link close}. @throws StartError BAD_KEY */
  async open(): Promise<void> {
    await this.file.open((exists) => this.read(exists));
    if (this.path !== null) this.timer ??= setInterval(() => void this.poll(), TOKENS_POLL_MS).unref();
  }

  close(): void {
    clearInterval(this.timer);
  }

  /** A warning that the token file cannot be read, with its consequences; otherwise null. */
  get problem(): string | null {
    const { failure } = this.file;
    if (failure === null) return null;
    const effect = this.isSuspended
      ? 'refuses all tokens of its file'
      : this.unparsedSince === Infinity
        ? 'takes no new or changed tokens'
        : `will refuse all tokens of its file after ${TOKENS_GRACE_MS / 1000} s`;
    return `This node ${effect}: ${failure.message}. Remove the cause before a restart. The node then reads the file by itself.`;
  }

  /**
   * The rights of a token; null if the token is unknown. This takes the same time for every token, so that
   * nobody can find one by trying.
   */
  grantOf(token: string): Grant | null {
    const hash = hashToken(token);
    let grant: Grant | null = null;
    for (const known of this.known) if (timingSafeEqual(known.hash, hash)) grant = known.grant;
    return grant;
  }

  private async poll(): Promise<void> {
    await this.file.poll((exists) => this.read(exists), this.unreadable);
    if (this.file.failure !== null) this.readRemovals();
  }

  private read(exists: boolean): void {
    this.accept(exists && this.path !== null ? readTokenFile(this.path) : []);
  }

  /** Keeps only the tokens that a file which cannot be trusted still has, with the same rights. */
  private readRemovals(): void {
    let listed: ReadonlySet<string>;
    try {
      listed = new Set(readTokenFile(this.path ?? '', true).map(rightsOf));
    } catch {
      this.unparsedSince = Math.min(this.unparsedSince, performance.now());
      if (performance.now() - this.unparsedSince < TOKENS_GRACE_MS || this.isSuspended) return;
      this.isSuspended = true;
      this.use([]);
      return;
    }
    const kept = this.trusted.filter((token) => listed.has(rightsOf(token)));
    if (kept.length < this.trusted.length || this.unparsedSince < Infinity) this.accept(kept);
  }

  private accept(tokens: readonly StoredToken[]): void {
    this.trusted = tokens;
    this.unparsedSince = Infinity;
    this.isSuspended = false;
    this.use(tokens);
  }

  private use(tokens: readonly StoredToken[]): void {
    const hashed = tokens.map(({ sha256, scopes, prefixes }) => ({
      hash: Buffer.from(sha256, 'hex'),
      grant: { scopes, prefixes },
    }));
    this.known = [...hashed, ...this.given];
    this.edition++;
    this.onChange();
  }
}

function rightsOf({ sha256, scopes, prefixes }: StoredToken): string {
  return JSON.stringify([sha256, scopes, prefixes]);
}
