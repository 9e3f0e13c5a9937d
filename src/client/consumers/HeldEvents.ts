import type { EventResult, WorkAnswer } from '../../shared/consumers/work';
import type { LogEntry } from '../../shared/contract';

/** Consecutive events of one key, or of the log. They run in their order. */
export interface Run {
  /** The key and the indexes are copied, since a handler may change its entry. */
  readonly key: string;
  entries: LogEntry[];
  indexes: number[];
  /** The position of the first unfinished event, and its attempt. */
  at: number;
  attempt: number;
  /** Set if its only event is revived: the index of that event's dead record. */
  readonly deadRecord: number | undefined;
  /** The number of events in the running call; 0 if none runs. */
  running: number;
  /** When its last event came, monotonic ms. */
  takenAt: number;
}

/** The results since the last request. */
export interface News {
  /** The events that are done, each with its key. */
  readonly done: number[];
  readonly keys: string[];
  readonly results: EventResult[];
}

/** The events that a worker has, and the results that it has not sent. It sends nothing, and has no timer. */
export class HeldEvents {
  /** The number of unfinished events, and of their runs. Only this class sets these three. */
  size = 0;
  runCount = 0;
  /** Whether an event has ended or was given back since {@link takeNews}. */
  hasNews = false;
  /** Whether an event was given back, or has failed, since then. */
  private wasCut = false;
  private news: News = { done: [], keys: [], results: [] };
  /**
   * Also has runs that have ended. A Set that changes with each event would keep them all in V8's old
   * generation.
   */
  private all: Run[] = [];
  /** The runs that wait for a slot, from `readyAt` on. */
  private ready: Run[] = [];
  private readyAt = 0;

  constructor(private readonly isInLogOrder: boolean) {}

  get runs(): readonly Run[] {
    return (this.all = this.all.filter(({ indexes, at }) => at < indexes.length));
  }

  get hasReady(): boolean {
    return this.readyAt < this.ready.length;
  }

  /** Whether a failure or a pause waits to be sent. */
  get hasEndings(): boolean {
    return this.news.results.length > 0;
  }

  /** Whether a pause of all keys waits to be sent. */
  get pausesAll(): boolean {
    return this.news.results.some(({ allKeys }) => allKeys === true);
  }

  get indexes(): number[] {
    const all: number[] = [];
    for (const { indexes, at } of this.runs)
      for (let n = at; n < indexes.length; n++) all.push(indexes[n] ?? 0);
    return all;
  }

  add({ events, attempts, revived }: Pick<WorkAnswer, 'events' | 'attempts' | 'revived'>): void {
    const takenAt = performance.now();
    // The leader continues a run of the log's order. It cannot know yet that this run was cut short.
    if (this.isInLogOrder && this.wasCut) return;
    const byKey = new Map<string, Run>();
    for (const run of this.isInLogOrder ? this.runs : []) {
      Object.assign(run, {
        entries: run.entries.slice(run.at),
        indexes: run.indexes.slice(run.at),
        at: 0,
        takenAt,
      });
      byKey.set(run.key, run);
    }
    this.ready = this.ready.slice(this.readyAt);
    this.readyAt = 0;
    this.size += events.length;
    events.forEach((entry, n) => {
      const key = this.isInLogOrder ? '' : entry.log.key;
      const known = byKey.get(key);
      known?.entries.push(entry);
      known?.indexes.push(entry.index);
      if (known !== undefined) return;
      const run = {
        key,
        entries: [entry],
        indexes: [entry.index],
        at: 0,
        attempt: attempts[n] ?? 1,
        deadRecord: revived?.[entry.index],
        running: 0,
        takenAt,
      };
      byKey.set(key, run);
      this.runCount++;
      this.all.push(run);
      this.ready.push(run);
    });
  }

  /** The run whose turn it is. Set its `running`, and return it with one of the next three methods. */
  next(): Run | undefined {
    return this.hasReady ? this.ready[this.readyAt++] : undefined;
  }

  /** The run's first events are done. With a count of 0, it only waits for another turn. */
  finished(run: Run, count: number): void {
    const { done, keys } = this.news;
    for (let n = 0; n < count; n++) {
      done.push(run.indexes[run.at++] ?? 0);
      keys.push(run.key);
    }
    this.size -= count;
    this.hasNews ||= count > 0;
    run.running = 0;
    if (count > 0) run.attempt = 1;
    if (run.at < run.indexes.length) this.ready.push(run);
    else this.runCount--;
  }

  /** The run's first event has failed, or pauses. Its later ones are given back. */
  ended(run: Run, result: Omit<EventResult, 'index'>): void {
    this.news.results.push({ index: run.indexes[run.at] ?? 0, ...result });
    this.drop(run);
  }

  /** Gives a whole run back that is not ready. */
  drop(run: Run): void {
    this.cut(run, 0);
    this.runCount--;
  }

  /**
   * Gives back the events that have not begun, apart from the first ones of some runs.
   *
   * @param keptRuns how many of the ready runs stay
   * @param keptEvents the most events that stay in each of those
   */
  giveBack(keptRuns = 0, keptEvents = 1): void {
    const ready = this.ready.slice(this.readyAt);
    for (const run of ready.splice(keptRuns)) this.drop(run);
    for (const run of this.runs) this.cut(run, run.running || keptEvents);
    this.ready = ready;
    this.readyAt = 0;
  }

  takeNews(): News {
    const { news } = this;
    this.news = { done: [], keys: [], results: [] };
    this.hasNews = this.wasCut = false;
    return news;
  }

  private cut(run: Run, kept: number): void {
    const surplus = run.indexes.length - run.at - kept;
    if (surplus <= 0) return;
    run.entries.length = run.indexes.length = run.at + kept;
    this.size -= surplus;
    this.hasNews = this.wasCut = true;
  }
}
