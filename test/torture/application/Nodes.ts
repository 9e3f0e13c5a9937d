import { execFileSync } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeInfo } from '../../../src/api';
import { eachLine } from '../../../src/cli/lines/eachLine';
import { connect } from '../../../src/client';
import { HTTP_PORT_OFFSET, TOKENS_FILE_NAME } from '../../../src/config/httpConfig';
import { CLUSTER_FILE_NAME } from '../../../src/config/writeCluster';
import { formatTokenFile, hashToken, randomToken, SCOPES } from '../../../src/http/access/tokenFile';
import type { Cluster } from '../../support/cluster/Cluster';
import { REPOSITORY } from '../../support/repository';
import type { MemberState } from './checks';
import { MEASURED, type Supervisor } from './Supervisor';

export const MEMBERS = [0, 1, 2];

export type Version = '0.6.0' | 'today';

/**
 * `retain.logs` of each release. The application writes about 170 logs a second. Nodes of 0.6.0 protect no
 * consumer, so they keep a minute, which is several times the longest outage that a fault causes.
 */
export const RETAINED_LOGS = { '0.6.0': 10_000, today: 2500 };

const EARLIER_PACKAGE = join(REPOSITORY, 'test', 'released', '73b580f', 'mokka-cluster-0.6.0.tgz');
const SMALL_LIMITS = ['-r', join(__dirname, 'preloads', 'smallLimits.ts')];

/** Log records for which no fault of this run is a reason. */
const ALARM = /"event":"(?:consumer_passed|error|failed|unexpected_error|command_failed|http_failed)"/;

/** Three nodes with HTTP and retention, each of which runs 0.6.0 or today's version. */
export class Nodes {
  readonly token = randomToken();
  private readonly versions: Version[] = [];
  private readonly packages: Record<Version, string>;

  constructor(
    readonly cluster: Cluster,
    private readonly supervisor: Supervisor,
  ) {
    const tokens = [{ sha256: hashToken(this.token).toString('hex'), scopes: SCOPES }];
    writeFileSync(join(cluster.configDirectory, TOKENS_FILE_NAME), formatTokenFile(tokens), { mode: 0o600 });
    const file = JSON.parse(readFileSync(join(cluster.configDirectory, CLUSTER_FILE_NAME), 'utf8')) as object;
    for (const [version, logs] of Object.entries(RETAINED_LOGS))
      writeFileSync(this.clusterFileOf(version), JSON.stringify({ ...file, settings: { retain: { logs } } }));
    this.packages = { '0.6.0': unpackEarlier(supervisor.folder), today: REPOSITORY };
  }

  get endpoints(): string[] {
    return MEMBERS.map((index) => this.endpointOf(index));
  }

  /** By default, a node starts with the version that it ran last. */
  start(index: number, version = this.versions[index] ?? '0.6.0'): void {
    const { cluster, supervisor } = this;
    this.versions[index] = version;
    const program = [...MEASURED, ...SMALL_LIMITS, join(this.packages[version], 'dist', 'cluster_node.js')];
    const own = {
      CLUSTER_CONFIG: this.clusterFileOf(version),
      HTTP_PORT: new URL(this.endpointOf(index)).port,
      USAGE_DIRECTORY: cluster.directoryOf(index),
    };
    const { child } = supervisor.start(`node-${index}`, (env) =>
      cluster.start(index, { ...env, ...own }, program),
    );
    if (child.stderr === null) throw new Error('no pipe');
    eachLine(child.stderr, (line) => {
      if (ALARM.test(line)) supervisor.fail(new Error(`node ${index} (${version}) logged ${line}`));
    });
  }

  stop(index: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    return this.supervisor.stop(this.cluster.node(index).child, signal);
  }

  /** Waits until all are voters without a problem that have committed this log. Returns the leader's state. */
  async healthy(index = 0): Promise<NodeInfo> {
    let infos: NodeInfo[] = [];
    const isWell = (info: NodeInfo): boolean =>
      info.membership === 'voter' && info.problem === null && info.committedIndex >= index;
    await this.supervisor.until(
      'all nodes are healthy',
      async () => (infos = await this.cluster.infos()).every(isWell),
      () => JSON.stringify(infos),
    );
    return (await this.cluster.leader()).info();
  }

  async stateOf(index: number): Promise<MemberState> {
    const log = connect({ endpoints: [this.endpointOf(index)], token: this.token });
    const pairs = new Map<string, string>();
    for await (const { key, value } of log.kv().list()) pairs.set(key, value);
    const { hash } = await log.info();
    await log.close();
    return { lastHash: hash, pairs };
  }

  private endpointOf(index: number): string {
    return `http://127.0.0.1:${this.cluster.startPort + HTTP_PORT_OFFSET + index}`;
  }

  private clusterFileOf(version: string): string {
    return join(this.cluster.configDirectory, `cluster-${version}.json`);
  }
}

/** Returns the folder of the package. `unpackRelease` does the same, but works only inside jest. */
function unpackEarlier(folder: string): string {
  execFileSync('tar', ['xzf', EARLIER_PACKAGE, '-C', folder]);
  symlinkSync(join(REPOSITORY, 'node_modules'), join(folder, 'package', 'node_modules'));
  return join(folder, 'package');
}
