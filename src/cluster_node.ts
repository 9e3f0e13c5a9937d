import './node/startSmall';
import { ProcessLife } from './system/ProcessLife';
import { NODE_USAGE, takeNoArguments } from './cli/shell/scriptUsage';
import { readConfig } from './config/ClusterConfig';
import { mokkaSettings } from './node/mokkaSettings';

takeNoArguments(NODE_USAGE);
// Created first, so that a signal during the start leads to a clean stop too.
const life = new ProcessLife();

/** Starts the node, joins the other members, and answers commands. */
const initMokka = async (): Promise<void> => {
  const config = readConfig(process.env);
  // Loaded after the configuration was checked, so that a mistake in it is reported at once.
  const { TCPMokka } = await import('./TCPMokka');
  const { NodeProcess } = await import('./node/NodeProcess');
  const node = new NodeProcess(config, life);

  const { logger } = node;
  const mokka = new TCPMokka({ ...mokkaSettings(config), logger, store: await node.openStore() });
  for (const { address } of config.members) mokka.nodeApi.join(address);
  mokka.connect();
  mokka.on('state', () =>
    logger.info({ event: 'state' }, `changed state ${mokka.state} with term ${mokka.term}`),
  );
  mokka.on('error', (err) => logger.error({ event: 'error', err }, err.message));
  mokka.on('fatal', (err) => life.fail(err));
  await node.askCommand(mokka);
};

initMokka().catch((error: unknown) => life.fail(error));
