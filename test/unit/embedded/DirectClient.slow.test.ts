import { getEventListeners, once } from 'node:events';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { CLIENT_LOST_MS } from '../../../src/client/clientLimits';
import { DirectClient } from '../../../src/embedded/DirectClient';
import { RequestError } from '../../../src/shared/requestErrors';
import { nodesOfEachTest, outcomeOf } from '../../support/embedded/startedNodes';

/** A wait that no test sits out, ms. */
const LONG_MS = 60_000;
const start = nodesOfEachTest();

/** A client of a node whose trims and single appends the test can replace. */
async function open() {
  const { mokka } = await start({ memory: true });
  const { served } = mokka;
  jest.spyOn(mokka, 'served', 'get').mockReturnValue(served);
  const [trim, push] = [jest.spyOn(served, 'trim'), jest.spyOn(served.logApi, 'push')];
  const client = new DirectClient(mokka, { deadline: Infinity, underWay: 1 }, jest.fn());
  return { client, log: client.log, mokka, trim, push };
}

/** Holds the next call. Resolves when it has come, with a function that answers it. */
function hold<T>(spy: { mockImplementationOnce(call: () => Promise<T>): unknown }) {
  return new Promise<(result: T) => void>((called) => spy.mockImplementationOnce(() => new Promise(called)));
}

describe('stop', () => {
  test('without answers leaves the sent append and trim in doubt, and not those behind them', async () => {
    const { client, log, trim, push } = await open();
    const sent = [log.append('a', ''), log.trim(1)].map(outcomeOf);
    await Promise.all([hold(push), hold(trim)]);
    const unsent = [log.append('b', ''), log.trim(2)].map(outcomeOf);
    await client.stop(0);
    await client.stop(0);
    expect(await Promise.all(sent)).toEqual(['UNKNOWN_OUTCOME', 'UNKNOWN_OUTCOME']);
    expect(await Promise.all(unsent)).toEqual(['NODE_UNREACHABLE', 'NODE_UNREACHABLE']);
    expect(trim).toHaveBeenCalledTimes(1);
  });

  test.each(['first', 'second'])('waits in its %s call for the node’s answer', async (call) => {
    const { client, log, trim } = await open();
    const trimmed = outcomeOf(log.trim(1));
    const answer = await hold(trim);
    if (call === 'second') await client.stop(0);
    const stopped = client.stop(LONG_MS);
    expect(await Promise.race([stopped, setImmediate('waits')])).toBe('waits');
    answer({ floor: 1 });
    await stopped;
    expect(await trimmed).toBe('ok');
  });

  test('ends a transaction whose function hangs', async () => {
    const { client, log } = await open();
    const outcome = outcomeOf(log.transaction(() => new Promise(() => undefined)));
    await client.stop(0);
    await client.stop(0);
    expect(await outcome).toBe('NODE_UNREACHABLE');
  });

  test('waits for an appendMany whose source pauses', async () => {
    const { client, log } = await open();
    async function* source() {
      for (let turn = 0; turn < 5; turn++) await setImmediate();
      yield { key: 'a', value: '' };
    }
    const appended = jest.fn();
    void outcomeOf(log.appendMany(source())).then(appended);
    await client.stop(LONG_MS);
    await setImmediate();
    expect(appended).toHaveBeenCalledWith('ok');
  });
});

test('a follow that was aborted just before the node failed ends without an error', async () => {
  const { client, log } = await open();
  const stop = new AbortController();
  const followed = log.follow({ signal: stop.signal }).next();
  await log.info();
  stop.abort();
  client.fail(new Error('the disk is gone'));
  expect(await followed).toMatchObject({ done: true });
});

test('a close after the node has failed keeps that failure as the error of calls', async () => {
  const { client, log } = await open();
  client.fail(new Error('the disk is gone'));
  await log.close();
  expect(await outcomeOf(log.info())).toBe('NODE_UNREACHABLE');
});

test('a call that is aborted with the error of another call rejects with that very error', async () => {
  const { log, trim } = await open();
  const [stop, reason] = [new AbortController(), new RequestError('NO_LEADER', 'of another call')];
  const trimmed = log.trim(1, { signal: stop.signal });
  await hold(trim);
  stop.abort(reason);
  await expect(trimmed).rejects.toBe(reason);
});

test('an appendMany, a transaction and a retried call leave no listener in the client', async () => {
  const { log, trim } = await open();
  await log.appendMany([{ key: 'a', value: '' }]);
  trim.mockRejectedValueOnce(new RequestError('UNKNOWN_OUTCOME', 'the leader has changed'));
  await log.trim(1);
  await log.transaction((tx) => tx.append('a', ''));
  expect(getEventListeners(log.calls.gone, 'abort')).toEqual([]);
});

test('a follow that has ended gives its place at the node back', async () => {
  const { log, mokka } = await open();
  const release = jest.fn();
  jest.spyOn(mokka.storedLogs, 'takePlace').mockReturnValue(release);
  const reader = log.follow();
  await Promise.all([reader.next(), log.append('a', '')]);
  expect(release).not.toHaveBeenCalled();
  await reader.return();
  await setImmediate();
  expect(release).toHaveBeenCalledTimes(1);
});

test('a late answer is awaited, and its request is not sent again', async () => {
  const { log, trim } = await open();
  const trimmed = outcomeOf(log.trim(1));
  const answer = await hold(trim);
  await setTimeout(2 * CLIENT_LOST_MS);
  answer({ floor: 1 });
  expect(await trimmed).toBe('ok');
  expect(trim).toHaveBeenCalledTimes(1);
});

test('a trim without an answer ends with UNKNOWN_OUTCOME at its deadline', async () => {
  const { log, trim } = await open();
  const ended = new AbortController();
  // If the client's timer comes late, it tries once more.
  trim.mockImplementation(() => once(ended.signal, 'abort').then(() => ({ floor: 1 })));
  const outcome = await outcomeOf(log.trim(1, { deadline: 100 }));
  ended.abort();
  expect(outcome).toBe('UNKNOWN_OUTCOME');
});
