/** BullMQ and graphile-worker, through their npm packages. */
import { setTimeout as delay } from 'node:timers/promises';
import { HOST } from '../clients/Client';
import { loadPackage } from '../peers/installed';
import { counterTo, now, send, type Job } from './Job';

const QUEUE = 'orders';

/** Calls at once. With our default of 16, both queues are slower. */
const CONCURRENCY = 64;

/** The jobs that graphile-worker fetches ahead. Without its local queue, it is several times slower. */
const FETCHED_AHEAD = 500;

/** Between two polls for the last results, ms. */
const POLL_MS = 5;

export interface QueueTarget {
  readonly client: 'bullmq' | 'graphile';
  readonly port: number;
  readonly peersDirectory: string;
}

/** The part of a queue that the bench uses. */
interface Queue {
  add(values: readonly string[]): Promise<unknown>;
  /** Call it after a backlog is written. */
  filled(): Promise<unknown>;
  work(handler: () => void): Promise<unknown>;
  /** Whether the server has a job without a result. */
  hasJobs(): Promise<boolean>;
  end(): Promise<void>;
}

interface BullMq {
  readonly Queue: new (
    name: string,
    options: object,
  ) => {
    addBulk(jobs: readonly object[]): Promise<unknown>;
    getJobCountByTypes(...types: string[]): Promise<number>;
    close(): Promise<void>;
  };
  readonly Worker: new (
    name: string,
    handler: () => Promise<void>,
    options: object,
  ) => { waitUntilReady(): Promise<unknown> };
}

interface Graphile {
  readonly Logger: new (factory: () => () => void) => object;
  run(options: object): Promise<unknown>;
  makeWorkerUtils(options: object): Promise<{
    migrate(): Promise<void>;
    addJobs(jobs: readonly object[]): Promise<unknown>;
    withPgClient<T>(use: (client: { query(text: string): Promise<{ rowCount: number }> }) => T): T;
    release(): Promise<void>;
  }>;
}

export async function openQueue({ client, port, peersDirectory }: QueueTarget): Promise<Queue> {
  return client === 'bullmq'
    ? openBullMq(loadPackage('bullmq', peersDirectory) as BullMq, port)
    : await openGraphile(loadPackage('graphile-worker', peersDirectory) as Graphile, port);
}

/** The jobs `backlog` and `live` of ourJobs.ts. */
export async function runQueueJob(target: QueueTarget, { kind, events = 0 }: Job): Promise<void> {
  const queue = await openQueue(target);
  const { count, reached } = counterTo(events);
  const startedAt = now();
  await queue.work(kind === 'live' ? () => send(now()) : () => count());
  if (kind === 'live') {
    send(now());
    return;
  }
  await reached;
  while (await queue.hasJobs()) await delay(POLL_MS);
  send(now() - startedAt);
}

function openBullMq({ Queue, Worker }: BullMq, port: number): Queue {
  const connection = { host: HOST, port };
  const queue = new Queue(QUEUE, { connection });
  return {
    add: (values) => queue.addBulk(values.map((data) => ({ name: QUEUE, data }))),
    filled: () => Promise.resolve(),
    work: (handler) =>
      new Worker(QUEUE, () => Promise.try(handler), {
        connection,
        concurrency: CONCURRENCY,
      }).waitUntilReady(),
    hasJobs: async () => (await queue.getJobCountByTypes('waiting', 'active')) > 0,
    end: () => queue.close(),
  };
}

async function openGraphile(graphile: Graphile, port: number): Promise<Queue> {
  const logger = new graphile.Logger(() => () => undefined);
  const settings = { connectionString: `postgres://postgres@${HOST}:${port}/postgres`, logger };
  const utils = await graphile.makeWorkerUtils(settings);
  await utils.migrate();
  const query = (text: string) => utils.withPgClient((client) => client.query(text));
  const worker = { localQueue: { size: FETCHED_AHEAD }, completeJobBatchDelay: 0, failJobBatchDelay: 0 };
  return {
    add: (values) => utils.addJobs(values.map((value) => ({ identifier: QUEUE, payload: { value } }))),
    filled: () => query('VACUUM ANALYZE'),
    work: (handler) =>
      graphile.run({
        ...settings,
        concurrency: CONCURRENCY,
        noHandleSignals: true,
        taskList: { [QUEUE]: handler },
        preset: { worker },
      }),
    hasJobs: async () => (await query('SELECT 1 FROM graphile_worker.jobs LIMIT 1')).rowCount > 0,
    end: () => utils.release(),
  };
}
