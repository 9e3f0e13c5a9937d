/** The process of one system's client. It runs the loads that the bench requests over IPC, and ends with the bench. */
import { toError } from '../../../src/errors';
import type { FromLibraryNode } from '../cluster/libraryMessages';
import { type Client, toClient, type Target, type ToClient } from './Client';
import { ClientLoad } from './ClientLoad';
import { etcdClient } from './etcd';
import { mokkaClient } from './mokka';
import { natsClient } from './nats';
import { postgresClient } from './postgres';

const PEER_CLIENTS = { etcd: etcdClient, nats: natsClient, postgres: postgresClient };

let loads: ClientLoad | undefined;

async function open(target: Target): Promise<Client> {
  if (target.client === 'mokka') return mokkaClient(target.port, target.token);
  return PEER_CLIENTS[target.client](target.port, target.peersDirectory);
}

async function answer({ target, load }: ToClient): Promise<void> {
  try {
    loads ??= new ClientLoad(await open(target));
    send({ result: await loads.run(load, (progress) => send({ progress })) });
  } catch (thrown) {
    send({ failed: toError(thrown).message });
  }
}

function send(message: FromLibraryNode): void {
  // The callback takes the error of a bench that is just gone; 'disconnect' says so too.
  process.send?.(message, undefined, undefined, () => undefined);
}

process.on('message', (message) => void answer(toClient.parse(message)));
process.on('disconnect', () => process.exit(1));
