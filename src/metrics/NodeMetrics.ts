import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import type { RequestErrorCode } from '../shared/requestErrors';
import type { MemberStatus, ServedNode } from '../api';
import type { AddCounts } from '../mokka/pushes/AddCounts';
import type { NodeVitals } from '../mokka/status/NodeView';
import { packageVersion } from '../system/packageVersion';
import { diskSpace } from '../storage/room/diskSpace';
import { lacksDescriptors } from '../system/systemErrors';
import { type ConsumerSnapshot, measureConsumers } from './consumerMetrics';
import { EventLoopDelay } from './EventLoopDelay';
import { type Labelled, MS_PER_S, SnapshotMetrics } from './SnapshotMetrics';

/** A node whose metrics can be read, such as a TCPMokka. */
export interface MeasuredNode {
  /**
   * Returns the node's current state and counters.
   *
   * @throws RequestError NODE_UNREACHABLE when the node has stopped
   */
  vitals(): NodeVitals;
  /** @internal */
  readonly served: { readonly consumers: Pick<ServedNode['consumers'], 'recent'> };
}

export interface NodeMetricsOptions {
  /** The node's data directory, as in NodeConfig; null for a node whose store is in memory. */
  readonly dataDirectory: string | null;
  /**
   * When the certificate of HTTP expires, ms since 1970. null, or leaving this out, means that there is none.
   */
  readonly certificateExpiresAt?: () => number | null;
}

/**
 * For each error code, whether an add can end with it. These are reported from the start, with the value 0:
 * Prometheus sees no increase in a counter that begins at 1. A new code does not compile until it is listed.
 */
const ENDS_ADDS: Readonly<Record<RequestErrorCode, boolean>> = {
  NO_LEADER: true,
  BUSY: true,
  NODE_UNREACHABLE: true,
  UNKNOWN_OUTCOME: true,
  TOO_LARGE: true,
  BAD_ARGUMENT: true,
  STALE_NONCE: true,
  NONCE_REUSED: true,
  CONDITION_FAILED: true,
  STORE_FULL: true,
  TRIMMED: true,
  HISTORIES_DIFFER: true,
  CHANGE_REFUSED: true,
  POSITION_FOREIGN: true,
  INTERNAL: true,
  BAD_COMMAND: false,
  NOT_FOUND: false,
  UNAUTHENTICATED: false,
  FORBIDDEN: false,
  LOCK_LOST: false,
  ERASED: false,
};

const ADD_ERRORS = (Object.keys(ENDS_ADDS) as RequestErrorCode[]).filter((code) => ENDS_ADDS[code]);

/** The bytes that a store uses on its disk, and the free bytes; null for a store without a directory. */
interface DiskUse {
  /**
   * The size of the store's files. null without a directory, and while the process has no free file
   * descriptor. The scrape must not fail then, because the other metrics are needed most.
   */
  readonly storeBytes: number | null;
  readonly freeBytes: number | null;
}

type Snapshot = NodeVitals & DiskUse & ConsumerSnapshot;

/**
 * The metrics of one node, for Prometheus (docs/metrics.md). Between two scrapes only the event loop is
 * measured. Adds and writes are counted by the node itself. Reading the metrics needs no other node, so it
 * works in any state of the cluster.
 */
export class NodeMetrics {
  private readonly metrics = new SnapshotMetrics<Snapshot>();
  private readonly eventLoopDelay = new EventLoopDelay();

  constructor(
    private readonly node: MeasuredNode,
    private readonly options: NodeMetricsOptions,
  ) {
    this.measureElection();
    this.measureLog();
    this.measurePairs();
    this.measurePeers();
    this.measurePrograms();
    this.measureProcess();
    measureMemory(this.metrics);
    measureConsumers(this.metrics);
  }

  /** The content type of {@link text}. */
  get contentType(): string {
    return this.metrics.contentType;
  }

  /**
   * All current metrics in Prometheus' text format.
   *
   * @throws RequestError NODE_UNREACHABLE when the node has stopped
   */
  async text(): Promise<string> {
    const [disk, consumerList] = await Promise.all([
      diskUse(this.options.dataDirectory),
      this.node.served.consumers.recent(),
    ]);
    return this.metrics.text({ ...this.node.vitals(), ...disk, consumerList });
  }

  /** Stops all measuring. `text` must not be called afterwards. */
  close(): void {
    this.eventLoopDelay.close();
    this.metrics.clear();
  }

