import { randomBytes } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { clusterNameOf } from '../config/members/clusterFingerprint';
import type { StartError } from '../errors';
import { KEY_STEPS_A_TURN } from '../limits';
import { limitsFor, type LogLimits, type Outbox } from './context';
import type { LogEntry } from '../entry/Entry';
import { IDENTITY_BYTES } from '../entry/LogPoint';
import { AddCounts } from './pushes/AddCounts';
import { AnsweredLogs } from './pushes/AnsweredLogs';
import type {
  ClusterName,
  ClusterNode,
  CommittedLog,
  Db,
  FollowOptions,
  LogPage,
  LogReader,
  PageOptions,
  Retain,
  ServedNode,
  Trimmed,
} from '../api';
import { LogApi } from './pushes/LogApi';
import { ConfirmedReads, type CommitConfirmation } from './requests/ConfirmedReads';
import { isElectionPacket, type ElectionPacket, type SenderState } from './messages/ElectionPacket';
import { ClusterLevel } from './members/ClusterLevel';
import { decodeLogMessage, encodeLogMessage, knowsMessage } from './messages/codec';
import { ChangingMembers } from './changes/MemberRequests';
import { JoinedMembers, changedOf } from './changes/JoinedMembers';
import { MessageReceiver, PeerQuestions } from './MessageReceiver';
import { leaveUncaught } from './NodeEvents';
import { type NodeVitals, NodeView, type LinkState } from './status/NodeView';
import { EarlyTicks, FlushTurn } from './FlushTurn';
import { PROTOCOL_VERSION, PROTOCOL_VERSION_OF_RECEIPTS } from '../transport/hello';
import { FullLeader, LeaderHandover, StoppingLeader, Successor } from './changes/Handover';
import { LeaderAnswers, PushIntake } from './pushes/LeaderPushes';
import { ClockJumps, MemberClocks } from './status/MemberClocks';
import { ReplicatedLog } from './replication/ReplicatedLog';
import { NodeReads } from './requests/NodeReads';
import { RequestGate } from './requests/RequestGate';
import { Retention } from './Retention';
import { LagRequests } from './status/LagRequests';
import { servedNode } from './servedNode';
import { TrimRequests } from './requests/TrimRequests';
import type { LogStore } from '../storage/LogStore';
import { ArchiveLog } from '../storage/watch/ArchiveLog';
import { SafeElection, type ElectionSettings } from './SafeElection';

export interface ReplicatedMokkaSettings extends ElectionSettings {
  /**
   * Addresses of all members, this node's included, in the same order on every node: a member's INDEX is its place
   * here. Only these can join.
   */
  readonly members: readonly string[];
  /** Which logs are kept. It must be the same on every node. Without it all logs are kept. */
  readonly retain?: Retain | null;
}

/** The settings of release 0.1.0. They list no members: every peer that joins is one. */
export interface JoiningSettings extends Omit<ReplicatedMokkaSettings, 'members'> {
  /**
   * This node's INDEX. Its peers get the other numbers in the order in which they join. So every node must join them in
   * the same order. If there are `members`, their order counts. It is optional because the exported settings may leave out either.
   */
  readonly index?: number;
  readonly members?: readonly string[];
}

/**
 * npm's Mokka with the interface of the tutorial: `logApi`, `getDb()` and the 'data' event. It connects election, log,
 * pushes and reads, and has no rule of consensus of its own.
 *
 * Every packet, tick and callback is handled in a step (see {@link SafeElection.step}). A step may leave work that is done
 * faster for many pushes at once: to forward them, to propose them, to send and write their entries. `afterStep` finds such
 * work, and requests a flush. One `flush` does the work of all steps since the last one.
 *
 * A subclass provides the links. It implements `write(address, packet)`, and emits 'data' (packet, publicKey of the member
 * that sent it) and 'link' (publicKey, connected). `identityLearned` is called when this node has learned which cluster it
 * belongs to.
 */
