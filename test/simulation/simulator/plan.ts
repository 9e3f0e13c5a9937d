import { REMEMBERED_PUSHES_MAX, UNCOMMITTED_BYTES_MAX } from '../../../src/limits/log';
import type { Retain } from '../../../src/api';
import type { LogLimits } from '../../../src/mokka/context';
import { UNSYNCED_BYTES_MAX, type StoreLimits } from '../../../src/storage/StoreLimits';
import type { Fault } from './faults/Fault';
import { makeFault, type FaultName } from './faults/faults';
import {
  clientStepsOf,
  listStepsOf,
  repeatStepsOf,
  sequenceStepsOf,
  trimStepsOf,
  type ClientStep,
} from './clients/clientSteps';
import { hasExpiry, holderStepsOf } from './expiry/expiryPlan';
import { hasPairs, pairLimitsOf, pairStepsOf } from './pairs/pairPlan';
import { DENIALS } from '../../support/history/History';
import { Random } from '../../support/Random';
import { SPARES_MAX, type ClusterSettings } from './SimulatedCluster';
import { distantNetwork, QUIET_NETWORK, type NetworkSettings } from './SimulatedNetwork';
import { bankStepsOf, hasTransactions, withRoomForAccounts } from './transactions/bankPlan';
import { erasureStepsOf, hasErasures } from './erasure/erasurePlan';

/** A schedule, before it runs: all of it follows from the seed. */
export interface SchedulePlan {
  readonly kind: ScheduleKind;
  readonly settings: Omit<ClusterSettings, 'limits' | 'plant'>;
  readonly limits: Partial<LogLimits>;
  /** Whether clients trim the log. */
  readonly trims: boolean;
  /** Whether members change. */
  readonly changes: boolean;
  /** Whether disks have no room for logs at times. */
  readonly rooms: boolean;
  readonly realArithmetic: boolean;
  /** When each node starts first, µs. */
  readonly starts: readonly number[];
  readonly wallOffsets: readonly number[];
  readonly faults: readonly Fault[];
  readonly clientSteps: readonly ClientStep[];
  /** When the faults end and the healing begins, µs. */
  readonly faultsEndAt: number;
}

const MS = 1000;
const HOUR = 3_600_000;

/** What goes wrong in each kind of schedule, by weight. */
const kinds = {
  crashes: { crash: 4, stop: 2, dieInEvent: 4, blackout: 1, cutOff: 1 },
  storms: { storm: 2, crash: 1, stop: 1, dieInEvent: 2, slowDisk: 1 },
  cuts: { cutOff: 3, cutOneWay: 3, cutPair: 3, split: 3 },
  delays: { slowNetwork: 2, slowWay: 4, stop: 1, pause: 3, slowDisk: 2, cutPair: 1 },
  disks: { slowDisk: 3, slowDisks: 2, hangingDisk: 2, failedWrite: 3, fullDisk: 2, dieInEvent: 3, crash: 1 },
  wipes: {
    voterWiped: 5,
    wipe: 2,
    wipeAgain: 3,
    wipeWhileOthersAreBehind: 3,
    slowWay: 1,
    crash: 1,
    cutOff: 1,
  },
  clocks: { clockJump: 6, crash: 1, cutOff: 1 },
  forming: { crash: 3, dieInEvent: 3, storm: 1, wipe: 4, wipeAgain: 1, slowWay: 2, cutPair: 1, pause: 1 },
  elections: { rivals: 6, crash: 1 },
  figure8: { strandedLeader: 6, crash: 1, dieInEvent: 2 },
  isolation: {},
  distant: { crash: 2, stop: 2, cutOff: 1, cutPair: 1, pause: 1, slowDisk: 2, wipe: 1 },
  aimed: { aimedCut: 4, aimedWipe: 1, aimedCrash: 1 },
  wipedMajority: { cutOff: 2, crash: 2, wipeTwo: 3 },
  mixed: {
    crash: 2,
    stop: 2,
    dieInEvent: 2,
    pause: 2,
    cutOff: 1,
    cutOneWay: 1,
    cutPair: 1,
    split: 1,
    slowNetwork: 1,
    slowWay: 1,
    slowDisk: 1,
    failedWrite: 1,
    wipe: 1,
    voterWiped: 1,
    clockJump: 1,
    strandedLeader: 1,
  },
} satisfies Record<string, Partial<Record<FaultName, number>>>;

