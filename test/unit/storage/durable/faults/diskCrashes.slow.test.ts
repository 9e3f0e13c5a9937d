import * as fc from 'fast-check';
import { hasKey, type Entry } from '../../../../../src/entry/Entry';
import { GENESIS, HASH_BYTES, type LogPoint } from '../../../../../src/entry/LogPoint';
import type { DurableLogStore } from '../../../../../src/storage/durable/DurableLogStore';
import type { HardState } from '../../../../../src/storage/LogStore';
import { segmentName } from '../../../../../src/storage/segments/Segment';
import { runs } from '../../../../support/runs';
import { buildLog, indexesOfKey, someSpecs, type EntrySpec } from '../../../../support/storage/logFixture';
import { JournalOrder } from '../../../../support/storage/JournalOrder';
import { openOn, SMALL_STEPS } from '../../../../support/storage/openOn';
import { CrashingDisk, type Draw } from '../../../../support/storage/CrashingDisk';

/**
 * Crashes of the machine at every write and during syncs beside the thread, with any of the sectors that were
 * not synced (Raft, figure 2: what is durable).
 */

/** So small that a run goes through many generations and segments. */
const LIMITS = {
  JOURNAL_BYTES: 10_240,
  JOURNAL_FILES_MAX: 4,
  SEGMENT_BYTES: 6000,
  BLOCK_BYTES: 1000,
  ...SMALL_STEPS,
  UNSYNCED_BYTES_MAX: 12_000,
};
const SEED = 20_261_128;

class Killed extends Error {}

/** The content of a store after some call. */
interface Model {
  floor: LogPoint;
  /** The entries behind the floor. */
  log: readonly Entry[];
  committed: number;
  hardState: HardState;
}

const chances = fc.array(fc.nat(1000), { minLength: 5, maxLength: 40 });

const step = fc.oneof(
  {
    weight: 9,
    arbitrary: fc.record({
      kind: fc.constant('append' as const),
      cut: fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, { weight: 1, arbitrary: fc.nat(30) }),
      commit: fc.nat(8),
      hasCallback: fc.oneof(
        { weight: 5, arbitrary: fc.constant(true) },
        { weight: 1, arbitrary: fc.constant(false) },
      ),
      specs: someSpecs(8, [100, 1500]),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('vote' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('trim' as const), kept: fc.nat(20) }) },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('begin' as const),
      skipped: fc.integer({ min: 1, max: 20 }),
      specs: someSpecs(8, [100, 1500]),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('endLater' as const),
      count: fc.oneof(fc.constant(Infinity), fc.integer({ min: 1, max: 3 })),
    }),
  },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('endSync' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('restart' as const) }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constantFrom('powerLoss' as const, 'kill' as const), chances }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('crash' as const),
      afterChanges: fc.nat(12),
      chances,
    }),
  },
);

type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

function drawOf(numbers: readonly number[]): Draw {
  let drawn = 0;
  return (limit) => ((numbers[drawn % numbers.length] ?? 0) + Math.floor(drawn++ / numbers.length)) % limit;
}

function stateOf(store: DurableLogStore): Model {
  const { floor } = store;
  const log = store.read(floor.index + 1, Infinity, Infinity);
  for (const key of ['key', 'k', 'ключ']) {
    const ofKey = log.filter((entry) => hasKey(entry, Buffer.from(key))).map(({ index }) => index);
    expect(indexesOfKey(store, key)).toEqual(ofKey.reverse());
  }
  return {
    floor,
    log,
    committed: store.commitIndex,
    hardState: store.hardState,
  };
}

function textOf({ floor, log, committed, hardState }: Model): string {
  const last = log.at(-1)?.bytes.toString('base64') ?? '';
  return JSON.stringify([floor.index, log.length, last, committed, hardState]);
}

function endOf({ floor, log }: Model): number {
  return floor.index + log.length;
}

/** How far a series of runs came. */
class Seen {
  crashes = 0;
  /** Crashes while appends waited for their reports, and reports of a failure. */
  unreportedCrashes = 0;
  reportedFailures = 0;
  segments = 0;
  trims = 0;
}

/**
 * A store that goes through steps. It throws where acknowledged data are lost, or the order of writes or
 * reports is wrong.
 */
class Run {
  private store: DurableLogStore;
  private model: Model;
  /** What a crash may leave: the content after the last acknowledged call, and then after each later one. */
  private possible: Model[];
  /** The content after each append that is not reported yet. */
  private unreported: Model[] = [];
  private syncEnds: (() => void)[] = [];
  private syncs = 0;
  private armed: Draw | null = null;
  /** A store would take an exception for an error of its disk. */
  private readonly violations: string[] = [];

