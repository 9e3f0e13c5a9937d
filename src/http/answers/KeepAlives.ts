import type { ServedNode, StoredLogs } from '../../api';
import { RequestError } from '../../shared/requestErrors';
import { FOLLOW_COMMENT_MS } from '../../limits/http';
import type { HttpExchange } from './HttpExchange';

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

/**
 * Streams with fast keep-alives are ended when no quorum has confirmed the node's log for this many ticks of
 * KEEP_ALIVE_MS_MIN, if the node also reports a problem. Most elections take less time.
 */
export const UNCONFIRMED_TICKS_MIN = 2;

/**
 * Ticks without a quorum's confirmation after which streams with fast keep-alives are ended, if the node
 * reports no problem. The cluster may only be slow, so this allows four syncs of 500 ms.
 */
export const UNCONFIRMED_TICKS_MAX = 8;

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
 * Matches a client's request for fast (frequent) keep-alives. That is a parameter of Accept, because earlier
 * releases refuse an unknown query, and let no browser send an unknown header.
 */
const ASKED = /;\s*keep-alive="?fast\b/i;

/**
 * Times the fast (frequent) keep-alives of all readers that request them. While there are such readers, it
 * keeps checking that this node gets all committed logs. It counts the ticks of its timer instead of reading
 * a clock, so that time in which the node was blocked does not count.
 */
export class KeepAlives {
  private readonly readers = new Set<Reader>();
  private timer: NodeJS.Timeout | undefined;
  private isChecking = false;
  /** Timer ticks since a quorum last confirmed that this node has all committed logs. */
  private unconfirmedTicks = 0;
  /** Whether the node has reported a problem, or no leader, since a quorum last confirmed its log. */
  private knowsCause = false;

  constructor(private readonly node: Pick<ServedNode, 'storedLogs' | 'getDb'>) {}

  /** Calls `due` for each keep-alive. Returns null if the client has not requested fast keep-alives. */
  start({ incoming, isHead }: HttpExchange, due: Reader['due']): KeepAlive | null {
    if (isHead || !ASKED.test(incoming.headers.accept ?? '')) return null;
    const { readers } = this;
    const ms = Math.min(FOLLOW_COMMENT_MS, (readers.size + 1) * KEEP_ALIVE_MS_PER_READER);
    const everyTicks = Math.ceil(ms / KEEP_ALIVE_MS_MIN);
    const reader = { everyTicks, ticksLeft: 1 + (readers.size % everyTicks), due };
    readers.add(reader);
    if (this.timer === undefined) void this.check();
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
    const ticksMax = this.knowsCause ? UNCONFIRMED_TICKS_MIN : UNCONFIRMED_TICKS_MAX;
    if (this.unconfirmedTicks > 0) void this.findCause();
    const isServing = this.unconfirmedTicks++ < ticksMax;
    void this.check();
    for (const reader of this.readers) {
      if (--reader.ticksLeft > 0) continue;
      reader.ticksLeft = reader.everyTicks;
      reader.due(isServing);
    }
  }

  private async check(): Promise<void> {
    if (this.isChecking) return;
    this.isChecking = true;
    if (await isConfirmed(this.node.storedLogs)) {
      this.unconfirmedTicks = 0;
      this.knowsCause = false;
    }
    this.isChecking = false;
  }

  private async findCause(): Promise<void> {
    const info = await this.node
      .getDb()
      .getState()
      .getInfo()
      .catch(() => null);
    this.knowsCause = this.unconfirmedTicks > 0 && (info?.problem !== null || info.leader === null);
  }
}

/**
 * Whether a quorum confirms that this node has all committed logs. It reads an index that no log has, because
 * a quorum must confirm each miss.
 */
export function isConfirmed(logs: Pick<StoredLogs, 'get'>): Promise<boolean> {
  return logs.get(Number.MAX_SAFE_INTEGER).then(
    () => true,
    () => false,
  );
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