export type ScheduleKind = keyof typeof kinds;

const KIND_WEIGHTS: Partial<Record<ScheduleKind, number>> = {
  crashes: 2,
  storms: 1,
  cuts: 2,
  delays: 2,
  disks: 2,
  wipes: 3,
  clocks: 1,
  forming: 2,
  elections: 5,
  figure8: 2,
  isolation: 2,
  wipedMajority: 1,
  mixed: 4,
};

/** In so many schedules in a thousand disks have no room for logs for a while. */
const ROOMS_PER_MILLE = 200;

/** The number of schedules in a thousand whose nodes change their release at restarts. */
const ROLLS_PER_MILLE = 250;

/** In so many schedules in a thousand clients trim the log. */
const TRIMS_PER_MILLE = 300;

/** Schedules in a thousand whose disks have room for a few logs only, and get it back only by trims. */
const SMALL_DISKS_PER_MILLE = 80;

/**
 * Of the schedules in which clients do not trim the log, and the store is that of users, so many in a
 * thousand have it trimmed by what the cluster retains.
 */
const RETAINS_PER_MILLE = 400;

/** Of a store whose entries go to segments at once. */
const MANY_FILES = { SEGMENT_BYTES: 600, SEGMENT_SYNC_BYTES: 1, SEGMENT_WRITE_BYTES: 1 };

/** The share of schedules in which members change, per mille. */
const CHANGES_PER_MILLE = 250;

/** Schedules of lower seeds change no members: tests name them for what happens in them. */
const CHANGES_FROM_SEED = 10_000;

/** The share of schedules whose faults are aimed at transitions, per mille. Members change in all of them. */
const AIMED_PER_MILLE = 200;

/** The share of the others whose members are far apart, per mille. They stay so after the healing. */
const DISTANT_PER_MILLE = 50;

/** Faults and healing take this many times as long there. */
export const DISTANT_PACE = 5;

/** The heartbeat of such members, in round trips (docs/cluster.md). */
const HEARTBEAT_ROUND_TRIPS = 1.25;

/** How much longer members have for their changes, µs. */
const CHANGES_TIME = 3000 * MS;

/**
 * In so many schedules in a thousand clients also ask for several logs at once. What a leader confirms for
 * them may hide other faults.
 */
const LISTS_PER_MILLE = 500;

/**
 * Schedules with pushes in order, and with live readers. Lower seeds keep the schedules by which planted bugs
 * are found.
 */
const SEQUENCES_PER_MILLE = 300;
const SEQUENCES_FROM_SEED = 20_000;

/** The stores of lower seeds keep all receipts. */
const RECEIPT_LIMITS_FROM_SEED = 100_000;

/** So many schedules in a thousand have the store that users run; the others are faster. */
const DURABLE_PER_MILLE = 500;

/** One schedule in so many runs with Mokka's own arithmetic. */
const REAL_ARITHMETIC_EVERY = 100;

/**
 * Makes the plan of a seed. `size` null: the seed chooses it, from 1 to 7.
 *
 * - In half of the schedules, the nodes use the store that users run. After each crash it is compared with
 *   one in memory.
 * - From seed 10,000 on, members may change. A fifth of these schedules aim their faults at the moments when
 *   a node saves another register, term or level. Some others have round trips of 100 to 400 ms.
 * - Later seeds also have pairs (pairs/pairPlan.ts), transactions (transactions/bankPlan.ts), expiry
 *   (expiry/expiryPlan.ts) and erasures (erasure/erasurePlan.ts).
 */
