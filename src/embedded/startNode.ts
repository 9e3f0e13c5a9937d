import { ConversionLog } from '../node/ConversionLog';
import { DISPOSE } from '../client/dispose';
import type { LogClient } from '../client/LogClient';
import type { NodeConfig } from '../config/ClusterConfig';
import { DEMO_KEYS_NOTICE } from '../config/members/demoCluster';
import type { ElectionLogger } from '../mokka/election/ElectionNode';
import { leave, type Input } from '../node/leave';
import { mokkaSettings } from '../node/mokkaSettings';
import { openServers } from '../node/openServers';
import { openStore } from '../storage/durable/openStore';
import { MemoryLogStore } from '../storage/MemoryLogStore';
import { TCPMokka } from '../TCPMokka';
import { guestLogger } from './guestLogger';
import { LoneMokka } from './LoneMokka';
import { NodeLife, withCode } from './NodeLife';
import { requireTimers } from './requireTimers';
import {
  checkStartOptions,
  configOf,
  namingOptions,
  type ClientOptions,
  type StartOptions,
} from './startOptions';
import { avoidFastApiCalls } from '../system/v8Flags';

/** A node that runs inside a program. */
export interface EmbeddedNode {
  /** The cluster's log, with all calls of `mokka-cluster/client`. They go through this node. */
  readonly log: LogClient;
  readonly mokka: TCPMokka;
  /**
   * Resolves after {@link stop}, or rejects with the error that ended the node. In both cases its ports and
   * files are free. If nothing handles that rejection, Node.js ends the process.
   */
  readonly closed: Promise<void>;
  /**
   * Settles each pending call with its outcome, disconnects from the cluster, and frees the node's ports and
   * files. It may be called at any time, and never rejects.
   *
   * First it ends each `keepHolding` and consumer, as `log.close()` does. Then running calls get up to 1.5 s.
   * An unfinished write gets UNKNOWN_OUTCOME if it may be stored. `follow` and `watch` end without an error.
   * Other calls get NODE_UNREACHABLE.
   */
  readonly stop: () => Promise<void>;
  /** Stops the node at the end of an `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Starts a node in this process, with its store, its command socket, and HTTP if that is configured. It does
 * not wait for other members. Of the process's settings it changes only one flag of V8: see
 * docs/library.md.
 *
 * @throws StartError with the code that `cluster_node` would print. Nothing stays open then.
 */
export async function startNode(options: StartOptions = {}): Promise<EmbeddedNode> {
  checkStartOptions(options);
  avoidFastApiCalls();
  let life: NodeLife | undefined;
  try {
    const config = options.memory === true ? null : configOf(options);
    await requireTimers();
    const level = (config ?? options).logLevel ?? 'warn';
    const logger = guestLogger(options.logger, { level, node: config?.index ?? 0 });
    life = new NodeLife(logger);
    const mokka = config === null ? inMemory(logger, life) : await onDisk(config, logger, life);
    return await serve(mokka, config, options.client ?? {}, logger, life);
  } catch (thrown) {
    // The caller gets this error, and never sees `closed`.
    life?.closed.catch(() => undefined);
    await life?.stop();
    throw namingOptions(withCode(thrown), options);
  }
}

function inMemory(logger: ElectionLogger, life: NodeLife): TCPMokka {
  const store = new MemoryLogStore();
  life.onStop(() => store.close());
  return new LoneMokka(store, logger);
}

async function onDisk(config: NodeConfig, logger: ElectionLogger, life: NodeLife): Promise<TCPMokka> {
  if (config.demo) logger.warn({ event: 'demo_keys' }, DEMO_KEYS_NOTICE);
  const store = await openStore(config, new ConversionLog(logger));
  life.onStop(() => store.close());
  const mokka = new TCPMokka({ ...mokkaSettings(config), logger, store });
  for (const { address } of config.members) mokka.nodeApi.join(address);
  return mokka;
}

/** Connects the node, and opens its client and servers. @param config null: the node is in memory */
async function serve(
  mokka: TCPMokka,
  config: NodeConfig | null,
  clientOptions: ClientOptions,
  logger: ElectionLogger,
  life: NodeLife,
): Promise<EmbeddedNode> {
  const unexpected = (err: Error): void => logger.error({ event: 'command_failed', err }, err.message);
  // Imported late, because DirectClient loads the HTTP routes, which a program that only uses TCPMokka may
  // not need.
  const { DirectClient } = await import('./DirectClient');
  const client = new DirectClient(mokka, clientOptions, unexpected);
  const inputs: Input[] = [client];
  life.onStop(() => leave(mokka, inputs));
  mokka.on('state', () =>
    logger.info({ event: 'state' }, `changed state ${mokka.state} with term ${mokka.term}`),
  );
  mokka.on('error', (err) => logger.error({ event: 'error', err }, err.message));
  const failed = new Promise<never>((_, reject) => mokka.on('fatal', reject));
  // A new cluster takes appends as soon as it has its identity.
  const ready = new Promise<void>((resolve) =>
    mokka.once(config === null ? 'identity' : 'listening', resolve),
  );
  mokka.connect();
  await Promise.race([failed, ready]);
  if (config !== null) inputs.push(await openServers(mokka, config, logger, { unexpected }));
  // The node may have failed while the servers were opened.
  await Promise.race([failed, ready]);
  failed.catch((thrown: unknown) => {
    client.fail(withCode(thrown));
    life.fail(thrown);
  });
  const stop = (): Promise<void> => life.stop();
  return { log: client.log, mokka, closed: life.closed, stop, [DISPOSE]: stop };
}
