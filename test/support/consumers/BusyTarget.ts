import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

const RETRY_AFTER_S = 1;

/** The target refuses this many calls. */
const REFUSALS = 2;

/** What mailer.cjs posts. */
interface Post {
  readonly value: number;
  readonly attempt: number;
}

const open: BusyTarget[] = [];

afterEach(() => open.splice(0).forEach((target) => target.close()));

/** An HTTP server that answers 429 with Retry-After to the first calls for one event. It ends with the test. */
export class BusyTarget {
  /** The calls for that event. `at` is monotonic ms, from before the answer. */
  readonly calls: (Post & { readonly at: number })[] = [];
  private readonly server = createServer((request, response) => {
    void json(request).then((post) => {
      if (this.refuses(post as Post)) response.writeHead(429, { 'retry-after': `${RETRY_AFTER_S}` }).end();
      else response.writeHead(204).end();
    });
  });

  private constructor(private readonly busyAt: number) {}

  /** @param busyAt the value of the event that it refuses */
  static async start(busyAt: number): Promise<BusyTarget> {
    const target = new BusyTarget(busyAt);
    open.push(target);
    await once(target.server.listen(0, '127.0.0.1'), 'listening');
    return target;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Expects a call after each refusal, none before its Retry-After, and all at attempt 1. */
  expectObeyed(): void {
    const { calls } = this;
    expect(calls.map(({ attempt }) => attempt)).toEqual(new Array<number>(REFUSALS + 1).fill(1));
    const pauses = calls.slice(1).map(({ at }, before) => at - (calls[before]?.at ?? NaN));
    expect(Math.min(...pauses)).toBeGreaterThanOrEqual(1000 * RETRY_AFTER_S);
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  private refuses(post: Post): boolean {
    if (post.value !== this.busyAt) return false;
    this.calls.push({ ...post, at: performance.now() });
    return this.calls.length <= REFUSALS;
  }
}
