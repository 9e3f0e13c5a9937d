import type { Entry } from '../../entry/Entry';
import { RequestError } from '../../shared/requestErrors';
import { waitAtMost } from '../../system/waitAtMost';
import type { NodeContext } from '../context';
import { WORKERS } from '../members/ClusterLevel';
import type { FeatureLevels } from '../members/FeatureLevels';
import type { MessageOf } from '../messages/LogMessage';
import type { Gate } from '../pushes/NewPushes';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import { firstRequestId } from '../messages/firstRequestId';

/** The pause before a call is made again, ms: a small part of an election. */
const CALL_AGAIN_MS = 20;

/** Both fields can be sent to another member: `content` as JSON. */
export interface Reply {
  readonly content: object;
  readonly entries: readonly Entry[];
}

/** Answers calls on a leader, for one term. It comes from outside: see `src/consumers`. */
export interface LeaderService {
  /** Never rejects. Resolves with null if the call must be made again, as after {@link close}. */
  serve(request: object, signal: AbortSignal): Promise<Reply | null>;
  close(): void;
}

export interface LeaderCallsParts extends NodeContext {
  readonly log: Pick<ReplicatedLog, 'term' | 'leads' | 'agreedLeader'>;
  readonly gate: Pick<Gate, 'refusal'>;
  readonly features: Pick<FeatureLevels, 'obstacleTo'>;
}

/**
 * Passes calls to the leader's {@link LeaderService}, from any node. A call may wait long for its reply. It
 * is made again after a change of the leader or of its link, so it must be safe to repeat.
 */
export class LeaderCalls {
  /** Makes the service of a term in which this node leads. */
  newService: (() => LeaderService) | null = null;
  private leading: { readonly term: number; readonly service: LeaderService } | null = null;
  /** The calls that were sent to the leader, by their ids. */
  private readonly sent = new Map<number, (reply: Reply | null) => void>();
  /** On a leader: the calls of each follower that are being served. */
  private readonly served = new Map<string, Map<number, AbortController>>();
  private lastId: number | null = null;

  constructor(private readonly parts: LeaderCallsParts) {}

  /**
   * @param waitMs how long the service may wait on purpose
   * @throws RequestError NO_LEADER, NODE_UNREACHABLE; CHANGE_REFUSED while a running member is too old
   */
  async call(request: object, waitMs: number, signal: AbortSignal): Promise<Reply> {
    const { clock, limits, gate, features } = this.parts;
    const endsAt = clock.now() + waitMs + limits.READ_DEADLINE_MS;
    // Each try has this id, so a reply counts also if it takes longer than one try.
    const id = (this.lastId = (this.lastId ?? firstRequestId()) + 1);
    for (;;) {
      const refusal = gate.refusal() ?? features.obstacleTo(WORKERS);
      if (refusal !== null) throw refusal;
      if (signal.aborted || clock.now() >= endsAt)
        throw new RequestError('NO_LEADER', 'no leader has answered in time: try again');
      const reply = await (this.leading?.service.serve(request, signal) ??
        this.send(id, request, waitMs, signal));
      if (reply !== null) return reply;
      await new Promise((resolve) => setTimeout(resolve, CALL_AGAIN_MS));
    }
  }

  receive(from: string, message: MessageOf<'call' | 'called'>): void {
    if (message.type === 'called') {
      const { content, entries } = message;
      this.sent.get(message.id)?.(content && { content, entries });
    } else if (message.request === null) this.served.get(from)?.get(message.id)?.abort();
    else void this.serve(from, message.id, message.request);
  }

  /** Call it when the term or the leader has changed. */
  leaderChanged(): void {
    const { log } = this.parts;
    if (log.leads && this.leading?.term === log.term) return;
    this.close();
    const service = log.leads ? this.newService?.() : undefined;
    if (service !== undefined) this.leading = { term: log.term, service };
  }

  /** Messages on the earlier link to this member may be lost. */
  linkChanged(peer: string): void {
    for (const serving of this.served.get(peer)?.values() ?? []) serving.abort();
    this.served.delete(peer);
    if (peer === this.parts.log.agreedLeader) this.sendAllAgain();
  }

  close(): void {
    this.leading?.service.close();
    this.leading = null;
    this.sendAllAgain();
  }

  private sendAllAgain(): void {
    for (const end of this.sent.values()) end(null);
  }

  private async send(
    id: number,
    request: object,
    waitMs: number,
    signal: AbortSignal,
  ): Promise<Reply | null> {
    const { log, outbox, limits } = this.parts;
    const leader = log.agreedLeader;
    if (leader === null) return null;
    const { promise, resolve } = Promise.withResolvers<Reply | null>();
    const cancel = (): void => {
      // Otherwise the leader would give events to a worker that is gone.
      outbox.send(leader, { type: 'call', id, request: null });
      resolve(null);
    };
    this.sent.set(id, resolve);
    signal.addEventListener('abort', cancel);
    outbox.send(leader, { type: 'call', id, request });
    await waitAtMost(waitMs + limits.PUSH_RETRY_MS, promise);
    signal.removeEventListener('abort', cancel);
    this.sent.delete(id);
    resolve(null);
    return promise;
  }

  private async serve(from: string, id: number, request: object): Promise<void> {
    const calls = this.served.getOrInsertComputed(from, () => new Map());
    if (calls.has(id)) return;
    const serving = new AbortController();
    calls.set(id, serving);
    const reply = await this.leading?.service.serve(request, serving.signal);
    calls.delete(id);
    const { content = null, entries = [] } = reply ?? {};
    this.parts.outbox.send(from, { type: 'called', id, content, entries });
  }
}
