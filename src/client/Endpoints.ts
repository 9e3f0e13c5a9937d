import { wrongType } from './checkArguments';
import { badArgument } from './clientErrors';
import { CLIENT_SINCE_MS } from './clientLimits';

/** A node's own statements in its last answer to an append. */
interface Report {
  /** null: the node has not named it. Releases before 0.4.0 never do. */
  role: string | null;
  since: string | null;
  /** When `since` came, monotonic ms. */
  at: number;
}

/** The nodes' addresses, what each has reported, and which of them is asked next. */
export class Endpoints {
  readonly urls: readonly string[];
  private at: number;
  private readonly reports = new Map<string, Report>();

  /** @throws RequestError BAD_ARGUMENT */
  constructor(endpoints: readonly string[] | string) {
    const all: unknown =
      typeof endpoints === 'string' ? endpoints.split(',').filter((each) => each.trim() !== '') : endpoints;
    if (!Array.isArray(all))
      throw wrongType('endpoints is an address like http://127.0.0.1:2100, or an array of them', all);
    if (all.length === 0) throw badArgument('endpoints names no node: give at least one address');
    this.urls = all.map(baseOf);
    // A random first node: many programs that start at once must not all ask the same one.
    this.at = Math.floor(Math.random() * this.urls.length);
  }

  /** The node to ask now. */
  get current(): string {
    return this.urls[this.at] ?? '';
  }

  /**
   * The since that the current node sent a moment ago, for the next push; null when it is too old. The since of
   * another node is not used, because that node may have been cut off for long.
   */
  get recentSince(): string | null {
    const report = this.reports.get(this.current);
    return report !== undefined && performance.now() - report.at < CLIENT_SINCE_MS ? report.since : null;
  }

  /** `leader` or `follower`. A node that names its role also knows the header Prefer. */
  roleOf(url: string): string | null {
    return this.reports.get(url)?.role ?? null;
  }

  /** A node has answered a POST with these headers. An error names no role. */
  reported(url: string, since: string | null, role: string | null): void {
    const report = this.reports.get(url) ?? { role, since, at: -Infinity };
    report.role = role ?? report.role;
    if (since !== null) Object.assign(report, { since, at: performance.now() });
    this.reports.set(url, report);
  }

  /** A node has failed. The next node is asked, unless another request has already moved on. */
  failed(url: string): void {
    // It may come back with another release.
    const report = this.reports.get(url);
    if (report !== undefined) report.role = null;
    if (url === this.current) this.at = (this.at + 1) % this.urls.length;
  }

  /** This node is asked from now on. */
  prefer(url: string): void {
    this.at = this.urls.indexOf(url);
  }
}

function baseOf(endpoint: string): string {
  let url: URL;
  try {
    url = new URL(endpoint);
  } catch {
    throw badArgument(`endpoint ${JSON.stringify(endpoint)} is no address like http://127.0.0.1:2100`);
  }
  if (!['http:', 'https:'].includes(url.protocol) || url.search !== '' || url.hash !== '')
    throw badArgument(`endpoint ${JSON.stringify(endpoint)} is to be like http://127.0.0.1:2100`);
  return url.href.replace(/\/+$/, '');
}
