import {
  pauseConsumer,
  resetConsumer,
  resumeConsumer,
  retryConsumer,
  skipDeadEvents,
  skipEvent,
  skipFailingEvents,
  skipTrimmedEvents,
} from '../../../../src/client';
import type { ConsumerChecks } from '../checks/ConsumerChecks';
import { TRANSACTION_TIME_FACTOR } from '../profiles';
import type { Program } from '../Program';
import { NAME, RECORDS } from './plan';

/** The consumer and the trims go on while an action is on its way, so it may be refused. */
const REFUSALS = ['NOT_FOUND', 'CHANGE_REFUSED', 'TRIMMED'];

/** A program that mends the consumer. After the faults it only removes what would hold the consumer up. */
export class Operator {
  isStopped = false;

  constructor(
    readonly program: Program,
    private readonly checks: ConsumerChecks,
    private readonly delayAnswers: () => void,
  ) {}

  start(endsAt: number): void {
    const { process, random } = this.program;
    const work = async (): Promise<void> => {
      while (!this.isStopped) {
        await (process.now() < endsAt ? this.actAtRandom() : this.unblock());
        await process.sleep(
          random.between(1, this.checks.dead.length > 0 && process.now() < endsAt ? 200 : 1000),
        );
      }
      await this.program.checkNothingLeft();
      this.program.hasEnded = true;
    };
    process.handle(() => void work().catch((thrown: unknown) => process.violated(`threw ${String(thrown)}`)));
  }

  private actAtRandom(): Promise<void> {
    const { client, random, world } = this.program;
    const { plan, unfinished } = this.checks;
    const index = random.pick([...unfinished.slice(0, 4), world.logs.last + 1]);
    const from = random.pick(['end', random.between(world.logs.floor, world.logs.last) + 1] as const);
    if (random.perMille(plan.resets)) return this.reset(from);
    if (plan.hasDeaths && random.perMille(750)) return this.actOnDeaths();
    return random.pick([
      () => this.skipHopeless(),
      () => this.call('skip trimmed', () => skipTrimmedEvents(client, NAME)),
      () => this.skip(index),
      () => this.call('retry', () => retryConsumer(client, NAME)),
      () => this.call('ask for a save', () => this.putControlAgain()),
    ])();
  }

  private actOnDeaths(): Promise<void> {
    const { client, random } = this.program;
    const { dead, waits } = this.checks;
    if (waits.pause !== null && random.perMille(600)) return this.resume();
    const index = random.pick(dead.length > 0 ? dead : [1]);
    const reviveOne = (): Promise<void> =>
      this.call(`revive ${index}`, () => retryConsumer(client, NAME, { index }));
    const reviveAll = (): Promise<void> =>
      this.call('revive all', () => retryConsumer(client, NAME, { dead: true }));
    return random.pick([
      reviveOne,
      reviveOne,
      reviveAll,
      reviveAll,
      () => reviveOne().then(() => this.skipInCall(index)),
      () => reviveOne().then(() => this.skipInCall(index)),
      () => this.skipDead(dead.filter(() => random.perMille(500))),
      () => this.call('pause', () => pauseConsumer(client, NAME)),
    ])();
  }

  /** Skips a revived event as soon as it runs. With faults, its worker hears of that only after its commit. */
  private async skipInCall(index: number): Promise<void> {
    const { process, world } = this.program;
    const runs = (): boolean =>
      this.checks.sharing.instances
        .values()
        .some(({ live }) => live.some(({ event }) => event.log.index === index));
    for (let ms = 0; ms < 100 && !runs(); ms += 2) await process.sleep(2);
    if (world.profile.faults !== 'none') this.delayAnswers();
    await this.skip(index);
  }

  private async unblock(): Promise<void> {
    const { plan, dead, waits } = this.checks;
    if (waits.pause !== null) await this.resume();
    // Waiting records take room too, also that of an event which is about to die.
    const isFull =
      dead.length >= plan.room || (dead.length > 0 && this.checks.eventRecords.length > plan.room);
    if (isFull) await this.skipDead(dead);
    await this.skipHopeless();
  }

  private resume(): Promise<void> {
    return this.call('resume', () => resumeConsumer(this.program.client, NAME));
  }

  private skip(index: number): Promise<void> {
    this.checks.deaths.skipping.add(index);
    return this.call(`skip ${index}`, () => skipEvent(this.program.client, NAME, index));
  }

  private skipDead(only: readonly number[]): Promise<void> {
    for (const index of only) this.checks.deaths.skipping.add(index);
    return this.call(`skip dead ${only.join()}`, () => skipDeadEvents(this.program.client, NAME, { only }));
  }

  /** Retention may trim at once after a reset, while the instance still works at its old position. */
  private async reset(from: number | 'end'): Promise<void> {
    const { client, random, world } = this.program;
    const trims = world.profile.faults !== 'none' && random.perMille(700);
    if (trims) this.delayAnswers();
    await this.call(`reset to ${from}`, () => resetConsumer(client, NAME, { from }));
    const index = (this.checks.saved?.needed ?? 0) - 1;
    if (!trims || index <= world.logs.floor) return;
    this.checks.trimBegins(index, true);
    await this.call(`trim ${index}`, () => client.trim(index, { force: true }));
  }

  private async skipHopeless(): Promise<void> {
    const { client } = this.program;
    await this.call('skip trimmed', () => skipTrimmedEvents(client, NAME));
    const only = this.checks.unfinished.filter((index) => this.checks.alwaysFails(index));
    if (only.length > 0)
      await this.call(`skip failing ${only.join()}`, () => skipFailingEvents(client, NAME, { only }));
    // That leaves out revived events, and those that have no room for a record.
    if (this.checks.plan.hasDeaths) for (const index of only.slice(0, 2)) await this.skip(index);
  }

  private putControlAgain(): Promise<unknown> {
    return this.program.client.transaction(async (tx) => {
      const control = await tx.kv().get(RECORDS.control);
      if (control !== null) tx.kv().put(RECORDS.control, control.value);
    });
  }

  private async call(what: string, action: () => Promise<unknown>): Promise<void> {
    const { program } = this;
    const within = TRANSACTION_TIME_FACTOR * program.world.profile.callWithin;
    await program.call(what, {}, { codes: REFUSALS, within }, () => action().then(() => undefined));
  }
}