export abstract class ReplicatedMokka extends SafeElection implements ClusterNode, LogReader {
  readonly logApi: LogApi;
  /** This node's INDEX: its number among the members. It is no index of the log. */
  readonly index: number;
  private readonly joined: JoinedMembers;
  private readonly changingMembers: ChangingMembers;
  private readonly confirmation: CommitConfirmation = {
    confirmCommitIndex: (done) => {
      const { readIndex } = this.replicatedLog;
      if (readIndex === null) done(null);
      else this.election.confirmLeadership((leads) => done(leads ? readIndex : null));
    },
  };
  private readonly adds = new AddCounts();
  private readonly warnings: (() => string | null)[] = [() => this.clockJumps.warning];
  private readonly replicatedLog: ReplicatedLog;
  private readonly clusterLevel: ClusterLevel;
  private readonly gate: RequestGate;
  private readonly reads: ConfirmedReads;
  private readonly intake: PushIntake;
  private readonly leaderAnswers: LeaderAnswers;
  private readonly answered: AnsweredLogs;
  private readonly view: NodeView;
  private readonly clocks: MemberClocks;
  private readonly clockJumps: ClockJumps;
  private readonly lagRequests: LagRequests;
  private readonly nodeReads: NodeReads;
  private readonly trims: TrimRequests;
  private readonly receiver: MessageReceiver;
  /** Told the time every few ms. */
  private readonly timed: readonly { tick(now: number): void }[];
  private readonly flushes = new FlushTurn(() => this.step(this.flush));
  private readonly earlyTicks: EarlyTicks;
  private readonly keySearches = new FlushTurn(() => this.step(this.searchKeys));
  /** The protocol version of the link that brought the last packet. It is set before 'data' is emitted. */
  protected receivedVersion: number = PROTOCOL_VERSION;
  private knownLeader: string | null = null;
  private knownTerm = 0;
  /** The last leader that this node's pushes went to, and its term. */
  private pushedTo: { readonly leader: string | null; readonly term: number } = { leader: null, term: 0 };
  /** The number that the last 'commit' event told. */
  private emittedLogNumber: number;
  private leaderChanges = 0;
  private readonly handover: LeaderHandover;
  private knownIdentity: string | null;
  private readonly outbox: Outbox = {
    send: (peer, message) => {
      const [node, version] = [this.nodes.get(peer), this.versionOf(peer)];
      // A peer that asked something may have gone back to an earlier release since then.
      if (node !== undefined && knowsMessage(version, message.type))
        this.write(node.address, encodeLogMessage(message, version));
    },
  };

