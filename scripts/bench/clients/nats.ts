import { SILENCE_MS_MAX } from '../load/load';
import { loadPackage } from '../peers/installed';
import { HOST, type Client } from './Client';

export const JETSTREAM_PACKAGE = '@nats-io/jetstream';
export const TRANSPORT_PACKAGE = '@nats-io/transport-node';

/** The name of the stream, and its one subject. */
export const STREAM = 'log';

interface Connection {
  close(): Promise<void>;
}

interface TransportPackage {
  connect(options: { servers: string }): Promise<Connection>;
}

interface StreamInfo {
  readonly state: { readonly messages: number };
  readonly cluster?: {
    readonly leader?: string;
    readonly replicas?: readonly { readonly current: boolean }[];
  };
}

/** The streams of a cluster. */
export interface Streams {
  add(config: { name: string; subjects: string[]; storage: 'file'; num_replicas: number }): Promise<unknown>;
  info(name: string): Promise<StreamInfo>;
}

interface ConsumerInfo extends Pick<StreamInfo, 'cluster'> {
  /** All messages up to this one are acknowledged. */
  readonly ack_floor: { readonly stream_seq: number };
}

interface Consumers {
  add(stream: string, config: Record<string, string | number>): Promise<ConsumerInfo>;
  delete(stream: string, name: string): Promise<unknown>;
}

interface Message {
  string(): string;
  ack(): void;
}

interface Consumer {
  consume(options: { max_messages: number; callback: (message: Message) => void }): Promise<unknown>;
  info(): Promise<ConsumerInfo>;
}

interface JetStreamClient {
  readonly consumers: { get(stream: string, name: string): Promise<Consumer> };
  publish(subject: string, payload: string, options?: { msgID: string }): Promise<unknown>;
}

interface JetStreamPackage {
  jetstream(connection: Connection, options: { timeout: number }): JetStreamClient;
  jetstreamManager(
    connection: Connection,
    options: { timeout: number; checkAPI: boolean },
  ): Promise<{ streams: Streams; consumers: Consumers }>;
}

/** A connection, with the parts of JetStream's client that the bench uses. */
export interface NatsConnection {
  readonly connection: Connection;
  readonly client: JetStreamClient;
  readonly streams: Streams;
  readonly consumers: Consumers;
}

/** Connects to one server. A request fails when it has no answer after `timeout` ms. */
export async function connectNats(
  port: number,
  peersDirectory: string,
  timeout: number,
): Promise<NatsConnection> {
  const transport = loadPackage(TRANSPORT_PACKAGE, peersDirectory) as TransportPackage;
  const jetStream = loadPackage(JETSTREAM_PACKAGE, peersDirectory) as JetStreamPackage;
  const connection = await transport.connect({ servers: `${HOST}:${port}` });
  const { streams, consumers } = await jetStream.jetstreamManager(connection, { timeout, checkAPI: false });
  return { connection, client: jetStream.jetstream(connection, { timeout }), streams, consumers };
}

/** A log is a message whose id is the key: with an id a retry is stored once, as that of an append is. */
export async function natsClient(port: number, peersDirectory: string): Promise<Client> {
  const { client, streams } = await connectNats(port, peersDirectory, SILENCE_MS_MAX);
  return {
    append: (key, value) => client.publish(STREAM, value, { msgID: key }),
    count: async () => (await streams.info(STREAM)).state.messages,
  };
}
