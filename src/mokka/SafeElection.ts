import { randomBytes } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { Mokka } from 'mokka';
import EventTypes from 'mokka/dist/consensus/constants/EventTypes';
import NodeStates from 'mokka/dist/consensus/constants/NodeStates';
import { PacketModel } from 'mokka/dist/consensus/models/PacketModel';
import type { ChangedCluster, MemberProgram } from '../api';
import { DurationCounts } from '../collections/DurationCounts';
import { InvariantError, StartError, toError } from '../shared/errors';
import { SLEEP_MS_MAX } from '../limits/election';
import { SLOW_WRITE_MS_MAX } from '../limits/disk';
import { MEMBERS_MAX } from '../limits/config';
import type { LogStore } from '../storage/LogStore';
import { runningRelease } from '../system/packageVersion';
import { ObservedStore, type WriteKind } from '../storage/ObservedStore';
import { SlowDiskLog } from '../storage/watch/SlowDiskLog';
import { PROTOCOL_VERSION } from '../transport/hello';
import type { Outbox } from './context';
import { Election } from './election/Election';
import type { ElectionLogger, ElectionTiming } from './election/ElectionNode';
import { LateAppends } from './election/LateAppends';
import { MemberReports } from './election/MemberReports';
import { quickWriteMs, WriteTimes } from './election/WriteTimes';
import { PAIRS, storeLevel, ERASURE } from './members/ClusterLevel';
import { Members, quorumOf, SavedRegisters } from './members/Members';
import type { MemberRegister } from '../storage/MemberRegister';
import { encodeLogMessage, knowsMessage } from './messages/codec';
import {
  decodeElectionPacket,
  PacketType,
  type ElectionPacket,
  type SenderState,
} from './messages/ElectionPacket';
import { MokkaNode } from './MokkaNode';
import type { NodeEvents } from './NodeEvents';
import type { ElectionView } from './status/NodeView';
import { Ticks } from './Ticks';

/**
 * The longest time between two ticks while something waits, ms. Trims, expiries and retries go one step each
 * tick, so a long heartbeat would otherwise slow them down.
 */
const TICK_MS_MAX = 10;

export interface ElectionSettings extends ElectionTiming {
  /** `tcp://host:port/publicKey` of this node. */
  readonly address: string;
  /** The voting key, hex. */
  readonly privateKey: string;
  readonly store: LogStore;
  readonly logger: ElectionLogger;
  /**
   * Set if the listed members are no longer the cluster's founders, as a current cluster.json says. Such a
   * node never forms a cluster. A store from `openStore` has this value, so it may be left out.
   */
  readonly changed?: ChangedCluster | null | undefined;
}

/** The least number of ticks within a heartbeat, while the node does not sleep. */
const TICKS_PER_HEARTBEAT = 5;

/**
 * The lifetime in ms of Mokka's proofs of leadership: so long that none expires. Only an election ends a
 * term.
 */
const NEVER = Number.MAX_SAFE_INTEGER;

/**
 * npm's Mokka, its election repaired through its public methods (docs/consensus.md, Election, and mokka 1 to
 * 11). The rules are in {@link Election}. This class gives them packets and the time. Mokka still counts
 * votes, makes the proof of a quorum, and checks a leader's proof. Each state that Mokka wants to enter is
 * checked against the saved term and vote.
 *
 * Events:
 * - 'state': as in Mokka, but emitted after the step that changed the state.
 * - 'error' (Error): a peer broke the protocol.
 * - 'fatal' (Error): this node must not go on, and has stopped.
 */
