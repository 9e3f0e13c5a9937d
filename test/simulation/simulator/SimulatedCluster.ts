import type { Retain } from '../../../src/api';
import { StartError } from '../../../src/shared/errors';
import { RETRY_MS_MAX } from '../../../src/limits/connections';
import { MEMBERS_MAX } from '../../../src/limits/config';
import type { LogLimits } from '../../../src/mokka/context';
import { keyPairFromSecret, type NodeKeys } from '../../../src/config/members/keyPair';
import nacl from 'tweetnacl';
import { FEATURES } from '../../../src/mokka/members/ClusterLevel';
import { PROTOCOL_VERSION } from '../../../src/transport/hello';
import { Releases } from './Releases';
import { Transitions } from './Transitions';
import { EventQueue } from './world/EventQueue';
import type { Host } from './world/hostGlobals';
import { newMachine, type Machine } from './Machine';
import { fileOf, firstFile, lists, type ClusterFile } from './members/ClusterFile';
import { keyOf } from '../../../src/config/members/Member';
import { Electorates } from './members/Electorates';
import { Operators } from './members/Operators';
import { Random } from '../../support/Random';
import { SafetyChecks } from './checks/SafetyChecks';
import type { StoreLimits } from '../../../src/storage/StoreLimits';
import { SimulatedStore } from './SimulatedStore';
import { SimulatedMokka } from './SimulatedMokka';
import {
  QUIET_NETWORK,
  SimulatedNetwork,
  type NetworkSettings,
  type NetworkSurroundings,
  type Way,
} from './SimulatedNetwork';
import { SimulatedProcess, type ProcessSurroundings, type Send } from './SimulatedProcess';
import { plantIn, type Plant } from './Plant';
import type { Trace } from './checks/Trace';
import { describePacket } from './checks/describePacket';

export interface ClusterSettings {
  readonly seed: number;
  /** The members that found the cluster. */
  readonly size: number;
  /** Machines on which there is no member at first. */
  readonly spares: number;
  /** ms */
  readonly heartbeat: number;
  /** ms */
  readonly electionTimeout: number;
  readonly network: NetworkSettings;
  /** Limits of the nodes that are smaller than those of users. */
  readonly limits: Partial<LogLimits>;
  /** The sizes of the nodes' stores, which are those of users; null: stores in memory. */
  readonly store: StoreLimits | null;
  /** The logs that a cluster retains (`settings.retain`); null: all. */
  readonly retain: Retain | null;
  /** Whether nodes change their release at restarts. */
  readonly rolls: boolean;
  /** Whether users have pairs. */
  readonly pairs: boolean;
  /** Whether nodes protect consumers. Each trim then needs a read, which would change all schedules. */
  readonly consumers?: true;
  /** The only member whose clock ever jumps; null: any may. */
  readonly wrongClock: number | null;
  /** The room for a node's logs on its disk, bytes: see SimulatedDisk. */
  readonly logBytesMax: number;
  readonly plant: Plant | null;
}

export const QUIET_CLUSTER: Omit<ClusterSettings, 'seed' | 'size'> = {
  spares: 0,
  heartbeat: 50,
  electionTimeout: 200,
  network: QUIET_NETWORK,
  limits: {},
  store: null,
  retain: null,
  rolls: false,
  pairs: false,
  wrongClock: null,
  logBytesMax: Infinity,
  plant: null,
};

/** The error of a schedule: what must never be, was. */
export class ViolationError extends Error {
  override readonly name = 'ViolationError';
}

/**
 * The simulated world: machines, the network between them, one queue of events, and the checks after each.
 */
export class SimulatedCluster implements ProcessSurroundings, NetworkSurroundings {
  now = 0;
  /** The process whose code runs now. */
  current: Host | null = null;
  readonly network: SimulatedNetwork;
  readonly checks: SafetyChecks;
  readonly releases: Releases;
  readonly machines: readonly Machine[];
  readonly electorates: Electorates;
  readonly transitions: Transitions;
  readonly operators = new Operators(this);
  readonly random: Random;
  /** Set when a voter loses its disk while the cluster forms, see {@link isEmptyWithout}. */
  lostWhileForming = false;
  /** Set when the faults are over: what is left of them does not happen. */
  heals = false;
  /** Called after each event of a process. */
  onStep: (process: SimulatedProcess) => void = () => undefined;
  private readonly firstFile: ClusterFile;
  private readonly queue = new EventQueue();
  private violation: string | null = null;
  private lives = 0;
  /** The last log that a process knew as committed when it ended. */
  private lastLogOfEnded = 0;
  eventsHandled = 0;

