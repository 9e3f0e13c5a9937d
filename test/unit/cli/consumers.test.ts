import type { CommandNode } from '../../../src/prompt/commands/Command';
import { trim } from '../../../src/prompt/commands/trimCommand';
import { changeOf } from '../../../src/cli/consumers/consumerWords';
import { renderConsumers, SHOWN_EVENTS_MAX } from '../../../src/prompt/render/renderConsumers';
import { localTime } from '../../../src/prompt/render/render';
import type { ConsumerStatus } from '../../../src/shared/consumers/consumerStatus';
import { IDLE_CONSUMER as IDLE } from '../../support/consumers/idleConsumer';
import { ConditionFailedError, RequestError } from '../../../src/shared/requestErrors';
import { runInProcess } from '../../support/processes/runInProcess';
import { stoppedConsumer } from '../../support/consumers/stoppedConsumer';

jest.mock('node:timers/promises', () => ({
  ...jest.requireActual<object>('node:timers/promises'),
  setTimeout: (ms: number) => jest.advanceTimersByTimeAsync(ms),
}));

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** The lines after the table of one consumer. */
const linesOf = (fields: Partial<ConsumerStatus>): string[] =>
  renderConsumers({ consumers: [{ ...IDLE, ...fields }], unlisted: 0 }, { columns: 200, color: false }).slice(
    3,
  );

test('the table of consumers marks unknown and limited counts, and escapes control characters', () => {
  const oldest = { index: 1, key: 'order/1', ageMs: 750_000 };
  const consumers = [
    { ...IDLE, pausedKeys: 500_000, deadEvents: 2 },
    { ...IDLE, name: '郵便', keyPrefix: 'order/', waiting: 10_000, hasMoreWaiting: true, oldest },
    { ...IDLE, name: 'odd', keyPrefix: null, instance: 'a\n', waiting: null, problems: ['has\x1b'] },
  ];
  expect(renderConsumers({ consumers, unlisted: 2 }, { columns: 80, color: false })).toEqual([
    'name  events  runs on  waiting  oldest  failing keys  paused keys  dead',
    'idle  (all)   nobody   0        -       0             500000       2',
    '郵便  order/  nobody   10000+   12 min  0             0            0',
    'odd   ?       a\\x0a    ?        ?       0             0            0',
    '',
    'and 2 more: consumers NAME shows any consumer',
    '',
    'odd has\\x1b',
  ]);
});

test('the table of consumers has a row for each worker', () => {
  const workers = [
    { instance: 'a:1', events: 16, isStandby: false },
    { instance: 'b:2', events: 1, isStandby: false },
    { instance: 'c:3', events: null, isStandby: false },
    { instance: 'd:4', events: 0, isStandby: true },
  ];
  const consumers = [{ ...IDLE, instance: 'a:1', workers }];
  expect(renderConsumers({ consumers, unlisted: 0 }, { columns: 80, color: false })).toEqual([
    'name  events  runs on          waiting  oldest  failing keys  paused keys  dead',
    'idle  (all)   a:1 (16 events)  0        -       0             0            0',
    '              b:2 (1 event)',
    '              c:3',
    '              d:4 (standby)',
  ]);
});

test('a paused consumer has a line with the time and the command that resumes it', () => {
  expect(linesOf({ name: 'a b', pausedAt: 1000 })).toEqual([
    `a b is paused since ${localTime(1000)}: to go on, run mokka-cluster consumers resume 'a b'`,
  ]);
});

test('a pause of all keys has a line with its end, unless it is long enough to be a problem', () => {
  const soon = Date.now() + 60_000;
  expect(linesOf({ allKeysUntil: soon })).toEqual([
    `idle pauses all keys until ${localTime(soon)}, after a RetryLater`,
  ]);
  expect(linesOf({ allKeysUntil: soon + 3_600_000 })).toEqual([]);
});

test('a named consumer lists each pause with its end, and dead events with their escaped errors', () => {
  const paused = [{ index: 1, key: null, until: 1000, allKeys: true }];
  const dead = [{ index: 2, key: 'b', attempts: 8, error: 'no\x1b', diedAt: 2000, isRevived: true }];
  expect(linesOf({ failing: [], paused, dead }).map((line) => line.split(/ {2,}/))).toEqual([
    ['paused events:'],
    ['index', 'key', 'until'],
    ['1', '?', `${localTime(1000)} (all keys)`],
    [''],
    ['dead events:'],
    ['index', 'key', 'died', 'attempts', 'error'],
    ['2', 'b', `${localTime(2000)} (revived)`, '8', 'no\\x1b'],
  ]);
});

