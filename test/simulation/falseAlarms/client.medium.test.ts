/** The exceptions in the client's rules. Each must excuse its own case, and no other. */
import type { ConsumedEvent, Consumer, EventHandler } from '../../../src/client';
import { lastSaveLate } from '../../../src/client/consumers/consumerErrors';
import { STOP_OVERRUN_MS } from '../../../src/client/consumers/consumerLimits';
import type { Settings } from '../../../src/client/consumers/settings';
import { NOTHING, onTimeout } from '../../../src/client/waits';
import { AppendChecks } from '../client/checks/AppendChecks';
import type { CommittedLog } from '../client/checks/CommittedLogs';
import { ConsumerChecks, type Run } from '../client/checks/ConsumerChecks';
import { InstanceChecks } from '../client/checks/InstanceChecks';
import { LASTING_MS, LockChecks } from '../client/checks/LockChecks';
import { MS } from '../client/ClientProcess';
import { ClientSchedule } from '../client/ClientSchedule';
import { BadEvents } from '../client/consumers/BadEvents';
import { Handlers } from '../client/consumers/handler';
import { consumerPlanOf, NAME, RECORDS, type ConsumerPlan } from '../client/consumers/plan';
import { Worker } from '../client/consumers/Worker';
import type { Fault } from '../client/faults';
import { OPERATOR_SEEDS, profileOf } from '../client/profiles';
import { Program } from '../client/Program';
import { Trace } from '../simulator/checks/Trace';
import { QUIET_CLUSTER, SimulatedCluster } from '../simulator/SimulatedCluster';
import { inSimulatedWorld } from '../simulator/world/inSimulatedWorld';
import { inMacrotask } from '../simulator/world/microtasks';

const PLAN: ConsumerPlan = { ...consumerPlanOf(OPERATOR_SEEDS), isSlow: true, withTx: 0 };

/** Plays with one program, without faults or running nodes. Returns the rules that the checks report. */
function brokenRules(play: (program: Program) => void): Promise<string[]> {
  return inMacrotask(() => {
    const cluster = new SimulatedCluster({ ...QUIET_CLUSTER, seed: 1, size: 3 }, new Trace(false));
    const rules: string[] = [];
    cluster.violated = (message) => void rules.push(message.replace(/^P: /, '').replace(/: .*/, ''));
    inSimulatedWorld(cluster, { realArithmetic: false }, () => {
      play(new Program('P', new ClientSchedule(cluster, { ...profileOf(0), faults: 'none' })));
    });
    return rules;
  });
}

test.each([
  ['may stay for a moment if it has passed during a pause', 100, []],
  ['is reported if it outlasts that moment', 5000, ['Nothing left']],
])('a time limit after the last call %s', async (_, limitMs, rules) => {
  const checked = jest.fn();
  const broken = await brokenRules((program) => {
    const { process } = program;
    process.handle(() => {
      onTimeout(limitMs, NOTHING);
      void program.checkNothingLeft().then(checked);
    });
    process.cluster.runUntil(50 * MS);
    process.isPaused = true;
    process.cluster.runUntil(3000 * MS);
    process.resume();
    process.cluster.runUntil(10_000 * MS);
  });
  expect(checked).toHaveBeenCalled();
  expect(broken).toEqual(rules);
});

test.each([
  ['is excused the third time if slow disks have committed nothing for 3 s', true, 3000, 3, []],
  ['is reported the fourth time', true, 3000, 4, ['Slow is not dead']],
  [
    'is reported the third time if those disks have committed a second ago',
    true,
    1000,
    3,
    ['Slow is not dead'],
  ],
  ['is reported the third time with quick disks', false, 3000, 3, ['Slow is not dead']],
])('a body that is sent again %s', async (_, hasSlowDisks, afterMs, sends, rules) => {
  const broken = await brokenRules(({ world }) => {
    const last = { index: 1, key: 'a', tag: '', kv: 'put', runEnd: 1, at: 5000 } as const;
    jest.spyOn(world.logs, 'all', 'get').mockReturnValue([last]);
    world.cluster.runUntil((last.at + afterMs) * MS);
    const checks = new AppendChecks(world.cluster, world.logs, hasSlowDisks);
    for (let send = 0; send < sends; send++) checks.sent('<1>');
  });
  expect(broken).toEqual(rules);
});

