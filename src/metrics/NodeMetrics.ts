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
import { type ConsumerSnapshot, CONSUMER_METRICS } from './consumerMetrics';
import { EventLoopDelay } from './EventLoopDelay';
import {
  MS_PER_S,
  CONTENT_TYPE,
  counter,
  durations,
  gauge,
  histogram,
  metricsText,
  summary,
  type Metric,
  type Sample,
  type Value,
} from './Metric';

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

type Snapshot = NodeVitals & DiskUse & ConsumerSnapshot & { expiresAt: number | null; delays: Sample[] };

/**
 * The metrics of one node, for Prometheus (docs/metrics.md). Between two scrapes only the event loop is
 * measured. Adds and writes are counted by the node itself. Reading the metrics needs no other node, so it
 * works in any state of the cluster.
 */
export class NodeMetrics {
  /** The content type of {@link text}. */
  readonly contentType: string = CONTENT_TYPE;
  private readonly eventLoopDelay = new EventLoopDelay();

  constructor(
    private readonly node: MeasuredNode,
    private readonly options: NodeMetricsOptions,
  ) {}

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
    const expiresAt = this.options.certificateExpiresAt?.() ?? null;
    const delays = this.eventLoopDelay.samples();
    return metricsText(METRICS, { ...this.node.vitals(), ...disk, consumerList, expiresAt, delays });
  }

  /** Stops all measuring. `text` must not be called afterwards. */
  close(): void {
    this.eventLoopDelay.close();
  }
}

const METRICS: readonly Metric<Snapshot>[] = [
  gauge('mokka_has_leader', 'Whether this node knows a leader.', ({ info }) => info.leader !== null),
  gauge('mokka_is_leader', 'Whether this node is the leader.', ({ info }) => info.state === 'leader'),
  counter(
    'mokka_leader_changes_total',
    'Leader changes seen by this node. A leader that is elected again counts again.',
    ({ leaderChanges }) => leaderChanges,
  ),
  gauge('mokka_term', 'The term of this node.', ({ info }) => info.currentTerm),
  gauge(
    'mokka_problem',
    'Whether info reports a problem with this node or its cluster.',
    ({ info }) => info.problem !== null,
  ),

  gauge(
    'mokka_committed_index',
    'Index of the last log that this node knows to be committed.',
    ({ info }) => info.committedIndex,
  ),
  counter('mokka_adds_total', 'Finished adds at this node, by result: ok or the error code.', ({ adds }) =>
    addsByResult(adds),
  ),
  histogram(
    'mokka_add_duration_seconds',
    'Latency of committed adds at this node, from request to response.',
    ({ adds }) => durations(adds.committed),
  ),
  gauge('mokka_pending_adds', 'Adds in flight at this node.', ({ pendingAdds }) => pendingAdds),
  histogram(
    'mokka_journal_sync_duration_seconds',
    "Time to write entries to this node's disk and sync them.",
    ({ writes }) => durations(writes),
  ),
  gauge('mokka_followers', 'Readers that follow the log of this node.', ({ followers }) => followers),
  counter('mokka_trims_total', 'Trims that this node has carried out.', ({ trims }) => trims ?? 0),
  gauge('mokka_floor_index', 'Index of the last trimmed log.', ({ info }) => info.floor),
  gauge('mokka_erasing', 'Whether this node is not done with an erasure.', ({ info, members }) =>
    members.some(({ node, erasing }) => node === info.node && erasing !== undefined),
  ),

  gauge('mokka_pairs', 'Known pairs, with the records of consumers.', ({ info }) => info.pairs ?? 0),
  gauge(
    'mokka_pair_bytes',
    'Bytes of the keys and values of the pairs that this node knows.',
    ({ info }) => info.pairBytes ?? 0,
  ),
  counter(
    'mokka_expiries_total',
    'Deletes of expired pairs that this node appended as leader.',
    ({ expiries }) => expiries ?? 0,
  ),
  counter(
    'mokka_transactions_refused_total',
    'Transactions with writes that failed at this node, by error code.',
    ({ refusedTransactions }) => (refusedTransactions === undefined ? [] : byError(refusedTransactions)),
  ),

  peerGauge(
    'mokka_peer_connected',
    'Whether this node has a link to the peer.',
    ({ reachable }) => reachable,
  ),
  peerGauge(
    'mokka_peer_behind_entries',
    'Entries that the peer is behind the leader, as far as the leader knows.',
    ({ behind }) => behind,
  ),
  peerGauge(
    'mokka_peer_clock_offset_seconds',
    "The peer's wall clock minus this node's, accurate to within the network delay.",
    ({ clockOffset }) => (clockOffset === null ? null : clockOffset / MS_PER_S),
  ),

  gauge(
    'mokka_cluster_level',
    "The cluster's level: 0 until it first uses a feature that earlier releases do not know.",
    ({ info }) => info.level ?? 0,
  ),
  gauge(
    'mokka_peer_info',
    'Always 1: the version that the peer runs, or ran at the last contact.',
    (snapshot) =>
      peersOf(snapshot).map(({ node, version }) => ({
        labels: { peer: String(node), version: version ?? 'unknown' },
        value: 1,
      })),
  ),

  gauge(
    'mokka_store_bytes',
    'Total size of all files in the data directory.',
    ({ storeBytes }) => storeBytes,
  ),
  gauge(
    'mokka_store_fill_ratio',
    'Fraction of its allowed disk space that the store uses. At 1 it refuses adds.',
    ({ storeFill }) => storeFill,
  ),
  gauge(
    'mokka_store_unindexed_segments',
    'Closed files of the log that lack a search index. Searches by key or prefix are slow there.',
    ({ unindexedSegments = 0 }) => unindexedSegments,
  ),
  gauge(
    'mokka_disk_free_bytes',
    'Free space available to this node on the disk of the log.',
    ({ freeBytes }) => freeBytes,
  ),
  gauge(
    'mokka_http_certificate_expiry_timestamp_seconds',
    'When the HTTPS certificate expires, in seconds since 1970.',
    ({ expiresAt }) => (expiresAt === null ? null : expiresAt / MS_PER_S),
  ),
  summary(
    'mokka_event_loop_delay_seconds',
    'Event loop delay. The quantiles cover the time since the previous scrape.',
    ({ delays }) => delays,
  ),
  gauge('mokka_build_info', 'Always 1: the versions of this package and of Node.js.', () => [
    { labels: { version: packageVersion(), node: process.version }, value: 1 },
  ]),

  gauge('mokka_memory_resident_bytes', 'Resident memory of the process.', residentBytes),
  gauge(
    'mokka_memory_heap_bytes',
    'Used part of the JavaScript heap.',
    () => getHeapStatistics().used_heap_size,
  ),
  ...CONSUMER_METRICS,
];

function peersOf({ info, members }: Snapshot): MemberStatus[] {
  return members.filter(({ node }) => node !== info.node);
}

function peerGauge(name: string, help: string, read: (peer: MemberStatus) => Value): Metric<Snapshot> {
  return gauge(name, help, (snapshot) =>
    peersOf(snapshot).map((peer) => ({ labels: { peer: String(peer.node) }, value: read(peer) })),
  );
}

function addsByResult(adds: AddCounts): Sample[] {
  return [{ labels: { result: 'ok' }, value: adds.committed.cumulative.at(-1) ?? 0 }, ...byError(adds)];
}

function byError(counts: Pick<AddCounts, 'codes' | 'refusedWith'>): Sample[] {
  const codes = new Set([...ADD_ERRORS, ...counts.codes]);
  return [...codes].map((code) => ({ labels: { result: code }, value: counts.refusedWith(code) }));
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