export function planOf(seed: number, size: number | null): SchedulePlan {
  const near = withPairSteps(nearPlanOf(seed, size));
  const plan =
    near.kind === 'distant'
      ? spreadOut(near, new Random(seed, 'round trip').pick([100, 160, 220, 300, 400]))
      : near;
  if (!plan.settings.pairs) return plan;
  const limits = { ...plan.limits, ...pairLimitsOf(new Random(seed, 'pair limits')) };
  return { ...plan, limits: hasTransactions(seed) ? withRoomForAccounts(limits) : limits };
}

function withPairSteps(plan: SchedulePlan): SchedulePlan {
  const { seed, size, spares, pairs } = plan.settings;
  if (!pairs) return plan;
  const steps = pairStepsOf(new Random(seed, 'pair steps'), size + spares, plan.faultsEndAt);
  if (hasTransactions(seed))
    steps.push(...bankStepsOf(new Random(seed, 'bank steps'), size + spares, plan.faultsEndAt));
  if (hasExpiry(seed))
    steps.push(...holderStepsOf(new Random(seed, 'holder steps'), size + spares, plan.faultsEndAt));
  if (hasErasures(seed))
    steps.push(...erasureStepsOf(new Random(seed, 'erasure steps'), size + spares, plan.faultsEndAt));
  return { ...plan, clientSteps: [...plan.clientSteps, ...steps] };
}

/**
 * The same plan for members with this round trip, ms. Small limits would let them catch up by one entry in a
 * round trip.
 */
function spreadOut(plan: SchedulePlan, roundTrip: number): SchedulePlan {
  const heartbeat = HEARTBEAT_ROUND_TRIPS * roundTrip;
  const later = <Step extends { readonly at: number }>(step: Step): Step => ({
    ...step,
    at: DISTANT_PACE * step.at,
  });
  return {
    ...plan,
    settings: {
      ...plan.settings,
      heartbeat,
      electionTimeout: 4 * heartbeat,
      network: distantNetwork(roundTrip),
    },
    limits: { REMEMBERED_PUSHES_MAX: plan.limits.REMEMBERED_PUSHES_MAX ?? REMEMBERED_PUSHES_MAX },
    faults: plan.faults.map(later),
    clientSteps: plan.clientSteps.map(later),
    faultsEndAt: DISTANT_PACE * plan.faultsEndAt,
  };
}

function nearPlanOf(seed: number, size: number | null): SchedulePlan {
  const random = new Random(seed, 'plan');
  const kind = kindOf(seed, random);
  const members =
    size ?? random.pick(kind === 'elections' ? [3, 3, 4, 5] : [1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 6, 7]);
  const isQuiet = kind === 'isolation';
  const changes = changesMembers(seed, kind);
  const faultsEndAt =
    random.between(kind === 'elections' ? 6000 : 2500, 6000) * MS + (changes ? CHANGES_TIME : 0);
  const spares = changes ? SPARES_MAX : 0;
  const machines = members + spares;
  const timing = random.pick([
    { heartbeat: 50, electionTimeout: 200 },
    { heartbeat: 50, electionTimeout: 200 },
    { heartbeat: 30, electionTimeout: 120 },
    { heartbeat: 100, electionTimeout: 300 },
  ]);
  const happens = (what: string, perMille: number): boolean =>
    !isQuiet && new Random(seed, what).perMille(perMille);
  const logBytesMax = isQuiet ? Infinity : logBytesMaxOf(new Random(seed, 'small disks'));
  const trims = happens('trims', trimmedShare(seed, TRIMS_PER_MILLE)) || logBytesMax < Infinity;
  const retention = retentionOf(seed, members, !isQuiet && !trims);
  const { retain, wrongClock } = retention;
  const limits = isQuiet ? {} : limitsOf(seed, retain);
  const rooms = happens('rooms', ROOMS_PER_MILLE);
  const lists = happens('lists', LISTS_PER_MILLE);
  const rolls = happens('rolls', ROLLS_PER_MILLE);
  const sequences = isQuiet ? [] : sequencesOf(seed, machines, faultsEndAt);
  const isTrimmed = trims || retain !== null || hasPairs(seed);
  const forgets = forgetsPushes(limits);
  const faults = (name: string, weights: Partial<Record<FaultName, number>>): Fault[] =>
    faultsOf(new Random(seed, name), weights, kind, faultsEndAt);
  return {
    kind,
    settings: {
      seed,
      size: members,
      spares,
      ...timing,
      ...retention,
      store: withReceiptLimits(retention.store, seed, limits),
      logBytesMax,
      rolls,
      pairs: hasPairs(seed),
      network: exactLinksFor(
        [isTrimmed, forgets, rooms, sequences.length > 0].includes(true),
        networkOf(kind, new Random(seed, 'links'), timing.heartbeat),
      ),
    },
    limits,
    trims,
    changes,
    rooms,
    realArithmetic: !isQuiet && members <= 3 && seed % REAL_ARITHMETIC_EVERY === 7,
    starts: startsOf(random, members, kind),
    wallOffsets: offsetsOf(random, members, wrongClock),
    faults: [
      ...faults('faults', kinds[kind]),
      ...(rooms ? faults('room faults', { noRoom: 1 }) : []),
      ...(changes ? faults('member changes', { changeMembers: 4, newFile: 1 }) : []),
      ...(wrongClock === null ? [] : faults('clock faults', { clockJump: 1 })),
    ],
    clientSteps: [
      ...clientStepsOf(new Random(seed, 'clients'), machines, faultsEndAt, { forgets, isTrimmed }),
      ...(lists ? listStepsOf(new Random(seed, 'list steps'), machines, faultsEndAt) : []),
      ...repeatStepsOf(new Random(seed, 'repeat steps'), machines, faultsEndAt),
      ...sequences,
      ...(trims ? trimStepsOf(new Random(seed, 'trim steps'), machines, faultsEndAt) : []),
    ],
    faultsEndAt,
  };
}

