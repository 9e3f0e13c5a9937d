import { sinceIn } from './answers';
import {
  linesOf,
  NO_APPENDS,
  outcomeOfMany,
  outcomeOfOne,
  requestForLines,
  requestForOne,
  type NamedLog,
  type Outcome,
} from './appendRequests';
import { answersOpenRequests, AppendStream } from './AppendStream';
import { BatchLength } from './BatchLength';
import {
  CLIENT_FIND_LEADER_MS,
  CLIENT_PROBE_MS,
  CLIENT_STREAM_AFTER_BATCHES,
  CLIENT_STREAM_PROBE_PAUSE_MS,
} from './clientLimits';
import type { NodeRequests } from './NodeRequests';

/**
 * Sends one batch of appends at a time, in the cheapest way: a single log as JSON, several as lines, and batches that follow
 * each other without a pause in an AppendStream. Meanwhile it looks for the leader among the endpoints.
 */
export class AppendSender {
  readonly batchLength: BatchLength;
  private stream: AppendStream | null = null;
  /** Batches that were stored whole since the last pause or failure. */
  private batchesInRow = 0;
  /** For each node: whether it can take a stream, and when that was probed, monotonic ms. */
  private readonly probes = new Map<string, { takesStream: boolean; readonly at: number }>();
  private rolesRequestedAt = -Infinity;

  constructor(
    private readonly requests: NodeRequests,
    private readonly session: () => string | Promise<string>,
  ) {
    this.batchLength = new BatchLength(requests.idle);
  }

  /** The `since` for first tries at the current node; null if {@link fetchSince} must get one. */
  since(): string | null {
    const { endpoints } = this.requests;
    if (this.stream?.node !== endpoints.current || !this.stream.isFresh) this.closeStream();
    return this.stream?.since ?? endpoints.recentSince;
  }

  /** @throws RequestError or Fault */
  async fetchSince(node: string, signal: AbortSignal): Promise<void> {
    sinceIn(await this.requests.requestOnce(node, NO_APPENDS, signal));
  }

  /** Sends logs to the current node. Call {@link since} before. @throws RequestError or Fault if none was stored */
  async send(node: string, logs: readonly NamedLog[], signal: AbortSignal): Promise<Outcome> {
    let isWhole = false;
    const sentAt = performance.now();
    try {
      const outcome = await this.outcomeOf(node, logs, signal);
      isWhole = outcome.failure === null;
      return outcome;
    } catch (thrown) {
      // The way to the node may have changed.
      if (this.stream !== null) this.probes.delete(node);
      throw thrown;
    } finally {
      this.batchLength.took(logs, performance.now() - sentAt, isWhole);
      if (isWhole) this.batchesInRow++;
      else this.pause();
      if (this.requests.endpoints.roleOf(node) === 'follower') this.findLeader(node);
    }
  }

  /** No batch follows at once. An open stream would occupy a slot at its node. */
  pause(): void {
    this.batchesInRow = 0;
    this.closeStream();
  }

  private async outcomeOf(node: string, logs: readonly NamedLog[], signal: AbortSignal): Promise<Outcome> {
    const { requests } = this;
    const session = await this.session();
    const knowsPrefer = requests.endpoints.roleOf(node) !== null;
    const [first] = logs;
    const since = first?.since ?? '';
    // Later appends take the stream's `since` for a fresh one, so it must not be a caller's.
    const { recentSince } = requests.endpoints;
    if (knowsPrefer && recentSince !== null && this.takesStream(node))
      this.stream ??= new AppendStream(requests, node, recentSince, signal);
    if (this.stream !== null) return outcomeOfMany(logs, await this.stream.send(logs, session));
    if (first !== undefined && logs.length === 1)
      return outcomeOfOne(
        first,
        await requests.requestOnce(node, await requestForOne(first, session, knowsPrefer), signal),
      );
    return outcomeOfMany(
      logs,
      await requests.requestOnce(node, requestForLines(linesOf(logs, since), session, since), signal),
    );
  }

  private takesStream(node: string): boolean {
    if (this.batchesInRow < CLIENT_STREAM_AFTER_BATCHES) return false;
    const known = this.probes.get(node);
    if (known?.takesStream === true) return true;
    if (known !== undefined && performance.now() - known.at < CLIENT_STREAM_PROBE_PAUSE_MS) return false;
    const probe = { takesStream: false, at: performance.now() };
    this.probes.set(node, probe);
    void answersOpenRequests(this.requests, node).then((answers) => (probe.takesStream = answers));
    return false;
  }

  private closeStream(): void {
    this.stream?.close();
    this.stream = null;
  }

  /** Requests the roles of the other endpoints, while appends go on. At the leader they take one step less. */
  private findLeader(follower: string): void {
    const { requests } = this;
    const { endpoints } = requests;
    if (performance.now() - this.rolesRequestedAt < CLIENT_FIND_LEADER_MS) return;
    this.rolesRequestedAt = performance.now();
    for (const node of endpoints.urls.filter((url) => url !== follower))
      requests
        .requestOnce(node, NO_APPENDS, undefined, () => CLIENT_PROBE_MS)
        .then(
          ({ status }) => {
            if (status === 200 && endpoints.roleOf(node) === 'leader') endpoints.prefer(node);
          },
          // A node that does not answer is not preferred.
          () => undefined,
        );
  }
}