export abstract class SafeElection extends Mokka {
  protected readonly store: LogStore;
  protected readonly log: ElectionLogger;
  protected readonly writeTimes: WriteTimes;
  /** A histogram of how long appends to the store took to reach the disk. */
  protected readonly writes = new DurationCounts();
  protected readonly memberReports = new MemberReports();
  protected readonly election: Election;
  /** The cluster's members, and which of them vote. */
  protected readonly electorate: Members;
  /** On a leader: the version of the register of members that each follower has saved. */
  protected readonly savedRegisters: SavedRegisters;
  /** This node, as the election sees it. */
  protected readonly node: MokkaNode;
  /**
   * The configured heartbeat and election timeout. Mokka's own `electionTimeout` is only how long a candidate
   * waits for votes.
   */
  protected readonly timing: ElectionTiming;
  /** A random id of this process of the node. It changes with each restart. */
  protected readonly incarnation = randomBytes(8).toString('hex');
  /** The release that this node runs, as it is reported to other members and in `status`. */
  private readonly program: MemberProgram = { version: runningRelease() };
  private readonly lateAppends: LateAppends;
  private readonly slowDiskLog = new SlowDiskLog((fields, message) => this.log.warn(fields, message));
  /** @internal */
  protected readonly nodeTicks: Ticks;
  /** @internal */
  protected readonly outbox: Outbox = {
    send: (peer, message) => {
      const node = this.nodes.get(peer);
      const version = this.versionOf(peer);
      // Check responses too: the peer may have been downgraded since it sent its request.
      if (node !== undefined && knowsMessage(version, message.type))
        this.write(node.address, encodeLogMessage(message, version));
    },
    supports: (peer, type) => knowsMessage(this.versionOf(peer), type),
  };
  private stopped = false;
  private isStateEventDue = false;
  /** Whether {@link step} is running. A nested call belongs to the outer step. */
  private inStep = false;

  constructor(settings: ElectionSettings) {
    const { address, privateKey, heartbeat, electionTimeout, store, logger } = settings;
    const writeTimes = new WriteTimes(quickWriteMs(settings));
    const observed = new ObservedStore(store, {
      call: (kind, write) => this.timeCall(kind, write),
      reported: () => this.wrote('append', this.lateAppends.reported(performance.now())),
    });
    super({
      address,
      privateKey,
      heartbeat,
      electionTimeout,
      proofExpiration: NEVER,
      logger,
      resMiddleware: (packet: PacketModel) => Promise.resolve(withSenderState(packet, this.senderState())),
    });
    this.store = observed;
    this.log = logger;
    this.writeTimes = writeTimes;
    this.lateAppends = new LateAppends(SLEEP_MS_MAX + heartbeat);
    this.timing = { heartbeat, electionTimeout };
    this.nodeTicks = new Ticks(Math.min(heartbeat / TICKS_PER_HEARTBEAT, TICK_MS_MAX), performance, () => {
      this.step(() => this.onTick(performance.now()));
      return this.stopped || this.needsTicks ? 0 : this.election.sleep(performance.now());
    });
    const { nodes, publicKey: self } = this;
    const { changed = null } = settings;
    const founders = (): ReturnType<SafeElection['founders']> => this.founders();
    const members = new Members({ store: observed, self, nodes, changed, founders });
    this.electorate = members;
    this.savedRegisters = new SavedRegisters(members);
    this.node = new MokkaNode(
      this,
      (work) => void this.stepOfMokka(work),
      members,
      () => this.membersChanged(),
      () => this.senderState(),
    );
    this.election = new Election({
      node: this.node,
      outbox: this.outbox,
      store: this.store,
      members,
      saved: this.savedRegisters,
      writeTimes,
      lateAppends: this.lateAppends,
      timing: this.timing,
      clock: performance,
      isLessFit: () => this.isLessFit,
      wakeTicks: () => this.nodeTicks.wake(),
      random: () => Math.random(),
      incarnation: this.incarnation,
      firstPreVoteRound: randomBytes(6).readUIntBE(0, 6),
      logger,
    });
    for (const event of ['join', 'leave'] as const) this.on(event, () => this.node.countByElectors());
    this.on('link', (publicKey, connected) => {
      this.nodeTicks.wake();
      if (connected && this.nodes.has(publicKey)) this.greet(publicKey);
    });
  }

  // Mokka's methods, repaired.

  override majority(): number {
    if (this.electorate.register !== null || this.electorate.awaitsRegister) return this.electorate.quorum;
    const size = this.nodes.size + 1;
    if (size > MEMBERS_MAX)
      throw new StartError(
        'BAD_CONFIG',
        `a cluster has at most ${MEMBERS_MAX} members: Mokka's elections take seconds in a larger one`,
      );
    return quorumOf(size);
  }

