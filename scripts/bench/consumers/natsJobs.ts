import { setTimeout as delay } from 'node:timers/promises';
import { connectNats, STREAM, type NatsConnection } from '../clients/nats';
import { SILENCE_MS_MAX } from '../load/load';
import { PEER_SIZE } from '../systems/System';
import { until } from '../until';
import { counterTo, now, send, type Job } from './Job';

/** The messages that the client requests ahead. Its default of 100 would slow JetStream down. */
const PULLED_MAX = 1000;

/** The messages without an acknowledgement. Our consumer has as many keys behind. The default is 1,000. */
const UNACKNOWLEDGED_MAX = 10_000;

/** Between two polls for the last acknowledgements, ms. */
const POLL_MS = 5;

/** The jobs `backlog`, `batches` and `live` of ourJobs.ts, with `consume` of JetStream. */
export async function runNatsJob(port: number, peersDirectory: string, job: Job): Promise<void> {
  const { kind, name, events = 0 } = job;
  const nats = await connectNats(port, peersDirectory, SILENCE_MS_MAX);
  await addConsumer(nats, job);
  const consumer = await nats.client.consumers.get(STREAM, name);
  const { count, reached } = counterTo(events);
  const handler: (value: string) => void = kind === 'live' ? () => send(now()) : () => count();
  const startedAt = now();
  await consumer.consume({
    max_messages: PULLED_MAX,
    callback(message) {
      handler(message.string());
      message.ack();
    },
  });
  if (kind === 'live') {
    send(now());
    return;
  }
  await reached;
  while ((await consumer.info()).ack_floor.stream_seq < events) await delay(POLL_MS);
  send(now() - startedAt);
}

/** A consumer elects its own leader. At another server than the stream's, each message would need more hops. */
async function addConsumer({ streams, consumers }: NatsConnection, { kind, name }: Job): Promise<void> {
  const leader = (await streams.info(STREAM)).cluster?.leader;
  await until('a consumer of NATS has the leader of its stream', SILENCE_MS_MAX, async () => {
    const { cluster } = await consumers.add(STREAM, {
      durable_name: name,
      deliver_policy: kind === 'live' ? 'new' : 'all',
      ack_policy: 'explicit',
      num_replicas: PEER_SIZE,
      max_ack_pending: UNACKNOWLEDGED_MAX,
    });
    if (cluster?.leader === leader) return true;
    await consumers.delete(STREAM, name);
    return undefined;
  });
}
