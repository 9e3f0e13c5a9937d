/** The activities that run transactions. They share their keys with the other writers. */
import { AsyncResource } from 'node:async_hooks';
import { TrimmedError, type Transaction } from '../../../src/client';
import { CLIENT_LOOP_READS } from '../../../src/client/transactions/RepeatedReads';
import { KeyTurns } from '../../../src/client/transactions/KeyTurns';
import { TransactionReads } from '../../../src/client/transactions/TransactionReads';
import type { Run } from './checks/TransactionChecks';
import { KEYS as PAIR_KEYS, PREFIX, write } from './pairs';
import { TRANSACTION_TIME_FACTOR } from './profiles';
import type { Activity, Program } from './Program';
import { wrap, type Undo } from './wrap';
import { codesOf, KEYS, QUIET_KEY } from './writers';

/** See {@link readBeforeRestore}. */
const RESTORED_KEY = 'restored';

/**
 * A check of the reads comes in the fourth turn of a loop. If it fails at the deadline, the end takes some
 * more.
 */
const LOOP_TURNS_MAX = 20;

const BUSY_KEY = '1';

/** How long {@link callDuringCommit} watches the log for a commit, ms. */
const COMMIT_WATCH_MS = 100;

const KINDS = ['writes', 'writes', 'writes', 'writes', 'returns', 'throws'] as const;

export const TRANSACTION_ACTIVITIES: readonly Activity[] = [transactAtOnce, transact];

/** One key seems to be read from another cluster, as if that was restored right afterwards. */
export function readBeforeRestore(): Undo {
  return wrap(TransactionReads.prototype, 'latest', async (latest, _, key) => {
    const read = await latest(key);
    return key === RESTORED_KEY ? { ...read, asOf: { ...read.asOf, identity: '0'.repeat(32) } } : read;
  });
}

async function transactAtOnce(program: Program): Promise<void> {
  await Promise.all(Array.from({ length: program.random.between(2, 4) }, () => transact(program)));
}

/** Several callers change one pair, each a few times. Some call while the commit of another is in flight. */
export async function takeTurns(program: Program): Promise<void> {
  const { random, process } = program;
  const caller = async (): Promise<void> => {
    for (let left = 3; left > 0 && !program.roundSignal.aborted; left--) {
      await transact(program, BUSY_KEY);
      await process.sleep(random.between(0, 1 << random.between(0, 9)));
    }
  };
  await Promise.all(Array.from({ length: random.between(2, 4) }, caller));
  if (!program.roundSignal.aborted) await callDuringCommit(program);
  if (!program.roundSignal.aborted) await getAfterWrite(program);
}

/** A function gets a pair, has two pairs changed, gets the second, and throws. Its second run reads ahead. */
async function getAfterWrite(program: Program): Promise<void> {
  const { client, roundSignal, world } = program;
  const runs = world.transactions.newCall();
  const ownError = new Error('of the function');
  let writing: Promise<unknown> = Promise.resolve();
  // These are the writes of another task. The client would refuse those of the function.
  const writeBoth = AsyncResource.bind(() => Promise.all([write(program, '3'), write(program, '4')]));
  const work = async (tx: Transaction): Promise<never> => {
    const run: Run = { reads: [], gets: new Map(), tags: [] };
    runs.push(run);
    await readPair(program, tx, run, '3');
    if (runs.length <= 2 && !roundSignal.aborted) await (writing = writeBoth());
    await readPair(program, tx, run, '4');
    throw ownError;
  };
  // The other activities check the errors and times of transactions.
  const ending = await client.transaction(work, { signal: roundSignal }).catch((thrown: unknown) => thrown);
  if (ending === ownError) world.transactions.threw(runs);
  await writing;
}

/**
 * A plain write follows a commit at once. A transaction is called when both are committed, and the answer is
 * still on its way. So the pair of that commit is out of date before the call.
 */
async function callDuringCommit(program: Program): Promise<void> {
  const { process, roundSignal, world } = program;
  const calls: Promise<unknown>[] = [];
  const follow = async (): Promise<void> => {
    // The commit is queued within two microtasks.
    await Promise.resolve().then().then();
    if (!roundSignal.aborted) calls.push(write(program, BUSY_KEY));
    const { last } = world.logs;
    for (let ms = 0; ms < COMMIT_WATCH_MS && world.logs.last === last; ms++) await process.sleep(1);
    if (!roundSignal.aborted) await transact(program, BUSY_KEY);
  };
  await transact(program, BUSY_KEY, () => calls.length === 0 && calls.push(follow()));
  for (const call of calls) await call;
}

/**
 * @param only the one pair that it reads and writes; without it, the keys are drawn
 * @param onReturn called when its function returns
 */
