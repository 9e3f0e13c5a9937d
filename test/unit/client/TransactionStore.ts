import type { LogEntry } from '../../../src/client';
import type { LogContent } from '../../../src/client/appends/appendRequests';
import type { ClientCalls } from '../../../src/client/calls/ClientCalls';
import { TransactionRefusedError } from '../../../src/shared/requestErrors';
import type { NodePair } from '../../../src/shared/contract';
import type { GetQueue } from '../../../src/client/pairs/GetQueue';
import type { Conditions } from '../../../src/client/transactions/Read';
import { Transactions } from '../../../src/client/transactions/Transactions';
import { NOTHING, wait } from '../../../src/client/waits';

export const IDENTITY = 'a'.repeat(32);

/** A log in memory that answers the requests of transactions. Each takes effect when its round trip ends. */
export class TransactionStore {
  roundTripMs = 10;
  requests: ('get' | 'latest' | 'commit' | 'check')[] = [];
  lastConditions: Conditions | null = null;
  private readonly logs: LogEntry[] = [];

  connect(): Transactions {
    const calls: Pick<ClientCalls, 'gone' | 'commit' | 'requestWithin'> = {
      gone: new AbortController().signal,
      commit: async (writes, conditions) => {
        await this.send('commit');
        this.check(conditions as Conditions);
        return writes.map((write) => this.write(write));
      },
      requestWithin: async ({ path, body }, _, read) => {
        await this.send(body === undefined ? 'latest' : 'check');
        if (body !== undefined) {
          this.check(JSON.parse(body) as Conditions);
          return undefined as never;
        }
        const text = JSON.stringify(this.logs.findLast(({ log }) => path === `/v1/keys/${log.key}`));
        const head = { status: 200, header: () => String(this.logs.length) };
        return read({ status: 200, text, since: null, url: '', head });
      },
    };
    const gets: Pick<GetQueue, 'add' | 'sendTogether'> = {
      add: (key, { signal }, resolve, reject) => {
        signal?.throwIfAborted();
        const answer = () => resolve(this.pair(key), { index: this.logs.length, identity: IDENTITY });
        this.send('get').then(answer, reject);
      },
      sendTogether: NOTHING,
    };
    return new Transactions(calls as ClientCalls, gets as GetQueue);
  }

  /** Puts a pair at once, as another client. */
  put(key: string, value: string): void {
    this.write({ key, value, kv: 'put' });
  }

  pair(key: string): NodePair | null {
    const last = this.logs.findLast(({ log, kv }) => log.key === key && kv !== undefined);
    if (last?.kv !== 'put') return null;
    const { log, index, createdAt, ttlMs } = last;
    return { key, value: log.value.value, index, createdAt, ...(ttlMs !== undefined && { ttlMs }) };
  }

  private send(request: (typeof this.requests)[number]): Promise<void> {
    this.requests.push(request);
    return wait(this.roundTripMs);
  }

  private write({ key, value, kv, ttlMs }: LogContent): LogEntry {
    const entry = {
      index: this.logs.length + 1,
      term: 1,
      hash: '',
      createdAt: Date.now(),
      log: { key, value: { value, nonce: 0 } },
      ...(kv !== undefined && { kv }),
      ...(ttlMs !== undefined && { ttlMs }),
    };
    this.logs.push(entry);
    return entry;
  }

  private check(given: Conditions): void {
    this.lastConditions = given;
    given.conditions.forEach((each, condition) => {
      const { key } = each;
      const holds =
        'ifIndex' in each
          ? this.pair(key)?.index === each.ifIndex
          : this.logs.slice(each.ifNoLogAfter).every(({ log }) => log.key !== key);
      if (!holds) throw new TransactionRefusedError({ condition, key, final: true }, 0, 'changed');
    });
  }
}
