import type { ConsumerStatus } from '../../../../src/shared/consumers/consumerStatus';
import { problemsOf } from '../../../../src/consumers/status/problemsOf';
import { STUCK_MS } from '../../../../src/limits/consumers';

const IDLE = {
  name: 'c',
  instance: 'host:1',
  fault: null,
  oldest: null,
  failingKeys: 0,
  pausedAt: null,
  allKeysUntil: null,
} as ConsumerStatus;

test.each<[Partial<ConsumerStatus>, string[]]>([
  [{ isPassedByTrim: true, failingKeys: 1 }, ['skip c --trimmed']],
  [{ isPassedByTrim: true, fault: 'progress is malformed' }, ['needs an operator']],
  [{ isAtLimit: true }, ['limit of unfinished keys']],
  [{ oldest: { index: 1, key: 'a', ageMs: STUCK_MS } }, ['minutes behind']],
  [{ oldest: { index: 1, key: 'a', ageMs: STUCK_MS }, instance: null, pausedAt: 1 }, []],
  [{ holdsRetention: true, pausedAt: 1 }, ['resume it']],
  [{ oldest: { index: 1, key: 'a', ageMs: STUCK_MS }, failingKeys: 1 }, ['retry c']],
])('a consumer with %j has only the problems %j', (fields, texts) => {
  const fault = 'fault' in fields ? ({ record: 'progress', flaw: 'malformed' } as const) : null;
  expect(problemsOf({ ...IDLE, ...fields }, { fault })).toEqual(
    texts.map((text): unknown => expect.stringContaining(text)),
  );
});

test('full disks are named after the advice that they make fail, and not for a consumer without trouble', () => {
  expect(problemsOf({ ...IDLE, failingKeys: 1 }, { areDisksFull: true }).join('\n')).toMatch(
    /retry c.*\n.*disks are full/,
  );
  expect(problemsOf(IDLE, { areDisksFull: true })).toEqual([]);
});
