import { MemoryLogStore, StartError, TCPMokka } from '../../../src';
import { nodesOfEachTest, outcomeOf } from '../../support/embedded/startedNodes';

const start = nodesOfEachTest();
afterEach(() => jest.restoreAllMocks().useRealTimers());

test('nodes in memory lead when they are started, ignore the variables, and have separate logs', async () => {
  const [one, other] = await Promise.all([
    start({ memory: true, env: { INDEX: 'x' } }),
    start({ memory: true }),
  ]);
  expect(one.mokka).toBeInstanceOf(TCPMokka);
  expect(await one.log.info()).toMatchObject({ state: 'leader', problem: null, peers: [] });
  const entry = await one.log.append('order', 'tea');
  expect([await one.log.get(1), await other.log.get(1)]).toEqual([entry, null]);
});

test('stop lets running calls finish, ends follow, and fails waiting reads and new calls', async () => {
  const { log, stop, closed } = await start({ memory: true, client: { underWay: 1 } });
  await log.appendMany([1, 2].map((value) => ({ key: 'a', value: String(value) })));
  const scan = log.scan();
  await scan.next();
  const followed = log.follow({ from: 9 }).next();
  const running = [log.append('b', ''), log.append('c', ''), log.get(2), log.latest('a'), log.trim(1)];
  const waiting = log.entries({ from: 9, wait: 60_000 });
  const stops = [stop(), stop(), closed];
  const refused = [waiting, scan.next(), log.append('d', ''), log.info(), log.follow().next()];
  expect(await Promise.all([...running, ...stops, ...refused].map(outcomeOf))).toEqual([
    ...[...running, ...stops].map(() => 'ok'),
    ...refused.map(() => 'NODE_UNREACHABLE'),
  ]);
  expect(await followed).toEqual({ done: true, value: undefined });
});

test.each([
  ['STORE_FAILED', new StartError('STORE_FAILED', 'the disk is gone')],
  ['INTERNAL', new TypeError('the disk is gone')],
])('a later failure with %s is logged once, fails the calls, and rejects closed', async (code, failure) => {
  const logger = { trace: jest.fn(), debug: jest.fn(), info: jest.fn(), warn: jest.fn(), error: jest.fn() };
  const { log, stop, closed } = await start({ memory: true, logger });
  await log.append('a', '1');
  const idle = { [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => undefined) }) };
  const waiting = [
    log.follow({ from: 2 }).next(),
    log.entries({ from: 2, wait: 60_000 }),
    log.appendMany(idle),
  ];
  jest.spyOn(MemoryLogStore.prototype, 'append').mockImplementation((entries) => {
    if (entries.length > 0) throw failure;
  });
  expect(await Promise.all([log.append('a', '2'), closed, ...waiting].map(outcomeOf))).toEqual([
    ...['UNKNOWN_OUTCOME', code],
    ...waiting.map(() => 'NODE_UNREACHABLE'),
  ]);
  await expect(log.get(1)).rejects.toMatchObject({ code: 'NODE_UNREACHABLE', cause: { code } });
  await stop();
  expect(logger.error.mock.calls).toMatchObject([[{ event: 'failed' }, `${code}: the disk is gone`]]);
});

test('a store that fails during the stop rejects closed, but not stop', async () => {
  const { stop, closed } = await start({ memory: true });
  jest.spyOn(MemoryLogStore.prototype, 'close').mockImplementation(() => {
    throw new StartError('STORE_FAILED', 'the disk is gone');
  });
  expect(await Promise.all([stop(), closed].map(outcomeOf))).toEqual(['ok', 'STORE_FAILED']);
});

test('a start under fake timers fails with BAD_CONFIG, unless they advance', async () => {
  jest.useFakeTimers();
  expect(await outcomeOf(start({ memory: true }))).toBe('BAD_CONFIG');
  expect(jest.getTimerCount()).toBe(0);
  jest.useFakeTimers({ advanceTimers: 1 });
  const { log, stop } = await start({ memory: true });
  expect(await outcomeOf(log.append('a', '').finally(stop))).toBe('ok');
});

test('a call that the node answers at once lets other work of the process run', async () => {
  const { log } = await start({ memory: true });
  const other = jest.fn();
  setImmediate(other);
  await log.since();
  expect(other).toHaveBeenCalled();
});

test('a logger that throws disturbs neither the calls nor the report of a failure', async () => {
  const fail = () => {
    throw new StartError('STORE_FAILED', 'it is gone');
  };
  const logger = { trace: fail, debug: fail, info: fail, warn: fail, error: fail };
  const { log, stop, closed } = await start({ memory: true, logger });
  jest.spyOn(MemoryLogStore.prototype, 'close').mockImplementation(fail);
  expect(await Promise.all([log.append('a', ''), stop(), closed].map(outcomeOf))).toEqual([
    'ok',
    'ok',
    'STORE_FAILED',
  ]);
});

test('an aborted long poll reads no page', async () => {
  const { log, mokka } = await start({ memory: true });
  const page = jest.spyOn(mokka.storedLogs, 'page');
  const abort = new AbortController();
  const polled = outcomeOf(log.entries({ from: 9, wait: 60_000, signal: abort.signal }));
  await log.info();
  expect(mokka.vitals().followers).toBe(1);
  abort.abort();
  await polled;
  await log.entries({ from: 1 });
  expect(page.mock.calls).toMatchObject([[{ from: 1 }]]);
});
