import type { ServerResponse } from 'node:http';
import { ConditionFailedError, type Transaction } from '../../../src/client';
import { RetryQueues } from '../../../src/client/transactions/RetryQueues';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { entry, refuse, respond, type FakeNode } from '../../support/fakes/FakeNode';

afterEach(stopFakes);
afterEach(() => jest.useRealTimers().restoreAllMocks());

type Try = (answer: ServerResponse) => void;

const unmet = (final: boolean): object => ({ lastIndex: 9, condition: 0, key: 'a', final });
const conflict: Try = (answer) => refuse(answer, 412, 'CONDITION_FAILED', unmet(true));
const notFinal: Try = (answer) => refuse(answer, 412, 'CONDITION_FAILED', unmet(false));
const unknown: Try = (answer) => refuse(answer, 504, 'UNKNOWN_OUTCOME');
const stored: Try = (answer) => respond(answer, 201, { logs: [entry(10)] });

/** It has no pair after log 7, and answers the commits in this order. */
function nodeWith(...tries: Try[]): Promise<FakeNode> {
  const commit = inOrder(...tries);
  return fake((request, answer, body) => {
    if (request.method === 'POST') commit(request, answer, body);
    else respond(answer, 200, { pairs: [], next: null, index: 7 });
  });
}

function noncesAt({ requests }: FakeNode): unknown[] {
  return requests.filter(({ method }) => method === 'POST').map(({ headers }) => headers['mokka-nonce']);
}

const work = jest.fn(async (tx: Transaction) => {
  await tx.kv().get('a');
  tx.append('event', 'x');
});
beforeEach(() => work.mockClear());

test('the retries of a commit share its name, and the run after a final refusal has a new one', async () => {
  const node = await nodeWith(unknown, conflict, unknown, stored);
  await clientOf([node]).transaction(work);
  expect([work.mock.calls.length, noncesAt(node)]).toEqual([2, ['1', '1', '2', '2']]);
  expect(JSON.parse(node.requests.at(-1)?.body ?? '')).toEqual({
    logs: [{ key: 'event', value: 'x' }],
    conditions: [{ key: 'a', ifNoLogAfter: 7 }],
  });
});

test.each([
  ['CONDITION_FAILED', [notFinal, stored]],
  ['UNKNOWN_OUTCOME', [unknown, notFinal, stored]],
])('a refusal that is not final gives %s, and no other run', async (code, tries) => {
  const error = await errorOf(clientOf([await nodeWith(...tries)]).transaction(work));
  expect([error.code, work.mock.calls.length]).toEqual([code, 1]);
});

test('a conflict near the deadline ends the transaction with CONDITION_FAILED, and names the key', async () => {
  const now = performance.now.bind(performance);
  const node = await nodeWith(conflict, (answer) => {
    jest.spyOn(performance, 'now').mockImplementation(() => now() + 59_500);
    conflict(answer);
  });
  const error = await errorOf(clientOf([node]).transaction(work));
  expect(error).toBeInstanceOf(ConditionFailedError);
  expect(error.message).toMatch(/the key "a" \(runs: 2, within 60000 ms\); nothing was stored/);
});

test.each([
  [10, 20],
  [5000, 125],
])('after a conflict in a run of %i ms, an eighth of the longest pause is %i ms', async (runMs, pauseMs) => {
  const now = jest.spyOn(performance, 'now').mockReturnValue(0);
  jest.spyOn(Math, 'random').mockReturnValue(1 / 8);
  const timers = jest.spyOn(globalThis, 'setTimeout');
  const node = await nodeWith((answer) => {
    now.mockReturnValue(runMs);
    conflict(answer);
  }, stored);
  await clientOf([node]).transaction(work);
  expect(timers.mock.calls.map(([, ms]) => ms)).toContain(pauseMs);
});

test('a repeated transaction frees its slot at the key after each run', async () => {
  const freeSlot = jest.fn();
  const take = jest.spyOn(RetryQueues.prototype, 'take').mockResolvedValue(freeSlot);
  await clientOf([await nodeWith(conflict, conflict, stored)]).transaction(work);
  expect([take.mock.calls.map(([key]) => key), freeSlot.mock.calls.length]).toEqual([['a', 'a'], 2]);
});

test.each([
  [9000, 8100],
  [60_000, 59_000],
])('with a deadline of %i ms, a repeat waits at most %i ms for its slot', async (deadline, waitMs) => {
  jest.spyOn(performance, 'now').mockReturnValue(0);
  const take = jest.spyOn(RetryQueues.prototype, 'take');
  await clientOf([await nodeWith(conflict, stored)]).transaction(work, { deadline });
  expect(take.mock.calls.map(([, ms]) => ms)).toEqual([waitMs]);
});

test('a retry that does not end holds up the next one of its key for one second', async () => {
  jest.useFakeTimers();
  const queues = new RetryQueues();
  await queues.take('a', Infinity, undefined);
  const next = jest.fn();
  void queues.take('a', Infinity, undefined).then(next);
  await jest.advanceTimersByTimeAsync(999);
  expect(next).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(1);
  expect(next).toHaveBeenCalled();
});

test('a function that blocks past its deadline gets BUSY, and its commit is not sent', async () => {
  const node = await nodeWith(stored);
  const call = clientOf([node]).transaction((tx) => {
    tx.append('a', '');
    const later = performance.now() + 60_000;
    jest.spyOn(performance, 'now').mockReturnValue(later);
  });
  const { code, message } = await errorOf(call);
  expect([code, message, noncesAt(node)]).toEqual(['BUSY', expect.stringContaining('did not end'), []]);
});

test('an abort after a conflict ends the transaction with its reason', async () => {
  const stop = new AbortController();
  const node = await nodeWith((answer) => {
    conflict(answer);
    setImmediate(() => stop.abort(new Error('enough')));
  });
  await expect(clientOf([node]).transaction(work, { signal: stop.signal })).rejects.toThrow('enough');
});

test('a read that fails ends the transaction, even if the function catches its error', async () => {
  const node = await fake((_, answer) => refuse(answer, 403, 'FORBIDDEN'));
  const call = clientOf([node]).transaction(async (tx) => {
    await tx.latest('a').catch(() => null);
    tx.append('a', 'first');
  });
  expect([(await errorOf(call)).code, noncesAt(node)]).toEqual(['FORBIDDEN', []]);
});

test('concurrent transactions share a request that goes on after a conflict', async () => {
  const lines = (answer: ServerResponse): void => {
    const error = { code: 'CONDITION_FAILED', message: 'no', ...unmet(true) };
    answer.end(`${JSON.stringify({ error })}\n${JSON.stringify({ result: { logs: [entry(10)] } })}\n`);
  };
  const node = await nodeWith(lines, stored);
  node.role = 'leader';
  const log = clientOf([node]);
  await Promise.all(['loses', 'wins'].map((value) => log.transaction((tx) => tx.append('a', value))));
  expect(node.requests.map(({ headers, body }) => [headers['prefer'], body.match(/loses|wins/g)])).toEqual([
    [expect.stringContaining('conflicts=skip'), ['loses', 'wins']],
    ['return=minimal', ['loses']],
  ]);
});
