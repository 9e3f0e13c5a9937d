import { HANDOVER_MS_MAX, FULL_LEADER_HANDOVER_MS } from '../../limits';
import type { ElectionTiming, ElectionLogger } from '../election/ElectionNode';
import type { Clock } from '../context';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { Election } from '../election/Election';
import type { LogApi } from '../pushes/LogApi';
import type { NodeView } from '../status/NodeView';
import { WRITES_IN_A_ROW, type WriteTimes } from '../election/WriteTimes';

/** Lets another member lead, because this node stops, or because it is to leave the cluster. */
export class LeaderHandover {
  private underWay: Handover | null = null;

  constructor(
    private readonly log: ReplicatedLog,
    private readonly view: StoppingLeader,
    private readonly timing: ElectionTiming,
    private readonly clock: Clock,
    private readonly hasPeers: () => boolean,
    /** Forwards or proposes what waits. */
    private readonly flush: () => void,
  ) {}

  /** Called after each step of the node. */
  step(): void {
    this.underWay?.step(this.clock.now());
  }

  /** Ends it, done or not. */
  end(): void {
    this.underWay?.end();
  }

  /** Takes no more pushes, and resolves when another leads, or after an election timeout. */
  async begin(): Promise<void> {
    if (this.underWay === null) {
      if (!this.log.leads || !this.hasPeers()) return;
      const { heartbeat, electionTimeout } = this.timing;
      const deadlineAt = this.clock.now() + Math.min(electionTimeout, HANDOVER_MS_MAX);
      this.underWay = new Handover(this.view, deadlineAt, 2 * heartbeat);
      this.log.stopTakingPushes();
      this.flush();
    }
    await this.underWay.ended;
  }

  /** As {@link begin}, for a node that goes on. It takes pushes again afterwards, also if no other leads. */
  async tryOnce(): Promise<void> {
    if (this.underWay !== null) return;
    await this.begin();
    this.underWay = null;
    this.log.takePushesAgain();
  }
}

/** The cluster as a leader that hands over sees it. */
export interface HandoverView {
  /** Whether this node still leads. */
  leads(): boolean;
  /** Whether another leads, and has answered what this node's users had under way. */
  done(): boolean;
  /** The voter to ask, which holds this leader's whole log; null while there is none. */
  successor(): string | null;
  /** Asks a follower to begin an election at once. */
  ask(publicKey: string): void;
}

/**
 * A leader's planned end (Raft dissertation, 3.10). It takes no more pushes; as soon as a follower holds all that it
 * has, it asks that follower to take over, and waits until it leads or the time is over. So no election timeout
 * passes without a leader, and members with pushes under way send them to the next one.
 *
 * A plain state machine: times are monotonic, in ms.
 */
export class Handover {
  /** Resolves when it is done, the time is over, or {@link end} was called. Never rejects. */
  readonly ended: Promise<void>;
  /** Ends it, done or not. */
  end: () => void = () => undefined;
  private askAt = -Infinity;

  /** @param askAgainMs a request without effect is repeated after this time. */
  constructor(
    private readonly view: HandoverView,
    private readonly deadlineAt: number,
    private readonly askAgainMs: number,
  ) {
    this.ended = new Promise((resolve) => (this.end = resolve));
  }

  /** Called at each change, and every few ms. */
  step(now: number): void {
    if (this.view.done() || now >= this.deadlineAt) {
      this.end();
      return;
    }
    if (!this.view.leads() || now < this.askAt) return;
    const successor = this.view.successor();
    if (successor === null) return;
    this.askAt = now + this.askAgainMs;
    this.view.ask(successor);
  }
}

/** A leader that stops, as its {@link Handover} sees it. */
export class StoppingLeader implements HandoverView {
  constructor(
    private readonly log: ReplicatedLog,
    private readonly logApi: LogApi,
    private readonly election: Election,
    private readonly next: Successor,
    private readonly view: NodeView,
    private readonly logger: ElectionLogger,
  ) {}

  leads(): boolean {
    return this.log.leads;
  }

  done(): boolean {
    return this.log.leader !== null && this.logApi.idle;
  }

  successor(): string | null {
    return this.next.choose();
  }

  ask(publicKey: string): void {
    this.logger.info({ event: 'handover' }, `asking node ${this.view.memberIndex(publicKey)} to lead`);
    this.election.handOver(publicKey);
  }
}

/**
 * A leader whose disk is full hands over, if the disks of a quorum of other members have room. It must, because a leader
 * commits only entries that its own store has taken. Until then pushes wait. It does not hand over at once: the other disks may
 * fill up at the same time, and their members need a moment to report it.
 */
export class FullLeader {
  private askAt: number | null = null;

  constructor(
    private readonly log: Pick<ReplicatedLog, 'fullness'>,
    private readonly view: Pick<HandoverView, 'successor' | 'ask'>,
  ) {}

  /** Called every few ms. */
  tick(now: number): void {
    if (this.log.fullness !== 'leader') {
      this.askAt = null;
      return;
    }
    this.askAt ??= now + FULL_LEADER_HANDOVER_MS;
    const successor = now < this.askAt ? null : this.view.successor();
    if (successor === null) return;
    this.askAt = now + FULL_LEADER_HANDOVER_MS;
    this.view.ask(successor);
  }
}

/** A follower has this many election timeouts to become a candidate, beyond its writes. A busy machine needs several. */
const CANDIDACY_TIMEOUTS = 5;

export interface SuccessorParts {
  readonly log: Pick<ReplicatedLog, 'term' | 'upToDateVoters'>;
  readonly links: { linkState(publicKey: string): { readonly connected: boolean } };
  readonly election: Pick<Election, 'followerHeardAt'>;
  readonly timing: ElectionTiming;
  readonly writeTimes: WriteTimes;
  readonly clock: Clock;
}

/**
 * Chooses the follower that a leader hands over to, and keeps that choice for a while. The chosen one is silent while it writes
 * its vote. If the leader asked another one meanwhile, both would be candidates of one term, and split the votes.
 */
export class Successor {
  private chosen: { readonly publicKey: string; readonly term: number; readonly until: number } | null = null;

  constructor(private readonly parts: SuccessorParts) {}

  /** Returns the follower to ask; null while none can be asked. */
  choose(): string | null {
    const { log, links, election, timing, writeTimes, clock } = this.parts;
    const { chosen } = this;
    const isConnected = (peer: string): boolean => links.linkState(peer).connected;
    const able = log.upToDateVoters.filter(isConnected);
    if (chosen?.term === log.term && clock.now() < chosen.until && isConnected(chosen.publicKey))
      return able.includes(chosen.publicKey) ? chosen.publicKey : null;
    const [publicKey] = able.sort((a, b) => election.followerHeardAt(b) - election.followerHeardAt(a));
    if (publicKey === undefined) return null;
    const patience = CANDIDACY_TIMEOUTS * timing.electionTimeout + WRITES_IN_A_ROW * writeTimes.of(publicKey);
    this.chosen = { publicKey, term: log.term, until: clock.now() + patience };
    return publicKey;
  }
}
