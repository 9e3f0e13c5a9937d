import { randomBytes } from 'node:crypto';
import { performance } from 'node:perf_hooks';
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
  TrimApi,
  Trimmed,
} from '../api';
import type { LogEntry } from '../entry/Entry';
import { IDENTITY_BYTES } from '../entry/LogPoint';
import type { StartError } from '../shared/errors';
import type { RequestError } from '../shared/requestErrors';
import { ArchiveLog } from '../storage/watch/ArchiveLog';
import { indexersOf } from '../storage/watch/Indexer';
import { PROTOCOL_VERSION } from '../transport/hello';
import { Handover } from './changes/Handover';
import { changedOf, JoinedMembers } from './changes/JoinedMembers';
import { leaderOfMembers, MemberChanges } from './changes/MemberChanges';
import { MemberRequests } from './changes/MemberRequests';
import { limitsFor, type LogLimits, type NodeContext } from './context';
import { Flusher } from './Flusher';
import { EarlyTicks, FlushTurn } from './FlushTurn';
import { GroupCommit } from './GroupCommit';
import { ClusterLevel } from './members/ClusterLevel';
import { FeatureLevels } from './members/FeatureLevels';
import { MessageReceiver } from './MessageReceiver';
import { decodeLogMessage } from './messages/codec';
import { isElectionPacket, type ElectionPacket, type SenderState } from './messages/ElectionPacket';
import { leaveUncaught } from './NodeEvents';
import { AddCounts } from './pushes/AddCounts';
import { AnsweredLogs } from './pushes/AnsweredLogs';
import { LeaderAnswers } from './pushes/LeaderAnswers';
import { PushIntake } from './pushes/PushIntake';
import { LogApi } from './pushes/LogApi';
import { ReplicatedLog } from './replication/ReplicatedLog';
import { ConfirmedReads } from './requests/ConfirmedReads';
import type { ConsumerNode } from './requests/ConsumerNode';
import { KeptLogs, type TrimGuard } from './requests/KeptLogs';
import { LeaderCalls } from './requests/LeaderCalls';
import { NodeReads } from './requests/NodeReads';
import { ReaderReports } from './requests/ReaderReports';
import { RenewalRequests } from './requests/RenewalRequests';
import { RequestGate } from './requests/RequestGate';
import { TrimRequests } from './requests/TrimRequests';
import { Retention } from './Retention';
import { SafeElection, type ElectionSettings } from './SafeElection';
import { servedNode } from './servedNode';
import { ClockJumps } from './status/ClockJumps';
import { LagRequests } from './status/LagRequests';
import { MemberClocks } from './status/MemberClocks';
import { NodeView, type LinkState, type NodeVitals } from './status/NodeView';
import { PairLoading } from './status/PairLoading';
import { PrefixRules } from './PrefixRules';
import { NodeErasure } from './erasure/NodeErasure';

export interface ReplicatedMokkaSettings extends ElectionSettings {
  /**
   * Addresses of all members, this node's included, in the same order on every node: a member's INDEX is its
   * position here. Only these can join.
   */
  readonly members: readonly string[];
  /** Which logs are kept. It must be the same on every node. Without it all logs are kept. */
  readonly retain?: Retain | null;
}

/**
 * npm's Mokka with the interface of the tutorial: `logApi`, `getDb()` and the 'data' event. It connects
 * election, log, pushes and reads, and has no rule of consensus of its own.
 *
 * Every packet, tick and callback is handled in a step (see {@link SafeElection.step}). {@link Flusher} does
 * the work that steps leave.
 *
 * A subclass provides the links. It implements `write(address, packet)`, and emits 'data' (packet, publicKey
 * of the member that sent it) and 'link' (publicKey, connected). `identityLearned` is called when this node
 * has learned which cluster it belongs to.
 */
