import { EntryKind } from '../../entry/Entry';
import { READERS_REPORT_MS, READERS_REPORT_VALID_MS } from '../../limits/replication';
import type { NodeContext } from '../context';
import type { MessageOf } from '../messages/LogMessage';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import { decodeFilters, encodeFilters, maySelect } from './filterHashes';
import type { FollowedFilters } from './FilterIndex';
import type { Subscriptions } from './Subscriptions';

/**
 * A new key or prefix of readers is reported this many ms after the last report. With 10,000 of them, a
 * report has 40 KB.
 */
const NEW_FILTERS_REPORT_MS = 50;

interface SentReport {
  readonly term: number;
  /** When the report was sent, monotonic ms. */
  readonly at: number;
  /** The value of {@link FollowedFilters.additions} when the report was sent. */
  readonly additions: number;
}

/**
 * Reports to the leader which logs the live readers at a follower wait for.
 *
 * A follower with readers gets entries and commitIndex at once, which costs each put a sync and messages. To
 * avoid that, a follower whose readers all have a key or a prefix reports those filters. It then gets entries
 * at once only for READERS_REPORT_VALID_MS after a matching log. If a report is lost, a matching log is only
 * delayed, as it would be at a follower without readers.
 */
export class ReaderReports {
  private sent: SentReport | null = null;
  /** On a leader: the last report of each follower, and when it came. */
  private readonly received = new Map<string, { readonly hashes: Set<number>; readonly at: number }>();

  constructor(
    private readonly context: Pick<NodeContext, 'clock' | 'outbox'>,
    private readonly log: Pick<ReplicatedLog, 'term' | 'leader' | 'leading' | 'localLog' | 'reportReaders'>,
    private readonly readers: Pick<Subscriptions, 'count' | 'filters'>,
  ) {}

  tick(now: number): void {
    const { log, readers, received } = this;
    for (const [peer, { at }] of received) if (now - at > READERS_REPORT_VALID_MS) received.delete(peer);
    if (readers.count === 0 || log.leader === null) return;
    const { filters } = readers;
    if (filters === null) log.reportReaders(now);
    else this.reportFilters(log.leader, filters, now);
  }

  receive(from: string, { hashes }: MessageOf<'filters'>): void {
    if (this.log.leading === null) return;
    this.received.set(from, { hashes: decodeFilters(hashes), at: this.context.clock.now() });
  }

  /** On a leader: looks for the followers' filters in the staged entries. Call it before these are sent. */
  matchStaged(): void {
    if (this.received.size === 0) return;
    for (const [peer, { hashes }] of this.received)
      if (this.hasStaged(hashes)) this.log.leading?.hasReaders(peer, this.context.clock.now());
  }

  private hasStaged(hashes: ReadonlySet<number>): boolean {
    const { localLog } = this.log;
    for (let index = localLog.writtenIndex + 1; index <= localLog.lastIndex; index++) {
      const entry = localLog.entryAt(index);
      if (entry?.kind === EntryKind.Log && maySelect(hashes, entry)) return true;
    }
    return false;
  }

  private reportFilters(leader: string, filters: FollowedFilters, now: number): void {
    const { sent } = this;
    const { term } = this.log;
    const { additions } = filters;
    const pause = sent?.additions === additions ? READERS_REPORT_MS : NEW_FILTERS_REPORT_MS;
    if (sent?.term === term && now - sent.at < pause) return;
    this.sent = { term, at: now, additions };
    this.context.outbox.send(leader, { type: 'filters', hashes: encodeFilters(filters.list()) });
  }
}