  override setState(
    state: number,
    term: number,
    leaderPublicKey: string | null,
    proof?: string,
    proofMintedTime?: number,
  ): void {
    const { ballot } = this.election;
    const leader = leaderPublicKey ?? '';
    if (state === NodeStates.CANDIDATE) {
      super.setState(state, ballot.voteForSelf(term), '');
    } else if (state === NodeStates.LEADER && !ballot.isOwnCandidacy(term)) {
      this.log.warn(
        { event: 'candidacy_over', term, hardTerm: ballot.term },
        'won an election of a term that is over',
      );
      super.setState(NodeStates.FOLLOWER, ballot.term, '');
    } else if (state === NodeStates.FOLLOWER && term < ballot.term) {
      super.setState(state, ballot.term, '');
    } else {
      if (state === NodeStates.FOLLOWER) ballot.enter(term, leader === '' ? null : leader);
      super.setState(state, term, leader, proof, proofMintedTime);
    }
  }

  override connect(): void {
    const { term } = this.election.ballot;
    if (term > 0) super.setState(NodeStates.FOLLOWER, term, '');
    this.election.resetElectionTimer();
    this.nodeTicks.start();
  }

  override disconnect(): Promise<void> {
    this.halt();
    return Promise.resolve();
  }

  /**
   * Mokka emits 'state' in the middle of a {@link step}. The node reacts to the new state at once, but the
   * event's listeners are called after the step.
   */
  override emit(event: string | symbol, ...values: unknown[]): boolean {
    if (event !== 'state') return super.emit(event, ...values);
    this.stateChanged();
    if (this.isStateEventDue) return true;
    this.isStateEventDue = true;
    // In a microtask, a listener's error is an uncaught exception, and does not interrupt the node's work.
    queueMicrotask(() => {
      this.isStateEventDue = false;
      super.emit(event);
    });
    return true;
  }

  /**
   * Handles a packet that came on the link of the member `from`. Never rejects; a bad packet is an 'error'.
   */
  override emitPacket(packet: Buffer, from = ''): Promise<void> {
    return this.stepOfMokka(() => this.receivePacket(packet, from), from);
  }

  // Listeners, with the types of their values.

  override on<E extends keyof NodeEvents>(event: E, listener: (...values: NodeEvents[E]) => void): this {
    return super.on(event, listener as (...values: unknown[]) => void);
  }

  override once<E extends keyof NodeEvents>(event: E, listener: (...values: NodeEvents[E]) => void): this {
    return super.once(event, listener as (...values: unknown[]) => void);
  }

  override off<E extends keyof NodeEvents>(event: E, listener: (...values: NodeEvents[E]) => void): this {
    return super.off(event, listener as (...values: unknown[]) => void);
  }

  // For subclasses.

  protected get isLeader(): boolean {
    return this.node.role === 'leader';
  }

  protected get isStopped(): boolean {
    return this.stopped;
  }

  /** The leader's public key, or null. */
  protected get leader(): string | null {
    return this.node.leader;
  }

  /** The state of the election. */
  protected get electionView(): ElectionView {
    const { term, leader, role: state } = this.node;
    const now = performance.now();
    const ownWrites = { member: this.publicKey, ms: this.writeTimes.ofSelf(now) };
    const others = this.writeTimes.slowest;
    return {
      term,
      leader,
      state,
      lacksRegister: this.election.memberUpdates.lacksRegister,
      isListening: this.election.isListening,
      strangers: this.election.strangers,
      missing: this.election.missingMembers,
      leaderOfOthers: this.memberReports.leaderOfOthers(now),
      nonVoters: this.memberReports.nonVoters(now),
      heardAt: (member) => this.memberReports.heardAt(member),
      slowestWrites: others !== null && others.ms > ownWrites.ms ? others : ownWrites,
      diskHangs: this.lateAppends.silentMs(now) > SLOW_WRITE_MS_MAX,
      programOf: (member) =>
        member === this.publicKey ? this.program : this.memberReports.programOf(member),
    };
  }