  /**
   * @param given the limits that a simulation makes small
   * @throws StartError BAD_CONFIG when the members do not name this node, or one of them twice, or there are neither
   * members nor an index.
   */
  constructor(settings: ReplicatedMokkaSettings | JoiningSettings, given: Partial<LogLimits> = {}) {
    const changed = settings.changed ?? changedOf(settings.store.clusterFile, settings.members);
    super({ ...settings, changed });
    const limits = limitsFor(settings.heartbeat, given);
    const joined = (this.joined = JoinedMembers.of({ ...settings, changed }, this, this.electorate));
    this.index = joined.numberOf(this.publicKey);
    this.knownIdentity = settings.store.identity;
    const { store, outbox, flushes } = this;
    this.clusterLevel = this.newLevel(store);
    const [clock, wallClock] = [performance, Date];
    const clocks = (this.clocks = new MemberClocks(this.publicKey, clock, wallClock));
    this.clockJumps = new ClockJumps(clocks, clock, wallClock, limits.CLOCK_JUMP_REST_MS);
    this.lagRequests = new LagRequests(outbox, clock);
    this.replicatedLog = this.newLog(limits);
    // Not to be confused with `this.log`, which writes log records for people.
    const log = this.replicatedLog;
    const localLog = log.localLog;
    this.emittedLogNumber = localLog.committedLogNumber;
    this.gate = new RequestGate(log, this.electorate);
    this.answered = new AnsweredLogs(localLog, clock);
    const { gate, answered } = this;
    const session = randomBytes(8).toString('hex');
    const leadership = this.election;
    const parts = { limits, log, gate, answered, counts: this.adds, outbox, flushes, clock, wallClock };
    this.logApi = new LogApi(session, { ...parts, knowsOrder: (peer) => this.knowsOrder(peer) });
    this.leaderAnswers = new LeaderAnswers(log, outbox, limits, leadership, this.logApi);
    this.intake = new PushIntake(log, this.logApi, this.leaderAnswers, limits);
    this.reads = new ConfirmedReads(log, localLog, this.confirmation, outbox, clock, limits);
    this.earlyTicks = new EarlyTicks([this.logApi, this.reads], clock);
    this.view = this.newView();
    const { reads, view, lagRequests, timing, writeTimes } = this;
    const onDamage = (error: Error): void => this.failed(error);
    this.nodeReads = new NodeReads({ gate, log, reads, answered, view, lagRequests, flushes, onDamage });
    const successor = new Successor({ log, links: this, election: leadership, timing, writeTimes, clock });
    const stoppingLeader = new StoppingLeader(log, this.logApi, leadership, successor, view, this.log);
    const fullLeader = new FullLeader(log, stoppingLeader);
    const hasPeers = (): boolean => this.nodes.size > 0;
    const flush = (): void => this.step(this.flush);
    this.handover = new LeaderHandover(log, stoppingLeader, timing, clock, hasPeers, flush);
    const trims = (this.trims = new TrimRequests(log, gate, outbox, flushes, clock, limits));
    const changingMembers = (this.changingMembers = this.newChangingMembers(limits));
    const { requests: memberRequests } = changingMembers;
    const questions = new PeerQuestions({
      memberRequests,
      log,
      reads,
      trims,
      lagRequests,
      view,
      confirmation: this.confirmation,
      outbox,
    });
    this.receiver = new MessageReceiver(log, this.intake, this.logApi, questions, leadership, clock);
    const { retain } = settings;
    const retention = retain && new Retention(retain, log, store, clocks, this.clockJumps, limits);
    const archiveLog = new ArchiveLog(store, this.log);
    const requests = [this.logApi, reads, answered, lagRequests, trims];
    this.timed = [
      log,
      ...requests,
      archiveLog,
      fullLeader,
      changingMembers,
      ...(retention ? [retention] : []),
    ];
    this.listen();
  }

  /** Public keys of all members, in the order of their numbers. */
  get members(): readonly string[] {
    return this.joined.keys;
  }

  /** The name of the cluster: its founders, even if they are no members any more. */
  get clusterName(): ClusterName {
    const { clusterName, keys } = this.joined;
    return clusterName ?? clusterNameOf(keys);
  }

  /** `getDb()` of the tutorial. */
  getDb(): Db {
    return this.nodeReads.db;
  }

  /** This node for HTTP and the commands: see {@link servedNode}. */
  get served(): ServedNode {
    return servedNode(
      this.logApi,
      this.nodeReads,
      this.trims,
      this.changingMembers.requests,
      this.replicatedLog,
    );
  }

  follow(options?: FollowOptions): AsyncGenerator<LogEntry, void, undefined> {
    return this.nodeReads.subscriptions.follow(options);
  }

  entries(options?: PageOptions): Promise<LogPage> {
    return this.nodeReads.page(options);
  }

  trim(index: number): Promise<Trimmed> {
    return this.trims.trim(index);
  }

  /** The committed log as it is stored, in pages and by follower. */
  get storedLogs(): NodeReads['storedLogs'] {
    return this.nodeReads.storedLogs;
  }

  /** The committed log as it is stored. */
  getCommittedLog(): CommittedLog {
    return this.nodeReads.committedLog;
  }

  /** Whether the cluster's name changes with each peer that joins. The settings then list no members. */
  protected get isNamedByPeers(): boolean {
    return this.joined.clusterName === null;
  }

