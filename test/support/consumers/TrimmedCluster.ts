import { join } from 'node:path';
import { connect, listConsumers, type ConsumerStatus, type LogClient } from '../../../src/client';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { SEGMENT_BYTES } from '../../../src/storage/StoreLimits';
import { SERVES_WITHIN_MS, type Cluster } from '../cluster/Cluster';
import { HttpCluster } from '../cluster/HttpCluster';
import type { NodeProcess } from '../cluster/NodeProcess';
import { NODE } from '../processes/programs';
import { until } from '../until';

const QUICK_NODE = ['-r', join(__dirname, 'quickRetention.cjs'), ...NODE];

/** More entries than a node with quickRetention.cjs keeps for retries. */
const SMALL_LOGS = 600;

/** A full file is closed while the next one fills. */
const CLOSING_BYTES = 1.25 * SEGMENT_BYTES;

/** Three real nodes whose retention acts within a second, with a client for each of them. */
export class TrimmedCluster {
  private readonly clients = new Map<NodeProcess, LogClient>();

  private constructor(
    readonly cluster: Cluster,
    readonly http: HttpCluster,
  ) {}

  static async of(cluster: Cluster): Promise<TrimmedCluster> {
    return new TrimmedCluster(cluster, await HttpCluster.of(cluster, QUICK_NODE));
  }

  /** A client that uses only this node. */
  at(node: NodeProcess): LogClient {
    const endpoints = [`http://127.0.0.1:${this.http.portOf(node.options.index)}`];
    const client =
      this.clients.get(node) ?? connect({ endpoints, token: this.http.token, deadline: SERVES_WITHIN_MS });
    this.clients.set(node, client);
    return client;
  }

  restart({ options }: NodeProcess): void {
    this.http.start(options.index, QUICK_NODE);
  }

  /** Appends other logs until retention may remove the present file. Returns the index of the first one. */
  async closeFile(leader?: NodeProcess): Promise<number> {
    const log = this.at(leader ?? (await this.cluster.leader()));
    const { index } = await log.append('other', '');
    for (let bytes = 0; bytes < CLOSING_BYTES; bytes += VALUE_BYTES_MAX)
      await log.append('other', 'v'.repeat(VALUE_BYTES_MAX));
    await log.appendMany(Array.from({ length: SMALL_LOGS }, () => ({ key: 'other', value: '' })));
    return index;
  }

  /** Waits until each running node reports these fields of a consumer. */
  async shows(name: string, fields: Partial<ConsumerStatus>): Promise<void> {
    const wanted = Object.entries(fields) as [keyof ConsumerStatus, unknown][];
    for (const node of this.cluster.running) {
      let status: ConsumerStatus | undefined;
      const poll = async (): Promise<true | undefined> => {
        [status] = (await listConsumers(this.at(node), { name })).consumers;
        return wanted.every(([field, value]) => status?.[field] === value) || undefined;
      };
      const what = `node ${node.options.index} shows ${JSON.stringify(fields)}`;
      await until(SERVES_WITHIN_MS, what, poll, () => JSON.stringify(status));
    }
  }

  /** Waits until each running node has trimmed this log. */
  async trimmed(index: number): Promise<void> {
    const poll = async () => (await this.cluster.infos()).every(({ floor }) => floor >= index) || undefined;
    await until(SERVES_WITHIN_MS, `log ${index} is trimmed`, poll);
  }

  /** Waits until a node has logged that a trim has passed this consumer. Returns those that have. */
  loggedPass(name: string): Promise<NodeProcess[]> {
    const isPass = (line: string): boolean => line.includes('consumer_passed') && line.includes(name);
    return until(SERVES_WITHIN_MS, `a node logs that ${name} is passed`, () => {
      const nodes = this.cluster.running.filter(({ lastWords }) => lastWords.split('\n').some(isPass));
      return nodes.length > 0 ? nodes : undefined;
    });
  }

  async end(): Promise<void> {
    await Promise.all([...this.clients.values()].map((client) => client.close()));
    await this.cluster.end();
  }
}
