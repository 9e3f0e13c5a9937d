import { CLOCK_APART_MS, CLOCK_JUMP_REST_MS } from '../../../src/limits/trims';
import { MEMBERS_MAX } from '../../../src/limits/config';
import { LOG_LIMITS } from '../../../src/mokka/context';
import { Clients } from './clients/Clients';
import { History } from '../../support/history/History';
import { inSimulatedWorld } from './world/inSimulatedWorld';
import { inMacrotask } from './world/microtasks';
import type { ClientStep } from './clients/clientSteps';
import { ListClients } from './clients/ListClients';
import { Holders } from './expiry/Holders';
import { PairClients } from './pairs/PairClients';
import { playRestored } from './pairs/playRestored';
import { demand, settlePairs, type Reach } from './pairs/settlePairs';
import { LATE_REPORT_DELAYS, SHORT_REPORT_DELAYS, WALL_START } from './Machine';
import { DISTANT_PACE, errorsOf, planOf, type SchedulePlan } from './plan';
import type { Plant } from './Plant';
import { Random } from '../../support/Random';
import { hashOf } from './checks/SafetyChecks';
import { RETENTION_PACE } from './SimulatedMokka';
import { SimulatedCluster, ViolationError } from './SimulatedCluster';
import { Bank } from './transactions/Bank';
import { hasTransactions } from './transactions/bankPlan';
import { Trace } from './checks/Trace';
import { Erasers } from './erasure/Erasers';
import { hasErasures } from './erasure/erasurePlan';

export interface ScheduleOptions {
  readonly seed: number;
  /** Members; null: the seed chooses. */
  readonly size: number | null;
  readonly plant: Plant | null;
  /** Which of the plan's faults and client steps happen, by number; null: all. */
  readonly only: ReadonlySet<number> | null;
  /** Whether events are kept in words. */
  readonly words: boolean;
}

export interface ScheduleResult {
  readonly plan: SchedulePlan;
  /** What must not have been; null: the schedule passed. */
  readonly failure: string | null;
  readonly trace: string;
  readonly words: readonly string[];
  /** Simulated, µs. */
  readonly time: number;
  readonly events: number;
  readonly committed: number;
}

const MS = 1000;
const DAY = 86_400_000 * MS;

/**
 * Within this simulated time a healed cluster must do its work, µs: links come back, a leader is elected,
 * logs are equal.
 */
const HEALED_WITHIN = 20_000 * MS;

/** The same for what it retains, ms: after a jump of its time a cluster rests for CLOCK_JUMP_REST_MS. */
const RETAINS_WITHIN = (2 * CLOCK_JUMP_REST_MS) / RETENTION_PACE;

/** The same for an erasure, ms. It rewrites one small file after the other, and each may wait seconds for a sync. */
const ERASED_WITHIN_MS = 120_000;

/** Pushes after which a log has files that its cluster does not retain. */
const MORE_PUSHES = 40;

/** Late pushes add fewer logs than this after the healing. */
const FAR_AHEAD = 1000;

/** How often somebody asks for a feature that an earlier release does not know. */
const FEATURE_USES = 3;

/**
 * Runs one schedule: faults, then a quorum is healed and must work, then all are. Throws only for faults of
 * its own.
 */
export function runSchedule(options: ScheduleOptions): Promise<ScheduleResult> {
  return inMacrotask(() => new Schedule(options).run());
}

export class Schedule {
  private readonly plan: SchedulePlan;
  private readonly trace: Trace;
  private readonly cluster: SimulatedCluster;
  private readonly clients: Clients;
  private readonly lists: ListClients;
  private readonly pairs: PairClients;
  private readonly bank: Bank;
  private readonly holders: Holders;
  private readonly random: Random;

  constructor(private readonly options: ScheduleOptions) {
    this.plan = planOf(options.seed, options.size);
    this.trace = new Trace(options.words);
    this.cluster = new SimulatedCluster(
      { ...this.plan.settings, limits: this.plan.limits, plant: options.plant },
      this.trace,
    );
    const { duplicatesPerMille } = this.plan.settings.network;
    const history = new History(errorsOf(this.plan), duplicatesPerMille > 0);
    this.clients = new Clients(this.cluster, history);
    this.lists = new ListClients(this.cluster, history);
    this.pairs = new PairClients(this.cluster, history);
    this.bank = new Bank(this.cluster, history, errorsOf(this.plan));
    this.holders = new Holders(this.cluster, this.clients);
    this.random = new Random(options.seed, 'healing');
  }

