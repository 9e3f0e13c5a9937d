import type { Retain } from '../api';
import { entryOrder } from '../entry/Entry';
import type { ErasureOrder } from '../entry/order';
import { RETAIN_POLL_MS } from '../limits/trims';
import { RESERVED_PREFIX } from '../shared/consumers/records';
import type { LogStore } from '../storage/LogStore';
import type { Clock } from './context';
import { ERASURE } from './members/ClusterLevel';
import type { FeatureLevels } from './members/FeatureLevels';
import type { ReplicatedLog } from './replication/ReplicatedLog';
import type { KeptLogs } from './requests/KeptLogs';
import { DAY_MS, LogAge } from './Retention';
import type { ClockJumps } from './status/ClockJumps';

/**
 * A rule orders this often in a day, or within its age if that is shorter. Each order makes every node
 * rewrite a file or more.
 */
const ORDERS_A_DAY = 4;

/** The shortest time between two orders of a rule, ms. Only a trial has so short an age. */
const PERIOD_MS_MIN = 1000;

/** A poll whose order was not taken is repeated after this many ms. Each leader first confirms the level. */
const REPEAT_MS = 200;

/** A step of the search for the last old entry divides a part into this many, and reads their ends. */
const PARTS_A_STEP = 8;

/** The earlier orders that one step reads. Each may need a block from the disk. */
const ORDERS_A_STEP = 16;

/** Work that goes on at the next tick after each `yield`. */
type Steps<Result = void> = Generator<void, Result, void>;

interface Rule {
  /** The fields that all of its orders have. */
  readonly fields: Omit<ErasureOrder, 'after' | 'to'>;
  readonly ageMs: number;
  readonly periodMs: number;
  /** The last log that was made before `time`. With `isAll` none was younger, so later ones may be old. */
  old: { readonly to: number; readonly time: number; readonly isAll: boolean };
  /** Its last committed order. */
  last: { readonly to: number; readonly createdAt: number };
}

export interface RuleParts {
  readonly log: ReplicatedLog;
  readonly store: Pick<LogStore, 'trimmable' | 'receipts' | 'erasure'>;
  readonly clusterTime: Clock;
  readonly jumps: Pick<ClockJumps, 'trustedTime'>;
  readonly features: Pick<FeatureLevels, 'obstacleTo'>;
  readonly kept: Pick<KeptLogs, 'guard'>;
}

/**
 * Erases old appends as `retain.prefixes` says. Every node finds out which orders are due, since it names the
 * consumers that they wait for. The leader proposes them.
 *
 * The time before which logs are old moves in whole periods since 1970. So all leaders give the same few
 * orders, and neither an election nor a restart delays one. Clocks are mistrusted as in {@link Retention}.
 */
export class PrefixRules {
  /** By their {@link nameOf}. */
  private readonly rules = new Map<string, Rule>();
  private readonly age: LogAge;
  private readonly pollMs: number;
  private round: Steps | null = null;
  /** When the next poll is due, monotonic ms. */
  private pollAt = -Infinity;
  private polled = { at: 0, mayPropose: false };
  /** The orders up to this index are known. */
  private knownTo = 0;

  constructor(
    prefixes: NonNullable<Retain['prefixes']>,
    private readonly parts: RuleParts,
  ) {
    const all = [...Object.keys(prefixes), RESERVED_PREFIX].sort();
    for (const [key, { days }] of Object.entries(prefixes)) {
      const keptPrefixes = all.filter((other) => other !== key && other.startsWith(key));
      const fields = { key, isPrefix: true, keepsPuts: true, keptLogs: [], keptPrefixes };
      const periodMs = Math.max(PERIOD_MS_MIN, (Math.min(days, 1) * DAY_MS) / ORDERS_A_DAY);
      const old = { to: 0, time: 0, isAll: true };
      this.rules.set(nameOf(fields), {
        fields,
        ageMs: days * DAY_MS,
        periodMs,
        old,
        last: { to: 0, createdAt: 0 },
      });
    }
    this.pollMs = Math.min(RETAIN_POLL_MS, ...this.rules.values().map(({ periodMs }) => periodMs / 2));
    this.age = new LogAge(parts.log.localLog, parts.store, parts.clusterTime);
  }

  get idle(): boolean {
    return this.round === null;
  }

  /** The orders that the rules would give now, if no consumer needed a log. */
  get dueOrders(): ErasureOrder[] {
    return this.dueRules.map(orderOf);
  }

  /** For `info`: why the rules cannot run; null if they can. */
  get warning(): string | null {
    const { cause, advice } = this.parts.features.obstacleTo(ERASURE)?.parts ?? {};
    return cause === undefined
      ? null
      : `settings.retain.prefixes erases nothing, because ${cause}: ${advice}.`;
  }