  /** @param lateSyncs which syncs of appends run beside the thread, in turn */
  constructor(
    private disk: CrashingDisk,
    private readonly lateSyncs: readonly boolean[],
    private readonly seen: Seen,
  ) {
    this.store = this.open();
    this.store.setMembership('voter');
    this.model = stateOf(this.store);
    this.possible = [this.model];
  }

  goThrough(steps: readonly Step[]): void {
    for (const next of steps) {
      try {
        this.take(next);
        if (this.store.failedWrite !== null) throw this.store.failedWrite;
      } catch (error) {
        const cause = error instanceof Error ? error.cause : null;
        if (!(cause instanceof Killed) || this.armed === null) throw error;
        const crashed = this.disk.crash(this.armed);
        this.endSyncs();
        expect(this.unreported.length).toBe(0);
        this.recover(crashed);
      }
      expect(this.violations).toEqual([]);
      this.seen.segments = Math.max(this.seen.segments, this.disk.names('log').length);
    }
    this.end();
  }

  private take(next: Step): void {
    if (isChange(next)) this.change(next);
    else if (next.kind === 'endLater') this.disk.endLater(next.count);
    else if (next.kind === 'endSync') this.syncEnds.shift()?.();
    else if (next.kind === 'restart') this.restart();
    else if (next.kind === 'crash') this.arm(next.afterChanges, drawOf(next.chances));
    else this.recover(next.kind === 'kill' ? this.disk.kill() : this.disk.crash(drawOf(next.chances)));
  }

  private change(change: Change): void {
    const { store, model } = this;
    const outcomes = outcomesOf(model, change);
    const wanted = outcomes.at(-1) ?? model;
    const isTrim = change.kind === 'trim' || change.kind === 'begin';
    if (isTrim && wanted.floor.index === model.floor.index) return;
    this.possible.push(...outcomes);
    this.model = wanted;
    if (isTrim) this.seen.trims++;
    if (change.kind === 'vote') store.saveHardState(wanted.hardState);
    else if (change.kind === 'trim') store.trimTo(wanted.floor);
    else if (change.kind === 'begin') store.beginAt(wanted.floor, wanted.log);
    else if (!change.hasCallback) store.append(wanted.log.slice(keptOf(model, change)), wanted.committed);
    else {
      this.appendWithCallback(wanted.log.slice(keptOf(model, change)), wanted);
      return;
    }
    this.possible = [wanted];
  }

  private appendWithCallback(entries: readonly Entry[], wanted: Model): void {
    this.unreported.push(wanted);
    try {
      this.store.append(entries, wanted.committed, (failure) => {
        if (this.unreported.shift() !== wanted)
          this.violations.push('a report out of order, or after a close');
        if (failure !== null) this.seen.reportedFailures++;
        else this.possible = this.possible.slice(Math.max(0, this.possible.indexOf(wanted)));
      });
    } catch (error) {
      this.unreported.pop();
      throw error;
    }
  }

  private restart(): void {
    this.unreported = [];
    this.store.close();
    this.possible = [this.model];
    this.endSyncs();
    this.disk.restart();
    this.reopen();
  }

  /** So many changes of the disk and ends of syncs succeed. The next one fails, and the machine crashes. */
  private arm(changes: number, draw: Draw): void {
    this.armed = draw;
    let left = changes;
    this.disk.beforeChange = this.disk.beforeSyncEnd = () => {
      if (left-- === 0) throw new Killed();
    };
  }

  private recover(crashed: CrashingDisk): void {
    this.seen.crashes++;
    if (this.unreported.length > 0) this.seen.unreportedCrashes++;
    this.disk = crashed;
    this.unreported = [];
    this.syncEnds = [];
    this.reopen();
  }

  private reopen(): void {
    this.disarm();
    this.store = this.open();
    this.model = stateOf(this.store);
    expect(this.possible.map(textOf)).toContain(textOf(this.model));
    this.possible = [this.model];
  }

  private disarm(): void {
    this.armed = null;
    this.disk.beforeChange = this.disk.beforeSyncEnd = () => undefined;
  }

  private open(): DurableLogStore {
    this.disk.order = new JournalOrder((message) => this.violations.push(message));
    this.disk.chooseSync = (end) => {
      if (this.lateSyncs[this.syncs++ % this.lateSyncs.length] !== true) return null;
      this.syncEnds.push(end);
      return { onWait: () => undefined };
    };
    return openOn(this.disk, LIMITS);
  }

  private endSyncs(): void {
    while (this.syncEnds.length > 0) this.syncEnds.shift()?.();
  }

  private end(): void {
    const { disk, model } = this;
    this.disarm();
    this.endSyncs();
    disk.endLater();
    expect([this.unreported.length, this.violations]).toEqual([0, []]);
    for (const kept of [0, 1]) {
      const crashed = disk.crash(drawOf([kept]));
      expect(textOf(stateOf(openOn(crashed, LIMITS)))).toBe(textOf(model));
      // At most the first segment reaches below the floor.
      const [, second = 'none'] = crashed.names('log').sort();
      expect(second > segmentName(model.floor.index + 1) || second === 'none').toBe(true);
    }
  }
}

