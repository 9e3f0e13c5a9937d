/**
 * A node in a program that uses the library: as src/cluster_node.ts, and it runs loads of its own `logApi`
 * when the bench requests one over IPC. Its stdin and stdout answer commands as those of any node.
 */
import { askCommand } from '../../../src/prompt/askCommand';
import { ConversionLog } from '../../../src/node/ConversionLog';
import { createNodeLogger } from '../../../src/node/logging';
import { ProcessLife } from '../../../src/system/ProcessLife';
import { readConfig } from '../../../src/config/ClusterConfig';
import { toError } from '../../../src/shared/errors';
import { tuneForLoad } from '../../../src/node/tuneForLoad';
import { openStore } from '../../../src/storage/durable/openStore';
import { TCPMokka } from '../../../src/TCPMokka';
import { LibraryLoad } from '../load/LibraryLoad';
import { toLibraryNode, type FromLibraryNode } from './libraryMessages';
import type { Load } from '../load/load';

const life = new ProcessLife();
const { stderr } = life;

const main = async (): Promise<void> => {
  const config = readConfig(process.env);
  const logger = createNodeLogger({ level: 'warn', node: config.index }, stderr);
  const { address, keys, heartbeat, electionTimeout, retain } = config;
  const members = config.members.map((member) => member.address);
  const store = await openStore(config, new ConversionLog(logger));
  life.beforeExit(() => store.close());
  const { votingKey: privateKey, secretKey } = keys;
  const settings = { heartbeat, electionTimeout, retain, logger, store };
  const mokka = new TCPMokka({ address, members, ...settings, privateKey, secretKey });
  for (const member of members) mokka.nodeApi.join(member);
  tuneForLoad();
  mokka.connect();
  mokka.on('fatal', (error: Error) => life.fail(error));
  life.beforeExit(() => mokka.disconnect());
  const unexpected = (err: Error): void => logger.error({ event: 'command_failed', err }, err.message);
  const context = { node: mokka.served };
  process.on('message', (message) => void runLoad(mokka, toLibraryNode.parse(message).load));
  await askCommand(context, { dataDirectory: config.dataDirectory, logger, stderr, unexpected });
};

const runLoad = async (mokka: TCPMokka, load: Load): Promise<void> => {
  try {
    send({ result: await new LibraryLoad(mokka, load).run((progress) => send({ progress })) });
  } catch (thrown) {
    send({ failed: toError(thrown).message });
  }
};

const send = (message: FromLibraryNode): void => {
  // The callback takes the error of a bench that is just gone; 'disconnect' says so too.
  process.send?.(message, undefined, undefined, () => undefined);
};

main().catch((error: unknown) => life.fail(error));
