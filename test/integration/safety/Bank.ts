import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient } from '../../../src/client';
import { entryPairs } from '../../../src/entry/Entry';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { Random } from '../../support/Random';
import { readAll } from '../../support/storage/backupFixture';
import { until } from '../../support/until';

const ACCOUNT = 'account/';
const MOVE = 'move/';
const NAMES = ['a', 'b', 'c', 'd', 'e', 'f'];
const FIRST_BALANCE = 1000;
/** Between two calls of a loop, ms. It leaves CPU time for nodes that start. */
const PAUSE_MS = 20;

export const TOTAL = NAMES.length * FIRST_BALANCE;

interface Move {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

/** Clients that move money between accounts, with an event for each move, and readers that add up the accounts. */
export class Bank {
  /** The index of each acknowledged move's event, by its key. */
  readonly acknowledged = new Map<string, number>();
  /** The events that a reader of the log got. */
  readonly events: (Move & { readonly key: string; readonly index: number })[] = [];
  /** The different sums that each kind of read saw. */
  readonly sums = { list: new Set<number>(), transaction: new Set<number>(), watch: new Set<number>() };
  private readonly watched = new Map<string, number>();
  private readonly failures: unknown[] = [];
  private readonly calls = new AbortController();
  private readonly streams = new AbortController();
  private loops: Promise<unknown>[] = [];

  /** Opens the accounts. Then each client moves money and reads, until {@link settle} or {@link end}. */
  async open(first: LogClient, others: readonly LogClient[]): Promise<void> {
    await first.transaction((tx) => {
      for (const name of NAMES) tx.kv<number>(ACCOUNT, JSON).put(name, FIRST_BALANCE);
    });
    this.loops = [first, ...others].flatMap((log, number) => {
      const random = new Random(number, 'moves');
      return [
        this.repeat((count) => this.move(log, `${MOVE}${number}-${count}`, random)),
        this.repeat(() => this.read(log)),
      ];
    });
    for (const stream of [this.watch(first), this.follow(first)])
      stream.catch((error: unknown) => this.failures.push(error));
  }

  /** Waits for more acknowledged moves. */
  async moved(count = 10): Promise<void> {
    const goal = this.acknowledged.size + count;
    await this.until(`${count} more moves`, () => this.acknowledged.size >= goal);
  }

  /** Ends the moves, and waits until the streams have all of them. Returns the balances that the events add up to. */
  async settle(): Promise<Map<string, number>> {
    this.calls.abort();
    await Promise.all(this.loops);
    const last = Math.max(...this.acknowledged.values());
    await this.until('the last event', () => (this.events.at(-1)?.index ?? 0) >= last);
    const balances = new Map(NAMES.map((name) => [name, FIRST_BALANCE]));
    for (const { from, to, amount } of this.events) {
      balances.set(from, (balances.get(from) ?? 0) - amount);
      balances.set(to, (balances.get(to) ?? 0) + amount);
    }
    await this.until('the watch has these balances', () =>
      NAMES.every((name) => this.watched.get(name) === balances.get(name)),
    );
    return balances;
  }

  end(): void {
    this.calls.abort();
    this.streams.abort();
  }

  private async until(what: string, isDone: () => boolean): Promise<void> {
    await until(2 * SERVES_WITHIN_MS, what, () => this.failures.length > 0 || isDone() || undefined);
    expect(this.failures).toEqual([]);
  }

  private async repeat(call: (count: number) => Promise<void>): Promise<void> {
    for (let count = 0; !this.calls.signal.aborted; count++) {
      await call(count).catch((error: unknown) => this.failures.push(error));
      await delay(PAUSE_MS);
    }
  }

  private async move(log: LogClient, key: string, random: Random): Promise<void> {
    const from = random.pick(NAMES);
    const to = random.pick(NAMES.filter((name) => name !== from));
    const amount = random.between(1, 100);
    const { logs } = await log.transaction(async (tx) => {
      const accounts = tx.kv<number>(ACCOUNT, JSON);
      const [payer, payee] = await Promise.all([accounts.get(from), accounts.get(to)]);
      accounts.put(from, (payer?.value ?? NaN) - amount);
      tx.append(key, JSON.stringify({ from, to, amount } satisfies Move));
      accounts.put(to, (payee?.value ?? NaN) + amount);
    });
    this.acknowledged.set(key, logs[1]?.index ?? NaN);
  }

  private async read(log: LogClient): Promise<void> {
    this.sums.list.add(sumOf((await balancesOf(log)).values()));
    const { result } = await log.transaction(async (tx) => {
      const accounts = tx.kv<number>(ACCOUNT, JSON);
      // Two requests, so that moves come between them.
      const pairs = [];
      for (const names of [NAMES.slice(0, 3), NAMES.slice(3)])
        pairs.push(...(await Promise.all(names.map((name) => accounts.get(name)))));
      return sumOf(pairs.map((pair) => pair?.value ?? NaN));
    });
    this.sums.transaction.add(result);
  }

  private async watch(log: LogClient): Promise<void> {
    let isReady = false;
    for await (const change of log.kv<number>(ACCOUNT, JSON).watch({ signal: this.streams.signal })) {
      if (change.type === 'ready') isReady = true;
      else this.watched.set(change.key, change.type === 'put' ? change.value : NaN);
      if (isReady && !('more' in change)) this.sums.watch.add(sumOf(this.watched.values()));
    }
  }

  private async follow(log: LogClient): Promise<void> {
    for await (const { index, log: event } of log.follow({
      from: 1,
      keyPrefix: MOVE,
      signal: this.streams.signal,
    }))
      this.events.push({ ...(JSON.parse(event.value.value) as Move), key: event.key, index });
  }
}

/** The balances in one page of `list`. */
export async function balancesOf(log: LogClient): Promise<Map<string, number>> {
  const balances = new Map<string, number>();
  for await (const { key, value } of log.kv<number>(ACCOUNT, JSON).list()) balances.set(key, value);
  return balances;
}

/** The sum of the balances at the end of a backup. */
export function sumInBackup(file: string): number {
  const pairs = readAll(file, Infinity)
    .pages.flat()
    .flatMap((entry) => entryPairs(entry));
  const inOrder = pairs.sort((one, other) => one.logNumber - other.logNumber);
  return sumOf(new Map(inOrder.map(({ key, value }) => [String(key), Number(String(value))])).values());
}

export function sumOf(numbers: Iterable<number>): number {
  return [...numbers].reduce((sum, number) => sum + number, 0);
}