  /** Adds a warning for `info`, which shows it while the cluster works. null: there is nothing to warn of. */
  addWarning(warning: () => string | null): void {
    this.warnings.push(warning);
  }

  /** The state of this node, without a question to another. @throws RequestError NODE_UNREACHABLE when it has stopped */
  vitals(): NodeVitals {
    const { leaderChanges, adds, writes, logApi, nodeReads } = this;
    return {
      ...nodeReads.status(),
      storeFill: this.store.fill,
      leaderChanges,
      adds,
      writes,
      pendingAdds: logApi.waitingCount,
      followers: nodeReads.subscriptions.count,
    };
  }

  override connect(): void {
    if (!this.mayConnect) return;
    this.earlyTicks.end();
    this.gate.open();
    this.joined.follow();
    super.connect();
    this.step(() => this.replicatedLog.localLog.learnIdentity());
  }

  /** False on a node that is connected: there `connect` does nothing. @throws RequestError NODE_UNREACHABLE when it has stopped */
  protected get mayConnect(): boolean {
    if (this.isStopped) throw this.gate.notRunning();
    return !this.gate.isOpen;
  }

  /** Whether a peer is linked. */
  abstract linkState(publicKey: string): LinkState;

  /**
   * Leaves the cluster. A leader first hands over to a follower that holds its whole log, so that no election timeout
   * passes without a leader. That takes an election timeout at most, and HANDOVER_MS_MAX at most. Then the node saves its
   * commitIndex, so that it knows it after its next start.
   *
   * @throws StartError STORE_FAILED
   */
  override async disconnect(): Promise<void> {
    if (this.isStopped) this.handover.end();
    else await this.handover.begin();
    const ends = !this.isStopped;
    this.nodeReads.saveLastStatus();
    this.earlyTicks.end();
    this.gate.close();
    await super.disconnect();
    const { logApi, reads, answered, trims, lagRequests } = this;
    for (const part of [logApi, reads, answered, trims, lagRequests, this.changingMembers.requests])
      part.close();
    this.nodeReads.subscriptions.readAgain();
    if (ends) this.replicatedLog.saveAll();
  }

  protected override followerHeard(publicKey: string, incarnation: string): void {
    this.replicatedLog.heard(publicKey, incarnation, performance.now());
  }

  protected override packetFrom(publicKey: string, sentAt: number): void {
    this.clocks.seen(publicKey, sentAt);
  }

  protected override packetCame(packet: ElectionPacket): void {
    this.clockJumps.reported(packet.data.clockPauseMs ?? 0);
    this.clusterLevel.heard(packet);
  }

  /** @internal */
  protected override senderState(): SenderState {
    const { ownPauseMs } = this.clockJumps;
    return { ...super.senderState(), clockPauseMs: ownPauseMs === 0 ? undefined : ownPauseMs };
  }

  protected override onTick(now: number): void {
    super.onTick(now);
    for (const part of this.timed) part.tick(now);
    if (this.nodeReads.subscriptions.count > 0) this.replicatedLog.reportReaders(now);
    if (this.replicatedLog.sharedIndex !== null) this.nodeReads.subscriptions.readAgain();
    // In a step of its own: a heartbeat of this one would leave only after the write.
    if (this.replicatedLog.isCommitIndexDue(now))
      setImmediate(() => this.step(() => this.replicatedLog.saveCommitIndex(now)));
    const { searchedTo } = this.logApi;
    if (this.replicatedLog.localLog.hasTrim(searchedTo))
      setImmediate(() => this.step(() => this.replicatedLog.localLog.trim(searchedTo)));
    if (this.store.identity !== this.knownIdentity) {
      this.knownIdentity = this.store.identity;
      this.identityLearned();
      leaveUncaught(() => this.emit('identity'));
    }
  }

  protected override stateChanged(): void {
    this.step(() => this.followElection());
    super.stateChanged();
  }

