/** Makes conditional appends that contend for one key, and records each answer. */
import { randomInt, randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { ConditionFailedError, RequestError, TrimmedError, type LogClient } from 'mokka-cluster/client';
import { ANSWERS_FILE, CLAIMS, falseIndexes, type Answer, type Claim, type Decision } from './model';
import { pastOrderKey } from './pastOrders';
import { runProgram } from './runProgram';

/** The clock chooses the key of each turn, so all instances contend for it. */
const TURN_MS = 500;
/** A prime that spreads the turns over the whole history. */
const STRIDE = 7919;
const PAST_ORDER_COUNT = Number(process.env['PAST_ORDER_COUNT']);

type Condition = Omit<Claim, 'id'>;

/** In turn: a key deep in the history, a key without any log, and a key that has just been used. */
function keyOf(turn: number): string {
  if (turn % 3 === 0 && PAST_ORDER_COUNT > 0) return pastOrderKey(((turn / 3) * STRIDE) % PAST_ORDER_COUNT);
  return turn % 3 === 1 ? `${CLAIMS}${turn}` : `${CLAIMS}busy`;
}

async function trueCondition(log: LogClient, key: string): Promise<Condition> {
  try {
    return { ifKeyLast: (await log.latest(key))?.index ?? 0, isFloor: false };
  } catch (error) {
    if (!(error instanceof TrimmedError)) throw error;
    return { ifKeyLast: error.floor, isFloor: true };
  }
}

function falseCondition({ ifKeyLast: last }: Condition): Condition {
  const others = falseIndexes(last);
  return { ifKeyLast: others[randomInt(others.length)] ?? 0, isFloor: false };
}

async function decide(log: LogClient, key: string, claim: Claim): Promise<Decision> {
  try {
    const { index } = await log.append(key, JSON.stringify(claim), { ifKeyLast: claim.ifKeyLast });
    return { kind: 'stored', index };
  } catch (error) {
    if (error instanceof ConditionFailedError) return { kind: 'refused', index: error.lastIndex };
    if (error instanceof TrimmedError) return { kind: 'trimmed', index: error.floor };
    // One try had no answer, and the next was refused, but not for ever.
    if (error instanceof RequestError && error.code === 'UNKNOWN_OUTCOME') return { kind: 'unknown' };
    throw error;
  }
}

async function contend(log: LogClient, key: string): Promise<void> {
  const committed = (await log.entries({ from: 'end' })).next - 1;
  const condition = await trueCondition(log, key);
  // The false one comes first, so that it too is decided by the key's old logs.
  await Promise.all(
    [falseCondition(condition), condition, condition].map(async (each) => {
      const claim = { id: randomUUID(), ...each };
      const answer: Answer = { ...claim, key, committed, decision: await decide(log, key, claim) };
      appendFileSync(ANSWERS_FILE, `${JSON.stringify(answer)}\n`);
    }),
  );
}

runProgram(async (log, stop) => {
  while (!stop.aborted) {
    await contend(log, keyOf(Math.round(Date.now() / TURN_MS)));
    await delay(TURN_MS - (Date.now() % TURN_MS));
  }
});