  run(): ScheduleResult {
    const { plan, cluster, trace } = this;
    let failure: string | null = null;
    try {
      inSimulatedWorld(cluster, plan, () => this.play());
      const { backups } = this.pairs;
      if (backups.length > 0) playRestored(cluster, this.random.pick(backups));
    } catch (thrown) {
      if (!(thrown instanceof ViolationError)) throw thrown;
      failure = thrown.message;
    }
    return {
      plan,
      failure,
      trace: trace.hash,
      words: trace.words,
      time: cluster.now,
      events: cluster.eventsHandled,
      committed: cluster.checks.committed.length,
    };
  }

  private play(): void {
    this.prepare();
    if (this.plan.kind === 'isolation') this.isolateOne();
    this.cluster.runUntil(this.plan.faultsEndAt);
    this.endFaults();
    if (this.plan.kind !== 'wipedMajority') {
      this.healQuorum();
      this.healAll();
    } else this.cluster.runUntil(this.cluster.now + 3000 * MS);
    const { committedLogs, committedTrims } = this.cluster.checks;
    const fault = this.clients.history.fault(committedLogs, committedTrims) ?? this.bank.fault();
    if (fault !== null) this.fail(fault);
  }

  private endFaults(): void {
    const { cluster } = this;
    cluster.heals = true;
    if (this.plan.changes || this.plan.settings.pairs) cluster.releases.upgrade();
    for (const node of cluster.nodes) {
      const machine = cluster.machine(node);
      machine.diskDelay = 0;
      machine.diskDelayMin = 0;
      machine.diskHangsUntil = 0;
      machine.failsNextWrite = false;
      machine.disk.room = 'some';
      machine.disk.leaveFree(Infinity);
      machine.disk.durable?.heal();
      machine.afterVote = null;
      machine.onMembership = null;
      machine.process?.dieInNextEffect(false);
      // Whoever waits for a disk that hangs, or stops, is replaced.
      if (machine.process?.isHanging === true || machine.process?.isStopping === true) cluster.crash(node);
      // A failed sync would end it after the healing.
      else if (machine.disk.durable?.hasFailed === true) cluster.crash(node);
      // People copy the present cluster.json to a member that waits for others.
      else if (this.plan.changes && machine.disk.membership === 'none') cluster.crash(node);
      // People upgrade the members that the cluster refuses.
      else if (machine.process !== null && cluster.releases.isOutdated(machine.process)) cluster.crash(node);
    }
  }

  private prepare(): void {
    const { plan, cluster, options } = this;
    plan.wallOffsets.forEach((offset, node) => (cluster.machine(node).wallOffset += offset));
    const isShort = plan.kind === 'isolation' && plan.settings.store !== null;
    for (const machine of cluster.machines)
      machine.reportDelays = isShort ? SHORT_REPORT_DELAYS : LATE_REPORT_DELAYS;
    plan.starts.forEach((at, node) => cluster.at(at, () => cluster.start(node)));
    if (plan.settings.rolls) {
      const random = new Random(options.seed, 'uses');
      for (let use = 0; use < FEATURE_USES; use++)
        cluster.at(random.below(plan.faultsEndAt), () => cluster.releases.useFeature());
    }
    const happens = (number: number): boolean => options.only?.has(number) ?? true;
    plan.faults.forEach((fault, number) => {
      if (happens(number))
        cluster.at(fault.at, () => {
          this.trace.add(cluster.now, 'fault', number, 0, () => `fault ${number}: ${fault.name}`);
          fault.strike(cluster);
        });
    });
    plan.clientSteps.forEach((step, number) => {
      if (happens(plan.faults.length + number)) cluster.at(step.at, () => this.step(step));
    });
  }

  private step(step: ClientStep): void {
    if (step.kind === 'push') {
      this.clients.push(step.plan);
      return;
    }
    if (step.kind === 'sequence') {
      this.clients.pushInOrder(step.plan);
      return;
    }
    if (step.kind === 'reader') {
      this.clients.addReader(step.node);
      return;
    }
    if (step.kind === 'repeat') {
      this.clients.repeat(step.node, step.draw);
      return;
    }
    if (step.kind === 'bank') this.bank.step(step.step);
    else if (step.kind === 'holder') this.holders.hold(step.plan);
    else if (step.kind === 'erase') new Erasers(this.cluster).erase(step.node, step.keys);
    else if (step.kind === 'pair') this.pairs.get(step.node, step.key);
    else if (step.kind === 'pairs') this.pairs.page(step.node, step.options);
    else if (step.kind === 'backup') this.pairs.backup(step.node);
    else this.stepByIndex(step);
  }

