import * as fc from 'fast-check';
import { hasKey, type Entry } from '../../../../src/entry/Entry';
import { GENESIS, type LogPoint } from '../../../../src/entry/LogPoint';
import { encodePayload } from '../../../../src/entry/payload';
import { KEY_STEPS_A_FLUSH, LastLogs, NEW_KEYS_A_STEP } from '../../../../src/mokka/replication/LastLogs';
import { runs } from '../../../support/runs';
import { buildLog } from '../../../support/storage/logFixture';

const SEED = 20_261_128;

const pushOf = (key: string) => ({
  payload: encodePayload({ id: { session: '00000000000000aa', nonce: 1 }, key, value: 'v' }),
});

/** A leader's log. Each step of a search looks at `stride` entries. */
class Log {
  readonly all: Entry[] = [];
  floor: LogPoint = GENESIS;
  writtenIndex = 0;
  steps = 0;
  readonly lastLogs = new LastLogs(this);

  constructor(private readonly stride: number) {}

  get lastIndex(): number {
    return this.all.length;
  }

  entryAt(index: number): Entry | null {
    return this.all[index - 1] ?? null;
  }

  lastStoredOfKey(key: Buffer, below: number): Entry | number {
    this.steps++;
    const from = Math.max(this.floor.index, below - 1 - this.stride);
    return this.all.slice(from, below - 1).findLast((entry) => hasKey(entry, key)) ?? from + 1;
  }

  stage(...keys: string[]): void {
    const logs = keys.map((key) => (key === '' ? { term: 1, empty: true } : { term: 1, key }));
    this.all.push(...buildLog(logs, this.all.at(-1) ?? null));
  }

  save(): void {
    this.writtenIndex = this.lastIndex;
  }
}

const others = (count: number) => Array<string>(count).fill('other');

test('a search that the log outgrows and trims finds the same last log as a plain scan', async () => {
  const step = fc.oneof(
    fc.record({ stage: fc.constantFrom('a', 'b', ''), before: fc.nat(100) }),
    fc.record({ trim: fc.nat(100) }),
    fc.record({ ask: fc.constantFrom('a', 'b', 'c') }),
    fc.constant('flush'),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const log = new Log(1);
      const pushes = new Map(['a', 'b', 'c'].map((key) => [key, pushOf(key)]));
      const ask = (key: string): boolean => {
        const found = log.lastLogs.of(pushes.getOrInsertComputed(key, pushOf));
        const last = log.all.findLast((entry) => hasKey(entry, Buffer.from(key)))?.logNumber ?? 0;
        const { logNumber: floor } = log.floor;
        if (found !== null) expect(Math.max(found, floor)).toBe(Math.max(last, floor));
        return found !== null;
      };
      for (const next of steps)
        if (next === 'flush') {
          log.save();
          log.lastLogs.beginFlush();
        } else if ('stage' in next) log.stage(next.stage, ...others(next.before));
        else if ('ask' in next) ask(next.ask);
        else
          log.floor = log.entryAt(Math.min(log.floor.index + next.trim, log.writtenIndex - 1)) ?? log.floor;
      for (const key of pushes.keys())
        for (let left = 100; !ask(key); left--) {
          expect(left).toBeGreaterThan(0);
          log.lastLogs.beginFlush();
        }
    }),
    { numRuns: runs(200, 60), seed: SEED },
  );
});

test('a log that is stored during a search is found, and no entry is searched twice', () => {
  const [log, push] = [new Log(1), pushOf('a')];
  log.stage('a', ...others(KEY_STEPS_A_FLUSH + 9));
  log.save();
  expect([log.lastLogs.of(push), log.steps]).toEqual([null, KEY_STEPS_A_FLUSH]);
  log.stage('a', 'other');
  log.save();
  log.lastLogs.beginFlush();
  expect([log.lastLogs.of(push), log.steps]).toEqual([log.lastIndex - 1, log.lastIndex]);
});

test.each([
  ['with a log', 'a', KEY_STEPS_A_FLUSH],
  ['without one', 'new', NEW_KEYS_A_STEP * KEY_STEPS_A_FLUSH],
])('a flush finds a limited number of keys %s', (_, key, count) => {
  const log = new Log(Infinity);
  log.stage('a');
  log.save();
  const found = Array.from({ length: 1000 }, () => log.lastLogs.of(pushOf(key)));
  expect(found.indexOf(null)).toBe(count);
});
