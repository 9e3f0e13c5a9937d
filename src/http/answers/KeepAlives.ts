import type { ServedNode } from '../../api';
import { RequestError } from '../../shared/requestErrors';
import { FOLLOW_COMMENT_MS } from '../../limits/http';
import type { HttpExchange } from './HttpExchange';
import { JSON_TYPE, STREAMED } from './jsonAnswer';
import { problemAnswer } from './problemAnswer';
import { QuorumWatch } from './QuorumWatch';

/**
 * The shortest interval, in ms, of the fast keep-alives that a live reader can request. It is one tick of
 * their timer.
 */
export const KEEP_ALIVE_MS_MIN = 250;

/**
 * A new reader's interval of fast keep-alives is this many ms for each reader that gets them. So 10,000
 * readers cost about 4,000 writes a second.
 */
const KEEP_ALIVE_MS_PER_READER = 1;

/** The keep-alives of one stream or long poll. */
export interface KeepAlive {
  /** The response header that announces the interval between keep-alives. */
  readonly headers: Readonly<Record<string, string>>;
  stop(): void;
}

interface Reader {
  readonly everyTicks: number;
  ticksLeft: number;
  readonly due: (isServing: boolean) => void;
}

/**
 * Matches a client's request for fast (frequent) keep-alives.
 * It is a parameter of Accept.
 */
const ASKED = /;\s*keep-alive="?fast\b/i;

/**
 * Times the fast (frequent) keep-alives of all readers that request them. Its timer also drives the watch
 * of the quorum, so that only a node with such readers pays for it.
 */
export class KeepAlives {
  private readonly readers = new Set<Reader>();
  private timer: NodeJS.Timeout | undefined;
  private readonly quorum: QuorumWatch;

  constructor(node: Pick<ServedNode, 'storedLogs' | 'getDb'>) {
    this.quorum = new QuorumWatch(node);
  }

  /** Calls `due` for each keep-alive. Returns null if the client has not requested fast keep-alives. */
  start({ incoming, isHead }: HttpExchange, due: Reader['due']): KeepAlive | null {
    if (isHead || !ASKED.test(incoming.headers.accept ?? '')) return null;
    const { readers } = this;
    const ms = Math.min(FOLLOW_COMMENT_MS, (readers.size + 1) * KEEP_ALIVE_MS_PER_READER);
    const everyTicks = Math.ceil(ms / KEEP_ALIVE_MS_MIN);
    const reader = { everyTicks, ticksLeft: 1 + (readers.size % everyTicks), due };
    readers.add(reader);
    if (this.timer === undefined) void this.quorum.check();
    this.timer ??= setInterval(() => this.tick(), KEEP_ALIVE_MS_MIN).unref();
    return {
      headers: { 'mokka-keep-alive': String(everyTicks * KEEP_ALIVE_MS_MIN) },
      stop: () => readers.delete(reader),
    };
  }

  /** Ends the timer of the keep-alives, which would otherwise end one tick after the last reader has gone. */
  close(): void {
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private tick(): void {
    if (this.readers.size === 0) {
      this.close();
      return;
    }
    const isServing = this.quorum.tick();
    for (const reader of this.readers) {
      if (--reader.ticksLeft > 0) continue;
      reader.ticksLeft = reader.everyTicks;
      reader.due(isServing);
    }
  }
}

/**
 * Serves a request that waits. If its client asks for keep-alives, the headers are sent at once, with the
 * status 200. Empty lines follow, and then the JSON of the answer or the error.
 */
export async function withKeepAlives(
  exchange: HttpExchange,
  keepAlives: KeepAlives,
  answer: () => Promise<void>,
  headers: Readonly<Record<string, string>> = {},
): Promise<void> {
  const { incoming, outgoing } = exchange;
  const sendLine = (): void => {
    if (!exchange.gone && !outgoing.writableEnded) outgoing.write('\n');
  };
  let end: (error: RequestError) => void = () => undefined;
  const keepAlive = keepAlives.start(exchange, (isServing) => {
    if (isServing) sendLine();
    else end(refuseReader(exchange));
  });
  if (keepAlive === null) return answer();
  // The status 200 is sent before the answer is known, so that cannot be 304.
  delete incoming.headers['if-none-match'];
  outgoing.writeHead(200, {
    ...STREAMED,
    'content-type': JSON_TYPE,
    ...headers,
    ...exchange.sinceHeader(),
    ...keepAlive.headers,
  });
  sendLine();
  exchange.onProbe = sendLine;
  try {
    await Promise.race([answer(), new Promise((_, reject) => (end = reject))]);
  } catch (thrown) {
    if (!(thrown instanceof RequestError)) throw thrown;
    exchange.answer(problemAnswer(thrown));
  } finally {
    keepAlive.stop();
  }
}

/**
 * Ends a reader whose node gets no new logs. Its connection is closed, since a balancer may lead the next
 * connection to another node.
 */
export function refuseReader(exchange: HttpExchange): RequestError {
  const error = new RequestError(
    'NO_LEADER',
    'no quorum confirms that this node gets new logs: continue at another node. It may be cut off, or its store may be full',
  );
  const { socket } = exchange.incoming;
  exchange.outgoing.once('finish', () => socket.end());
  exchange.refuse(error);
  return error;
}