  private stepByIndex(step: ClientStep & { readonly kind: 'trim' | 'list' | 'get' }): void {
    const known = this.clients.history.highestIndex();
    if (step.kind === 'trim') {
      if (known > 0) this.clients.trim(step.node, 1 + (step.draw % known));
      return;
    }
    if (step.kind === 'list') {
      this.list(step, known);
      return;
    }
    const index = { last: known, next: known + 1, any: 1 + (step.draw % (known + 2)) }[step.which];
    if (index > 0) this.clients.get(step.node, index);
  }

  private list(
    { what, node, key, limit, draw }: ClientStep & { readonly kind: 'list' },
    known: number,
  ): void {
    // A read by prefix leaves out erased logs, which the history would miss.
    const asPrefix = draw % 8 === 0 && !hasErasures(this.options.seed);
    if (what === 'latest') this.lists.latest(node, key);
    else if (what === 'page') this.lists.page(node, 1 + (draw % (known + 2)), limit);
    else if (draw % 4 === 0) this.lists.first(node, key, limit, 1 + (draw % (known + 2)), asPrefix);
    else this.lists.last(node, key, limit, draw % 2 === 0 || known === 0 ? null : 1 + (draw % known));
  }

  /**
   * A follower without any link must not disturb the others when it comes back (Raft dissertation, 4.2.3 and
   * 9.6).
   */
  private isolateOne(): void {
    const { cluster } = this;
    if (cluster.size < 3) return;
    this.reach('a leader', () => cluster.leader !== null, 5000);
    cluster.runUntil(cluster.now + 1000 * MS);
    const { leader } = cluster;
    const term = cluster.processAt(leader ?? 0)?.mokka.term;
    const victim = cluster.nodes[(leader ?? 0) === 0 ? 1 : 0] ?? 0;
    for (const other of cluster.nodes)
      if (other !== victim) {
        cluster.network.cut(victim, other);
        cluster.network.cut(other, victim);
      }
    cluster.runUntil(cluster.now + this.random.between(500, 4000) * MS);
    cluster.network.healAll();
    cluster.runUntil(cluster.now + 3500 * MS);
    if (cluster.leader !== leader || cluster.processAt(leader ?? 0)?.mokka.term !== term)
      this.fail(
        `node ${victim} was cut off from a healthy cluster and came back: leader ${leader ?? 'none'} of term ${term ?? 0} was deposed by it`,
      );
  }

  private healQuorum(): void {
    const { cluster, random } = this;
    // A machine without a file was taken away for good.
    const isVoter = (node: number): boolean =>
      cluster.machine(node).disk.membership === 'voter' && cluster.machine(node).file !== null;
    const voters = random.shuffle(cluster.nodes.filter(isVoter));
    const others = random.shuffle(cluster.nodes.filter((node) => !isVoter(node)));
    const quorum =
      voters.findIndex((_, last) => cluster.electorates.areEnough(voters.slice(0, last + 1))) + 1;
    // A cluster that has not formed needs all its members.
    if (quorum === 0) return;
    const core = [...voters.slice(0, quorum), ...others.slice(0, random.below(others.length + 1))];
    this.trace.add(
      cluster.now,
      'heal',
      0,
      core.length,
      () => `heal nodes ${core.join(' ')}, cut off the others`,
    );
    this.mend(core);
    for (const one of core)
      for (const other of cluster.nodes)
        if (!core.includes(other)) {
          cluster.network.cut(one, other);
          cluster.network.cut(other, one);
        }
    this.reach(`one leader among the nodes ${core.join(' ')}`, () => this.oneLeader(core));
    this.demandReads(core);
  }

  /** Every acknowledged push must be readable on the leader. */
  private demandReads(core: readonly number[]): void {
    const { cluster, clients } = this;
    const { history } = clients;
    const due = new Set(history.acknowledged.map(({ index }) => index ?? 0));
    const ask = (): void => {
      const leader = this.leaderOf(core);
      if (leader !== null)
        for (const index of due) clients.get(leader, index, (entry) => entry !== null && due.delete(index));
      if (due.size > 0) cluster.at(cluster.now + 1000 * MS, ask);
    };
    cluster.at(cluster.now, ask);
    this.reach('every acknowledged push on the leader', () => due.size === 0);
  }