  /** @internal The part of every packet that describes this node. */
  protected senderState(): SenderState {
    const { last, membership, level = 0, memberRegister } = this.store;
    return {
      lastTerm: last?.term ?? 0,
      lastPosition: last?.index ?? 0,
      votes: membership === 'voter',
      writeMs: this.writeTimes.ofSelf(performance.now()),
      version: this.program.version ?? undefined,
      level: level === 0 ? undefined : level,
      members: memberRegister ? [memberRegister.term, memberRegister.version] : undefined,
      savesNoMembers: this.electorate.canChange ? undefined : true,
      keepsNoPairs: this.store.pairs === undefined ? true : undefined,
      keepsNoRuns: storeLevel(this.store) === PAIRS.level ? true : undefined,
      erasesNothing: storeLevel(this.store) === ERASURE.level - 1 ? true : undefined,
    };
  }

  /** The members of a cluster whose members have never changed. */
  protected abstract founders(): Pick<MemberRegister, 'members' | 'nextNumber'>;

  /** Called when this node has adopted a new register of members. */
  protected abstract membersChanged(): void;

  /** A follower answered a heartbeat of this leader. */
  protected abstract followerHeard(publicKey: string, incarnation: string): void;

  /** Called for each election packet of a member. `sentAt` is the sender's wall clock, ms since 1970. */
  protected abstract packetFrom(publicKey: string, sentAt: number): void;

  /** Called for each election packet of a member, before the election handles it. */
  protected abstract packetCame(packet: ElectionPacket): void;

  /** The protocol version that this node and a peer speak; null while they are not linked. */
  protected abstract protocolVersionOf(publicKey: string): number | null;

  /** Called when the node's state, term or leader has changed. */
  protected stateChanged(): void {
    this.nodeTicks.wake();
    this.election.stateChanged();
  }

  /** @internal See {@link ElectionParts.isLessFit}. */
  protected abstract get isLessFit(): boolean;

  /** @internal Whether anything but the election waits for the next ticks. */
  protected abstract get needsTicks(): boolean;

  /** Runs the election's timers. Called every few ms, and after each sleep: see {@link Ticks}. */
  protected onTick(now: number): void {
    // An idle node makes no call to the store that would report a failed write.
    if (this.store.failedWrite) throw this.store.failedWrite;
    this.lateAppends.tick(now);
    this.slowDiskLog.waits(this.store.place, this.lateAppends.silentMs(now));
    this.election.tick(now);
  }

  /**
   * Runs a step of this node: every packet, tick, timer and callback comes in here. {@link afterStep} follows
   * it. An error is blamed on the peer `from`, if one is given, unless it is a StartError or an
   * InvariantError. Any other error stops this node, because its own state is in doubt.
   */
  protected step(work: () => void, from?: string): void {
    if (this.stopped) return;
    const isOuter = !this.inStep;
    this.inStep = true;
    try {
      work();
      if (isOuter) this.afterStep();
    } catch (thrown) {
      this.failed(toError(thrown), from);
    } finally {
      if (isOuter) this.inStep = false;
    }
  }

  /** Called after every {@link step} that did not throw, to start the work that the step has left. */
  protected abstract afterStep(): void;

  /**
   * Called when a peer broke the protocol. Emits 'error'. The subclass that owns the links also closes the
   * link to that peer.
   */
  protected peerAtFault(_publicKey: string, error: Error): void {
    if (this.listenerCount('error') > 0) this.emit('error', error);
  }

  /**
   * Emits 'fatal'. Without a listener the error is thrown and ends the process, as with Node's 'error' event.
   * So a node never stops silently.
   */
  protected emitFatal(error: Error): void {
    if (this.listenerCount('fatal') > 0) this.emit('fatal', error);
    else
      queueMicrotask(() => {
        throw error;
      });
  }

  /**
   * Runs asynchronous work of npm's Mokka, and handles its errors as {@link step} does. Other steps may run
   * while Mokka awaits its cryptography.
   */
  private async stepOfMokka(work: () => Promise<void>, from?: string): Promise<void> {
    if (this.stopped) return;
    try {
      await work();
    } catch (thrown) {
      this.failed(toError(thrown), from);
    }
    this.step(() => undefined);
  }

