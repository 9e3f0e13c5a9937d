import type { EventHandler, Transaction } from '../../../../src/client';
import { Random } from '../../../support/Random';
import type { ConsumerChecks, Run } from '../checks/ConsumerChecks';
import type { InstanceChecks } from '../checks/InstanceChecks';
import type { Program } from '../Program';
import { SHARED_KEY } from './plan';

/** A handler that fails, hangs and conflicts. Without an operator, each event fails only a few times. */
export function handlerOf(
  program: Program,
  checks: ConsumerChecks,
  instance: InstanceChecks,
  { timeoutMs, ttlMs }: { readonly timeoutMs: number; readonly ttlMs: number },
  crash: () => Promise<never>,
): EventHandler {
  const { process, random, world } = program;
  const { plan } = checks;
  return async (event, { tx, signal, attempt }) => {
    const ofEvent = new Random(world.cluster.settings.seed, event.value);
    const usesTx = ofEvent.perMille(plan.withTx);
    const failures = ofEvent.perMille(plan.failing) ? ofEvent.between(1, 3) : 0;
    const run = checks.begins(instance, event, attempt, signal);
    const fails = run.event.runs.length <= failures || checks.alwaysFails(event.index);
    // A handler that hangs ignores its signal, and goes on later.
    const hangs = fails && random.perMille(250);
    const ms = hangs ? 1.5 * timeoutMs : random.pick([0, 0, 1, 5, 20, 100]);
    const waitsFirst = random.perMille(500);
    try {
      if (checks.isHarmful(run)) {
        await process.sleep(random.below(20));
        if (plan.harm === 'crash') await crash();
        process.block(1.2 * ttlMs);
      } else if (plan.harm === 'short blocks') {
        await process.sleep(5);
        process.block(0.15 * ttlMs);
      }
      if (ms > 0 && waitsFirst) await process.sleep(ms);
      if (usesTx) await write(program, checks, run, tx);
      if (ms > 0 && !waitsFirst) await process.sleep(ms);
      // After a pause of its process, a hanging handler may wake before its timeout.
      const mustThrow = hangs ? !signal.aborted && checks.alwaysFails(event.index) : fails;
      if (mustThrow) throw new Error('of the handler');
      if (!signal.aborted) checks.returns(run, usesTx);
    } finally {
      instance.ends(run);
    }
  };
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
