/** A job that one instance runs at a time, once in each period: see docs/recipes.md. */
import { hostname } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { connect, keepHolding, type Lock } from 'mokka-cluster/client';

const { MOKKA_URL = '', MOKKA_TOKEN = '', PERIOD_MS = '5000', TTL_MS = '10000' } = process.env;

const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN, deadline: Infinity });
const name = `${hostname()}-${process.pid}`;
const period = Number(PERIOD_MS);

/**
 * Stands for your work. It takes half a period, and ends at its signal. Let each run do all the work that is
 * due, because periods without a holder are skipped.
 */
function makeReport(time: number, signal: AbortSignal): Promise<string> {
  return setTimeout(period / 2, `the report of ${new Date(time).toISOString()}`, { signal });
}

/**
 * To have an effect outside the log at most once, store the time before the work.
 *
 * A clock that is ahead runs the job early, and the next holder waits for that time.
 */
async function runEachPeriod(signal: AbortSignal, holding: Lock): Promise<void> {
  let last = (await log.kv<number>('jobs/', JSON).get('report', { signal }))?.value ?? 0;
  for (;;) {
    const time = Math.max(last + period, period * Math.floor(Date.now() / period));
    // A timer of over 24 days would fire at once.
    while (Date.now() < time) await setTimeout(Math.min(time - Date.now(), 60_000), null, { signal });
    const report = await makeReport(time, signal);
    await log.transaction(
      (tx) => {
        tx.append('reports', report);
        tx.kv('jobs/', JSON).put('report', time);
      },
      { holding, signal },
    );
    console.log(report);
    last = time;
  }
}

async function main(): Promise<void> {
  if (!(period > 0)) throw new Error('PERIOD_MS must be a number above 0');
  process.once('SIGTERM', () => void log.close());
  await keepHolding(log.kv('locks/'), 'report', name, { ttlMs: Number(TTL_MS) }, runEachPeriod);
}

main().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
