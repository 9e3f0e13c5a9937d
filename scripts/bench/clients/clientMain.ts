/** The process of one system's client. It runs the loads that the bench requests over IPC, and ends with the bench. */
import { answerLoads } from './answerLoads';
import { type Client, toClient, type Target } from './Client';
import { etcdClient } from './etcd';
import { connectShipped, mokkaClient } from './mokka';
import { natsClient } from './nats';
import { postgresClient } from './postgres';

const PEER_CLIENTS = { etcd: etcdClient, nats: natsClient, postgres: postgresClient };

async function open(target: Target): Promise<Client> {
  if (target.client === 'mokka') return mokkaClient(connectShipped(target.ports, target.token));
  if (target.client === 'bullmq' || target.client === 'graphile')
    throw new Error('a queue has no such client');
  return PEER_CLIENTS[target.client](target.port, target.peersDirectory);
}

answerLoads((message) => open(toClient.parse(message).target));
