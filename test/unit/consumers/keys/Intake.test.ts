import { Backlog } from '../../../../src/consumers/backlog/Backlog';
import { Alarm } from '../../../../src/consumers/keys/Alarm';
import { Intake, type IntakeParts } from '../../../../src/consumers/keys/Intake';
import { ReadyKeys } from '../../../../src/consumers/keys/ReadyKeys';
import { Slowdown } from '../../../../src/consumers/keys/Slowdown';
import type { Entry } from '../../../../src/entry/Entry';
import {
  LIMIT_NOTICE_MS,
  READ_AHEAD_BYTES,
  READY_KEYS_MAX,
  SURPLUS_EVENTS,
  SURPLUS_FROM_SHARE,
  SURPLUS_MS,
} from '../../../../src/limits/work';
import { buildLog } from '../../../support/storage/logFixture';
import { upTo, useFakeTime } from '../backlog/parts';

useFakeTime();

const PROGRESS = { version: 1, generation: 'g', next: 1, behind: {}, marksFrom: 1, needed: 1 } as const;

/** An intake that has taken events of these keys. Its workers want any number of events. */
function intakeWith(keys: string[], order: 'key' | 'log' = 'key') {
  const backlog = new Backlog({ generation: 'g', order }, PROGRESS, () => READ_AHEAD_BYTES);
  const [writes, notices] = [{ isFull: false }, { add: jest.fn() }];
  const parts = { backlog, writes, notices, store: { name: 'c' }, options: { wanted: Infinity } };
  const ready = new ReadyKeys(new Slowdown(new Alarm(jest.fn())));
  const intake = new Intake(parts as unknown as IntakeParts, ready, jest.fn());
  let last: Entry | null = null;
  const take = (more: string[]) => {
    for (last of buildLog(
      more.map((key) => ({ term: 1, key })),
      last,
    ))
      intake.take(last);
  };
  take(keys);
  return { intake, take, ready, memory: backlog.memory, writes, notices };
}

const ofOneKey = (count: number) => Array<string>(count).fill('a');

describe('the main reader', () => {
  test('stops at the limit of new keys, however many the workers want', () => {
    const { intake, ready } = intakeWith(upTo(READY_KEYS_MAX).map(String));
    expect(intake.waitMs).toBe(Infinity);
    ready.take();
    expect(intake.waitMs).toBe(0);
  });

  test('keeps one new key ready if the budget is used up', () => {
    const { intake, ready, memory } = intakeWith(['a']);
    memory.bytes = READ_AHEAD_BYTES;
    expect(intake.waitMs).toBe(Infinity);
    ready.take();
    expect(intake.waitMs).toBe(0);
  });

  test('stops in the log’s order if the budget is used up', () => {
    const { intake, memory } = intakeWith(['a'], 'log');
    memory.bytes = READ_AHEAD_BYTES;
    expect(intake.waitMs).toBe(Infinity);
  });

  test.each([
    ['pauses', 'key', SURPLUS_FROM_SHARE, SURPLUS_MS],
    ['does not pause', 'key', 0, 0],
    ['does not pause', 'log', SURPLUS_FROM_SHARE, 0],
  ] as const)(
    '%s after many events of a busy key, in %s order at %d of the budget',
    (_, order, share, ms) => {
      const { intake, take, memory } = intakeWith(ofOneKey(1 + SURPLUS_EVENTS), order);
      memory.bytes = share * READ_AHEAD_BYTES;
      expect(intake.waitMs).toBe(0);
      take(ofOneKey(SURPLUS_EVENTS));
      expect(intake.waitMs).toBe(ms);
      jest.advanceTimersByTime(ms);
      expect(intake.waitMs).toBe(0);
    },
  );
});

test('a consumer that stays at its limit tells its workers once a minute', () => {
  const { intake, writes, notices } = intakeWith([]);
  writes.isFull = true;
  const counts = [0, LIMIT_NOTICE_MS - 1, 1].map((ms) => {
    jest.advanceTimersByTime(ms);
    intake.checkLimit();
    return notices.add.mock.calls.length;
  });
  expect(counts).toEqual([1, 1, 2]);
});