  private measureElection(): void {
    const { metrics } = this;
    metrics.gauge(
      { name: 'mokka_has_leader', help: 'Whether this node knows a leader.' },
      ({ info }) => info.leader !== null,
    );
    metrics.gauge(
      { name: 'mokka_is_leader', help: 'Whether this node is the leader.' },
      ({ info }) => info.state === 'leader',
    );
    metrics.counter(
      {
        name: 'mokka_leader_changes_total',
        help: 'Leader changes seen by this node. A leader that is elected again counts again.',
      },
      ({ leaderChanges }) => leaderChanges,
    );
    metrics.gauge({ name: 'mokka_term', help: 'The term of this node.' }, ({ info }) => info.currentTerm);
    metrics.gauge(
      { name: 'mokka_problem', help: 'Whether info reports a problem with this node or its cluster.' },
      ({ info }) => info.problem !== null,
    );
  }

  private measureLog(): void {
    const { metrics } = this;
    metrics.gauge(
      { name: 'mokka_committed_index', help: 'Index of the last log that this node knows to be committed.' },
      ({ info }) => info.committedIndex,
    );
    metrics.counters(
      {
        name: 'mokka_adds_total',
        help: 'Finished adds at this node, by result: ok or the error code.',
        labelNames: ['result'],
      },
      ({ adds }) => addsByResult(adds),
    );
    metrics.durations(
      {
        name: 'mokka_add_duration_seconds',
        help: 'Latency of committed adds at this node, from request to response.',
      },
      ({ adds }) => adds.committed,
    );
    metrics.gauge(
      { name: 'mokka_pending_adds', help: 'Adds in flight at this node.' },
      ({ pendingAdds }) => pendingAdds,
    );
    metrics.durations(
      {
        name: 'mokka_journal_sync_duration_seconds',
        help: "Time to write entries to this node's disk and sync them.",
      },
      ({ writes }) => writes,
    );
    metrics.gauge(
      { name: 'mokka_followers', help: 'Readers that follow the log of this node.' },
      ({ followers }) => followers,
    );
    metrics.counter(
      { name: 'mokka_trims_total', help: 'Trims that this node has carried out.' },
      ({ trims }) => trims ?? 0,
    );
    metrics.gauge(
      { name: 'mokka_floor_index', help: 'Index of the last trimmed log.' },
      ({ info }) => info.floor,
    );
    metrics.gauge(
      { name: 'mokka_erasing', help: 'Whether this node is not done with an erasure.' },
      ({ info, members }) => members.some(({ node, erasing }) => node === info.node && erasing !== undefined),
    );
  }

  private measurePairs(): void {
    const { metrics } = this;
    metrics.gauge(
      { name: 'mokka_pairs', help: 'Pairs that this node knows.' },
      ({ info }) => info.pairs ?? 0,
    );
    metrics.gauge(
      { name: 'mokka_pair_bytes', help: 'Bytes of the keys and values of the pairs that this node knows.' },
      ({ info }) => info.pairBytes ?? 0,
    );
    metrics.counter(
      { name: 'mokka_expiries_total', help: 'Deletes of expired pairs that this node appended as leader.' },
      ({ expiries }) => expiries ?? 0,
    );
    metrics.counters(
      {
        name: 'mokka_transactions_refused_total',
        help: 'Transactions with writes that failed at this node, by error code.',
        labelNames: ['result'],
      },
      ({ refusedTransactions }) => (refusedTransactions === undefined ? [] : byError(refusedTransactions)),
    );
  }

  private measurePeers(): void {
    this.peerGauge(
      'mokka_peer_connected',
      'Whether this node has a link to the peer.',
      ({ reachable }) => +reachable,
    );
    this.peerGauge(
      'mokka_peer_behind_entries',
      'Entries that the peer is behind the leader, as far as the leader knows.',
      ({ behind }) => behind,
    );
    this.peerGauge(
      'mokka_peer_clock_offset_seconds',
      "The peer's wall clock minus this node's, accurate to within the network delay.",
      ({ clockOffset }) => (clockOffset === null ? null : clockOffset / MS_PER_S),
    );
  }

  /** The versions that the other members run, in a gauge that is always 1, and the cluster's level. */
  private measurePrograms(): void {
    this.metrics.gauge(
      {
        name: 'mokka_cluster_level',
        help: "The cluster's level: 0 until it first uses a feature that earlier releases do not know.",
      },
      ({ info }) => info.level ?? 0,
    );
    this.metrics.gauges(
      {
        name: 'mokka_peer_info',
        help: 'Always 1: the version that the peer runs, or ran at the last contact.',
        labelNames: ['peer', 'version'],
      },
      ({ info, members }) =>
        members
          .filter(({ node }) => node !== info.node)
          .map(({ node, version }) => ({
            labels: { peer: String(node), version: version ?? 'unknown' },
            value: 1,
          })),
    );
  }

