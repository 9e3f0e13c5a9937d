import type { LogClient, NewLog } from '../../../src/client';
import { SEGMENT_BYTES } from '../../../src/storage/StoreLimits';
import { stoppedConsumer } from '../../support/consumers/stoppedConsumer';
import { SMALL_SEGMENT_BYTES } from './Nodes';
import { PAST_ORDERS, PAST_VALUE, pastOrderKey } from './programs/pastOrders';
import type { Supervisor } from './Supervisor';

const LOGS_AN_ORDER = 5;
/** One of its logs takes about this much of a segment. */
const LOG_BYTES = 330;
/** The pairs are spread over the history, so that its trims have some to copy. */
const PAIRS = 100;
/** Retention removes whole segments, so even a short history needs many. From 3 million logs on, they have the real size. */
const SEGMENTS = 58;

/**
 * A consumer that never runs. Retention keeps what it needs, so its progress decides how far trims get. Its
 * records are written directly, since nodes of 0.8.0 have no routes for that.
 */
const KEEPER = 'keeper';

/** The logs with which a run begins. */
export class History {
  /** The index of its last log, once it is written. */
  lastIndex = 0;
  private keptFrom = 0;

  constructor(
    readonly logs: number,
    private readonly log: LogClient,
    private readonly supervisor: Supervisor,
  ) {}

  get orders(): number {
    return Math.ceil(this.logs / LOGS_AN_ORDER);
  }

  get segmentBytes(): number {
    const bytes = Math.round((this.logs * LOG_BYTES) / SEGMENTS);
    return Math.min(Math.max(bytes, SMALL_SEGMENT_BYTES), SEGMENT_BYTES);
  }

  async write(): Promise<void> {
    if (this.logs === 0) return;
    const { log, supervisor } = this;
    await log.appendMany(stoppedConsumer(KEEPER, 1, PAST_ORDERS));
    const { last } = await log.appendMany(this.newLogs(), { signal: supervisor.signal });
    this.lastIndex = last?.index ?? 0;
  }

  /** Lets retention trim the logs before this index. */
  async keepFrom(index: number): Promise<void> {
    if (this.logs === 0 || index <= this.keptFrom) return;
    this.keptFrom = index;
    await this.log.appendMany(stoppedConsumer(KEEPER, index, PAST_ORDERS));
  }

  /** Lets retention trim all, from now on. */
  async release(): Promise<void> {
    this.keptFrom = Infinity;
    for (const { key } of stoppedConsumer(KEEPER, 1)) await this.log.kv().delete(key);
  }

  private *newLogs(): Generator<NewLog> {
    const pairEvery = Math.max(LOGS_AN_ORDER, Math.ceil(this.logs / PAIRS));
    let key = '';
    for (let at = 0; at < this.logs; at++) {
      if (at % LOGS_AN_ORDER === 0) key = pastOrderKey(at / LOGS_AN_ORDER);
      yield at % pairEvery === 0
        ? { key: `customer/${at}`, value: key, kv: 'put' }
        : { key, value: PAST_VALUE };
    }
  }
}
