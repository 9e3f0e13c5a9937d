import {
  resetConsumer,
  retryConsumer,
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

/** A program that mends the consumer. After the faults it only skips the events that cannot succeed. */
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
        await (process.now() < endsAt ? this.actAtRandom() : this.skipHopeless());
        await process.sleep(random.between(1, 1000));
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
    return random.pick([
      () => this.skipHopeless(),
      () => this.call('skip trimmed', () => skipTrimmedEvents(client, NAME)),
      () => this.call(`skip ${index}`, () => skipEvent(client, NAME, index)),
      () => this.call('retry', () => retryConsumer(client, NAME)),
      () => this.call('ask for a save', () => this.putControlAgain()),
    ])();
  }

  /** Retention may trim at once after a reset, while the instance still works at its old position. */
  private async reset(from: number | 'end'): Promise<void> {
    const { client, random, world } = this.program;
    const trims = world.profile.faults !== 'none' && random.perMille(700);
    if (trims) this.delayAnswers();
    await this.call(`reset to ${from}`, () => resetConsumer(client, NAME, { from }));
    const index = (this.checks.saved?.needed ?? 0) - 1;
    if (trims && index > world.logs.floor)
      await this.call(`trim ${index}`, () => client.trim(index, { force: true }));
  }

  private async skipHopeless(): Promise<void> {
    const { client } = this.program;
    await this.call('skip trimmed', () => skipTrimmedEvents(client, NAME));
    const only = this.checks.unfinished.filter((index) => this.checks.alwaysFails(index));
    if (only.length > 0)
      await this.call(`skip failing ${only.join()}`, () => skipFailingEvents(client, NAME, { only }));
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
