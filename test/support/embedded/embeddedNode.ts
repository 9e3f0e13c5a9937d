/**
 * A node in a program of its own, as docs/library.md has it: told over IPC where to listen, with whom to
 * connect, and how much to push.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { createLogger } from 'bunyan';
import type * as Library from '../../../src';
import { toError } from '../../../src/shared/errors';

/** What the program's node is. */
export interface EmbeddedSettings {
  /** The module that the program takes as `mokka-cluster`. */
  readonly library: string;
  readonly address: string;
  readonly members: readonly string[];
  readonly directory: string;
  readonly clusterId: string;
  readonly publicKey: string;
  readonly secretKey: string;
  readonly privateKey: string;
  readonly heartbeat: number;
  readonly electionTimeout: number;
}

export type Order =
  | { readonly do: 'connect'; readonly settings: EmbeddedSettings }
  | { readonly do: 'push'; readonly count: number }
  | { readonly do: 'pushInTurn'; readonly count: number }
  /** As a program imports a table: rows of 100 bytes at once, without a deadline. */
  | { readonly do: 'import'; readonly count: number }
  | { readonly do: 'look' };

/** How many pushes ended with which code, 'ok' for those that were committed. */
export interface Pushed {
  readonly codes: Readonly<Record<string, number>>;
  /** Whether some were refused as BUSY after others had been committed. */
  readonly wasLate: boolean;
  /** Whether those that were committed are in the log in the order in which they were pushed. */
  readonly inOrder: boolean;
}

export interface Sight {
  readonly leader: number | null;
  readonly term: number;
  readonly index: number;
  readonly hash: string;
  /** The longest time for which the program's event loop was held up so far, ms. */
  readonly heldUpMs: number;
}

export type News =
  | { readonly is: 'ready' | 'connected' }
  | ({ readonly is: 'pushed' } & Pushed)
  | ({ readonly is: 'seen' } & Sight)
  | { readonly is: 'failed'; readonly reason: string };

const loopDelay = monitorEventLoopDelay({ resolution: 20 });
loopDelay.enable();

/** Far beyond what the slowest machine needs. */
const DEADLINE_MS = 120_000;

async function connect(settings: EmbeddedSettings): Promise<Library.TCPMokka> {
  const { library, directory, clusterId, publicKey, ...rest } = settings;
  const { DurableLogStore, TCPMokka } = (await import(library)) as typeof Library;
  const store = await DurableLogStore.open({ directory, clusterId, publicKey });
  const logger = createLogger({ name: 'embedded', level: 'fatal' });
  const mokka = new TCPMokka({ ...rest, store, logger });
  mokka.on('fatal', (error: Error) => tell({ is: 'failed', reason: error.message }));
  for (const member of settings.members) mokka.nodeApi.join(member);
  mokka.connect();
  return mokka;
}

class Burst {
  readonly codes: Record<string, number> = {};
  wasLate = false;
  private readonly indexes: (number | undefined)[] = [];

  constructor(
    private readonly mokka: Library.TCPMokka,
    private readonly options: Library.PushOptions,
  ) {}

  async push(number: number): Promise<void> {
    let code = 'ok';
    const value = { value: `value ${number}`.padEnd(100) };
    try {
      const { index } = await this.mokka.logApi.push(`key ${number}`, value, this.options);
      this.indexes[number] = index;
    } catch (thrown) {
      code = String(Reflect.get(toError(thrown), 'code'));
    }
    this.codes[code] = (this.codes[code] ?? 0) + 1;
    this.wasLate ||= code === 'BUSY' && this.codes['ok'] !== undefined;
  }

  get inOrder(): boolean {
    const stored = this.indexes.filter((index) => index !== undefined);
    return stored.every((index, at) => at === 0 || index > (stored[at - 1] ?? 0));
  }
}

async function obey(mokka: Library.TCPMokka, order: Exclude<Order, { do: 'connect' }>): Promise<News> {
  if (order.do === 'look') {
    const { leader, currentTerm: term, index, hash } = await mokka.getDb().getState().getInfo();
    return { is: 'seen', leader, term, index, hash, heldUpMs: loopDelay.max / 1e6 };
  }
  const burst = new Burst(mokka, order.do === 'import' ? {} : { deadline: DEADLINE_MS });
  if (order.do === 'pushInTurn')
    for (let number = 0; number < order.count; number++) await burst.push(number);
  else await Promise.all(Array.from({ length: order.count }, (_, number) => burst.push(number)));
  const { codes, wasLate, inOrder } = burst;
  return { is: 'pushed', codes, wasLate, inOrder };
}

function tell(news: News): void {
  process.send?.(news);
}

let node: Promise<Library.TCPMokka> | undefined;

async function take(order: Order): Promise<void> {
  try {
    if (order.do === 'connect') {
      node = connect(order.settings);
      await node;
      tell({ is: 'connected' });
    } else if (node !== undefined) tell(await obey(await node, order));
  } catch (thrown) {
    tell({ is: 'failed', reason: toError(thrown).message });
  }
}

process.on('message', (order: Order) => void take(order));
// Nobody is left to kill this process.
process.on('disconnect', () => process.exit(1));
tell({ is: 'ready' });