  constructor(
    readonly settings: ClusterSettings,
    readonly trace: Trace,
  ) {
    const { seed, size, spares } = settings;
    this.random = new Random(seed, 'faults at run time');
    this.machines = memberKeys
      .slice(0, size + spares)
      .map((keys, node) =>
        newMachine(keys, this, this.newStore(node), new Random(seed, `syncs of node ${node}`)),
      );
    this.firstFile = firstFile(Array.from({ length: size }, (_, node) => this.addressOf(node)));
    for (const machine of this.machines.slice(0, size)) machine.file = this.firstFile;
    for (const { disk } of this.machines) disk.logBytesMax = settings.logBytesMax;
    this.electorates = new Electorates(this);
    this.transitions = new Transitions(this.electorates);
    this.checks = new SafetyChecks(this);
    this.releases = new Releases(this, new Random(seed, 'releases'));
    this.network = new SimulatedNetwork(size + spares, settings.network, this, new Random(seed, 'network'));
  }

  /** How many machines there are. */
  get size(): number {
    return this.machines.length;
  }

  get founders(): number {
    return this.settings.size;
  }

  /** The members by the newest register on a disk, whether they vote or not. */
  get members(): readonly number[] {
    const { register, voters } = this.electorates.newest;
    return register?.members.map((member) => this.nodeOf(keyOf(member)) ?? -1) ?? voters;
  }

  /** The voters by the newest register on a disk. */
  get voters(): readonly number[] {
    return this.electorates.newest.voters;
  }

  /** How many of them are a majority. */
  get quorum(): number {
    return this.electorates.newest.quorum;
  }

  get retain(): Retain | null {
    return this.settings.retain;
  }

  get nodes(): number[] {
    return [...this.machines.keys()];
  }

  machine(node: number): Machine {
    const machine = this.machines[node];
    if (machine === undefined) throw new Error(`there is no node ${node}`);
    return machine;
  }

  processAt(node: number): SimulatedProcess | null {
    return this.machines[node]?.process ?? null;
  }

  nodeOf(publicKey: string | null): number | null {
    const node = this.machines.findIndex(({ keys }) => keys.publicKey === publicKey);
    return node < 0 ? null : node;
  }

  /** Nodes whose process leads, as they believe. */
  get leaders(): number[] {
    return this.nodes.filter((node) => this.processAt(node)?.mokka.leads === true);
  }

  /** The leader of the highest term, or null. */
  get leader(): number | null {
    const term = (node: number): number => this.processAt(node)?.mokka.term ?? 0;
    return this.leaders.sort((a, b) => term(b) - term(a))[0] ?? null;
  }

  /** The last log that any process has known as committed, also in an event that is not checked yet. */
  get lastCommittedLog(): number {
    return Math.max(
      this.lastLogOfEnded,
      ...this.machines.map(({ process }) => process?.mokka.committedIndex ?? 0),
    );
  }

  // Time.

  at(time: number, run: () => void): void {
    this.queue.put(Math.max(time, this.now), run);
  }

  /**
   * Lets events happen until a time, or until a condition holds after one; returns whether it did.
   *
   * @throws ViolationError when a check fails.
   */
  runUntil(time: number, holds: () => boolean = () => false): boolean {
    while (this.queue.nextAt <= time) {
      const event = this.queue.take();
      if (event === undefined) break;
      this.now = event.at;
      this.eventsHandled++;
      event.run();
      if (this.violation !== null) throw new ViolationError(this.violation);
      if (holds()) return true;
    }
    this.now = Math.max(this.now, Math.min(time, Number.MAX_SAFE_INTEGER));
    return false;
  }

  violated(message: string): void {
    this.violation ??= message;
    this.trace.add(this.now, 'violation', 0, 0, () => `VIOLATION ${message}`);
  }

  // Processes.

  start(node: number): void {
    const machine = this.machine(node);
    if (machine.process !== null || machine.file === null) return;
    const life = ++this.lives;
    const randomness = new Random(this.settings.seed, `node ${node} life ${life}`);
    const process = new SimulatedProcess(
      node,
      life,
      machine.disk,
      this,
      randomness,
      () => machine.wallOffset,
      this.releases.atStart(),
    );
    machine.process = process;
    this.trace.add(this.now, 'start', node, life, () => `node ${node} starts`);
    process.handle(() => {
      process.mokka = this.build(machine, process);
      plantIn(process.mokka, (mokka) => this.settings.plant?.onStart?.(mokka, machine.disk));
      process.mokka.connect();
    });
    this.network.reviewAll(node);
    if (this.settings.spares > 0) this.callAsStranger(process);
  }

