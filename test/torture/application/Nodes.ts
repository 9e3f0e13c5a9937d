import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeInfo } from '../../../src/api';
import { eachLine } from '../../../src/text/eachLine';
import { connect } from '../../../src/client';
import { HTTP_PORT_OFFSET, TOKENS_FILE_NAME } from '../../../src/config/httpConfig';
import { CLUSTER_FILE_NAME } from '../../../src/config/writeCluster';
import { formatTokenFile, hashToken, randomToken, SCOPES } from '../../../src/http/access/tokenFile';
import { LAST_VERSION } from '../../released/lastPackage';
import type { Cluster } from '../../support/cluster/Cluster';
import type { MemberState } from './compare';
import { VISITS } from './programs/model';
import type { Releases, Version } from './releases';
import { MEASURED, type Supervisor } from './Supervisor';
import { everyPair } from '../../support/withRecords';

export const MEMBERS = [0, 1, 2];

/**
 * `retain.logs`. The application writes about 200 logs a second, so this outlasts the longest freeze of a
 * program. After that, a repeated write could get STALE_NONCE.
 */
export const RETAINED_LOGS = 3000;

/** The application fills such a segment in a few seconds. */
export const SMALL_SEGMENT_BYTES = 256 * 1024;

/** The rule of retention erases visits well before a trim reaches them. */
export const VISIT_AGE_MS = 4320;

const RETAINING_FILE_NAME = 'cluster-retaining.json';
const ERASING_FILE_NAME = 'cluster-erasing.json';
const SMALL_LIMITS = ['-r', join(__dirname, 'preloads', 'smallLimits.ts')];

/** Log records for which no fault of this run is a reason. */
const ALARM =
  /"event":"(?:consumer_passed|error|failed|unexpected_error|command_failed|http_failed|segment_damaged|search_index_fails)"/;

/** Three nodes with HTTP and retention, each of which runs the last release or today's version. */
export class Nodes {
  readonly token = randomToken();
  /** For the nodes that start from now on. */
  segmentBytes = SMALL_SEGMENT_BYTES;
  private readonly versions: Version[] = [];
  private clusterFileName = RETAINING_FILE_NAME;

  constructor(
    readonly cluster: Cluster,
    private readonly supervisor: Supervisor,
    private readonly releases: Releases,
  ) {
    const tokens = [{ sha256: hashToken(this.token).toString('hex'), scopes: SCOPES }];
    writeFileSync(join(cluster.configDirectory, TOKENS_FILE_NAME), formatTokenFile(tokens), { mode: 0o600 });
    const file = JSON.parse(readFileSync(join(cluster.configDirectory, CLUSTER_FILE_NAME), 'utf8')) as object;
    const write = (name: string, retain: object): void =>
      writeFileSync(join(cluster.configDirectory, name), JSON.stringify({ ...file, settings: { retain } }));
    write(RETAINING_FILE_NAME, { logs: RETAINED_LOGS });
    write(ERASING_FILE_NAME, {
      logs: RETAINED_LOGS,
      prefixes: { [VISITS]: { days: VISIT_AGE_MS / 86_400_000 } },
    });
  }

  get endpoints(): string[] {
    return MEMBERS.map((index) => this.endpointOf(index));
  }

  versionOf(index: number): Version {
    return this.versions[index] ?? LAST_VERSION;
  }

  /** By default, a node starts with the version that it ran last. */
  start(index: number, version = this.versionOf(index)): void {
    const { cluster, supervisor } = this;
    this.versions[index] = version;
    const program = [
      ...MEASURED,
      ...SMALL_LIMITS,
      join(this.releases[version].folder, 'dist', 'cluster_node.js'),
    ];
    const own = {
      CLUSTER_CONFIG: join(cluster.configDirectory, this.clusterFileName),
      SEGMENT_BYTES: String(this.segmentBytes),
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

  /** The nodes that start from now on erase old visits. Those of the last release could not. */
  addRule(): void {
    this.clusterFileName = ERASING_FILE_NAME;
  }

  /** The files of all members that have one of these texts. Files may vanish during the search. */
  filesWith(texts: readonly string[]): string[] {
    const folders = MEMBERS.map((index) => this.cluster.directoryOf(index));
    const patterns = texts.flatMap((text) => ['-e', text]);
    const { stdout } = spawnSync('grep', ['-rlFs', '-Dskip', '--exclude=reserve', ...patterns, ...folders]);
    return stdout.toString().split('\n').slice(0, -1);
  }

  /** Restarts all nodes without `retain`. */
  async endRetention(): Promise<void> {
    this.clusterFileName = CLUSTER_FILE_NAME;
    await Promise.all(MEMBERS.map((index) => this.stop(index, 'SIGTERM')));
    for (const index of MEMBERS) this.start(index);
    await this.healthy();
  }

  /**
   * Waits until all are voters without a problem that have committed this log. Returns the leader's state.
   */
  async healthy(index = 0): Promise<NodeInfo> {
    let infos: NodeInfo[] = [];
    const isWell = (info: NodeInfo): boolean =>
      info.membership === 'voter' && info.problem === null && info.committedIndex >= index;
    // A wiped member copies the whole log.
    await this.supervisor.untilLogIsRead(
      'all nodes are healthy',
      async () => (infos = await this.cluster.infos()).every(isWell),
      () => JSON.stringify(infos),
    );
    return (await this.cluster.leader()).info();
  }

  /** The segments whose search index a node has yet to build. */
  async unindexedSegments(index: number): Promise<number> {
    // A node that wakes from a freeze may close an idle connection just as it is used again.
    const headers = { authorization: `Bearer ${this.token}`, connection: 'close' };
    const metrics = await (await fetch(`${this.endpointOf(index)}/metrics`, { headers })).text();
    return Number(/^mokka_store_unindexed_segments\S* (\d+)$/m.exec(metrics)?.[1] ?? 0);
  }

  async stateOf(index: number): Promise<MemberState> {
    const log = connect({ endpoints: [this.endpointOf(index)], token: this.token });
    const pairs = new Map<string, string>();
    for (const { key, value } of await everyPair(log)) pairs.set(key, value);
    const { hash } = await log.info();
    await log.close();
    return { lastHash: hash, pairs };
  }

  private endpointOf(index: number): string {
    return `http://127.0.0.1:${this.cluster.startPort + HTTP_PORT_OFFSET + index}`;
  }
}
