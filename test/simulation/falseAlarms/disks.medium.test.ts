/** The simulator must not blame a node for what its own disks do. */
import { LOG_LIMITS } from '../../../src/mokka/context';
import { story } from '../scenarios/Scenario';
import { DURABLE } from '../scenarios/stories/lateSyncs';
import { Trace } from '../simulator/checks/Trace';
import type { Clients } from '../simulator/clients/Clients';
import type { Machine } from '../simulator/Machine';
import { settlePairs } from '../simulator/pairs/settlePairs';
import { planOf } from '../simulator/plan';
import { Schedule } from '../simulator/Schedule';
import { QUIET_CLUSTER, SimulatedCluster } from '../simulator/SimulatedCluster';

const MS = 1000;

/** The store that users run fails only at one of its next few steps. */
const WRITES_MAX = 50;

/** Saves ever later terms, until a write throws. Returns the last term that was saved. */
function writeUntilFailure(machine: Machine): number {
  const { disk } = machine;
  const { hardState } = disk;
  let { term } = hardState;
  expect(() => {
    for (; term < WRITES_MAX; term++) {
      machine.failsNextWrite = true;
      disk.saveHardState({ ...hardState, term: term + 1 });
    }
  }).toThrow('a simulated write failed');
  return term;
}

test.each([
  ['in memory', {}],
  ['that users run', DURABLE.settings],
])('a store %s may lose a failed write when its process dies in the same event', (_, settings) => {
  const areLost = [1, 2, 3, 4, 5, 6].map((seed) => {
    const cluster = new SimulatedCluster({ ...QUIET_CLUSTER, ...settings, seed, size: 1 }, new Trace(false));
    const violated = jest.spyOn(cluster, 'violated');
    const machine = cluster.machine(0);
    machine.disk.setMembership('voter');
    const saved = writeUntilFailure(machine);
    machine.disk.crash(0, () => 0);
    expect(violated).not.toHaveBeenCalled();
    return machine.disk.hardState.term === saved;
  });
  expect(areLost).toContain(true);
});

test('a check can read the entries of a store that has failed unnoticed, although its node cannot', () =>
  story(
    1,
    (scenario) => {
      const { cluster } = scenario;
      scenario.push(0);
      const { disk, process } = cluster.machine(0);
      const entry = disk.entryAt(1);
      writeUntilFailure(cluster.machine(0));
      const read: unknown[] = [];
      cluster.checks.check = () => void read.push(disk.entryAt(1)?.bytes);
      if (process !== null) cluster.stepped(process);
      expect(read).toEqual([entry?.bytes]);
      expect(() => disk.entryAt(1)).toThrow('a simulated write failed');
    },
    DURABLE,
  ));

/** The first schedule that cuts off a follower, and has the store that users run. It has not begun. */
function isolationSchedule(): Schedule {
  for (let seed = 1; ; seed++) {
    const { kind, settings } = planOf(seed, 3);
    if (kind === 'isolation' && settings.store !== null)
      return new Schedule({ seed, size: 3, plant: null, only: null, words: false });
  }
}

test('a schedule that allows no election has no sync that outlasts a heartbeat', () => {
  const schedule = isolationSchedule();
  schedule['prepare']();
  const { machines, settings } = schedule['cluster'];
  const longest = Math.max(...machines.flatMap(({ reportDelays }) => reportDelays));
  expect(longest).toBeGreaterThan(0);
  expect(longest).toBeLessThan(settings.heartbeat * MS);
});

test('a healed cluster gets 22 s to copy 340 entries only if each entry waits for its own sync', () => {
  function copyWith(limits: object): void {
    const schedule = isolationSchedule();
    const cluster = schedule['cluster'];
    Object.assign(schedule['plan'], { limits });
    cluster.checks.committed.length = 340;
    let isCopied = false;
    cluster.at(22_000 * MS, () => (isCopied = true));
    schedule['reach']('equal logs', () => isCopied);
  }
  expect(() => copyWith({ APPEND_ENTRIES_MAX: 1, APPENDS_IN_FLIGHT_MAX: 1 })).not.toThrow();
  expect(() => copyWith(LOG_LIMITS)).toThrow('not reached within 20000 ms');
});

test.each([
  ['trims again if other clients have stored logs since the trim', 20, [10, 30]],
  ['gets no second trim if none has', 0, [10]],
])('a refused put in a healed cluster %s', (_, newLogs, trims) => {
  const cluster = new SimulatedCluster({ ...QUIET_CLUSTER, seed: 1, size: 1 }, new Trace(false));
  const checks = { committedLogs: { length: 10 }, trimmedTo: 0, pairs: { present: new Map() } };
  const trim = jest.fn((_: number, index: number) => (checks.trimmedTo = index));
  const clients = { trim, push: ({ kv }: { kv: string }) => ({ index: kv === 'put' ? null : 1 }) };
  const retries: (() => void)[] = [];
  jest.spyOn(cluster, 'at').mockImplementation((_, retry) => void retries.push(retry));
  const reach = (what: string): void => {
    if (what !== 'a put') return;
    checks.committedLogs.length += newLogs;
    retries.at(-1)?.();
    throw new Error('enough');
  };
  Object.assign(cluster, { checks });
  expect(() => settlePairs(cluster, clients as unknown as Clients, reach)).toThrow('enough');
  expect(trim.mock.calls.map(([, index]) => index)).toEqual(trims);
});
