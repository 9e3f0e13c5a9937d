import { ProcessLife } from './cli/process/ProcessLife';
import { NODE_USAGE, takeNoArguments } from './cli/shell/scriptUsage';
import { readConfig } from './config/ClusterConfig';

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

  const { address, keys, heartbeat, electionTimeout, retain, changed } = config;
  const members = config.members.map((member) => member.address);
  const { logger } = node;
  const mokka = new TCPMokka({
    address,
    listenAddress: config.listenAddress,
    members,
    changed,
    heartbeat,
    electionTimeout,
    retain,
    logger,
    store: await node.openStore(),
    privateKey: keys.votingKey,
    secretKey: keys.secretKey,
  });
  for (const member of members) mokka.nodeApi.join(member);
  mokka.connect();
  mokka.on('state', () =>
    logger.info({ event: 'state' }, `changed state ${mokka.state} with term ${mokka.term}`),
  );
  mokka.on('error', (err) => logger.error({ event: 'error', err }, err.message));
  mokka.on('fatal', (err) => life.fail(err));
  await node.askCommand(mokka);
};

initMokka().catch((error: unknown) => life.fail(error));