export abstract class ReplicatedMokka extends SafeElection implements ClusterNode, LogReader {
  readonly logApi: LogApi;
  /** This node's INDEX: its number among the members. It is unrelated to the indexes of the log. */
  readonly index: number;
  private readonly joined: JoinedMembers;
  private readonly memberRequests: MemberRequests;
  private readonly adds = new AddCounts();
  private readonly refusedTransactions = new AddCounts();
  private readonly warnings: (() => string | null)[] = [
    () => this.clockJumps.warning,
    () => this.rules?.warning ?? null,
  ];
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
  private readonly pairLoading: PairLoading;
  private readonly readerReports: ReaderReports;
  private readonly renewalRequests: RenewalRequests;
  private readonly leaderCalls: LeaderCalls;
  private readonly keptLogs: KeptLogs;
  private readonly trims: TrimRequests;
  private readonly erasure: NodeErasure;
  private rules: PrefixRules | null = null;
  private readonly receiver: MessageReceiver;
  /** The parts that get each tick, in this order. */
  private readonly timed: readonly { tick(now: number): void }[];
  private readonly flushes = new FlushTurn(() => this.flusher.flushOrWait());
  private readonly groupCommit = new GroupCommit(
    performance,
    this.flushes,
    () => this.replicatedLog.localLog.isSaving,
  );
  private readonly earlyTicks: EarlyTicks;
  private readonly flusher: Flusher;
  /** The protocol version of the link that brought the last packet. It is set before 'data' is emitted. */
  protected receivedVersion: number = PROTOCOL_VERSION;
  private knownLeader: string | null = null;
  private knownTerm = 0;
  /** The last leader that this node's pushes went to, and its term. */
  private pushedTo: { readonly leader: string | null; readonly term: number } = { leader: null, term: 0 };
  /** The log number that the last 'commit' event had. */
  private emittedLogNumber: number;
  private leaderChanges = 0;
  private readonly handover: Handover;
  private knownIdentity: string | null;

  /**
   * @param given overrides of the default limits. A simulation uses them to make the limits small.
   * @throws StartError BAD_CONFIG when the members do not name this node, or one of them twice.
   */
  constructor(settings: ReplicatedMokkaSettings, given: Partial<LogLimits> = {}) {
    const changed = settings.changed ?? changedOf(settings.store.clusterFile, settings.members);
    super({ ...settings, changed });
    const { store, outbox, flushes, election } = this;
    const clock = performance;
    const wallClock = Date;
    const limits = limitsFor(settings.heartbeat, given);
    const context: NodeContext = { clock, outbox, limits, flushes };
    const self = { address: settings.address, publicKey: this.publicKey };
    const { nodeApi, nodes, electorate: members } = this;
    this.joined = new JoinedMembers({ nodeApi, nodes, self, members, listed: settings.members, changed });
    this.index = this.joined.numberOf(this.publicKey);
    this.knownIdentity = settings.store.identity;
    this.clusterLevel = this.newLevel();
    const features = this.newFeatureLevels();
    const clocks = (this.clocks = new MemberClocks(this.publicKey, clock, wallClock, this.electorate));
    this.clockJumps = new ClockJumps(clocks, clock, wallClock, limits.CLOCK_JUMP_REST_MS, () =>
      this.greetAll(),
    );
    const lagRequests = (this.lagRequests = new LagRequests(context));

    // Not to be confused with `this.log`, which writes log records for people.
    const log = (this.replicatedLog = this.newLog(limits, features));
    this.emittedLogNumber = log.localLog.committedLogNumber;
    this.pairLoading = new PairLoading(log, () => this.greetAll());
    const gate = (this.gate = new RequestGate(log, this.electorate));

    const answered = (this.answered = new AnsweredLogs(log.localLog, clock));
    const session = randomBytes(8).toString('hex');
    const pushParts = { ...context, log, gate, answered, counts: this.adds, wallClock, features };
    const logApi = (this.logApi = new LogApi(session, pushParts));
    this.leaderAnswers = new LeaderAnswers(context, log, election, logApi);
    const intake = (this.intake = new PushIntake(log, logApi, this.leaderAnswers, limits));

    const reads = (this.reads = new ConfirmedReads(context, log, log.localLog, election));
    const kept = (this.keptLogs = new KeptLogs(log, store, this.memberReports));
    const view = (this.view = this.newView());
    const onDamage = (error: Error): void => this.failed(error);
    this.nodeReads = new NodeReads({ gate, log, reads, answered, view, lagRequests, flushes, onDamage });

    const handover = (this.handover = this.newHandover());
    const trims = (this.trims = new TrimRequests(context, log, gate, reads, kept));
    const ofRequests = { ...context, log, election, gate, features };
    const renewals = (this.renewalRequests = new RenewalRequests(ofRequests));
    const calls = (this.leaderCalls = new LeaderCalls(ofRequests));
    const memberRequests = (this.memberRequests = this.newMemberRequests(context));
    const { subscriptions } = this.nodeReads;
    const readerReports = (this.readerReports = new ReaderReports(context, log, subscriptions));
    const { eraser, requests: erasures } = (this.erasure = this.newErasure(context, features));
    this.warnings.push(() => eraser.warning);
    const requests = { logApi, reads, lagRequests, trims, memberRequests, readerReports, renewals, calls };
    this.receiver = new MessageReceiver({ ...context, ...requests, erasures, log, election, intake, view });

    this.timed = [
      log,
      logApi,
      reads,
      answered,
      lagRequests,
      trims,
      renewals,
      erasures,
      eraser,
      new ArchiveLog(store, this.log),
      handover,
      memberRequests,
      kept,
      ...(settings.retain ? this.newRetention(settings.retain, limits, features) : []),
      ...indexersOf({ store, logger: this.log, clock, isRunning: () => gate.isOpen }),
    ];
    this.earlyTicks = new EarlyTicks([logApi, reads], clock);
    this.flusher = this.newFlusher();
    this.listen();
  }