  private measureProcess(): void {
    const { metrics, eventLoopDelay } = this;
    metrics.gauge(
      { name: 'mokka_store_bytes', help: 'Total size of all files in the data directory.' },
      ({ storeBytes }) => storeBytes,
    );
    metrics.gauge(
      {
        name: 'mokka_store_fill_ratio',
        help: 'Fraction of its allowed disk space that the store uses. At 1 it refuses adds.',
      },
      ({ storeFill }) => storeFill,
    );
    metrics.gauge(
      {
        name: 'mokka_store_unindexed_segments',
        help: 'Closed files of the log that lack a search index. Searches by key or prefix are slow there.',
      },
      ({ unindexedSegments = 0 }) => unindexedSegments,
    );
    metrics.gauge(
      { name: 'mokka_disk_free_bytes', help: 'Free space available to this node on the disk of the log.' },
      ({ freeBytes }) => freeBytes,
    );
    metrics.gauges(
      {
        name: 'mokka_http_certificate_expiry_timestamp_seconds',
        help: 'When the HTTPS certificate expires, in seconds since 1970.',
        labelNames: [],
      },
      () => {
        const expiresAt = this.options.certificateExpiresAt?.() ?? null;
        return expiresAt === null ? [] : [{ labels: {}, value: expiresAt / MS_PER_S }];
      },
    );
    metrics.summary(
      {
        name: 'mokka_event_loop_delay_seconds',
        help: 'Event loop delay. The quantiles cover the time since the previous scrape.',
      },
      () => eventLoopDelay.samples(),
    );
    const build: Labelled = { labels: { version: packageVersion(), node: process.version }, value: 1 };
    metrics.gauges(
      {
        name: 'mokka_build_info',
        help: 'Always 1: the versions of this package and of Node.js.',
        labelNames: ['version', 'node'],
      },
      () => [build],
    );
  }

  /** Adds a gauge with one value for each other member. Members for which `read` returns null have none. */
  private peerGauge(name: string, help: string, read: (peer: MemberStatus) => number | null): void {
    this.metrics.gauges({ name, help, labelNames: ['peer'] }, ({ info, members }) =>
      members
        .filter(({ node }) => node !== info.node)
        .flatMap((peer) => {
          const value = read(peer);
          return value === null ? [] : [{ labels: { peer: String(peer.node) }, value }];
        }),
    );
  }
}

function addsByResult(adds: AddCounts): Labelled[] {
  return [{ labels: { result: 'ok' }, value: adds.committed.cumulative.at(-1) ?? 0 }, ...byError(adds)];
}

function byError(counts: Pick<AddCounts, 'codes' | 'refusedWith'>): Labelled[] {
  const codes = new Set([...ADD_ERRORS, ...counts.codes]);
  return [...codes].map((code) => ({ labels: { result: code }, value: counts.refusedWith(code) }));
}

function measureMemory(metrics: SnapshotMetrics<Snapshot>): void {
  metrics.gauge(
    { name: 'mokka_memory_resident_bytes', help: 'Resident memory of the process.' },
    residentBytes,
  );
  metrics.gauge(
    { name: 'mokka_memory_heap_bytes', help: 'Used part of the JavaScript heap.' },
    () => getHeapStatistics().used_heap_size,
  );
}

/** null if the system does not tell. On Linux that needs `/proc` and a free file descriptor. */
function residentBytes(): number | null {
  try {
    return process.memoryUsage.rss();
  } catch {
    return null;
  }
}

/**
 * The files of one directory whose lengths are read at once. A long log has thousands. All at once would
 * block the event loop, and make the store's syncs wait for a thread.
 */
const STATS_IN_FLIGHT_MAX = 16;

/** Reads the disk use of a store's directory; null: the store is in memory. */
export async function diskUse(directory: string | null): Promise<DiskUse> {
  if (directory === null) return { storeBytes: null, freeBytes: null };
  const counted = bytesOf(directory, new Set()).catch(() => null);
  const [storeBytes, { freeBytes }] = await Promise.all([counted, diskSpace(directory)]);
  return { storeBytes, freeBytes };
}

/**
 * The length of a file, or of all files in a directory. An unreadable one counts as 0, such as root's
 * `lost+found`, or a file that was removed in the meantime. `seen` has the directories so far, because
 * symbolic links may form a cycle.
 *
 * @throws Error only when there is no free file descriptor.
 */
async function bytesOf(path: string, seen: Set<string>): Promise<number> {
  try {
    const found = await stat(path, { bigint: true });
    if (found.isFile()) return Number(found.size);
    const id = `${found.dev}:${found.ino}`;
    if (!found.isDirectory() || seen.has(id)) return 0;
    seen.add(id);
    const names = await readdir(path);
    let sum = 0;
    for (let at = 0; at < names.length; at += STATS_IN_FLIGHT_MAX) {
      const some = names.slice(at, at + STATS_IN_FLIGHT_MAX).map((name) => bytesOf(join(path, name), seen));
      for (const length of await Promise.all(some)) sum += length;
    }
    return sum;
  } catch (thrown) {
    if (lacksDescriptors(thrown)) throw thrown;
    return 0;
  }
}
