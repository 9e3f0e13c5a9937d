/** The activities that hold locks. */
import os from 'node:os';
import { ConditionFailedError, type Lock, type RequestOptions } from '../../../src/client';
import { CLIENT_LOCK_LAST_TRY_MS } from '../../../src/client/clientLimits';
import type { SimulatedCluster } from '../simulator/SimulatedCluster';
import { LASTING_MS } from './checks/LockChecks';
import { MS } from './ClientProcess';
import type { Activity, Program } from './Program';
import { wrap, type Undo } from './wrap';
import { codesOf } from './writers';

const PREFIX = 'lock/';

/** Two of them, so that a hold also waits behind its own client. */
export const LOCK_ACTIVITIES: readonly Activity[] = [work, work, stayAlive];

/** The machine's uptime is the simulator's time, whatever the wall clock shows. */
export function simulateUptime(cluster: SimulatedCluster): Undo {
  return wrap(os, 'uptime', () => 1 + cluster.now / MS / 1000);
}

/** If this body is of a transaction that takes the shared lock, a plain log of its key reaches the leader first. */
export function appendBefore(body: string, cluster: SimulatedCluster): void {
  const key = `${PREFIX}shared`;
  if (!body.includes(key) || !body.includes('ifNoLogAfter')) return;
  cluster.at(cluster.now, () => {
    const leader = cluster.processAt(cluster.leader ?? 0);
    leader?.handle(() => void leader.mokka.logApi.push(key, { value: 'plain' }).catch(() => undefined));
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

interface Held {
  readonly lock: Lock;
  release(): Promise<unknown>;
}

/** null: the call has failed. */
async function hold(program: Program, key: string, options: RequestOptions): Promise<Held | null> {
  const { process, random, client, roundSignal, closes } = program;
  const { locks, profile, times } = program.world;
  const ttlMs = profile.callWithin >= 60_000 ? LASTING_MS : random.pick([1000, 1000, 2000, LASTING_MS]);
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
  // Its put may be in flight for a second, and the delete is tried for the lock's TTL.
  if (lock === undefined) program.lingersMs = Math.max(program.lingersMs, 1.1 * (1000 + ttlMs));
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