test.each([
  ['is excused if its put has no answer, and its TTL is short', 1, 1000, []],
  ['is reported if its put has no answer, and its TTL is long', 1, LASTING_MS, ['Takeover']],
  ['is reported if its program has got the lock', 2, 1000, ['Takeover']],
])('a pair that expires after an outage %s', async (_, heldIndex, ttlMs, rules) => {
  const broken = await brokenRules(({ world }) => {
    const { cluster, logs, profile, times } = world;
    const checks = new LockChecks(cluster, { ...profile, faults: 'single' }, logs, times);
    const put = { index: 1, key: 'a', tag: '', kv: 'put', runEnd: 1, at: 0 } as const;
    const all = [put, { ...put, index: 2 }, { ...put, index: 3, kv: 'delete', at: ttlMs } as const];
    jest.spyOn(logs, 'all', 'get').mockReturnValue(all);
    checks['indexes'].set('a', heldIndex);
    checks.faultBegins({ stopsCluster: true } as Fault, 0);
    cluster.runUntil(ttlMs * MS);
    checks.staysAlive('a', 1);
  });
  expect(broken).toEqual(rules);
});

test.each([
  ['is excused if it has taken a log within that time', 1000, []],
  ['is reported if it has taken none', 0, ['In time']],
])('an appendMany that outlasts its deadline %s', async (_, takenAt, rules) => {
  const broken = await brokenRules((program) => {
    const { process, world } = program;
    const expected = { deadlineFrom: () => takenAt };
    process.handle(() => void program.call('many', { deadline: 100 }, expected, () => process.sleep(1900)));
    world.cluster.runUntil(1500 * MS);
    for (const watch of world.times.watches) watch();
  });
  expect(broken).toEqual(rules);
});

test.each([
  ['is excused soon after an operator’s request in a slow cluster', true, 1000, []],
  ['is reported long after that request', true, STOP_OVERRUN_MS, ['No end']],
  ['is reported in a quick cluster', false, 1000, ['No end']],
])('a late last save %s', async (_, isSlow, afterMs, rules) => {
  const broken = await brokenRules((program) => {
    const { world } = program;
    const request = { index: 1, key: RECORDS.control, tag: '', kv: 'put', runEnd: 1, at: 0 } as const;
    jest.spyOn(world.logs, 'all', 'get').mockReturnValue([request]);
    world.cluster.runUntil(afterMs * MS);
    const worker = new Worker(program, new ConsumerChecks(world, { ...PLAN, isSlow }), NOTHING, NOTHING);
    worker['reported'](String(lastSaveLate({ name: NAME } as Settings)));
  });
  expect(broken).toEqual(rules);
});

test.each([
  ['is excused if the next save was stored during the stop', 'other', 5000, []],
  ['is reported if that save was stored before the stop', 'other', 1000, ['No end']],
  ['is reported if the lock was taken after the request', RECORDS.lock, 5000, ['No end']],
])('a late last save 6 s after an operator’s request %s', async (_, keyBetween, storedAt, rules) => {
  const broken = await brokenRules((program) => {
    const { world } = program;
    const logs = [RECORDS.control, keyBetween, RECORDS.progress].map((key, before) => {
      const at = key === RECORDS.progress ? storedAt : 0;
      return { index: before + 1, key, tag: '', kv: 'put', runEnd: before + 1, at } as const;
    });
    jest.spyOn(world.logs, 'all', 'get').mockReturnValue(logs);
    world.cluster.runUntil(6000 * MS);
    const worker = new Worker(program, new ConsumerChecks(world, PLAN), NOTHING, NOTHING);
    worker['reported'](String(lastSaveLate({ name: NAME } as Settings)));
  });
  expect(broken).toEqual(rules);
});

test.each([
  ['is excused if a slow cluster has had it for 2 s', true, true, 2000, []],
  ['is reported if that cluster has had it for a second', true, true, 1000, ['No end']],
  ['is reported if only an ordinary request was sent', true, false, 2000, ['No end']],
  ['is reported if a quick cluster has had it for 2 s', false, true, 2000, ['No end']],
])('an unanswered last save %s', async (_, isSlow, stop, afterMs, rules) => {
  const broken = await brokenRules((program) => {
    const { world } = program;
    const worker = new Worker(program, new ConsumerChecks(world, { ...PLAN, isSlow }), NOTHING, NOTHING);
    worker.instance.sent({ worker: worker.instance.ticket, running: [], stop });
    world.cluster.runUntil(afterMs * MS);
    worker['reported'](String(lastSaveLate({ name: NAME } as Settings)));
  });
  expect(broken).toEqual(rules);
});

test.each([
  ['is excused if a slow cluster has spent 3 s of the stop on another commit', true, 6000, 9000, []],
  ['is reported if that commit took a second', true, 8000, 9000, ['No end']],
  ['is reported if that commit was slow before the stop', true, 3000, 6000, ['No end']],
  ['is reported if a quick cluster has spent those 3 s', false, 6000, 9000, ['No end']],
])('a late last save %s', async (_, isSlow, from, to, rules) => {
  const broken = await brokenRules((program) => {
    const { world } = program;
    world.cluster.runUntil(10_000 * MS);
    const worker = new Worker(program, new ConsumerChecks(world, { ...PLAN, isSlow }), NOTHING, NOTHING);
    worker['commits'].push({ from, to });
    worker['reported'](String(lastSaveLate({ name: NAME } as Settings)));
  });
  expect(broken).toEqual(rules);
});

