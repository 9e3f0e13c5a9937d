import { setTimeout as delay } from 'node:timers/promises';
import { generateKeyPair } from '../../src/config/members/keyPair';
import { CALM, Cluster } from '../support/cluster/Cluster';
import type { NodeProcess } from '../support/cluster/NodeProcess';
import { LongestPause } from './LongestPause';
import { TODAY } from './Release';

/** Between two adds, ms. Without a pause, the control itself would keep the machine busy. */
const PAUSE_MS = 20;

/** A cluster of one node that stores one log after the other. Only a busy machine or a slow disk holds it up. */
export class ControlCluster {
  /** Between two stored logs. */
  readonly pause = new LongestPause();
  private readonly adds: Promise<void>;

  private constructor(private readonly cluster: Cluster) {
    this.adds = this.add(cluster.node(0));
  }

  static async start(): Promise<ControlCluster> {
    const cluster = await Cluster.createWithOwnKeys({}, CALM, [generateKeyPair()]);
    cluster.start(0, {}, TODAY.node);
    await cluster.leader();
    return new ControlCluster(cluster);
  }

  async end(): Promise<void> {
    await this.cluster.end();
    await this.adds;
    this.pause.end();
  }

  private async add(node: NodeProcess): Promise<void> {
    while (!node.hasEnded) {
      // The last one gets no answer.
      await node.addLog('control', 'run').catch(() => undefined);
      this.pause.note();
      await delay(PAUSE_MS);
    }
  }
}
