/** A job that at most one instance runs in each period: see docs/recipes.md. */
import { setTimeout } from 'node:timers/promises';
import { connect, RequestError } from 'mokka-cluster/client';

const { MOKKA_URL = '', MOKKA_TOKEN = '', PERIOD_MS = '5000' } = process.env;

const jobs = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN }).kv<number>('jobs/', JSON);

/** Another instance was first, or the cluster could not say who was. */
const NOT_CLAIMED = ['CONDITION_FAILED', 'UNKNOWN_OUTCOME', 'NO_LEADER', 'NODE_UNREACHABLE', 'BUSY'];

/** Returns true to at most one caller for each time. */
async function claim(job: string, time: number): Promise<boolean> {
  try {
    const last = await jobs.get(job);
    if (last !== null && last.value >= time) return false;
    await jobs.put(job, time, { ifIndex: last?.index ?? 0 });
    return true;
  } catch (error) {
    if (error instanceof RequestError && NOT_CLAIMED.includes(error.code)) return false;
    throw error;
  }
}

async function main(period: number): Promise<void> {
  if (!(period > 0)) throw new Error('PERIOD_MS must be a number above 0');
  for (;;) {
    const time = period * Math.floor(Date.now() / period);
    if (await claim('report', time)) console.log(`the report of ${new Date(time).toISOString()}`);
    await setTimeout(Math.max(0, time + period - Date.now()));
  }
}

main(Number(PERIOD_MS)).catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