  /** A process calls the members that do not know it, again and again, as a Link does. */
  private callAsStranger(caller: SimulatedProcess): void {
    this.at(this.now + RETRY_MS_MAX * 1000, () => {
      const { node, alive, isPaused, disk } = caller;
      if (!alive) return;
      this.callAsStranger(caller);
      if (isPaused || disk.identity === null) return;
      for (const other of this.nodes) {
        if (!this.knows(node, other) || this.knows(other, node) || this.network.isCut(node, other)) continue;
        const called = this.processAt(other);
        called?.handle(() => called.mokka['election'].strangers.called(false));
      }
    });
  }

  crash(node: number): void {
    const { process } = this.machine(node);
    if (process === null) return;
    this.trace.add(this.now, 'crash', node, 0, () => `node ${node} is killed`);
    process.kill(this.random);
    this.gone(process);
  }

  /** Asks a node to stop; calls back when it has. */
  stop(node: number, stopped: () => void): void {
    const process = this.processAt(node);
    if (process === null || process.isStopping) return;
    this.trace.add(this.now, 'stop', node, 0, () => `node ${node} is told to stop`);
    process.isStopping = true;
    process.handle(() => {
      const ended = (): void =>
        process.answer(() => {
          if (this.processAt(node) !== process) return;
          this.crash(node);
          stopped();
        });
      process.mokka.disconnect().then(ended, (thrown: unknown) => {
        if (!(thrown instanceof StartError)) this.violated(`node ${node} stopped: ${String(thrown)}`);
        // A last write that failed: the process ends as well.
        ended();
      });
    });
  }

  /** The disk of a node that does not run is replaced by an empty one. */
  wipe(node: number): void {
    const machine = this.machine(node);
    if (machine.process !== null) this.crash(node);
    this.trace.add(this.now, 'wipe', node, 0, () => `node ${node} loses its disk`);
    machine.lostDisks.push(machine.disk.wipe());
    machine.lastMembership = 'none';
    // A node of a cluster.json listens before it forms a cluster. At a first start that would only delay the
    // schedule.
    if (this.settings.spares > 0) machine.disk.clusterFile = { members: [] };
    this.settings.plant?.onWipe?.(machine.disk);
    this.checks.diskLost(node);
  }

  /** `tcp://host:port/publicKey` */
  addressOf(node: number): string {
    return `${placeOf(node)}/${this.machine(node).keys.publicKey}`;
  }

  /**
   * Gives a machine the cluster.json that the node with the newest register writes, if it is listed there.
   */
  updateFile(node: number): void {
    const file = fileOf(this.firstFile, this.electorates.newest.register);
    if (lists(file, this.addressOf(node))) this.machine(node).file = file;
  }

  /**
   * Whether the founders could form a second cluster if this one lost its disk: none of them would have data,
   * and all may run with their first cluster.json. Only the call of a later member prevents that, and random
   * faults may cut it off (docs/recovery.md).
   */
  wouldFoundAgain(victim: number): boolean {
    const { newest, founders } = this.electorates;
    const isAsAtFirst = (node: number): boolean => {
      const { file, process, disk } = this.machine(node);
      if (node === victim) return file === this.firstFile;
      return disk.kept.membership === 'none' && (file === this.firstFile || process !== null);
    };
    return newest.register !== null && founders.voters.includes(victim) && founders.voters.every(isAsAtFirst);
  }

  /**
   * Whether a node knows none of the others that still are members: by its register, or else by the file that
   * it runs with.
   */
  knowsNoneOf(node: number, others: readonly number[]): boolean {
    const { register } = this.electorates.by(this.machine(node).disk.kept.memberRegister);
    const keys = register?.members.map(keyOf) ?? this.processAt(node)?.mokka.nodes.keys();
    const known = keys && [...keys].map((key) => this.nodeOf(key) ?? -1);
    const present = others.filter((other) => other !== node && this.members.includes(other));
    return present.length > 0 && known?.some((other) => present.includes(other)) === false;
  }

  /**
   * Whether without a node enough voters are left for a majority: then the cluster bears that it loses its
   * disk.
   */
  hasQuorumWithout(victim: number): boolean {
    const { electorates } = this;
    const { newest, active, overtaken } = electorates;
    // The newest register may be on this disk alone.
    const left = electorates.newestOn(this.nodes.filter((node) => node !== victim));
    return [newest, left, ...electorates.nextWith(victim), ...active, ...overtaken].every((electorate) =>
      electorates.canElect(electorate, victim),
    );
  }

