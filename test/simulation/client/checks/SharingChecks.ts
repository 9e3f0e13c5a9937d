import { WALL_START } from '../../simulator/Machine';
import { RECORDS, type ConsumerPlan } from '../consumers/plan';
import type { World } from '../Program';
import type { CommittedLog } from './CommittedLogs';
import type { Run } from './ConsumerChecks';
import type { InstanceChecks, Pause } from './InstanceChecks';

/** Times in ms are computed from the simulator's µs, and from a clock's rate. */
const ROUNDING_MS = 0.01;

/** Without faults, other workers learn of a pause of all keys within this many round trips. */
const PAUSE_ROUND_TRIPS = 10;

/** When a call may begin, given what all instances of the consumer do. */
export class SharingChecks {
  readonly instances = new Set<InstanceChecks>();
  /** The index of each worker's pair, by its key. */
  private readonly pairs = new Map<string, number>();

  constructor(
    private readonly world: World,
    private readonly plan: ConsumerPlan,
  ) {}

  /** All workers learn of a pause of all keys within this time, ms. */
  get knownWithinMs(): number {
    const { faults, roundTrip } = this.world.profile;
    const isCalm = faults === 'none' && this.plan.harm === null && !this.plan.isSlow;
    return isCalm ? PAUSE_ROUND_TRIPS * roundTrip : Infinity;
  }

  committed({ key, kv, index }: CommittedLog): void {
    if (!key.startsWith(RECORDS.worker)) return;
    if (kv === 'put') this.pairs.set(key, index);
    else this.pairs.delete(key);
  }

  hasPair(index: number): boolean {
    return this.pairs.values().some((each) => each === index);
  }

  begins(run: Run, createdAt: number, followsConflict: boolean): void {
    this.checkOthers(run);
    this.checkAge(run, createdAt);
    if (!followsConflict) this.checkPauses(run);
  }

  private checkOthers(run: Run): void {
    const { instance, event } = run;
    if (!this.counts(run)) return;
    for (const other of this.instances.values().filter((each) => each !== instance))
      for (const { event: running } of other.live.filter((each) => this.counts(each))) {
        const words = `event ${event.log.index} runs while ${other.program.process.name} runs ${running.log.index}`;
        // Sequences are of one generation, and a key must wait after a reset too.
        if (this.plan.order === 'log' || running.log.key === event.log.key)
          this.violated(run, `One worker: ${words} of the same key`);
        else if (!instance.shared || !other.shared)
          this.violated(run, `One worker: ${words}, without shared`);
      }
  }

  /** A process that cannot abort its calls may outlive its pair. */
  private counts({ instance, pair }: Run): boolean {
    const { process } = instance.program;
    return !process.hasCrashed && (this.hasPair(pair) || !(process.isHeldUp || instance.isPlain));
  }

  /** The newest worker that works sets the age. The nodes have the true time. */
  private checkAge(run: Run, createdAt: number): void {
    const { instance, pair, event } = run;
    const newer = [...this.instances].filter(
      ({ shared, ticket, isPlain }) => shared && instance.shared && (isPlain || ticket.index > pair),
    );
    const minAgeMs = Math.min(...[instance, ...newer].map((each) => each.minAgeMs));
    const ageMs = WALL_START + instance.now - createdAt;
    if (ageMs < minAgeMs - ROUNDING_MS)
      this.violated(run, `Due: event ${event.log.index} runs at ${Math.round(ageMs)} of ${minAgeMs} ms`);
  }

  /** A pause that is not saved yet ends with its leader, and a lost worker may not have told it. */
  private checkPauses(run: Run): void {
    const { instance, event, lock } = run;
    const { now } = instance;
    const lasts = ({ run: paused, to }: Pause): boolean =>
      paused.lock === lock && this.hasPair(paused.pair) && now < to - ROUNDING_MS;
    for (const other of this.instances) {
      // Calls that start together cannot know of each other's pauses.
      const knownBy = now - (other === instance ? 0 : other.isPlain ? Infinity : this.knownWithinMs);
      const forbids = ({ run: paused, from, allKeys }: Pause): boolean =>
        paused.event === event || (allKeys && from < knownBy);
      if (other.paused.filter(lasts).some(forbids))
        this.violated(run, `Due: event ${event.log.index} runs within a pause of RetryLater`);
    }
  }

  private violated({ instance }: Run, words: string): void {
    instance.program.process.violated(words);
  }
}