  /** Public keys of all members, in the order of their numbers. */
  get members(): readonly string[] {
    return this.joined.keys;
  }

  /**
   * The name of the cluster, which is derived from its founding members. It stays the same when those members
   * are removed.
   */
  get clusterName(): ClusterName {
    return this.joined.clusterName;
  }

  /** Returns the tutorial's interface for reading this node's logs and state. */
  getDb(): Db {
    return this.nodeReads.db;
  }

  /** The interface through which HTTP routes and commands use this node: see {@link servedNode}. */
  get served(): Omit<ServedNode, 'consumers'> {
    const { logApi, nodeReads, trims, memberRequests, renewalRequests: renewals, replicatedLog } = this;
    const refusals = this.refusedTransactions;
    return {
      ...servedNode(logApi, nodeReads, trims, memberRequests, renewals, replicatedLog, refusals),
      erasures: this.erasure.requests,
      backedUpLog: () => ({ log: nodeReads.committedLog, clusterId: this.clusterName.fingerprint }),
    };
  }

  follow(options?: FollowOptions): AsyncGenerator<LogEntry, void, undefined> {
    return this.nodeReads.subscriptions.follow(options);
  }

  entries(options?: PageOptions): Promise<LogPage> {
    return this.nodeReads.page(options);
  }

  trim(index: number, options?: Parameters<TrimApi['trim']>[1]): Promise<Trimmed> {
    return this.trims.trim(index, options);
  }

  /** @internal Makes the part that serves consumers, and knows which logs trims must keep for them. */
  protected withConsumers<Part extends { readonly guard: TrimGuard }>(
    make: (node: ConsumerNode) => Part,
  ): Part {
    const { nodeReads: reads, log: logger } = this;
    const retention = this.timed.find((each) => each instanceof Retention);
    const part = make({
      reads,
      logger,
      dueLogNumber: () => reads.readNow(() => retention?.dueLogNumber() ?? 0),
      dueOrders: () => this.rules?.dueOrders ?? [],
      erasedTo: () => reads.readNow(() => this.erasure.erasedTo),
      areDisksFull: () => this.keptLogs.areDisksFull,
      identity: () => this.replicatedLog.localLog.identity,
      onErased: (listener) => this.erasure.listeners.push(listener),
      beforeErasingRecords: (wait) => (this.erasure.requests.beforeRecords = wait),
      logApi: this.logApi,
      renewals: this.renewalRequests,
      calls: this.leaderCalls,
    });
    this.keptLogs.guard = part.guard;
    return part;
  }

  /** The committed log as it is stored, in pages and for live readers. */
  get storedLogs(): NodeReads['storedLogs'] {
    return this.nodeReads.storedLogs;
  }

  /** The committed log as it is stored. */
  getCommittedLog(): CommittedLog {
    return this.nodeReads.committedLog;
  }

  /** @internal The number of pairs that this node has in memory. */
  get pairCount(): number {
    return this.replicatedLog.pairs.index.count;
  }

  /** @internal Why this node takes no pushes now; null if it does. */
  get pushRefusal(): RequestError | null {
    return this.gate.refusal();
  }