  /**
   * Whether no disk holds an entry, and with a member fewer than a majority have lost theirs as voters and
   * are none again yet. The cluster then forms again; or it refuses to go on, when an entry on its way
   * reaches one of its voters.
   */
  isEmptyWithout(victim: number): boolean {
    const isLost = (node: number): boolean => {
      const { disk, lostDisks } = this.machine(node);
      return disk.membership !== 'voter' && lostDisks.some(({ membership }) => membership === 'voter');
    };
    const lost = this.nodes.filter((node) => node === victim || isLost(node)).length;
    return lost <= this.voters.length - this.quorum && !this.holdsEntries;
  }

  /** Whether the cluster may refuse to go on now, since a disk was lost while it formed. */
  get mayRefuse(): boolean {
    return this.lostWhileForming && this.holdsEntries && this.votersWithPlace < this.quorum;
  }

  private get holdsEntries(): boolean {
    return this.machines.some(({ disk }) => disk.last !== null);
  }

  private get votersWithPlace(): number {
    return this.voters.filter((node) => this.machine(node).disk.membership === 'voter').length;
  }

  understandEachOther(one: number, other: number): boolean {
    if (!this.knows(one, other) || !this.knows(other, one)) return false;
    const processes = [this.processAt(one), this.processAt(other)];
    const versions = processes.map((process) => process?.version ?? PROTOCOL_VERSION);
    const levels = processes.map((process) => process?.disk.level ?? 0);
    const needed = FEATURES.findLast(({ level }) => level <= Math.max(...levels))?.protocolVersion ?? 0;
    return Math.min(...versions) >= needed;
  }

  /** Whether a node that runs has another among its peers. */
  private knows(one: number, other: number): boolean {
    return this.processAt(one)?.mokka.nodes.has(this.machine(other).keys.publicKey) !== false;
  }

  /** From now on the process of a node dies as soon as it has voted, and is back after so many µs. */
  dieAfterVotes(node: number, down: number): void {
    this.machine(node).afterVote = () => {
      this.crash(node);
      this.at(this.now + down, () => this.start(node));
    };
  }

  pause(node: number): void {
    const process = this.processAt(node);
    if (process === null || process.isPaused) return;
    this.trace.add(this.now, 'pause', node, 0, () => `node ${node} is frozen`);
    process.pause();
    this.network.noticeFrozen(node);
  }

  resume(node: number): void {
    const process = this.processAt(node);
    if (process?.isPaused !== true) return;
    this.trace.add(this.now, 'resume', node, 0, () => `node ${node} goes on`);
    process.resume();
    this.network.reviewAll(node);
  }

  // ProcessSurroundings.

  enter(process: Host | null): void {
    this.current = process;
  }

  send(process: SimulatedProcess, { address, packet, version, at, asker }: Send): void {
    const to = this.nodeAt(address);
    const isVote = this.checks.sent(process, packet, to);
    // The peer may have restarted with another release during a long event. A real packet went to its earlier
    // process.
    if ((this.versionBetween(process, to) ?? version) === version)
      this.network.send(process, to, packet, at, asker?.node === to ? asker : null);
    const { afterVote } = this.machine(process.node);
    if (isVote && afterVote !== null) this.soon(process, afterVote);
  }

  private nodeAt(address: string): number {
    return this.machines.findIndex((_, node) => placeOf(node) === address);
  }

  /** The protocol version of a link; null while the peer does not run. */
  private versionBetween(process: SimulatedProcess, node: number): number | null {
    const peer = node < 0 ? null : this.processAt(node);
    return peer === null ? null : Math.min(process.version, peer.version);
  }

  stepped(process: SimulatedProcess): void {
    process.disk.inspect(() => this.checks.check(process));
    this.transitions.stepped(process);
    if (this.settings.plant?.keepsUnsynced?.(process.disk) !== true) process.disk.sync();
    this.checks.erasures.check(process);
    const machine = this.machine(process.node);
    const { membership } = machine.disk;
    if (machine.lastMembership !== membership) {
      machine.lastMembership = membership;
      this.soon(process, () => machine.onMembership?.(membership));
    }
    this.onStep(process);
  }

  /**
   * Does something to a process after what it does now, unless it has ended by then or the faults are over.
   */
  private soon(process: SimulatedProcess, run: () => void): void {
    this.at(this.now, () => {
      if (!this.heals && this.processAt(process.node) === process) run();
    });
  }

