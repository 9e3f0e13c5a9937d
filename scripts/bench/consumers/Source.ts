import type { Target } from '../clients/Client';
import { connectShipped } from '../clients/mokka';
import { connectNats, STREAM } from '../clients/nats';
import { SILENCE_MS_MAX } from '../load/load';
import type { Run } from '../Run';
import { ourSystem } from '../systems/mokka';
import { callEach, keyOf, type Backlog } from './Job';
import { openQueue } from './queueJobs';

/** 200,000 events have 10,000 keys. */
const EVENTS_A_KEY = 20;

/** A small backlog still has a key for each of 64 calls, beside the keys that fail. */
const KEYS_MIN = 100;

/** Appends in flight while a backlog is written. More are no faster. */
export const FILL_INFLIGHT = 1024;

/** The servers of a system, with a client that appends events. */
export interface Source {
  readonly system: string;
  readonly target: Target;
  readonly append: (key: string) => Promise<unknown>;
  readonly end: () => Promise<void>;
}

export function backlogOf(events: number): Backlog {
  return { events, keys: Math.max(KEYS_MIN, Math.ceil(events / EVENTS_A_KEY)) };
}

/** Starts new servers, whose first logs are the backlog. */
export async function startSource(
  run: Run,
  { events, keys }: Backlog,
  system = ourSystem(),
): Promise<Source> {
  run.progress.show(`${system.name} starts, and gets ${events} events`);
  const { target, end } = await system.start(run);
  const client = await clientOf(target, 'v'.repeat(run.options.valueBytes));
  await (client.fill?.(events) ?? callEach(events, FILL_INFLIGHT, (at) => client.append(keyOf(at, keys))));
  return { system: system.name, target, append: client.append, end: () => client.end().then(end) };
}

interface SourceClient extends Pick<Source, 'append' | 'end'> {
  /** Writes a backlog in batches, for a client that joins no calls itself. */
  readonly fill?: (events: number) => Promise<void>;
}

async function clientOf(target: Target, value: string): Promise<SourceClient> {
  if (target.client === 'bullmq' || target.client === 'graphile') {
    const queue = await openQueue(target);
    const fill = async (events: number): Promise<void> => {
      for (let left = events; left > 0; left -= FILL_INFLIGHT)
        await queue.add(Array<string>(Math.min(left, FILL_INFLIGHT)).fill(value));
      await queue.filled();
    };
    return { append: () => queue.add([value]), fill, end: () => queue.end() };
  }
  if (target.client === 'mokka') {
    const log = connectShipped(target.ports, target.token);
    return { append: (key) => log.append(key, value), end: () => log.close() };
  }
  const { client, connection } = await connectNats(target.port, target.peersDirectory, SILENCE_MS_MAX);
  // JetStream keeps no order by key, so a subject for each key would only cost it time.
  return { append: (key) => client.publish(STREAM, `${key} ${value}`), end: () => connection.close() };
}