  /**
   * Adds a source of warnings, which `info` shows while the cluster works. The callback returns null if there
   * is nothing to warn of.
   */
  addWarning(warning: () => string | null): void {
    this.warnings.push(warning);
  }

  /**
   * The state of this node, without a request to another.
   *
   * @throws RequestError NODE_UNREACHABLE when it has stopped
   */
  vitals(): NodeVitals {
    const { leaderChanges, adds, writes, logApi, nodeReads } = this;
    return {
      ...nodeReads.status(),
      storeFill: this.store.fill,
      unindexedSegments: this.store.prefixSearch?.indexing.lacking ?? 0,
      leaderChanges,
      adds,
      writes,
      ...this.replicatedLog.localLog.counts,
      refusedTransactions: this.refusedTransactions,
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

  /**
   * Whether `connect` has work to do. False on a node that is connected already.
   *
   * @throws RequestError NODE_UNREACHABLE when the node has stopped
   */
  protected get mayConnect(): boolean {
    if (this.isStopped) throw this.gate.notRunning();
    return !this.gate.isOpen;
  }

  /** Whether a peer is linked. */
  abstract linkState(publicKey: string): LinkState;

  /**
   * Stops this node. A leader first hands over to a follower that holds the leader's whole Raft log, so that
   * no election timeout passes without a leader. That takes at most an election timeout, and never more than
   * HANDOVER_MS_MAX. Then the node saves its commitIndex for its next start.
   *
   * @throws StartError STORE_FAILED
   */
  override async disconnect(): Promise<void> {
    if (this.isStopped) this.handover.end();
    else await this.handover.begin();
    const ends = !this.isStopped;
    this.nodeReads.saveLastStatus();
    this.earlyTicks.end();
    this.groupCommit.endWait();
    this.gate.close();
    this.leaderCalls.close();
    await super.disconnect();
    const { logApi, reads, answered, trims, renewalRequests: renewals, lagRequests, memberRequests } = this;
    for (const part of [logApi, reads, answered, trims, renewals, lagRequests, memberRequests]) part.close();
    this.erasure.requests.close();
    this.nodeReads.subscriptions.readAgain();
    if (ends) this.replicatedLog.saveAll();
  }

  protected override followerHeard(publicKey: string, incarnation: string): void {
    this.replicatedLog.leading?.heard(publicKey, incarnation, performance.now());
  }

  protected override packetFrom(publicKey: string, sentAt: number): void {
    this.clocks.seen(publicKey, sentAt);
  }

  protected override packetCame(packet: ElectionPacket): void {
    this.clockJumps.reported(packet.data);
    this.clusterLevel.heard(packet);
  }

  /** @internal */
  protected override get isLessFit(): boolean {
    const isFit = (peer: string): boolean =>
      this.protocolVersionOf(peer) !== null && !this.memberReports.loadsPairs(peer);
    return this.pairLoading.isLoading && this.nodes.keys().some(isFit);
  }

  /** @internal */
  protected override senderState(): SenderState {
    const state = Object.assign(super.senderState(), this.clockJumps.report, this.keptLogs.report);
    Object.assign(state, this.erasure.reports.report);
    if (this.pairLoading.isLoading) state.loadsPairs = true;
    return state;
  }

  /** @internal */
  protected override get needsTicks(): boolean {
    const { replicatedLog: log, logApi, reads, trims, renewalRequests: renewals, memberRequests } = this;
    if (!(logApi.idle && reads.idle && trims.idle && renewals.idle && memberRequests.idle)) return true;
    if (!this.erasure.requests.idle || this.rules?.idle === false) return true;
    return log.needsTicks || log.hasTrim(logApi.searchedTo) || this.knownIdentity === null;
  }

  protected override onTick(now: number): void {
    super.onTick(now);
    for (const part of this.timed) part.tick(now);
    this.nodeReads.subscriptions.trimmedTo(this.nodeReads.floor.logNumber);
    this.readerReports.tick(now);
    this.clockJumps.tick();
    if (this.replicatedLog.sharedIndex !== null) this.nodeReads.subscriptions.readAgain();
    // Write in a later turn of the event loop. Otherwise a heartbeat of this tick would be sent only after
    // the write.
    if (this.replicatedLog.isCommitIndexDue(now))
      setImmediate(() => this.step(() => this.replicatedLog.saveCommitIndex(now)));
    const searchedTo = Math.min(this.logApi.searchedTo, this.nodeReads.lookedUpTo);
    if (this.replicatedLog.hasTrim(searchedTo))
      setImmediate(() => this.step(() => this.replicatedLog.trim(searchedTo)));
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

  /** @internal Where this node listens, if not at the address that the members dial. */
  protected listensElsewhere(): string | null {
    return null;
  }

  /** Called when this node has learned its cluster's identity. */
  protected identityLearned(): void {
    // A subclass with links overrides this, to report the identity to its peers.
  }

  /** Exchanges a packet with each member, so that both know the other's clock and state. */
  private greetAll(): void {
    for (const peer of this.electorate.peers) this.greet(peer);
  }

  private newLog(limits: LogLimits, features: FeatureLevels): ReplicatedLog {
    const { store, incarnation, outbox, savedRegisters } = this;
    return new ReplicatedLog({
      limits,
      store,
      incarnation,
      outbox,
      drawIdentity: () => randomBytes(IDENTITY_BYTES).toString('hex'),
      wallClock: this.clocks.dates,
      expiryClocks: {
        clock: performance,
        quorumHeardAt: () => this.election.quorumHeardAt,
        trustedTime: () => this.clockJumps.trustedTime(),
      },
      onCommit: () => this.committed(),
      onJoin: () => this.clusterLevel.joined(),
      savedRegisters,
      features,
      onSaved: (failure) => this.step(() => this.saved(failure)),
    });
  }

  private newView(): NodeView {
    return new NodeView({
      self: this.publicKey,
      members: this.joined,
      electorate: this.electorate,
      address: this.address,
      listensElsewhere: () => this.listensElsewhere(),
      nodes: this.nodes,
      store: this.store,
      replicatedLog: this.replicatedLog,
      election: () => this.electionView,
      links: this,
      answered: this.answered,
      clock: performance,
      clocks: this.clocks,
      loadsPairs: (member) =>
        member === this.publicKey ? this.pairLoading.isLoading : this.memberReports.loadsPairs(member),
      kept: this.keptLogs,
      erasing: () => this.erasure.reports.erasing,
      erasedTo: () => this.erasure.erasedTo,
      warnings: this.warnings,
      ...this.timing,
    });
  }

  private newErasure(context: NodeContext, features: FeatureLevels): NodeErasure {
    return new NodeErasure({
      ...context,
      features,
      self: this.publicKey,
      store: this.store,
      log: this.replicatedLog,
      gate: this.gate,
      reads: this.nodeReads,
      members: this.joined,
      reports: this.memberReports,
      links: this,
      logger: this.log,
      step: (work) => this.step(work),
      // A caller at any member may wait for this node.
      onChange: () => this.greetAll(),
    });
  }

  private newRetention(
    retain: Retain,
    limits: LogLimits,
    features: FeatureLevels,
  ): (Retention | PrefixRules)[] {
    const { replicatedLog: log, store, clocks: clusterTime, clockJumps: jumps, keptLogs: kept } = this;
    const retention = new Retention(retain, log, store, clusterTime, jumps, limits, kept);
    if (retain.prefixes === undefined) return [retention];
    this.rules = new PrefixRules(retain.prefixes, { log, store, clusterTime, jumps, features, kept });
    return [retention, this.rules];
  }

  private newLevel(): ClusterLevel {
    return new ClusterLevel({
      store: this.store,
      members: this.electorate,
      protocolVersionOf: (peer) => this.protocolVersionOf(peer),
      node: this.node,
      onRaised: () => this.levelRaised(),
    });
  }

  private newFeatureLevels(): FeatureLevels {
    return new FeatureLevels({
      self: this.publicKey,
      store: this.store,
      level: this.clusterLevel,
      members: this.electorate,
      joined: this.joined,
      reports: this.memberReports,
      protocolVersionOf: (peer) => this.protocolVersionOf(peer),
    });
  }

  /** The cluster's level has risen. */
  protected levelRaised(): void {
    // A subclass with links overrides this, to disconnect peers whose release does not know the level.
  }

  private newHandover(): Handover {
    return new Handover({
      log: this.replicatedLog,
      logApi: this.logApi,
      election: this.election,
      nodes: this.nodes,
      joined: this.joined,
      timing: this.timing,
      writeTimes: this.writeTimes,
      reports: this.memberReports,
      links: this,
      clock: performance,
      logger: this.log,
      flush: () => this.flusher.flushNow(),
    });
  }

  private newFlusher(): Flusher {
    return new Flusher({
      log: this.replicatedLog,
      logApi: this.logApi,
      intake: this.intake,
      leaderAnswers: this.leaderAnswers,
      readerReports: this.readerReports,
      gate: this.gate,
      flushes: this.flushes,
      groupCommit: this.groupCommit,
      earlyTicks: this.earlyTicks,
      clock: performance,
      step: (work) => this.step(work),
      isStopped: () => this.isStopped,
      wakeTicks: () => this.nodeTicks.wake(),
    });
  }

  private newMemberRequests(context: NodeContext): MemberRequests {
    const { electorate: members, replicatedLog: log, joined, gate } = this;
    const leader = leaderOfMembers({
      members,
      log,
      joined,
      election: this.election,
      handover: this.handover,
      timing: this.timing,
      self: this.publicKey,
      clock: context.clock,
      level: this.clusterLevel,
      reports: this.memberReports,
      saved: this.savedRegisters,
      links: this,
    });
    const changes = new MemberChanges(members, this.savedRegisters, leader);
    return new MemberRequests({ ...context, log, gate, members, joined, changes, reads: this.nodeReads });
  }

  protected override founders(): JoinedMembers['founders'] {
    return this.joined.founders;
  }

  /** Called when this node has adopted a new register of members. */
  protected override membersChanged(): void {
    this.joined.follow();
    this.clocks.keep(this.electorate.peers);
    this.replicatedLog.membersChanged();
    this.clusterLevel.membersChanged();
  }

  private listen(): void {
    this.on('data', this.receive);
    this.on('link', (publicKey, connected) => this.step(() => this.linkChanged(publicKey, connected)));
  }

  /** Every packet of a peer comes in here, as 'data': both `ElectionPacket` and `LogMessage`. */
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
    if (this.leader !== this.knownLeader) this.view.leaderChanged();
    this.knownLeader = this.leader;
    this.knownTerm = this.term;
    this.leaderAnswers.clear();
    this.intake.clear();
    if (this.gate.isOpen) this.leaderCalls.leaderChanged();
    this.pushesGoTo(this.leader, this.term);
  }

  /** Sends pushes again to a new leader. A leader that was only unreachable for a while still has them. */
  private pushesGoTo(leader: string | null, term: number): void {
    if (leader === null || (leader === this.pushedTo.leader && term === this.pushedTo.term)) return;
    this.pushedTo = { leader, term };
    this.leaderChanges++;
    this.logApi.leaderChanged();
  }

  /** Called when an asynchronous append to the store has reached the disk, or has failed. */
  private saved(failure: StartError | null): void {
    if (failure !== null) throw failure;
    this.replicatedLog.saved();
  }

  /** This node's commitIndex rose. This is the `onCommit` of Leader and Follower. */
  private committed(): void {
    this.groupCommit.committed(this.logApi.waitingCount);
    this.leaderAnswers.committed();
    this.logApi.findCommitted();
    this.reads.committed();
    this.answered.committed();
  }

  protected override afterStep(): void {
    this.handover.step();
    this.pairLoading.step();
    this.flusher.afterStep();
    this.emitCommit();
  }

  /**
   * Emits 'commit'. Called after a packet, tick or callback has been handled, so that a listener finds
   * nothing half done.
   */
  private emitCommit(): void {
    const { committedLogNumber } = this.replicatedLog.localLog;
    if (committedLogNumber === this.emittedLogNumber) return;
    this.emittedLogNumber = committedLogNumber;
    this.nodeReads.subscriptions.committedTo(committedLogNumber);
    leaveUncaught(() => this.emit('commit', committedLogNumber));
  }

  private linkChanged(publicKey: string, connected: boolean): void {
    this.view.linkChanged(publicKey, connected);
    this.leaderCalls.linkChanged(publicKey);
    if (connected) {
      this.joined.reached(publicKey);
      // Messages that were sent on the earlier link, or while there was none, may be lost.
      if (publicKey === this.leader) this.logApi.leaderChanged();
      return;
    }
    this.replicatedLog.leading?.lost(publicKey);
    if (publicKey === this.leader) this.election.leaderGone();
  }
}