  /** The protocol version of the link on which the next packet to a peer goes; null while there is none. */
  protected protocolVersionOf(publicKey: string): number | null {
    return this.nodes.has(publicKey) ? PROTOCOL_VERSION : null;
  }

  /** Whether a peer knows the messages that protocol 8 has brought. */
  private speaksLatest(peer: string): boolean {
    return this.versionOf(peer) >= PROTOCOL_VERSION_OF_RECEIPTS;
  }

  private knowsOrder(peer: string): boolean {
    return knowsMessage(this.versionOf(peer), 'forwardInOrder');
  }

  /** The version for messages to a peer. Without a link none arrives, so any version is right. */
  private versionOf(peer: string): number {
    return this.protocolVersionOf(peer) ?? PROTOCOL_VERSION;
  }

  /** This node has learned which cluster it is of. */
  protected identityLearned(): void {
    // Only links tell their peers.
  }

  private newLog(limits: LogLimits): ReplicatedLog {
    const { store, incarnation, outbox } = this;
    return new ReplicatedLog({
      limits,
      store,
      incarnation,
      outbox,
      drawIdentity: () => randomBytes(IDENTITY_BYTES).toString('hex'),
      wallClock: this.clocks.dates,
      onCommit: () => this.committed(),
      mayReadmit: (peer, process) => this.savedRegisters.mayReadmit(peer, process),
      onSaved: (failure) => this.step(() => this.saved(failure)),
      knowsReceipts: (peer) => this.speaksLatest(peer),
    });
  }

  private newView(): NodeView {
    return new NodeView({
      self: this.publicKey,
      members: this.joined,
      electorate: this.electorate,
      address: this.address,
      nodes: this.nodes,
      store: this.store,
      replicatedLog: this.replicatedLog,
      election: () => this.electionView,
      links: this,
      answered: this.answered,
      clock: performance,
      clocks: this.clocks,
      warnings: this.warnings,
      ...this.timing,
    });
  }

  private newLevel(store: LogStore): ClusterLevel {
    return new ClusterLevel({
      store,
      members: this.electorate,
      protocolVersionOf: (peer) => this.protocolVersionOf(peer),
      leaderTerm: () => (this.isLeader ? this.term : null),
      onRaised: () => this.levelRaised(),
    });
  }

  /** The cluster's level has risen. */
  protected levelRaised(): void {
    // Only links close those of nodes that cannot follow.
  }

  private newChangingMembers(limits: LogLimits): ChangingMembers {
    const { electorate, savedRegisters, replicatedLog: log, publicKey: self, memberReports, joined } = this;
    return new ChangingMembers({
      self,
      log,
      limits,
      clock: performance,
      gate: this.gate,
      outbox: this.outbox,
      election: this.election,
      level: this.clusterLevel,
      members: electorate,
      saved: savedRegisters,
      joined,
      reports: memberReports,
      timing: this.timing,
      speaksLatest: (peer) => this.speaksLatest(peer),
      links: this,
      handOver: () => void this.handover.tryOnce(),
      getDb: () => this.getDb(),
      clusterName: () => this.clusterName,
    });
  }

  protected override founders(): JoinedMembers['founders'] {
    return this.joined.founders;
  }

  /** This node has another register of members. */
  protected override membersChanged(): void {
    this.joined.follow();
    this.clocks.keep(this.electorate.peers);
    this.replicatedLog.membersChanged();
  }

  private listen(): void {
    this.on('data', this.receive);
    this.on('link', (publicKey, connected) => this.step(() => this.linkChanged(publicKey, connected)));
  }

  private readonly receive = (packet: Buffer, from: string): void => {
    if (!this.nodes.has(from)) return;
    if (isElectionPacket(packet)) void this.emitPacket(packet, from);
    else if (this.electorate.has(from))
      this.step(() => this.receiver.receive(from, decodeLogMessage(packet, this.receivedVersion)), from);
  };