  ended(process: SimulatedProcess, error: Error): void {
    this.trace.add(this.now, 'ended', process.node, 0, () => `node ${process.node} ends: ${error.message}`);
    process.disk.crashInLastWrite((entries) => this.random.below(entries + 1));
    this.gone(process);
  }

  // NetworkSurroundings.

  deliver(from: SimulatedProcess, to: SimulatedProcess, packet: Buffer, way: Way): void {
    const sender = this.machine(from.node).keys.publicKey;
    const take = (): void => {
      this.trace.add(
        this.now,
        'deliver',
        to.node,
        from.node,
        () => `${from.node} -> ${to.node}: ${describePacket(packet)}`,
      );
      this.trace.addBytes(packet);
      const version = Math.min(from.version, to.version);
      to.mokka.take(this.settings.plant?.onPacket?.(packet) ?? packet, sender, version);
    };
    if (way === 'request') to.handleRequest(from, take);
    else to.handle(take);
  }

  linkChanged(of: SimulatedProcess, peer: number, connected: boolean): void {
    const { publicKey } = this.machine(peer).keys;
    of.handle(() => {
      this.trace.add(
        this.now,
        'link',
        of.node,
        peer,
        () => `node ${of.node} ${connected ? 'is linked to' : 'lost'} node ${peer}`,
      );
      of.mokka.emit('link', publicKey, connected);
    });
  }

  /** A bug of consensus is planted over stores in memory, which it may change. */
  private newStore(node: number): SimulatedStore | null {
    const { seed, store, plant } = this.settings;
    if (store === null || (plant !== null && plant.onStore === undefined)) return null;
    return new SimulatedStore(
      store,
      new Random(seed, `store of node ${node}`),
      (opened, files) => plantIn(opened, () => plant?.onStore?.(opened, files)),
      (message) => this.violated(`node ${node}: ${message}`),
    );
  }

  private gone(process: SimulatedProcess): void {
    if (this.settings.pairs) this.lastLogOfEnded = this.lastCommittedLog;
    this.machine(process.node).process = null;
    this.network.ended(process.node);
    this.checks.died(process);
  }

  private build(machine: Machine, process: SimulatedProcess): SimulatedMokka {
    const { heartbeat, electionTimeout, limits, retain, plant } = this.settings;
    const { node } = process;
    const silent = (): void => undefined;
    const { members, changed } = machine.file ?? this.firstFile;
    const mokka = new SimulatedMokka(
      {
        address: this.addressOf(node),
        privateKey: machine.keys.votingKey,
        heartbeat,
        electionTimeout,
        members,
        changed,
        retain,
        store: plant?.store?.(machine.disk, machine.keys.publicKey) ?? machine.disk,
        logger: {
          error: (...fields) => this.violated(`node ${node} logged an error: ${JSON.stringify(fields)}`),
          warn: silent,
          info: silent,
          debug: silent,
          trace: silent,
        },
      },
      {
        send: (address, packet) =>
          process.send(
            address,
            packet,
            this.versionBetween(process, this.nodeAt(address)) ?? PROTOCOL_VERSION,
          ),
        isLinked: (publicKey) => this.network.isLinked(node, this.nodeOf(publicKey) ?? node),
        versionTo: (publicKey) => this.versionBetween(process, this.nodeOf(publicKey) ?? node),
        levelRaised: () => this.at(this.now, () => this.network.reviewAll(node)),
      },
      limits,
    );
    if (this.settings.consumers) mokka.protectConsumers();
    mokka.on('fatal', (error: Error) => process.fail(error));
    mokka.on('error', (error: Error) => this.violated(`node ${node} blames a peer: ${error.message}`));
    for (const member of members) mokka.nodeApi.join(member);
    for (const event of ['join', 'leave'] as const)
      mokka.on(event, () => this.at(this.now, () => this.network.reviewAll(node)));
    this.releases.restrict(mokka, process.version);
    return mokka;
  }
}

/** `tcp://host:port` */
function placeOf(node: number): string {
  return `tcp://10.0.0.${node}:2000`;
}

/** Machines beyond those of the founders, at most. */
export const SPARES_MAX = 3;

/** The keys of all machines; a smaller cluster has the first of them. */
export const memberKeys: readonly NodeKeys[] = Array.from({ length: MEMBERS_MAX + SPARES_MAX }, (_, node) => {
  const { secretKey } = nacl.sign.keyPair.fromSeed(Buffer.alloc(32, node + 1));
  return keyPairFromSecret(Buffer.from(secretKey).toString('hex'));
});