const stepsOfARun = fc.array(step, { minLength: 10, maxLength: 120, size: 'max' });
const RUNS = runs(1500, 100);

/** All syncs in their calls, all beside the thread, or some. */
const lateSyncsOfARun = fc.oneof(
  fc.constantFrom([false], [true]),
  fc.array(fc.boolean(), { minLength: 2, maxLength: 7 }),
);

test('a crash at any write, or during a sync, loses nothing that was acknowledged', async () => {
  const seen = new Seen();
  await fc.assert(
    fc.property(stepsOfARun, lateSyncsOfARun, (steps, lateSyncs) =>
      new Run(new CrashingDisk(), lateSyncs, seen).goThrough(steps),
    ),
    { numRuns: RUNS, seed: SEED, endOnFailure: true },
  );
  expect(seen.crashes).toBeGreaterThan(100);
  expect(seen.unreportedCrashes).toBeGreaterThan(30);
  expect(seen.reportedFailures).toBeGreaterThan(30);
  expect(seen.segments).toBeGreaterThan(3);
  expect(seen.trims).toBeGreaterThan(100);
});

/** Planted bugs: a sync that is left out somewhere. */
const plants: [string, (name: string) => boolean][] = [
  ['the journal is not synced', (name) => name.startsWith('journal')],
  ['segments are not synced', (name) => name.endsWith('.seg')],
  ['the names of segments are not synced', (name) => name === 'log'],
  ['the name of a journal’s file, and of the marker, is not synced', (name) => name === ''],
];

test.each(plants)('the crash test fails when %s', async (_, skips) => {
  const property = fc.property(stepsOfARun, lateSyncsOfARun, (steps, lateSyncs) => {
    const disk = new CrashingDisk();
    disk.skipsSync = skips;
    new Run(disk, lateSyncs, new Seen()).goThrough(steps);
  });
  await expect(fc.assert(property, { numRuns: RUNS, seed: SEED, endOnFailure: true })).rejects.toThrow(
    'Property failed',
  );
});

type Change = Extract<Step, { kind: 'append' | 'vote' | 'trim' | 'begin' }>;

function isChange(step: Step): step is Change {
  return ['append', 'vote', 'trim', 'begin'].includes(step.kind);
}

function keptOf(model: Model, change: Extract<Change, { kind: 'append' }>): number {
  const { floor, log, committed } = model;
  // A trim leaves at least one entry, and no step cuts that without replacing it.
  return change.specs.length === 0 ? log.length : Math.max(committed - floor.index, log.length - change.cut);
}

/** The possible results of a call that does not return: nothing, a beginning of its entries, or all. */
function outcomesOf(model: Model, change: Change): Model[] {
  if (change.kind === 'vote')
    return [model, { ...model, hardState: { term: model.hardState.term + 1, votedFor: 'x'.repeat(130) } }];
  if (change.kind === 'trim') return [model, trimmed(model, change.kept)];
  if (change.kind === 'begin') return [model, ...begun(model, change)];
  const kept = model.log.slice(0, keptOf(model, change));
  const fresh = freshEntries(model, change.specs, kept.at(-1) ?? model.floor);
  const log = [...kept, ...fresh];
  const beginnings = fresh.map((_, count) => ({ ...model, log: log.slice(0, kept.length + count + 1) }));
  const changed = { ...model, log };
  return [
    model,
    ...beginnings,
    { ...changed, committed: Math.min(endOf(changed), model.committed + change.commit) },
  ];
}

function trimmed(model: Model, kept: number): Model {
  const { floor, log, committed } = model;
  const count = Math.min(log.length - 1, committed - floor.index) - kept;
  const last = log[count - 1];
  return last === undefined ? model : { ...model, floor: last, log: log.slice(count) };
}

function begun(model: Model, { skipped, specs }: Extract<Change, { kind: 'begin' }>): Model[] {
  const index = model.committed + skipped;
  const term = model.log.at(-1)?.term ?? 0;
  const floor = { index, term, logNumber: index >> 1, bytes: Buffer.alloc(HASH_BYTES, index) };
  const fresh = freshEntries(model, specs, floor);
  return fresh.map((_, count) => ({
    ...model,
    floor,
    log: fresh.slice(0, count + 1),
    committed: floor.index,
  }));
}

function freshEntries(
  { log }: Model,
  specs: readonly Omit<EntrySpec, 'term'>[],
  after: LogPoint,
): readonly Entry[] {
  const term = (log.at(-1)?.term ?? 0) + 1;
  return buildLog(
    specs.map((spec) => ({ ...spec, term })),
    after === GENESIS ? null : after,
  );
}