/** Pairs are about trims, so their schedules have these twice as often. */
function trimmedShare(seed: number, perMille: number): number {
  return hasPairs(seed) ? 2 * perMille : perMille;
}

function sequencesOf(seed: number, machines: number, endAt: number): ClientStep[] {
  const hasSome =
    seed >= SEQUENCES_FROM_SEED && new Random(seed, 'sequenced pushes').perMille(SEQUENCES_PER_MILLE);
  return hasSome ? sequenceStepsOf(new Random(seed, 'sequence steps'), machines, endAt) : [];
}

/** Later kinds have draws of their own, so that most seeds keep their schedules. */
function kindOf(seed: number, random: Random): ScheduleKind {
  const is = (kind: ScheduleKind, perMille: number): boolean =>
    seed >= CHANGES_FROM_SEED && new Random(seed, kind).perMille(perMille);
  if (is('aimed', AIMED_PER_MILLE)) return 'aimed';
  if (is('distant', DISTANT_PER_MILLE)) return 'distant';
  return weighted(random, KIND_WEIGHTS);
}

/** A cluster that lost a majority of its disks cannot change its members. */
function changesMembers(seed: number, kind: ScheduleKind): boolean {
  if (seed < CHANGES_FROM_SEED || kind === 'isolation' || kind === 'wipedMajority') return false;
  return kind === 'aimed' || new Random(seed, 'changes').perMille(CHANGES_PER_MILLE);
}

function weighted<Name extends string>(
  random: Random,
  weights: Readonly<Partial<Record<Name, number>>>,
): Name {
  const names = Object.keys(weights) as Name[];
  return random.pick(names.flatMap((name) => new Array<Name>(weights[name] ?? 0).fill(name)));
}

function startsOf(random: Random, members: number, kind: ScheduleKind): number[] {
  const spread = kind === 'forming' ? 3000 : kind === 'isolation' ? 0 : random.pick([0, 0, 100, 1500]);
  return Array.from({ length: members }, () => random.below(spread + 1) * MS);
}

function networkOf(kind: ScheduleKind, random: Random, heartbeat: number): NetworkSettings {
  if (kind === 'elections') return quickLinks(random);
  if (kind === 'aimed' && random.perMille(700)) return quickLinks(random);
  if (kind === 'isolation' || random.perMille(300)) return QUIET_NETWORK;
  const delayMin = random.pick([0, 100, 1000, 5000]);
  return {
    delayMin,
    delayMax: delayMin + random.pick([500, 5000, (heartbeat * MS) / 2, heartbeat * MS]),
    lossPerMille: random.pick([0, 0, 10, 100]),
    duplicatesPerMille: random.pick([0, 0, 50, 300]),
    reorders: random.perMille(500),
    connectMax: random.pick([20_000, 400_000]),
  };
}

