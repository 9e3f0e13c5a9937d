import { timingSafeEqual } from 'node:crypto';
import { TOKENS_POLL_MS } from '../../limits/http';
import { SCOPES, type Grant, hashToken, readTokenFile } from './tokenFile';
import { WatchedFiles } from './WatchedFiles';

interface KnownToken {
  readonly hash: Buffer;
  readonly grant: Grant;
}

/**
 * The tokens that a node accepts: those in a file, and one that the constructor gets. The file is read again
 * when it changes. If it cannot be read then, the previous tokens stay valid until it is readable again. If
 * it is removed, its tokens become invalid.
 */
export class Tokens {
  /** Called after the tokens have changed. */
  onChange: () => void = () => undefined;
  private known: readonly KnownToken[];
  private readonly given: readonly KnownToken[];
  private readonly file: WatchedFiles;
  private editions = 0;
  private timer: NodeJS.Timeout | null = null;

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
    if (this.timer !== null) clearInterval(this.timer);
  }

  /** A warning that the token file cannot be read, with its consequences; otherwise null. */
  get problem(): string | null {
    const { failure } = this.file;
    if (failure === null) return null;
    return `This node still accepts the tokens that it read last, removed ones too: ${failure.message}. Remove the cause before a restart. The node then reads the file by itself.`;
  }

  /** Changes whenever the tokens change. */
  get edition(): number {
    return this.editions;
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

  private poll(): Promise<void> {
    return this.file.poll((exists) => this.read(exists), this.unreadable);
  }

  private read(exists: boolean): void {
    const stored = exists && this.path !== null ? readTokenFile(this.path) : [];
    const hashed = stored.map(({ sha256, scopes, prefixes }) => ({
      hash: Buffer.from(sha256, 'hex'),
      grant: { scopes, prefixes },
    }));
    this.known = [...hashed, ...this.given];
    this.editions++;
    this.onChange();
  }
}
