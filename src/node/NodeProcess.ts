import type Logger from 'bunyan';
import NodeStates from 'mokka/dist/consensus/constants/NodeStates';
import { CommandLoad } from '../prompt/answers/CommandLoad';
import { askCommand } from '../prompt/askCommand';
import { notifySupervisor } from '../cli/cluster/supervision';
import { ConversionLog } from './ConversionLog';
import type { ProcessLife } from '../system/ProcessLife';
import { createNodeLogger } from './logging';
import type { NodeConfig } from '../config/ClusterConfig';
import { DEMO_KEYS_NOTICE } from '../config/members/demoCluster';
import type { TCPMokka } from '../TCPMokka';
import { openStore } from '../storage/durable/openStore';
import type { LogStore } from '../storage/LogStore';
import { limitNameLookups } from '../transport/nameLookup';
import { watchedStore } from '../storage/watch/watchedStore';
import { leave } from './leave';
import { openServers } from './openServers';
import { tuneNode } from './tuneForLoad';

/**
 * The parts around a node that runs in its own process: its logger, its store, and its inputs for commands.
 */
export class NodeProcess {
  readonly logger: Logger;

  constructor(
    private readonly config: NodeConfig,
    private readonly life: ProcessLife,
  ) {
    const level = config.logLevel ?? (process.stdin.isTTY ? 'warn' : 'info');
    const logger = createNodeLogger({ level, node: config.index }, life.stderr);
    life.reportTo((err) => logger.fatal({ event: 'unexpected_error', err }, err.message));
    process.on('SIGHUP', () => logger.info({ event: 'hangup' }, 'ignoring SIGHUP'));
    if (config.demo) logger.warn({ event: 'demo_keys' }, DEMO_KEYS_NOTICE);
    this.logger = logger;
  }

  /**
   * Opens the store in the data directory. It is closed when the process stops, after the node has shut down.
   */
  async openStore(): Promise<LogStore> {
    const { config, logger } = this;
    const opened = await openStore(config, new ConversionLog(logger));
    const unwatched = (err: Error): void =>
      logger.warn({ event: 'unwatched', err }, `cannot monitor the disk for stalled writes: ${err.message}`);
    const store = watchedStore(opened, { node: config.index, unwatched });
    this.life.beforeExit(() => store.close());
    limitNameLookups();
    return store;
  }

  /** Answers commands from the terminal or a pipe, the command socket and HTTP, until the process stops. */
  async askCommand(mokka: TCPMokka): Promise<void> {
    const { config, logger, life } = this;
    const { index, members, dataDirectory } = config;
    tuneNode(() => mokka.pairCount);
    mokka.on('state', () => {
      if (mokka.state === NodeStates.LEADER) notifySupervisor({ event: 'leads' });
    });
    const context = { node: mokka.served, load: new CommandLoad() };
    const unexpected = (err: Error): void => logger.error({ event: 'command_failed', err }, err.message);
    const servers = await openServers(mokka, config, logger, { load: context.load, unexpected });
    const prompt = await askCommand(context, { dataDirectory, logger, stderr: life.stderr, unexpected });
    life.beforeExit(() => leave(mokka, [prompt, servers]));
    prompt.notify(`node ${index} of a cluster of ${members.length}: help lists the commands`);
    if (servers.page !== null) prompt.notify(servers.page);
    notifySupervisor({ event: 'serves', page: servers.page });
    if ((await prompt.ended) === 'exit') await life.stop();
    else notifySupervisor({ event: 'input-ended' });
  }
}
