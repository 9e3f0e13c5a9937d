import { closedLoop, Window } from '../load/Window';
import { PROGRESS_MS, type Load, type LoadResult, type OnProgress } from '../load/load';
import { Payloads } from '../load/requests';
import { Stalls } from '../load/Stalls';
import { rounded } from '../report/percentiles';
import { until } from '../until';
import type { Client } from './Client';

/** How long a server may take to show all that was acknowledged, ms: a follower learns of a commit after the leader. */
const COUNT_MS_MAX = 10_000;

const MICROSECONDS_PER_MS = 1000;

/** Loads of appends through the clients of a system that was empty. It is the same code for every system. */
export class ClientLoad {
  #acknowledged = 0;
  readonly #clients: Client[] = [];

  constructor(
    private readonly open: () => Promise<Client>,
    private readonly countMsMax = COUNT_MS_MAX,
  ) {}

  /** @throws Error when an append fails, or the system then holds more or fewer logs than it has acknowledged. */
  async run(load: Load, onProgress: OnProgress): Promise<LoadResult> {
    const { clients = 1, pauseMs, stallMs, length } = load;
    while (this.#clients.length < clients) this.#clients.push(await this.open());
    const payloads = new Payloads(load.keyBytes, load.valueBytes);
    const first = this.#acknowledged;
    const startedAt = performance.now();
    const cpuAtStart = process.cpuUsage();
    const window = new Window(length, startedAt);
    const stalls =
      stallMs === undefined ? null : new Stalls(stallMs, 'warmupMs' in length ? length.warmupMs : 0);
    const timer = setInterval(() => onProgress(window.progress), PROGRESS_MS);
    const acknowledged = await closedLoop(
      window,
      load.inflight,
      (number, place) =>
        this.#client(place % clients).append(payloads.key(first + number), payloads.value(first + number)),
      pauseMs,
    ).finally(() => clearInterval(timer));
    const stalled_percent = stalls?.end();
    const { user, system } = process.cpuUsage(cpuAtStart);
    const cores = (user + system) / MICROSECONDS_PER_MS / (performance.now() - startedAt);
    this.#acknowledged += acknowledged;
    await this.#checkCount();
    return { ...window.result(), client_cores: rounded(cores, 2), stalled_percent, sample: [] };
  }

  #client(at: number): Client {
    const client = this.#clients[at];
    if (client === undefined) throw new Error(`client ${at} is not open`);
    return client;
  }

  #checkCount(): Promise<number> {
    return until(
      `it holds the ${this.#acknowledged} logs that it acknowledged`,
      this.countMsMax,
      async () => {
        const count = await this.#client(0).count();
        if (count !== this.#acknowledged) throw new Error(`it holds ${count}`);
        return count;
      },
    );
  }
}