test.each([
  [SHOWN_EVENTS_MAX, []],
  [1000, [`more paused events: mokka-cluster consumers idle --after ${SHOWN_EVENTS_MAX + 100}`]],
])('a list of %i paused events has one page, and ends with %j', (length, end) => {
  const paused = Array.from({ length }, (_, at) => ({ index: at + 101, key: 'k', until: 0, allKeys: false }));
  expect(linesOf({ failing: [], paused }).slice(SHOWN_EVENTS_MAX + 1)).toEqual([
    expect.stringMatching(/^120 /),
    ...end,
  ]);
});

const getDb = () => ({ getState: () => ({ getInfo: () => ({ floor: 0 }) }) });

test('a refused trim that cannot ask for saves ends with its refusal', async () => {
  const refusal = new RequestError('CHANGE_REFUSED', 'a consumer needs log 1');
  const pairs = { page: () => Promise.reject(new RequestError('FORBIDDEN', 'no reads')) };
  const node = { trim: () => Promise.reject(refusal), pairs, getDb } as unknown as CommandNode;
  await expect(trim.run({ node }, { index: 1, force: false, yes: true })).rejects.toBe(refusal);
});

test.each([
  ['CHANGE_REFUSED', 3, 17, 1],
  ['CHANGE_REFUSED', 4, 2, 0],
  ['NOT_FOUND', 3, 1, 0],
] as const)(
  'trim 3 with %s and a running consumer at log %i has %i tries and %i conditional puts',
  async (code, needed, tries, puts) => {
    const pairs = [...stoppedConsumer('c', needed), { key: '_mokka/consumers/c#lock', value: '' }];
    const push = jest.fn<Promise<never>, unknown[]>().mockRejectedValue(new ConditionFailedError(8, ''));
    const node = {
      trim: jest.fn().mockRejectedValue(new RequestError(code, '')),
      pairs: { page: () => ({ pairs, next: null }), get: () => ({ ...pairs[0], index: 7 }) },
      logApi: { push },
      getDb,
    };
    await expect(trim.run({ node } as never, { index: 3, force: false, yes: true })).rejects.toMatchObject({
      code,
    });
    expect(node.trim).toHaveBeenCalledTimes(tries);
    expect(push.mock.calls.map((call) => call[2])).toEqual(Array(puts).fill({ kv: 'put', ifIndex: 7 }));
  },
);

test.each([
  ['consumers mailer retry', 'consumers [NAME]'],
  ['consumers remove --yes', 'consumers remove NAME'],
  ['consumers remove a b', 'consumers remove NAME'],
  ['consumers reset a', '--from INDEX|TIME|end'],
  ['consumers reset a --from soon', '--from must be'],
  ['consumers skip a 0', 'skip NAME INDEX'],
  ['consumers skip a 1 --trimmed', 'skip NAME INDEX'],
  ['consumers skip a --all-failing --trimmed', 'skip NAME INDEX'],
  ['consumers skip a --dead --all-failing', 'skip NAME INDEX'],
  ['consumers retry a 1 --dead', 'retry NAME [INDEX|--dead]'],
  ['consumers retry a x', 'retry NAME [INDEX|--dead]'],
  ['consumers pause a 1', 'consumers pause NAME'],
  ['consumers resume a --dead', 'consumers resume NAME'],
  ['consumers a --dead', 'consumers [NAME]'],
  ['consumers --after 1', 'NAME --after INDEX'],
  ['consumers a --after x', 'NAME --after INDEX'],
  ['consumers skip a --dead --after 1', 'NAME --after INDEX'],
  ['info --force', 'only works with trim'],
  ['trim 3 --force', 'trim 3 --yes --force'],
])('%s is refused without a node, and names "%s"', async (line, advice) => {
  expect(await runInProcess(line.split(' '))).toEqual({
    status: 2,
    stderr: expect.stringContaining(advice) as string,
  });
});

test('the error for a bad start of a reset names all three forms', () => {
  expect(() => changeOf({ from: 'END' }, ['reset', 'c'])).toThrow(/must be end, an index .* or a time/);
});
