import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient } from '../../../src/client';
import type { Payloads } from '../load/requests';
import type { PairedLoad } from './loads';

/** The time between the get and the put of a slow function, ms. */
const SLOW_MS = 20;

/** The clients of one load, and the calls that they make. */
export class Callers {
  readonly #clients = new Map<number, LogClient>();
  /** Each load has counters of its own. */
  readonly #prefix = `${randomUUID().slice(0, 8)}/`;
  readonly #successes = new Map<string, number>();
  #appends = 0;

  constructor(
    readonly load: PairedLoad,
    private readonly payloads: Payloads,
    private readonly connect: () => LogClient,
  ) {}

  /** Puts the pair that each caller gets. */
  async prepare(): Promise<void> {
    if (this.load.call !== 'get') return;
    const pairs = this.#client(0).kv();
    const put = (_: unknown, caller: number): Promise<unknown> =>
      pairs.put(this.payloads.key(caller), this.payloads.value(caller));
    await Promise.all(Array.from({ length: this.load.callers }, put));
  }

  call(caller: number, client = caller % this.load.clients): Promise<unknown> {
    const log = this.#client(client);
    switch (this.load.call) {
      case 'append':
        return log.append(this.payloads.key(++this.#appends), this.payloads.value(this.#appends));
      case 'get':
        return this.#get(log, this.payloads.key(caller));
      case 'ownKey':
        return this.#raise(log, [String(caller)]);
      case 'oneKey':
        return this.#raise(log, ['a']);
      case 'slow':
        return this.#raise(log, ['a'], () => delay(SLOW_MS));
      case 'oneSlow':
        return this.#raise(log, ['a'], caller === 0 ? () => delay(SLOW_MS) : undefined);
      case 'nested':
        return this.#raise(log, ['a'], () => log.transaction((tx) => tx.kv(this.#prefix).get('a')));
      case 'twoKeys':
        return this.#raise(log, caller % 2 === 0 ? ['a', 'b'] : ['b', 'a']);
    }
  }

  /** Closes the clients. @throws Error if a counter differs from the number of its successes. */
  async finish(): Promise<void> {
    for (const [key, successes] of this.#successes) {
      const count = Number((await this.#client(0).kv(this.#prefix).get(key))?.value ?? 0);
      if (count !== successes)
        throw new Error(`a counter is ${count} after ${successes} successful transactions`);
    }
    await Promise.all(this.#clients.values().map((log) => log.close()));
  }

  async #get(log: LogClient, key: string): Promise<void> {
    if ((await log.kv().get(key)) === null) throw new Error(`the pair ${key} is missing`);
  }

  async #raise(log: LogClient, keys: readonly string[], beforePut?: () => Promise<unknown>): Promise<void> {
    await log.transaction(async (tx) => {
      const counters = tx.kv(this.#prefix);
      for (const key of keys) {
        const count = Number((await counters.get(key))?.value ?? 0);
        await beforePut?.();
        counters.put(key, String(count + 1));
      }
    });
    for (const key of keys) this.#successes.set(key, (this.#successes.get(key) ?? 0) + 1);
  }

  #client(at: number): LogClient {
    const log = this.#clients.get(at) ?? this.connect();
    this.#clients.set(at, log);
    return log;
  }
}
