import { Random } from '../../../support/Random';
import type { Run } from '../checks/ConsumerChecks';
import { isDone, type Event } from '../checks/Generation';
import type { World } from '../Program';
import { alwaysDies, type ConsumerPlan } from './plan';

/** The runs of an event for each bad one, as docs/consumers.md promises. */
const RUNS_MAX = 5;

/** The handler gives up a bad event no earlier than at this attempt. */
const LAST_ATTEMPT = 2;

/** Chooses one or two events that end their process or its lock, and checks that no other suffers for them. */
export class BadEvents {
  private readonly bad: Event[] = [];
  /** Which first runs are those of bad events, counted from 0. */
  private readonly ordinals: number[];
  private firstRuns = 0;

  constructor(
    private readonly world: World,
    private readonly plan: ConsumerPlan,
  ) {
    const random = new Random(world.cluster.settings.seed, 'bad events');
    const hasAny = plan.harm === 'crash' || plan.harm === 'long block';
    this.ordinals = Array.from({ length: hasAny ? random.between(1, 2) : 0 }, () => random.below(40));
  }

  begins({ event, instance }: Run): void {
    const { bad, plan, world } = this;
    if (event.runs.length === 1 && this.ordinals.includes(this.firstRuns++)) bad.push(event);
    // Faults repeat events too.
    if (plan.harm === null || world.profile.faults !== 'none') return;
    const { live } = instance;
    const blamed = live.find((run) => bad.includes(run.event) && run.attempt === 2);
    if (blamed !== undefined && live.length > 1)
      world.cluster.violated(`Other keys: the bad event ${blamed.event.log.index} is not retried alone`);
    const pairs = new Set(event.runs.map(({ pair }) => pair)).size;
    if (!bad.includes(event) && pairs > RUNS_MAX * Math.max(1, bad.length))
      world.cluster.violated(`Other keys: event ${event.log.index} has run under ${pairs} pairs`);
  }

  /** The leader has saved that this event has ended its worker. */
  blamed(index: number): void {
    const { bad, plan, world } = this;
    if (plan.harm !== null && world.profile.faults === 'none' && !bad.some(({ log }) => log.index === index))
      world.cluster.violated(`Other keys: event ${index} is blamed for the end of a worker`);
  }

  /**
   * A bad event stays bad until it dies, or else until its attempt has risen and the other keys are done.
   * Those need not be done while a bad event has no room for its record: the consumer then takes no new ones.
   */
  isHarmful({ event, attempt }: Run, unfinished: readonly Event[]): boolean {
    if (!this.bad.includes(event) || isDone(event)) return false;
    const waits = ({ sequence }: Event): boolean =>
      this.bad.some((each) => each.sequence === sequence && !isDone(each));
    if (alwaysDies(this.plan) || attempt < LAST_ATTEMPT) return true;
    return this.bad.length <= this.plan.room && !unfinished.every(waits);
  }
}