test('a handler that must always fail throws when it wakes before its timeout', async () => {
  const failed = jest.fn();
  await brokenRules((program) => {
    const { world, process, random } = program;
    const checks = new ConsumerChecks(world, PLAN);
    jest.spyOn(checks, 'alwaysFails').mockReturnValue(true);
    jest.spyOn(checks, 'begins').mockReturnValue({ event: { runs: [] } } as unknown as Run);
    // The handler then hangs. Its signal never aborts, as if a pause had delayed the timeout.
    jest.spyOn(random, 'perMille').mockReturnValue(true);
    const context = { signal: new AbortController().signal, attempt: 1 } as Parameters<EventHandler>[1];
    const event = { index: 1, value: '<1>' } as ConsumedEvent;
    const { ofEvent: handler } = new Handlers(
      program,
      checks,
      new InstanceChecks(program, 1),
      { timeoutMs: 300, ttlMs: 1000 },
      jest.fn(),
    );
    process.handle(() => void Promise.resolve(handler(event, context)).catch(failed));
    world.cluster.runUntil(1000 * MS);
  });
  expect(failed).toHaveBeenCalledWith(new Error('of the handler'));
});

test.each([
  ['stays bad while the records have room for both', 2, true],
  ['succeeds if only one record fits, since the consumer then takes no new events', 1, false],
])('one of two bad events, with another key undone, %s', async (_, room, isHarmful) => {
  const judged = jest.fn();
  await brokenRules(({ world }) => {
    const events = new BadEvents(world, { ...PLAN, maxAttempts: [undefined], room });
    const unfinished = [1, 2, 3].map(
      () => ({ sequence: {}, success: null, grave: null }) as unknown as Run['event'],
    );
    events['bad'].push(...unfinished.slice(0, 2));
    judged(events.isHarmful({ event: unfinished[0], attempt: 2 } as Run, unfinished));
  });
  expect(judged).toHaveBeenCalledWith(isHarmful);
});

test.each([
  ['are excused after a success in a batch', false, []],
  ['are reported after a success with writes', true, ['Writes once']],
])('the writes of a repeated event %s', async (_, usesTx, rules) => {
  const broken = await brokenRules(({ world }) => {
    const checks = new ConsumerChecks(world, PLAN);
    const event = {
      log: { index: 1 },
      sequence: {},
      success: { usesTx },
      grave: null,
    } as unknown as Run['event'];
    checks['present'].events.set(1, event);
    checks['written']({ event, hasReturned: true } as Run, {} as CommittedLog);
  });
  expect(broken).toEqual(rules);
});

test.each([
  ['is excused if its process has crashed', true, []],
  ['is reported in a process that runs', false, ['In time']],
])('a call that never ends %s', async (_, hasCrashed, rules) => {
  const broken = await brokenRules((program) => {
    const { process, world } = program;
    process.handle(() => void program.call('stop', {}, { within: 100 }, () => new Promise(NOTHING)));
    process.hasCrashed = hasCrashed;
    world.cluster.runUntil(1000 * MS);
    for (const watch of world.times.watches) watch();
  });
  expect(broken).toEqual(rules);
});

test.each([
  ['is excused on a slow clock', 0.95, []],
  ['is reported on an exact clock', 1, ['In time']],
])('a stop that ends 5,250 ms after its deadline of 10 s %s', async (_, clockRate, rules) => {
  const broken = await brokenRules((program) => {
    const { process, world, random } = program;
    jest.spyOn(process, 'after').mockImplementationOnce(NOTHING);
    const worker = new Worker(program, new ConsumerChecks(world, PLAN), NOTHING, NOTHING);
    process.clockRate = clockRate;
    jest.spyOn(random, 'perMille').mockReturnValue(false);
    jest.spyOn(random, 'pick').mockReturnValue(10_000);
    const consumer = { stop: () => new Promise(NOTHING) } as unknown as Consumer;
    process.handle(() => void worker['end'](consumer, Promise.resolve()));
    world.cluster.runUntil(15_250 * MS);
    for (const watch of world.times.watches) watch();
  });
  expect(broken).toEqual(rules);
});

test('a timer that becomes due during a block fires after the other blocks of that turn, as in Node.js', async () => {
  const order: string[] = [];
  await brokenRules(({ process }) => {
    const block = (): void => {
      order.push('block');
      process.block(150);
    };
    process.handle(() => setTimeout(() => order.push('timer'), 200));
    for (let call = 0; call < 4; call++) process.after(5, block);
    process.cluster.runUntil(1000 * MS);
  });
  expect(order).toEqual(['block', 'block', 'block', 'block', 'timer']);
});
