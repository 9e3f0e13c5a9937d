import {
  GiveUp,
  RetryLater,
  type BatchHandler,
  type ConsumedEvent,
  type EventHandler,
  type HandlerContext,
  type Transaction,
} from '../../../../src/client';
import { pauseIn } from '../../../../src/client/consumers/RetryLater';
import type { EventResult, ResultLog } from '../../../../src/shared/consumers/work';
import { Random } from '../../../support/Random';
import type { ConsumerChecks, Run } from '../checks/ConsumerChecks';
import type { InstanceChecks } from '../checks/InstanceChecks';
import type { Program } from '../Program';
import { SHARED_KEY } from './plan';

/** Handlers that fail, hang, pause and conflict. Without an operator, each event fails only a few times. */
export class Handlers {
  constructor(
    private readonly program: Program,
    private readonly checks: ConsumerChecks,
    private readonly instance: InstanceChecks,
    private readonly options: { readonly timeoutMs: number; readonly ttlMs: number },
    private readonly crash: () => Promise<never>,
  ) {}

  readonly ofEvent: EventHandler = (event, { tx, signal, attempt }) => {
    const usesTx = this.faultsOf(event).usesTx;
    return this.handle(
      [event],
      { signal, attempt },
      usesTx ? (run) => write(this.program, this.checks, run, tx) : null,
    );
  };

  readonly ofBatch: BatchHandler = (events, context) => {
    this.checks.batchBegins(this.instance, events, context);
    return this.handle(events, context, null);
  };

  /** For a worker over HTTP. Its writes are part of its result. */
  async ofPlain(event: ConsumedEvent, context: Omit<HandlerContext, 'tx'>): Promise<EventResult> {
    const { index } = event;
    const logs: ResultLog[] = [];
    const addLog = (run: Run): void => {
      const value = this.program.world.appends.newOrder()();
      this.checks.writes(run, value);
      logs.push({ key: 'result', value, kv: 'put' });
    };
    try {
      await this.handle([event], context, this.faultsOf(event).usesTx ? addLog : null);
      return logs.length === 0 ? { index } : { index, logs };
    } catch (thrown) {
      const pause = pauseIn(thrown);
      if (pause !== null) return { index, retryInMs: pause.ms, allKeys: pause.allKeys };
      return { index, error: String(thrown), giveUp: thrown instanceof GiveUp || undefined };
    }
  }

  /** How many of an event's first runs fail, and how many after those get RetryLater, and then GiveUp. */
  private faultsOf({ value }: ConsumedEvent) {
    const { plan } = this.checks;
    const random = new Random(this.program.world.cluster.settings.seed, value);
    const usesTx = random.perMille(plan.withTx);
    const failures = random.perMille(plan.failing) ? random.between(1, 3) : 0;
    const pauses = random.perMille(plan.postponed) ? random.between(1, 2) : 0;
    return { usesTx, failures, pauses, giveUps: random.perMille(plan.givenUp) ? random.between(1, 3) : 0 };
  }

  private async handle(
    events: readonly ConsumedEvent[],
    { signal, attempt }: Omit<HandlerContext, 'tx'>,
    addWrites: ((run: Run) => Promise<void> | void) | null,
  ): Promise<void> {
    const { program, checks, instance } = this;
    const { process, random } = program;
    const all = events.map((event) => {
      const run = checks.begins(instance, event, attempt, signal);
      const { failures, pauses, giveUps } = this.faultsOf(event);
      const { length } = run.event.runs;
      const givesUp = length <= failures + pauses + giveUps;
      return { run, fails: length <= failures, pauses: length <= failures + pauses, givesUp };
    });
    const runs = all.map(({ run }) => run);
    const alwaysFails = events.some(({ index }) => checks.alwaysFails(index));
    const fails = alwaysFails || all.some((each) => each.fails);
    // A handler that hangs ignores its signal, and goes on later.
    const hangs = fails && random.perMille(250);
    const ms = hangs ? 1.5 * this.options.timeoutMs : random.pick(durationsOf(runs));
    const waitsFirst = random.perMille(500);
    try {
      if (this.harms(runs)) await this.harm();
      if (ms > 0 && waitsFirst) await process.sleep(ms);
      if (addWrites !== null) for (const run of runs) await addWrites(run);
      if (ms > 0 && !waitsFirst) await process.sleep(ms);
      // After a pause of its process, a hanging handler may wake before its timeout.
      if (hangs ? !signal.aborted && alwaysFails : fails) throw new Error('of the handler');
      if (!fails && all.some(({ pauses }) => pauses)) throw this.retryLater(runs, addWrites !== null);
      giveUpIf(!fails && all.some(({ givesUp }) => givesUp), runs);
      if (!signal.aborted) for (const run of runs) checks.returns(run);
    } finally {
      for (const run of runs) instance.ends(run);
    }
  }

  private harms(runs: readonly Run[]): boolean {
    const { checks } = this;
    return checks.plan.harm === 'short blocks' || runs.some((run) => checks.isHarmful(run));
  }

  private async harm(): Promise<void> {
    const { process, random } = this.program;
    const { harm } = this.checks.plan;
    await process.sleep(harm === 'short blocks' ? 5 : random.below(20));
    if (harm === 'crash') await this.crash();
    process.block((harm === 'short blocks' ? 0.15 : 1.2) * this.options.ttlMs);
  }

  private retryLater([first]: readonly Run[], usesTx: boolean): RetryLater {
    const { random } = this.program;
    const ms = random.pick(this.checks.plan.hasDeaths ? [1, 50, 500, 2000] : [1, 50, 500]);
    const allKeys = random.perMille(400);
    // A conflict runs the handler again at once, and an operator may end the pause.
    const mustPause = !usesTx && !this.checks.plan.hasOperator && first?.signal.aborted === false;
    if (mustPause) this.instance.pauses(first, ms, allKeys);
    return new RetryLater(ms, { allKeys });
  }
}

/** The call of a revived event is often long enough for an operator to skip it meanwhile, ms. */
function durationsOf(runs: readonly Run[]): number[] {
  return runs.some(({ grave }) => grave !== null) ? [0, 100] : [0, 0, 1, 5, 20, 100];
}

/** GiveUp kills no event of a larger batch. */
function giveUpIf(givesUp: boolean, runs: readonly Run[]): void {
  if (!givesUp) return;
  for (const run of runs) run.gaveUp = runs.length === 1;
  throw new GiveUp('of the handler');
}

async function write(program: Program, checks: ConsumerChecks, run: Run, tx: Transaction): Promise<void> {
  const { appends, logs, transactions } = program.world;
  const tag = appends.newOrder()();
  checks.writes(run, tag);
  if (program.random.perMille(300)) {
    const read = (await tx.kv().get(SHARED_KEY))?.index ?? 0;
    transactions
      .newCall()
      .push({ reads: [(at) => logs.lastOf(SHARED_KEY, at) === read], gets: new Map(), tags: [tag] });
    tx.kv().put(SHARED_KEY, tag);
  } else if (checks.plan.keyPrefix === '') tx.kv().put('result', tag);
  else tx.append('result', tag);
}
