import type { NodeAnswer } from './answers';
import { linesOf, NO_APPENDS, requestForLines, type NamedLog } from './appendRequests';
import {
  CLIENT_ANSWER_LENGTH_MAX,
  CLIENT_PROBE_MS,
  CLIENT_STREAM_LENGTH_MAX,
  CLIENT_STREAM_MS_MAX,
} from './clientLimits';
import type { HttpRequest } from './HttpRequest';
import { faultOf, type NodeRequests } from './NodeRequests';
import type { AnswerHead } from './Transport';

/**
 * An ordered request that stays open, and takes one batch after the other. For a single log, a new request costs a third of the
 * whole time.
 */
export class AppendStream {
  private readonly openedAt = performance.now();
  private length = 0;
  private begun: { readonly exchange: HttpRequest; readonly head: AnswerHead } | null = null;

  /** @param since that of its logs that have no other */
  constructor(
    private readonly requests: NodeRequests,
    readonly node: string,
    readonly since: string,
    private readonly signal: AbortSignal,
  ) {}

  /** Whether it may take another batch. */
  get isFresh(): boolean {
    const isOld = performance.now() - this.openedAt >= CLIENT_STREAM_MS_MAX;
    return !isOld && this.length < CLIENT_STREAM_LENGTH_MAX && !this.signal.aborted;
  }

  /** Sends a batch, and returns its answers. @throws Fault */
  async send(logs: readonly NamedLog[], session: string): Promise<NodeAnswer> {
    const { requests, node, since } = this;
    const body = linesOf(logs, since);
    this.length += body.length;
    try {
      this.begun?.exchange.write(body);
      this.begun ??= await requests.begin(
        node,
        requestForLines(body, session, since, true),
        this.signal,
        requests.idle,
      );
      const { exchange, head } = this.begun;
      return {
        status: head.status,
        text: await readLines(exchange, logs.length, requests.idle),
        since: null,
        url: node,
      };
    } catch (thrown) {
      throw faultOf(node, thrown);
    }
  }

  /** Ends the request. Its connection is kept for the next one, if the node answers soon. */
  close(): void {
    if (this.begun !== null) void finish(this.begun.exchange);
  }
}

/**
 * Whether a node answers a line while its request is still open. A proxy may hold back either until the end. The line is no log,
 * so nothing is stored.
 */
export async function answersOpenRequests(requests: NodeRequests, node: string): Promise<boolean> {
  const probe = { ...NO_APPENDS, body: '{}\n', staysOpen: true };
  const begun = await requests.begin(node, probe, undefined, CLIENT_PROBE_MS).catch(() => null);
  if (begun === null) return false;
  const text = await readLines(begun.exchange, 1, CLIENT_PROBE_MS).catch(() => '');
  await finish(begun.exchange);
  return begun.head.status === 200 && text.includes('"ok":false');
}

/** Reads this many lines, or up to the end of the answer. */
async function readLines(exchange: HttpRequest, count: number, ms: number): Promise<string> {
  let text = '';
  for (let lines = 0; lines < count && text.length <= CLIENT_ANSWER_LENGTH_MAX;) {
    const piece = await exchange.read(ms);
    if (piece === null) break;
    for (let at = piece.indexOf('\n'); at >= 0; at = piece.indexOf('\n', at + 1)) lines++;
    text += piece;
  }
  return text;
}

async function finish(exchange: HttpRequest): Promise<void> {
  exchange.write(null);
  // If the end of the answer does not come, only the connection is lost.
  await exchange.readAll(() => CLIENT_PROBE_MS).catch(() => undefined);
  exchange.close();
}