/** Whether pushes may fall out of the window that is remembered. */
function forgetsPushes({ REMEMBERED_PUSHES_MAX: max }: Partial<LogLimits>): boolean {
  return max !== undefined && max < REMEMBERED_PUSHES_MAX;
}

/**
 * Returns the codes of errors that a push may get. STALE_NONCE is one of them only if nodes forget pushes,
 * and the log that would show them is trimmed.
 */
export function errorsOf({ limits, trims, rooms, settings }: SchedulePlan): string[] {
  const { retain, logBytesMax, pairs } = settings;
  const isTrimmed = trims || retain !== null || pairs;
  return [
    ...DENIALS.filter((code) => rooms || pairs || logBytesMax < Infinity || code !== 'STORE_FULL'),
    'UNKNOWN_OUTCOME',
    ...(pairs ? ['CHANGE_REFUSED'] : []),
    ...(isTrimmed && forgetsPushes(limits) ? ['STALE_NONCE'] : []),
    ...(isTrimmed ? ['TRIMMED'] : []),
  ];
}

/**
 * Where pushes are forgotten, or refused for want of room, a forwarded push must not come twice: LogApi takes
 * a refusal for the answer to its only try. Links of src/transport never repeat a packet.
 */
function exactLinksFor(isRefused: boolean, network: NetworkSettings): NetworkSettings {
  return isRefused ? { ...network, duplicatesPerMille: 0 } : network;
}

/** Links that come up at once, so that who votes in one moment and dies can be asked again in the next. */
function quickLinks(random: Random): NetworkSettings {
  return {
    ...QUIET_NETWORK,
    delayMin: 0,
    delayMax: random.between(2, 30) * MS,
    reorders: true,
    connectMax: 10_000,
  };
}

function smallLimits(random: Random): Partial<LogLimits> {
  if (random.perMille(400)) return {};
  return {
    APPEND_ENTRIES_MAX: random.between(1, 3),
    APPENDS_IN_FLIGHT_MAX: random.between(1, 6),
    RECENT_ENTRIES_MAX: random.between(1, 6),
    FORWARD_PUSHES_MAX: random.between(1, 4),
    FORWARD_BYTES_IN_FLIGHT_MAX: random.pick([100, 1000, 1_000_000]),
    FORWARDS_IN_FLIGHT_MAX: random.between(1, 8),
    FORWARDS_WAITING_MAX: random.between(2, 16),
    FLUSH_ENTRIES_MAX: random.between(1, 4),
    UNCOMMITTED_ENTRIES_MAX: random.between(2, 20),
    ANSWER_STEP_ENTRIES: random.between(1, 5),
    REMEMBERED_PUSHES_MAX: random.pick([REMEMBERED_PUSHES_MAX, REMEMBERED_PUSHES_MAX, random.between(4, 30)]),
    READ_DEADLINE_MS: 3000,
    REMEMBER_STEP_ENTRIES: random.pick([1, 3, 256]),
    LATE_ENTRIES_MAX: random.pick([1, 2, 8, 50]),
    BUSY_TICK_ENTRIES: random.pick([1, 3, 64]),
    LATE_BYTES_MAX: random.pick([0, 300, 4096]),
    UNCOMMITTED_BYTES_MAX: random.pick([200, 2000, UNCOMMITTED_BYTES_MAX]),
  };
}

/**
 * Sizes of stores that are like users', so small that a schedule goes through many files; null: stores in
 * memory.
 */