  private healAll(): void {
    const { cluster, plan } = this;
    this.trace.add(cluster.now, 'heal', 0, cluster.size, () => 'heal all');
    this.mend(cluster.nodes);
    const agrees = (): boolean => this.oneLeader(cluster.members) && this.equalLogs();
    const works = (): boolean => agrees() && cluster.processAt(cluster.leader ?? 0)?.mokka.hasRoom === true;
    if (plan.changes) this.startMembers();
    if (plan.settings.logBytesMax < Infinity) this.trimAll(works);
    this.reach('one leader, equal logs and room', () => works() || cluster.mayRefuse);
    if (!works()) {
      cluster.runUntil(cluster.now + 3000 * MS);
      return;
    }
    // Late pushes may fill the disks again. The next push makes room.
    if (plan.changes) this.changeMembers(agrees);
    const { members } = cluster;
    const index = this.demandPush(this.random.pick(members));
    const reader = this.random.pick(members);
    let read = false;
    this.clients.get(reader, index, (entry) => (read = entry !== null));
    this.reach(`a get on node ${reader}`, () => read);
    let isMissed = false;
    this.clients.get(reader, index + FAR_AHEAD, (entry) => (isMissed = entry === null));
    this.reach(`a confirmed miss on node ${reader}`, () => isMissed);
    this.retain();
    if (hasErasures(plan.settings.seed)) this.demandErasure();
    if (plan.settings.pairs)
      settlePairs(
        cluster,
        this.clients,
        this.reach.bind(this),
        hasTransactions(plan.settings.seed) ? this.bank : null,
      );
  }

  /**
   * Pushes on a node until it succeeds. Earlier pushes may have filled the disks again: then people trim the
   * log.
   */
  private demandPush(node: number): number {
    const { cluster, clients, plan } = this;
    let index = 0;
    const push = (attempt: number): void => {
      if (index > 0) return;
      const { leader, checks } = cluster;
      if (attempt > 0 && leader !== null && plan.settings.logBytesMax < Infinity)
        clients.trim(leader, checks.committedLogs.length);
      const value = attempt === 0 ? 'last' : `last${attempt}`;
      const last = { value, named: null, nodes: [node], deadline: 10_000, patience: 20_000 * MS };
      clients.push(last, (at) => (index = at));
      cluster.at(cluster.now + 2000 * MS, () => push(attempt + 1));
    };
    push(0);
    this.reach(`a push on node ${node}`, () => index > 0);
    return index;
  }

  /** All members must get done with a last erasure, and so with all earlier ones. */
  private demandErasure(): void {
    const { cluster } = this;
    const reach: Reach = (what, holds) => this.reach(what, holds, ERASED_WITHIN_MS);
    demand(cluster, reach, 'an erasure on all members', () => {
      const begun = new Erasers(cluster).erase(this.random.pick(cluster.members), { key: 'key' });
      return () => begun.answer?.notDone.length === 0;
    });
  }

  /** People look after the machines: each member runs, also one that is added only now. */
  private startMembers(): void {
    const { cluster } = this;
    const look = (): void => {
      for (const node of cluster.members) {
        if (cluster.processAt(node) === null) cluster.updateFile(node);
        cluster.start(node);
      }
      cluster.at(cluster.now + 1000 * MS, look);
    };
    look();
  }

  /** The members that were asked for are there at last; then one more change is asked for, and done. */
  private changeMembers(agrees: () => boolean): void {
    const { cluster, random } = this;
    const { operators } = cluster;
    const isSettled = (): boolean =>
      operators.isAnswered && operators.members.every(({ role }) => role === 'voter') && agrees();
    this.reach('the members that were asked for', isSettled);
    // The leader may still have a change whose caller has stopped waiting.
    cluster.runUntil(cluster.now + this.pace * 500 * MS);
    this.reach('the members of a late change', isSettled);
    operators.stopFormer();
    const { length } = operators.members;
    const types = [
      ...(length > 1 ? ['remove' as const] : []),
      ...(length < MEMBERS_MAX ? ['add' as const] : []),
    ];
    const change = operators.changeOf({ type: random.pick([...types, 'replace']), draw: random.below(5040) });
    if (change === null) return;
    const wanted = operators.after(change);
    const isDone = (): boolean => operators.members.map(({ address }) => address).join() === wanted.join();
    const ask = (): void => {
      if (isDone()) return;
      operators.ask(random.pick(cluster.members), change);
      cluster.at(cluster.now + 1000 * MS, ask);
    };
    ask();
    this.reach(`the last change of members, ${change.type}`, () => isDone() && isSettled());
  }

