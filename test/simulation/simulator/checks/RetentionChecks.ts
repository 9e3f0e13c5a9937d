import { EntryKind, entryTrim, type Entry } from '../../../../src/entry/Entry';
import type { Retain } from '../../../../src/api';
import { COPIED_PER_FREED_MAX, TRIM_ENTRY_BYTES } from '../../../../src/mokka/Retention';
import { WALL_START } from '../Machine';
import { PAUSE_MS } from '../SimulatedMokka';
import type { SimulatedProcess } from '../SimulatedProcess';
import type { PairChecks } from './PairChecks';

const MS = 1000;
const DAY_MS = 86_400_000;

/**
 * By so much the dates of entries may be wrong, ms: a packet is late, or a clock is near enough to the
 * others.
 */
const DATES_APART_MS = 900_000;

/** When an entry was made: by its own date, and in truth. ms */
interface Made {
  readonly createdAt: number;
  readonly at: number;
}

/** A file of a store: its last index, the bytes of present pairs in it, and its other bytes. */
interface Part {
  readonly last: number;
  readonly held: number;
  readonly freed: number;
}

/**
 * Where a cluster trims its log by its settings alone, no trim may forget what they retain. Each trim is
 * checked where it is proposed: with its leader. At most one member's clock is wrong, so that the median of
 * all is the time of the simulation. A scenario that sets all clocks reports that by {@link clocksJumped}.
 */
export class RetentionChecks {
  private readonly entries = new Map<string, Made>();
  private jump = { at: -Infinity, ms: 0 };

  constructor(
    private readonly world: {
      readonly now: number;
      readonly retain: Retain | null;
      violated(message: string): void;
    },
    private readonly pairs: PairChecks,
  ) {}

  /**
   * All clocks were set ahead. No log is too old during the pause. After it, the earlier logs count as that
   * much older.
   */
  clocksJumped(ms: number): void {
    this.jump = { at: this.world.now / MS, ms };
  }

  /** A disk holds an entry that none has held before. */
  made({ mokka, disk }: Pick<SimulatedProcess, 'mokka' | 'disk'>, entry: Entry): void {
    const { retain, now } = this.world;
    if (retain === null) return;
    this.entries.set(nameOf(entry), { createdAt: entry.createdAt, at: now / MS + this.jump.ms });
    if (entry.kind !== EntryKind.Trim) return;
    const { floor } = entryTrim(entry);
    const { logs, days, bytes } = retain;
    if (logs !== undefined && entry.logNumber - floor.logNumber < logs)
      this.fail(floor.index, `${entry.logNumber - floor.logNumber} logs are left of ${logs}`);
    const made = this.entries.get(nameOf(floor));
    if (days !== undefined && made !== undefined) this.checkAge(floor.index, made, days * DAY_MS);
    // The files of another node end elsewhere.
    if (bytes === undefined || !mokka.leads) return;
    const parts = this.partsOf(disk);
    const last = parts.findIndex((part) => part.last === floor.index);
    const left = sumOf(parts.slice(last), 'freed');
    if (last >= 0 && left <= bytes)
      this.fail(floor.index, `its last file and those after it have ${left} bytes`);
  }

  /**
   * Whether a leader has files that its settings do not retain, when all logs are older than those of `days`.
   *
   * @param remembered of how many of the last entries it keeps what pushes are remembered of, unless it goes
   * by bytes
   */
  keepsTooMuch({ mokka, disk }: Pick<SimulatedProcess, 'mokka' | 'disk'>, remembered: number): boolean {
    const { logs = 0, bytes } = this.world.retain ?? {};
    const parts = this.partsOf(disk);
    const first = parts.findIndex(
      (part, at) => isWorthCopies([part]) && isWorthCopies(parts.slice(0, at + 1)),
    );
    const last = parts[first]?.last;
    if (last === undefined) return false;
    if (bytes !== undefined) return sumOf(parts.slice(first), 'freed') > bytes;
    const logsTo = (index: number): number => disk.entryAt(index)?.logNumber ?? 0;
    return mokka.commitIndex - last >= remembered && logsTo(mokka.commitIndex) - logsTo(last) >= logs;
  }

  private partsOf(disk: SimulatedProcess['disk']): Part[] {
    return disk.trimmable().map(({ last, bytes }, at, all) => {
      const held = this.pairs.heldBytes((all[at - 1]?.last ?? 0) + 1, last);
      return { last, held, freed: bytes - held };
    });
  }

  private checkAge(index: number, { createdAt, at }: Made, retained: number): void {
    const sinceJump = this.world.now / MS - this.jump.at;
    if (sinceJump < PAUSE_MS) this.fail(index, `the clocks jumped only ${sinceJump} ms ago`);
    const now = this.world.now / MS + this.jump.ms;
    const age = WALL_START + now - createdAt;
    // To the millisecond that dates are rounded to. An entry whose date is too late goes with the entries
    // after it.
    if (Math.max(age, now - at) < retained - 1) this.fail(index, `it is dated ${age} ms ago, of ${retained}`);
    if (now - at < retained - DATES_APART_MS)
      this.fail(index, `it was made ${now - at} ms ago, of ${retained}`);
  }

  private fail(index: number, why: string): void {
    this.world.violated(`a trim up to ${index} forgets what is retained: ${why}`);
  }
}

function sumOf(parts: readonly Part[], bytes: 'held' | 'freed'): number {
  return parts.reduce((sum, part) => sum + part[bytes], 0);
}

function isWorthCopies(parts: readonly Part[]): boolean {
  return sumOf(parts, 'held') <= COPIED_PER_FREED_MAX * Math.max(0, sumOf(parts, 'freed') - TRIM_ENTRY_BYTES);
}

function nameOf({ index, term }: { readonly index: number; readonly term: number }): string {
  return `${index}@${term}`;
}