function storeOf(random: Random): StoreLimits | null {
  if (!random.perMille(DURABLE_PER_MILLE)) return null;
  return {
    JOURNAL_BYTES: random.pick([8192, 8192, 16_384]),
    JOURNAL_FILES_MAX: random.between(3, 5),
    SEGMENT_BYTES: random.between(500, 4000),
    BLOCK_BYTES: random.between(200, 1000),
    SEGMENT_SYNC_BYTES: random.pick([1, 2000, Infinity]),
    SEGMENT_WRITE_BYTES: random.pick([1, 300, 2000, Infinity]),
    CLOSING_PACE: random.pick([1, 3]),
    UNSYNCED_BYTES_MAX: random.pick([300, 3000, UNSYNCED_BYTES_MAX]),
  };
}

/**
 * As for users, a store keeps no more receipts than its node remembers pushes, and collects them in steps.
 */
function withReceiptLimits(
  store: StoreLimits | null,
  seed: number,
  limits: Partial<LogLimits>,
): StoreLimits | null {
  if (store === null || seed < RECEIPT_LIMITS_FROM_SEED) return store;
  return {
    ...store,
    RECEIPTS_MAX: limits.REMEMBERED_PUSHES_MAX ?? REMEMBERED_PUSHES_MAX,
    RECEIPT_STEP_BYTES: new Random(seed, 'receipts').pick([300, 2000, Infinity]),
  };
}

function logBytesMaxOf(random: Random): number {
  return random.perMille(SMALL_DISKS_PER_MILLE) ? random.between(2000, 8000) : Infinity;
}

type RetentionPlan = Pick<ClusterSettings, 'store' | 'retain' | 'wrongClock'>;

/**
 * Stores, and the logs that a cluster retains. Retention trims whole files, so there must be many small ones.
 */
function retentionOf(seed: number, members: number, mayTrim: boolean): RetentionPlan {
  const store = storeOf(new Random(seed, 'store'));
  const retain = mayTrim && store !== null ? retainOf(seed, members) : null;
  if (store === null || retain === null) return { store, retain, wrongClock: null };
  const wrongClock = retain.days === undefined ? null : seed % members;
  return { store: { ...store, ...MANY_FILES }, retain, wrongClock };
}

/**
 * What a cluster retains. A part of a second is a part of a day here, or an hour is, which no schedule lasts:
 * then nothing may go, whatever one clock shows. A lone node has no other clock that shows that its own is
 * wrong.
 */
function retainOf(seed: number, members: number): Retain | null {
  const random = new Random(seed, 'retain');
  if (!random.perMille(trimmedShare(seed, RETAINS_PER_MILLE))) return null;
  const by = random.pick(['bytes', 'logs', 'days', 'days'] as const);
  if (by === 'bytes') return { bytes: random.between(500, 5000) };
  if (by === 'logs' || members === 1) return { logs: random.between(3, 30) };
  return { days: random.pick([random.between(100, 3000), HOUR]) / (24 * HOUR) };
}

/** By `logs` and `days` a cluster keeps what pushes are remembered of, too: so those are few. */
function limitsOf(seed: number, retain: Retain | null): Partial<LogLimits> {
  const limits = smallLimits(new Random(seed, 'limits'));
  if (retain === null || retain.bytes !== undefined) return limits;
  return { ...limits, REMEMBERED_PUSHES_MAX: new Random(seed, 'remembered').between(4, 20) };
}

/** How far wall clocks are off at the beginning, ms: all of them, or the one alone that may be wrong. */
function offsetsOf(random: Random, members: number, wrongClock: number | null): number[] {
  const offsets = Array.from({ length: members }, () => random.between(-12 * HOUR, 12 * HOUR));
  return offsets.map((offset, node) => (wrongClock === null || wrongClock === node ? offset : 0));
}

function faultsOf(
  random: Random,
  weights: Partial<Record<FaultName, number>>,
  kind: ScheduleKind,
  endAt: number,
): Fault[] {
  if (kind === 'isolation') return [];
  const faults: Fault[] = [];
  const pause = kind === 'elections' ? 600 : random.pick([150, 400, 800, 1500]);
  for (let at = random.below(800) * MS; at < endAt; at += random.between(pause / 3, pause * 2) * MS) {
    const name = weighted(random, weights);
    faults.push(makeFault(name, at, random));
  }
  return faults;
}