  /** Where a cluster trims its log by itself it goes on to, whatever one clock shows. */
  private retain(): void {
    const { cluster, plan } = this;
    const { retain } = plan.settings;
    const remembered = plan.limits.REMEMBERED_PUSHES_MAX ?? 0;
    if (retain === null) return;
    let pushed = 0;
    const push = (): void => {
      const nodes = [this.random.pick(cluster.members)];
      const last = { value: `more${pushed}`, named: null, nodes, deadline: 10_000, patience: 20_000 * MS };
      this.clients.push(last, () => {
        if (++pushed < MORE_PUSHES) push();
      });
    };
    push();
    this.reach(`${MORE_PUSHES} more pushes`, () => pushed === MORE_PUSHES);
    if (retain.days !== undefined && (!this.showsWrongClock || retain.days * DAY > HEALED_WITHIN / 2)) return;
    const keepsNoMore = (): boolean => {
      const leader = cluster.processAt(cluster.leader ?? 0);
      return leader !== null && !cluster.checks.retention.keepsTooMuch(leader, remembered);
    };
    this.reach('no more of the log than is retained', keepsNoMore, RETAINS_WITHIN);
  }

  /**
   * Whether the others show which clock is wrong: of two nobody can know, and one that is near them dates
   * logs as it goes.
   */
  private get showsWrongClock(): boolean {
    const { cluster } = this;
    const offset = cluster.machine(cluster.settings.wrongClock ?? 0).wallOffset - WALL_START;
    return cluster.members.length > 2 && Math.abs(offset) > CLOCK_APART_MS;
  }

  /**
   * Lets clients trim the log until all works: that must be enough where disks have no room for more logs.
   */
  private trimAll(works: () => boolean): void {
    const { cluster, clients } = this;
    const ask = (): void => {
      const { leader, checks } = cluster;
      if (works()) return;
      if (leader !== null && checks.committedLogs.length > 0)
        clients.trim(leader, checks.committedLogs.length);
      cluster.at(cluster.now + 1000 * MS, ask);
    };
    cluster.at(cluster.now, ask);
  }

  private mend(nodes: readonly number[]): void {
    const { cluster } = this;
    cluster.network.calm(this.plan.kind === 'distant' ? this.plan.settings.network : undefined);
    for (const node of nodes) {
      // People start it with the present cluster.json.
      if (this.plan.changes) cluster.updateFile(node);
      // It was away while these joined, and finds them only by that file.
      if (this.plan.changes && cluster.knowsNoneOf(node, nodes)) cluster.crash(node);
      cluster.resume(node);
      cluster.start(node);
    }
  }

  private oneLeader(core: readonly number[]): boolean {
    const leading = core.filter((node) => this.cluster.processAt(node)?.mokka.leads === true);
    return leading.length === 1;
  }

  private leaderOf(core: readonly number[]): number | null {
    return core.find((node) => this.cluster.processAt(node)?.mokka.leads === true) ?? null;
  }

  private equalLogs(): boolean {
    const { cluster } = this;
    const { leader } = cluster;
    const last = leader === null ? null : cluster.machine(leader).disk.last;
    if (last === null) return false;
    return cluster.members.every((node) => {
      const { disk } = cluster.machine(node);
      const process = cluster.processAt(node);
      return (
        process !== null &&
        disk.membership === 'voter' &&
        disk.last !== null &&
        hashOf(disk.last) === hashOf(last) &&
        process.mokka.commitIndex === last.index &&
        cluster.nodeOf(process.mokka.leaderPublicKey) === leader
      );
    });
  }

  /** How many times as long as usual the cluster may take. */
  private get pace(): number {
    return this.plan.kind === 'distant' ? DISTANT_PACE : 1;
  }

  /**
   * How long an empty member waits for its disk while it copies the log, ms. Disks still report late after
   * the healing. With the smallest limits, each entry waits for a report of its own. With the shipped ones
   * this is 0.
   */
  private get copyMs(): number {
    const { APPEND_ENTRIES_MAX, APPENDS_IN_FLIGHT_MAX } = { ...LOG_LIMITS, ...this.plan.limits };
    const waits = Math.floor(
      this.cluster.checks.committed.length / (APPEND_ENTRIES_MAX * APPENDS_IN_FLIGHT_MAX),
    );
    const meanDelay = LATE_REPORT_DELAYS.reduce((sum, delay) => sum + delay) / LATE_REPORT_DELAYS.length;
    return Math.round((waits * meanDelay) / MS);
  }

  private reach(what: string, holds: () => boolean, ms = HEALED_WITHIN / MS + this.copyMs): void {
    const within = this.pace * ms;
    if (!this.cluster.runUntil(this.cluster.now + within * MS, holds))
      this.fail(`not reached within ${within} ms: ${what}`);
  }

  private fail(message: string): never {
    this.trace.add(this.cluster.now, 'failure', 0, 0, () => `FAILURE ${message}`);
    throw new ViolationError(message);
  }
}
