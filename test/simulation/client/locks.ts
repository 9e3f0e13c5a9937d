/** The activities that hold locks. */
import os from 'node:os';
import { ConditionFailedError, keepHolding, type Lock, type RequestOptions } from '../../../src/client';
import { CLIENT_LOCK_LAST_TRY_MS } from '../../../src/client/locks/Hold';
import type { SimulatedCluster } from '../simulator/SimulatedCluster';
import { LASTING_MS } from './checks/LockChecks';
import { MS } from './ClientProcess';
import type { Activity, Program } from './Program';
import { wrap, type Undo } from './wrap';
import { codesOf } from './writers';

const PREFIX = 'lock/';

/** How long a stopped `keepHolding` waits for its work, ms. */
const GRACE_MS = 200;

/** Two of them, so that a hold also waits behind its own client. */
export const LOCK_ACTIVITIES: readonly Activity[] = [work, work, stayAlive, keepWorking];

/** The machine's uptime is the simulator's time, whatever the wall clock shows. */
export function simulateUptime(cluster: SimulatedCluster): Undo {
  return wrap(os, 'uptime', () => 1 + cluster.now / MS / 1000);
}

/**
 * If this body is of a transaction that takes the shared lock, a plain log of its key reaches the leader
 * first.
 */
export function appendBefore(body: string, cluster: SimulatedCluster): void {
  const key = `${PREFIX}shared`;
  if (body.includes(key) && body.includes('ifNoLogAfter')) appendAtLeader(cluster, key, 'plain');
}

/** Appends without a client, right after the present event. The log may be lost. */
export function appendAtLeader(cluster: SimulatedCluster, key: string, value: string): void {
  cluster.at(cluster.now, () => {
    const leader = cluster.processAt(cluster.leader ?? 0);
    leader?.handle(() => void leader.mokka.logApi.push(key, { value }).catch(() => undefined));
  });
}

/** Takes a lock that all programs share, and writes under it for a while. It does not look at the signal. */
async function work(program: Program): Promise<void> {
  const { random, process, roundSignal } = program;
  const options = random.perMille(700) ? { signal: roundSignal } : { deadline: random.pick([3, 100, 1500]) };
  const held = await hold(program, 'shared', options);
  if (held === null) return;
  for (let left = random.pick([0, 1, 3, 10]); left > 0 && !roundSignal.aborted; left--) {
    await write(program, held.lock);
    await process.sleep(random.between(0, 400));
  }
  await held.release();
}

/** Holds the program's own key until the round is over, and again after each loss. */
async function stayAlive(program: Program): Promise<void> {
  const { process, roundSignal: signal, world } = program;
  let first = Infinity;
  const again = async (): Promise<void> => {
    while (!signal.aborted) {
      const held = await hold(program, process.name, { signal });
      if (held === null) return program.roundOver;
      first = Math.min(first, held.lock.index);
      const lost = new Promise((resolve) => held.lock.signal.addEventListener('abort', resolve));
      await Promise.race([lost, program.roundOver]);
      await held.release();
    }
  };
  await world.times.during(again, () => {
    if (!signal.aborted) world.locks.staysAlive(PREFIX + process.name, first);
  });
}

/** Works in `keepHolding` until the round is over. The work ends some time after its signal, or too late. */
async function keepWorking(program: Program): Promise<void> {
  const { process, random, client, roundSignal, closes } = program;
  const { locks, times } = program.world;
  const [key, ttlMs, begunAt] = [`${PREFIX}job`, someTtlMs(program), process.now()];
  const run = async (signal: AbortSignal, lock: Lock): Promise<void> => {
    locks.got(process, key, lock, ttlMs, () => roundSignal.aborted);
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    await process.sleep(random.pick([0, GRACE_MS / 2, 2 * GRACE_MS]));
    locks.workEnds(key, lock);
  };
  const onError = (error: unknown): void => process.note(`keepHolding reports ${String(error)}`);
  const options = { ttlMs, graceMs: GRACE_MS, onError, signal: closes ? undefined : roundSignal };
  const keep = async (): Promise<void> => {
    await keepHolding(client.kv(), key, process.name, options, run);
    if (!roundSignal.aborted) process.violated('No end: keepHolding has ended without a stop');
  };
  await program.call('keepHolding', {}, { codes: codesOf(program, []), within: Infinity }, () =>
    times.during(keep, () => locks.waits(key, begunAt, LASTING_MS)),
  );
  lingerAfterHold(program, ttlMs);
}

export function someTtlMs({ world, random }: Program): number {
  return world.profile.callWithin >= 60_000 ? LASTING_MS : random.pick([1000, 1000, 2000, LASTING_MS]);
}

/** The put of a cancelled hold may be in flight for a second, and the delete is tried for the lock's TTL. */
export function lingerAfterHold(program: Program, ttlMs: number): void {
  program.lingersMs = Math.max(program.lingersMs, 1.1 * (1000 + ttlMs));
}

interface Held {
  readonly lock: Lock;
  release(): Promise<unknown>;
}

/** null: the call has failed. */
async function hold(program: Program, key: string, options: RequestOptions): Promise<Held | null> {
  const { process, client, roundSignal, closes } = program;
  const { locks, times } = program.world;
  const ttlMs = someTtlMs(program);
  const begunAt = process.now();
  const codes = [
    ...codesOf(program, []),
    'BAD_COMMAND',
    ...(options.deadline === undefined ? [] : ['CONDITION_FAILED']),
  ];
  const got: Lock[] = [];
  let isReleased = false;
  const take = async (): Promise<void> => {
    const lock = await client
      .kv(PREFIX)
      .hold(key, process.name, { ...options, ttlMs })
      .catch((thrown: unknown) => {
        if (thrown instanceof ConditionFailedError) locks.foundTaken(PREFIX + key, thrown.lastIndex);
        throw thrown;
      });
    locks.got(process, PREFIX + key, lock, ttlMs, () => isReleased || (closes && roundSignal.aborted));
    got.push(lock);
  };
  await program.call(
    `hold ${key}`,
    { ...options, wait: CLIENT_LOCK_LAST_TRY_MS },
    { codes, within: Infinity },
    () => times.during(take, () => locks.waits(PREFIX + key, begunAt, LASTING_MS)),
  );
  const [lock] = got;
  if (lock === undefined) lingerAfterHold(program, ttlMs);
  const release = (): Promise<unknown> => {
    isReleased = true;
    return program.call(`release ${key}`, {}, {}, async () => await lock?.release());
  };
  return lock === undefined ? null : { lock, release };
}

function write(program: Program, holding: Lock): Promise<boolean> {
  const { process, client } = program;
  const { appends, locks } = program.world;
  const [tag, options] = [appends.newOrder()(), program.someOptions()];
  let runs = 0;
  locks.writesUnder(process, PREFIX + holding.key, holding, tag);
  return program.call(
    `${tag} under the lock`,
    options,
    { codes: [...codesOf(program, []), 'LOCK_LOST'] },
    async () => {
      program.openAppends++;
      try {
        const { logs } = await client.transaction(
          (tx) => {
            if (++runs > 1) process.violated(`Holding: the function of ${tag} runs again`);
            tx.append('work', tag);
          },
          { ...options, holding },
        );
        appends.stored(tag, logs[0]?.index);
      } catch (thrown) {
        appends.failed(tag, thrown);
        throw thrown;
      } finally {
        program.openAppends--;
      }
    },
  );
}