  /**
   * Handles an error: blames the peer `from`, or else stops this node and emits 'fatal'. {@link step} has the
   * rule.
   */
  protected failed(error: Error, from?: string): void {
    if (this.stopped) return;
    if (from !== undefined && !(error instanceof StartError || error instanceof InvariantError)) {
      this.peerAtFault(from, error);
      return;
    }
    this.halt();
    void this.disconnect();
    this.emitFatal(error);
  }

  /**
   * Sends a hello to a peer. Followers send each other nothing else between elections. From the hello and its
   * response, each node learns the other's clock and release, for instance after an upgrade.
   *
   * @internal
   */
  protected greet(publicKey: string): void {
    const { incarnation } = this;
    this.node.send(publicKey, PacketType.HELLO, { incarnation, round: 0, termAtLeast: 0 });
  }

  /**
   * The protocol version in which messages to a peer are encoded. Without a link no message arrives, so any
   * version will do.
   */
  private versionOf(peer: string): number {
    return this.protocolVersionOf(peer) ?? PROTOCOL_VERSION;
  }

  /** Stops this node's ticks and its part in the election. It handles no more packets or callbacks. */
  private halt(): void {
    this.stopped = true;
    this.nodeTicks.stop();
    this.election.end();
    if (this.state !== NodeStates.CANDIDATE) return;
    // A change of state cancels Mokka's timeout for votes. If Mokka has yet to start that timeout, 0 makes it
    // fire at once.
    this.electionTimeout = 0;
    super.setState(NodeStates.FOLLOWER, this.term, '');
  }

  private async receivePacket(bytes: Buffer, from: string): Promise<void> {
    const packet = decodeElectionPacket(bytes, from);
    if (!this.nodes.has(from)) return;
    const now = performance.now();
    if (!this.electorate.listensTo(from)) {
      this.election.memberUpdates.sendIfOutdated(packet);
      return;
    }
    this.packetFrom(from, packet.timestamp);
    this.packetCame(packet);
    this.writeTimes.reported(from, packet.data.writeMs);
    this.memberReports.vote(from, packet.data.votes, now);
    this.memberReports.program(from, packet.data);
    if ('leader' in packet.data) this.memberReports.follows(from, packet.data.leader, now);
    if (packet.type !== PacketType.HEARTBEAT && packet.type !== PacketType.HEARD) this.nodeTicks.wake();
    if (this.election.receive(packet)) {
      if (packet.type === PacketType.HEARTBEAT && packet.proof !== null && packet.proof === this.proof) {
        // Mokka has checked this proof before, and would only emit its event.
        this.election.leaderProved(packet);
        this.emit(EventTypes.ACK);
        return;
      }
      await super.emitPacket(bytes);
      if (packet.type === PacketType.HEARTBEAT && !this.stopped) this.election.leaderProved(packet);
    } else if (packet.type === PacketType.HEARD && packet.term === this.term)
      this.followerHeard(from, packet.data.incarnation);
  }

  /**
   * Measures a call that writes. The node hears nothing meanwhile, so that time does not count as silence of
   * the other members.
   */
  private timeCall(kind: WriteKind, write: () => boolean): void {
    const from = performance.now();
    const isLate = write();
    const now = performance.now();
    this.election.wrote(now - from);
    if (isLate) this.lateAppends.returned(now - from, now);
    else this.wrote(kind, now - from);
  }

  /** Records how long a write took to reach the disk. */
  private wrote(kind: WriteKind, writeMs: number): void {
    const now = performance.now();
    if (kind === 'append') this.writes.took(writeMs);
    // The other kinds create files. That takes several times as long, and no election waits for it.
    if (kind !== 'append' && kind !== 'hardState') return;
    this.writeTimes.measured(writeMs, now);
    const { heartbeat, electionTimeout } = this.timing;
    this.slowDiskLog.wrote({ place: this.store.place, writeMs, heartbeat, electionTimeout }, now);
  }
}

/**
 * A copy of a packet of Mokka's, with the state of its sender. It is a copy because Mokka sends one object to
 * all peers.
 */
function withSenderState(packet: PacketModel, senderState: SenderState): PacketModel {
  const { type, state, term, publicKey, proof, timestamp } = packet;
  const data = { ...(packet.data as object | null), ...senderState };
  return Object.assign(new PacketModel(type, state, term, publicKey, proof, data), { timestamp });
}