function transact(program: Program, only?: string, onReturn?: () => void): Promise<boolean> {
  const { random } = program;
  const { appends, logs, profile, transactions } = program.world;
  const [options, runs, from] = [program.someOptions(), transactions.newCall(), logs.last];
  // After a refusal, the rest of a batch is sent again. Without faults, that would count as a needless
  // repeat.
  const kind = profile.faults !== 'none' && random.perMille(100) ? 'foreign' : random.pick(KINDS);
  const ownError = new Error('of the function');
  const work = async (tx: Transaction): Promise<Run> => {
    const run: Run = { reads: [], gets: new Map(), tags: [] };
    runs.push(run);
    if (kind === 'foreign') run.reads.push(() => false);
    if (kind === 'foreign') await readLatest(program, tx, RESTORED_KEY);
    else if (only === undefined) await readSome(program, tx, run);
    else run.reads.push(await readPair(program, tx, run, only));
    if (kind !== 'foreign' && from % 2 === 0 && !transactions.isOfOneState(run, from))
      await loop(program, tx);
    if (kind === 'throws') throw ownError;
    if (kind !== 'returns') writeSome(program, tx, run, only === undefined ? PAIR_KEYS : [only]);
    onReturn?.();
    return run;
  };
  const codes = [
    ...codesOf(program, []),
    ...(kind === 'foreign' ? ['POSITION_FOREIGN', 'UNKNOWN_OUTCOME'] : []),
    // Among slow nodes, conflicts can use up the default deadline.
    ...(options.deadline !== undefined || profile.callWithin >= 60_000 ? ['CONDITION_FAILED'] : []),
  ];
  const expected = { codes, within: TRANSACTION_TIME_FACTOR * profile.callWithin };
  return program.call(`a transaction that ${kind}`, options, expected, async () => {
    program.openAppends++;
    try {
      const { result, logs: entries } = await withoutWaitForTurn(program, () =>
        program.client.transaction(work, options),
      );
      if (entries.length === 0) transactions.answered(result, from);
      for (const { kv, log, index } of entries) if (kv !== 'delete') appends.stored(log.value.value, index);
    } catch (thrown) {
      const run = runs.at(-1);
      for (const tag of run?.tags ?? []) appends.failed(tag, thrown);
      if (thrown !== ownError || run === undefined) throw thrown;
      transactions.answered(run, from);
      transactions.threw(runs);
    } finally {
      program.openAppends--;
    }
  });
}

/** Calls a transaction. Its first reads begin within that call, and must queue behind no other attempt. */
function withoutWaitForTurn<Result>({ world }: Program, call: () => Result): Result {
  const undo = wrap(KeyTurns.prototype, 'join', (join, turns, waiter) => {
    if (turns.holder !== null) world.transactions.violated('a first run waits for its turn');
    join(waiter);
  });
  try {
    return call();
  } finally {
    undo();
  }
}

/** Reads on and on, as a correct function may on a state that never existed. The client must stop that. */
async function loop({ process, world }: Program, tx: Transaction): Promise<void> {
  tx.kv(PREFIX).delete('loop');
  for (let turns = 0; turns < LOOP_TURNS_MAX; turns++) {
    for (let reads = 0; reads < CLIENT_LOOP_READS; reads++) await tx.kv(PREFIX).get('loop');
    await process.sleep(500);
  }
  world.transactions.violated('a function loops on a state that never existed');
}

async function readSome(program: Program, tx: Transaction, run: Run): Promise<void> {
  const { random } = program;
  const readOne = (): Promise<Run['reads'][number]> =>
    random.perMille(750)
      ? readPair(program, tx, run, random.pick(PAIR_KEYS))
      : readLatest(program, tx, random.pick([...KEYS, QUIET_KEY]));
  for (let steps = random.between(0, 3); steps > 0; steps--)
    run.reads.push(...(await Promise.all(Array.from({ length: random.between(1, 2) }, readOne))));
}

async function readPair(
  { world }: Program,
  tx: Transaction,
  { gets }: Run,
  key: string,
): Promise<Run['reads'][number]> {
  const askedAfter = world.logs.last;
  const pair = await tx.kv(PREFIX).get(key);
  const isTrue = (index: number): boolean => world.logs.pairsAt(index).get(PREFIX + key) === pair?.index;
  if (!gets.has(key)) gets.set(key, { askedAfter, isTrue });
  return isTrue;
}

async function readLatest({ world }: Program, tx: Transaction, key: string): Promise<Run['reads'][number]> {
  try {
    const entry = await tx.latest(key);
    return (index) => world.logs.lastOf(key, index) === (entry?.index ?? 0);
  } catch (thrown) {
    if (!(thrown instanceof TrimmedError)) throw thrown;
    return (index) => world.logs.lastOf(key, index) <= thrown.floor;
  }
}

function writeSome(
  { random, world }: Program,
  tx: Transaction,
  { tags }: Run,
  pairKeys: readonly string[],
): void {
  const nextTag = world.appends.newOrder();
  for (let left = random.between(1, 4); left > 0; left--) {
    if (tags.length > 0 && random.perMille(400)) {
      tx.kv(PREFIX).delete(random.pick(pairKeys));
      continue;
    }
    const tag = nextTag();
    tags.push(tag);
    if (random.perMille(700)) tx.kv(PREFIX).put(random.pick(pairKeys), tag);
    else tx.append(random.pick(KEYS), tag);
  }
}