  private followElection(): void {
    this.clusterLevel.follow();
    if (this.isLeader) this.replicatedLog.lead(this.term, this.electorate);
    else this.replicatedLog.follow(this.term, this.leader);
    if (this.leader === this.knownLeader && this.term === this.knownTerm) return;
    this.knownLeader = this.leader;
    this.knownTerm = this.term;
    this.leaderAnswers.clear();
    this.intake.clear();
    this.pushesGoTo(this.leader, this.term);
  }

  /** Sends pushes again to a new leader. A leader that was only out of sight still has them. */
  private pushesGoTo(leader: string | null, term: number): void {
    if (leader === null || (leader === this.pushedTo.leader && term === this.pushedTo.term)) return;
    this.pushedTo = { leader, term };
    this.leaderChanges++;
    this.logApi.leaderChanged();
  }

  /** The store reported an append after its call had returned. The store that users run never does. */
  private saved(failure: StartError | null): void {
    if (failure !== null) throw failure;
    this.replicatedLog.saved();
  }

  /** This node's commitIndex rose. */
  private committed(): void {
    this.leaderAnswers.committed();
    this.logApi.findCommitted();
    this.reads.committed();
    this.answered.committed();
  }

  protected override afterStep(): void {
    this.handover.step();
    if (this.hasWork) this.flushes.schedule();
    if (this.gate.isOpen && this.logApi.isSearching) this.keySearches.schedule();
    this.emitCommit();
  }

  /**
   * Whether a flush would do something now. This must be exact: a flush that does nothing and leaves this true would be
   * followed by the next one for ever.
   */
  private get hasWork(): boolean {
    const { gate, replicatedLog, leaderAnswers, logApi, intake } = this;
    // Before `connect`, EarlyTicks end the requests of the node's program.
    if (!gate.isOpen) return false;
    if (replicatedLog.needsFlush || leaderAnswers.hasAnswers || logApi.hasWork) return true;
    return replicatedLog.hasCapacity && (logApi.hasUnsent || intake.holdsForwarded);
  }

  /** Emits 'commit'. Called after a step, so that a listener finds nothing half done. */
  private emitCommit(): void {
    const { committedLogNumber } = this.replicatedLog.localLog;
    if (committedLogNumber === this.emittedLogNumber) return;
    this.emittedLogNumber = committedLogNumber;
    this.nodeReads.subscriptions.committedTo(committedLogNumber);
    leaveUncaught(() => this.emit('commit', committedLogNumber));
  }

  /**
   * Follows the steps that left work, see `afterStep`. On a follower it forwards new pushes to the leader. On the leader it
   * proposes the waiting pushes, sends their entries to the followers, and writes them to disk.
   */
  private readonly flush = (): void => {
    if (this.gate.isNotYetOpen) {
      this.earlyTicks.schedule();
      return;
    }
    const { replicatedLog, leaderAnswers, logApi } = this;
    // Answers leave before the next entries are saved, which takes some time.
    leaderAnswers.send();
    logApi.findCommitted();
    this.intake.step(performance.now());
    logApi.forward();
    if (replicatedLog.searchesKeys) this.keySearches.schedule();
    if (replicatedLog.needsFlush) replicatedLog.flush(performance.now());
    leaderAnswers.send();
  };

  /** Searches in turns of their own. Pushes that need no search continue meanwhile. */
  private readonly searchKeys = (): void => {
    this.replicatedLog.searchKeys(KEY_STEPS_A_TURN);
    this.logApi.search(KEY_STEPS_A_TURN);
  };

  private linkChanged(publicKey: string, connected: boolean): void {
    this.view.linkChanged(publicKey, connected);
    if (connected) {
      this.joined.reached(publicKey);
      // Messages that were sent on the earlier link, or while there was none, may be lost.
      if (publicKey === this.leader) this.logApi.leaderChanged();
      return;
    }
    this.replicatedLog.lost(publicKey);
    if (publicKey === this.leader) this.election.leaderGone();
  }
}