  /** Called every few ms. */
  tick(now: number): void {
    const { mayPropose, polled } = this;
    // A follower must see each jump too, since it may be the next leader.
    const time = this.parts.jumps.trustedTime();
    if (time === null) this.round = null;
    else if (this.idle && (now >= this.pollAt || (mayPropose && !polled.mayPropose))) {
      this.polled = { at: now, mayPropose };
      this.pollAt = now + this.pollMs;
      this.round = this.poll(time);
    }
    if (this.round?.next().done === true) this.round = null;
  }

  private get mayPropose(): boolean {
    const { readIndex, takesPushes } = this.parts.log;
    return readIndex !== null && takesPushes;
  }

  private get dueRules(): Rule[] {
    return [...this.rules.values()].filter(({ old, last }) => old.to > last.to);
  }

  private *poll(now: number): Steps {
    const { leading, localLog } = this.parts.log;
    yield* this.readOrders();
    for (const rule of this.rules.values()) {
      const time = Math.floor((now - rule.ageMs) / rule.periodMs) * rule.periodMs;
      if (time === rule.old.time && !rule.old.isAll) continue;
      const end = localLog.commitIndex;
      const index = yield* this.lastMadeBefore(time, end);
      rule.old = {
        to: index > localLog.floor.index ? localLog.logNumberAt(index) : 0,
        time,
        isAll: index >= end,
      };
      yield;
    }
    if (!this.polled.mayPropose || this.dueRules.length === 0 || this.warning !== null) return;
    const rules = this.dueRules;
    const firsts = yield* this.firstsKeptOf(rules.map(orderOf));
    for (const [at, rule] of rules.entries()) {
      const to = Math.min(rule.old.to, (firsts?.[at] ?? 0) - 1);
      // A consumer that catches up would cause an order at each poll.
      const waits = to < rule.old.to && Math.abs(now - rule.last.createdAt) < rule.periodMs;
      if (to <= rule.last.to || waits || !this.mayPropose || leading !== this.parts.log.leading) continue;
      if (leading?.proposeOrder({ ...orderOf(rule), to }) === false) this.pollAt = this.polled.at + REPEAT_MS;
    }
  }

  /** Reads the committed orders backwards, until the last one of each rule is known. */
  private *readOrders(): Steps {
    const { log, store } = this.parts;
    const { commitIndex } = log.localLog;
    const unknown = new Map(this.rules);
    const indexes =
      store.erasure?.orders.filter((index) => index > this.knownTo && index <= commitIndex) ?? [];
    for (const [count, index] of indexes.reverse().entries()) {
      if (count % ORDERS_A_STEP === ORDERS_A_STEP - 1) yield;
      const entry = index > log.localLog.floor.index ? log.localLog.entryAt(index) : null;
      if (entry === null || unknown.size === 0) break;
      const order = entryOrder(entry);
      const rule = unknown.get(nameOf(order));
      if (rule !== undefined) rule.last = { to: order.to, createdAt: entry.createdAt };
      unknown.delete(nameOf(order));
    }
    this.knownTo = indexes[0] ?? this.knownTo;
  }

  /**
   * The index of the last entry up to `end` that was made before a time. It begins with the store's files,
   * and then divides the part after the old ones, again and again. If wrong dates lie between, it divides the
   * first young part too.
   */
  private *lastMadeBefore(time: number, end: number): Steps<number> {
    const { log, store } = this.parts;
    let parts = [...store.trimmable().filter(({ last }) => last < end), { last: end }];
    this.age.keepOnly(parts);
    for (; ; yield) {
      const floor = log.localLog.floor.index;
      parts = parts.filter(({ last }) => last > floor);
      const old = Math.max(floor, this.age.madeBefore(time, parts));
      if (this.age.wasCutShort) continue;
      const { length } = parts;
      parts = divided(parts, old + 1, floor);
      if (parts.length === length) parts = divided(parts, this.age.firstYoung, floor);
      if (parts.length === length) return old;
    }
  }

  private *firstsKeptOf(orders: readonly ErasureOrder[]): Steps<number[] | null> {
    const { guard } = this.parts.kept;
    if (guard === null) return orders.map(() => Infinity);
    const read: { firsts?: number[] | null } = {};
    void guard.firstsKeptOf(orders).then((firsts) => (read.firsts = firsts));
    while (read.firsts === undefined) yield;
    return read.firsts;
  }
}

/** Divides the part that has this index, if there is one. */
function divided(parts: { last: number }[], index: number, floor: number): { last: number }[] {
  const at = parts.findIndex(({ last }) => last >= index);
  const from = parts[at - 1]?.last ?? floor;
  const to = parts[at]?.last ?? floor;
  const step = Math.ceil((to - from) / PARTS_A_STEP);
  const ends = [];
  for (let last = from + step; last < to; last += step) ends.push({ last });
  return parts.toSpliced(at, 0, ...ends);
}

function orderOf({ fields, last, old }: Rule): ErasureOrder {
  return { ...fields, after: last.to, to: old.to };
}

/** The same text for all orders of one rule. A new longer prefix makes another rule of it. */
function nameOf({ key, keepsPuts, keptPrefixes }: Rule['fields']): string {
  return JSON.stringify([key, keepsPuts, keptPrefixes]);
}
