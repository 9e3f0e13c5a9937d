import { RequestError } from '../../../../src/shared/requestErrors';
import { TRIM_EFFECT_WAIT_MS, FIRST_KEPT_WAIT_MS, KeptLogs } from '../../../../src/mokka/requests/KeptLogs';
import {
  TRIM_CHECK_WAIT_MS,
  TRIMS_WAITING_MAX,
  TrimRequests,
} from '../../../../src/mokka/requests/TrimRequests';
import { READ_CONFIRM_RETRY_MS } from '../../../../src/limits/reads';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import type { ConfirmedReads } from '../../../../src/mokka/requests/ConfirmedReads';
import type { LogMessage } from '../../../../src/mokka/messages/LogMessage';
import { LogBus } from '../replication/LogBus';
import { votersOf } from '../replication/votersOf';
import { contextWith } from '../contextWith';

/** Two nodes of a cluster with five logs: a leads, and b follows. */
function trimsOf(
  name: string,
  refusal: RequestError | null = null,
  get: ConfirmedReads['get'] = () => Promise.resolve(null),
) {
  const bus = new LogBus(['a', 'b', 'c']);
  bus.elect('a', 1);
  for (let nonce = 1; nonce <= 5; nonce++) bus.propose('a', nonce);
  bus.settle('a');
  const sent: LogMessage[] = [];
  const schedule = jest.fn();
  let now = 0;
  const state = { room: 'some' as const, report: {} };
  const kept = new KeptLogs(bus.log(name), state, { trimsOf: () => state.report });
  const trims = new TrimRequests(
    contextWith({
      send: (_, message) => sent.push(message),
      flushes: { schedule },
      clock: { now: () => now },
    }),
    bus.log(name),
    { refusal: () => refusal },
    { get },
    kept,
  );
  const pass = (ms: number): void => trims.tick((now += ms));
  const carryOut = (): void => {
    bus.settle('a');
    for (const each of bus.names) bus.log(each).localLog.trim(Infinity);
  };
  return { bus, trims, sent, pass, carryOut, schedule, kept, state };
}

test('the leader proposes a trim, which is answered once its own log is trimmed that far', async () => {
  const { trims, pass, carryOut } = trimsOf('a');
  const trimmed = trims.trim(3);
  carryOut();
  pass(1);
  await expect(trimmed).resolves.toEqual({ floor: 3 });
  await expect(trims.trim(2)).resolves.toEqual({ floor: 3 });
});

test('the last log may be trimmed too, and the proposal schedules a flush', async () => {
  const { trims, pass, carryOut, schedule } = trimsOf('a');
  const trimmed = trims.trim(5);
  expect(schedule).toHaveBeenCalledTimes(1);
  carryOut();
  pass(1);
  trims.close();
  await expect(trimmed).resolves.toEqual({ floor: 5 });
});

test('a node that takes no requests takes no trim', async () => {
  const { bus, trims } = trimsOf('a', new RequestError('NODE_UNREACHABLE', 'it stops'));
  const trimmed = trims.trim(3);
  trims.close();
  await expect(trimmed).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
  expect(bus.log('a').localLog.lastIndex).toBe(6);
});

test('a leader that hands over, or does not know yet what is committed, neither proposes nor refuses', () => {
  const leaving = trimsOf('a');
  leaving.bus.log('a').stopTakingPushes();
  leaving.trims.receive('b', { type: 'trim', logNumber: 3 });
  expect(leaving.bus.log('a').localLog.lastIndex).toBe(6);
  const fresh = trimsOf('b');
  fresh.bus.log('b').lead(2, votersOf(['a', 'c']));
  const { lastIndex } = fresh.bus.log('b').localLog;
  for (const logNumber of [3, 6]) fresh.trims.receive('a', { type: 'trim', logNumber });
  expect(fresh.bus.log('b').localLog.lastIndex).toBe(lastIndex);
  expect([...leaving.sent, ...fresh.sent]).toEqual([]);
});

test('a refusal ends only the trim that it names, and only if it comes from the leader', async () => {
  const { trims, pass, carryOut, bus } = trimsOf('b');
  const there = trims.trim(3);
  const missing = trims.trim(6);
  trims.receive('c', { type: 'trimRefused', logNumber: 3 });
  trims.receive('a', { type: 'trimRefused', logNumber: 6 });
  bus.leader('a').proposeTrim(4);
  carryOut();
  pass(1);
  await expect(there).resolves.toEqual({ floor: 3 });
  await expect(missing).rejects.toMatchObject({ code: 'NOT_FOUND' });
});

test('a follower repeats its request until its own log is trimmed that far', async () => {
  const { bus, trims, sent, pass, carryOut } = trimsOf('b');
  const trimmed = trims.trim(3);
  pass(READ_CONFIRM_RETRY_MS - 1);
  expect(sent).toEqual([{ type: 'trim', logNumber: 3 }]);
  pass(1);
  expect(sent).toHaveLength(2);
  bus.leader('a').proposeTrim(4);
  carryOut();
  pass(1);
  await expect(trimmed).resolves.toEqual({ floor: 3 });
});

test('a follower’s request becomes one entry on the leader, however often it comes', () => {
  const { bus, trims } = trimsOf('a');
  const { lastIndex } = bus.log('a').localLog;
  for (let times = 0; times < 3; times++) trims.receive('b', { type: 'trim', logNumber: 3 });
  expect(bus.log('a').localLog.lastIndex).toBe(lastIndex + 1);
});

test('a follower’s request for a trim that is done already trims nothing more', () => {
  const { bus, trims, carryOut } = trimsOf('a');
  bus.leader('a').proposeTrim(4);
  carryOut();
  const { lastIndex } = bus.log('a').localLog;
  for (const logNumber of [1, 3]) trims.receive('b', { type: 'trim', logNumber });
  expect(bus.log('a').localLog.lastIndex).toBe(lastIndex);
});

test('a log that is not there yet is refused, on the leader and by it', async () => {
  const leader = trimsOf('a');
  await expect(leader.trims.trim(6)).rejects.toMatchObject({ code: 'NOT_FOUND' });
  leader.trims.receive('b', { type: 'trim', logNumber: 6 });
  expect(leader.sent).toEqual([{ type: 'trimRefused', logNumber: 6 }]);
  const follower = trimsOf('b');
  const trimmed = follower.trims.trim(6);
  follower.trims.receive('c', { type: 'trimRefused', logNumber: 6 });
  follower.trims.receive('a', { type: 'trimRefused', logNumber: 7 });
  follower.trims.receive('a', { type: 'trimRefused', logNumber: 6 });
  await expect(trimmed).rejects.toMatchObject({ code: 'NOT_FOUND' });
});

test('a replaced leader lacks a log that a read then finds, so its trim is not NOT_FOUND', async () => {
  const get = jest
    .fn()
    .mockRejectedValueOnce(new RequestError('NO_LEADER', 'no quorum'))
    .mockResolvedValue({ logNumber: 6 });
  const { bus, trims, pass, carryOut } = trimsOf('a', null, get);
  const trimmed = trims.trim(6);
  pass(READ_CONFIRM_RETRY_MS);
  await new Promise(setImmediate);
  bus.propose('a', 6);
  bus.settle('a');
  pass(READ_CONFIRM_RETRY_MS);
  carryOut();
  pass(1);
  await expect(trimmed).resolves.toEqual({ floor: 6 });
});

test('a trim without a leader is NO_LEADER, and one that was sent but not seen is UNKNOWN_OUTCOME', async () => {
  const { bus, trims, pass } = trimsOf('b');
  const asked = trims.trim(3);
  bus.log('b').follow(2, null);
  const never = trims.trim(3);
  pass(LOG_LIMITS.READ_DEADLINE_MS);
  await expect(asked).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  await expect(never).rejects.toMatchObject({ code: 'NO_LEADER' });
});

test('a trim is refused if its index is malformed, or too many wait', async () => {
  const { trims } = trimsOf('b');
  for (const index of [0, -1, 1.5, NaN, Infinity])
    await expect(trims.trim(index)).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
  const waiting = Array.from({ length: TRIMS_WAITING_MAX }, () => trims.trim(3));
  await expect(trims.trim(3)).rejects.toMatchObject({ code: 'BUSY' });
  trims.close();
  for (const trimmed of waiting) await expect(trimmed).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' });
});

test('a trim that ended because the node stops is not sent again', async () => {
  const { trims, sent, pass } = trimsOf('b');
  const trimmed = trims.trim(3);
  trims.close();
  pass(READ_CONFIRM_RETRY_MS);
  await expect(trimmed).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  expect(sent).toHaveLength(1);
});

test('the deadline of a trim counts from the last copy of pairs', async () => {
  const { bus, trims, pass } = trimsOf('b');
  const trimmed = trims.trim(3).catch((error: unknown) => error);
  bus.log('b').pairs.lastCopy = 7;
  pass(LOG_LIMITS.READ_DEADLINE_MS - 1);
  pass(LOG_LIMITS.READ_DEADLINE_MS - 1);
  expect(trims.idle).toBe(false);
  pass(1);
  expect(trims.idle).toBe(true);
  expect(await trimmed).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
});

test('a leader’s report that copies do not fit ends the trim with STORE_FULL, and nothing is sent again', async () => {
  const { trims, sent, pass } = trimsOf('b');
  const trimmed = trims.trim(3);
  trims.receive('a', { type: 'trimFailed', logNumber: 3, floor: 1, missingBytes: 100 });
  await expect(trimmed).rejects.toMatchObject({ code: 'STORE_FULL' });
  await expect(trimmed).rejects.toThrow(/the floor 1, .* 300 more bytes/);
  pass(READ_CONFIRM_RETRY_MS);
  expect(sent).toHaveLength(1);
});

test('a leader reports to a follower that the copies of its trim do not fit', () => {
  const { bus, kept } = trimsOf('a');
  jest.spyOn(bus.leader('a').copies, 'failureOf').mockReturnValue(100);
  const send = jest.fn();
  const context = contextWith({ send });
  const trims = new TrimRequests(context, bus.log('a'), { refusal: () => null }, { get: jest.fn() }, kept);
  trims.receive('c', { type: 'trim', logNumber: 3 });
  expect(send.mock.calls).toEqual([['c', { type: 'trimFailed', logNumber: 3, floor: 0, missingBytes: 100 }]]);
});

const guardOf = (mayKeepLogs: boolean) => ({
  mayKeepLogs,
  recent: { request: jest.fn(), pending: null },
  checkTrim: jest.fn(),
  firstKept: jest.fn(),
  firstsKeptOf: jest.fn(),
  passedBy: jest.fn(),
  trimmedFrom: jest.fn(),
});

describe('a trim at a node with a guard', () => {
  /** Requests a trim at the follower, and returns how often it is sent in three periods of retries. */
  async function sends({ trims, sent, pass }: ReturnType<typeof trimsOf>): Promise<number> {
    trims.trim(3).catch(() => undefined);
    for (let period = 0; period < 3; period++) {
      await new Promise(setImmediate);
      pass(READ_CONFIRM_RETRY_MS);
    }
    return sent.length;
  }

  function guarded(checkTrim: () => Promise<void>) {
    const follower = trimsOf('b');
    follower.kept.guard = { ...guardOf(true), checkTrim, firstKept: () => 1 };
    return follower;
  }

  test('is checked again if no read was confirmed, and never after it was sent', async () => {
    const check = jest
      .fn()
      .mockResolvedValue(undefined)
      .mockRejectedValueOnce(new RequestError('NO_LEADER', ''));
    expect([await sends(guarded(check)), check.mock.calls.length]).toEqual([2, 2]);
  });

  test('is sent despite a refusal, if the disks have become full during the check', async () => {
    const follower = guarded(() => {
      follower.state.report = { disksFull: true };
      return Promise.reject(new RequestError('CHANGE_REFUSED', ''));
    });
    expect(await sends(follower)).toBe(3);
  });

  test.each([
    [{ disksFull: true }, 1],
    [{ keepsLogs: true }, 0],
    [{ keepsLogs: true, trimsTo: 3 }, 1],
    [{ keepsLogs: true, trimsTo: 2 }, 0],
  ])('awaits the next report after a refusal, and with %j is sent %i times', async (report, times) => {
    const { trims, pass, state, sent } = guarded(() => Promise.reject(new Error('needed')));
    trims.trim(3).catch(() => undefined);
    await new Promise(setImmediate);
    pass(1);
    state.report = report;
    pass(1);
    expect([sent.length, trims.idle]).toEqual([times, times === 0]);
  });

  test('goes on once it was sent, although the disks have room again and its check refuses', async () => {
    let refuse: (error: Error) => void = jest.fn();
    const { trims, pass, state, sent } = guarded(() => new Promise((_, reject) => (refuse = reject)));
    state.report = { disksFull: true };
    trims.trim(3).catch(() => undefined);
    pass(TRIM_CHECK_WAIT_MS);
    state.report = {};
    refuse(new RequestError('CHANGE_REFUSED', ''));
    await new Promise(setImmediate);
    pass(READ_CONFIRM_RETRY_MS);
    expect(sent).toHaveLength(2);
  });

  test('waits for its late check, while another trim is refused', async () => {
    const check = jest.fn().mockReturnValueOnce(new Promise(() => undefined));
    const { trims, pass } = guarded(check.mockRejectedValue(new Error('needed')));
    trims.trim(2).catch(() => undefined);
    const refused = trims.trim(3);
    await new Promise(setImmediate);
    pass(TRIM_CHECK_WAIT_MS);
    await expect(refused).rejects.toThrow('needed');
    expect(trims.idle).toBe(false);
  });

  test('is refused soon at a full follower that cannot check it', async () => {
    const { trims, pass, state } = guarded(() => new Promise(() => undefined));
    Object.assign(state, { room: 'full', report: { keepsLogs: true } });
    const trimmed = trims.trim(3);
    pass(TRIM_CHECK_WAIT_MS);
    await expect(trimmed).rejects.toMatchObject({ code: 'STORE_FULL' });
  });

  test('says that nothing was trimmed, if the check outlasts the deadline', async () => {
    const { trims, pass } = guarded(() => new Promise(() => undefined));
    const trimmed = trims.trim(3);
    pass(LOG_LIMITS.READ_DEADLINE_MS + 1);
    await expect(trimmed).rejects.toThrow('still needed; nothing was trimmed');
  });

  test.each([
    ['some', {}, false],
    ['some', { disksFull: true }, true],
    ['full', {}, true],
    ['full', { keepsLogs: true }, false],
    ['full', { keepsLogs: true, trimsTo: 3 }, true],
  ])(
    'with the room %s and the leader’s report %j outlasts a late check: %s',
    async (room, report, isSent) => {
      const follower = guarded(() => new Promise(() => undefined));
      Object.assign(follower.state, { room, report });
      expect(await sends(follower)).toBe(0);
      follower.pass(TRIM_CHECK_WAIT_MS);
      expect(follower.sent.length > 0).toBe(isSent);
    },
  );

  test.each([
    [null, false, { keepsLogs: true }],
    ['leader', false, { keepsLogs: true }],
    ['quorum', true, { disksFull: true }],
  ] as const)('with the fullness %s goes on without its check: %s', (fullness, isWaived, report) => {
    const { bus, kept } = trimsOf('a');
    kept.guard = guarded(jest.fn()).kept.guard;
    Object.defineProperty(bus.log('a'), 'fullness', { value: fullness });
    expect([kept.first(), kept.report, kept.waivesCheck(3)]).toEqual([1, report, isWaived]);
  });
});

describe('KeptLogs', () => {
  test('reports kept logs without consumers only at a leader that does not know its pairs yet', () => {
    const [leader, { kept, bus }] = [trimsOf('a').kept, trimsOf('b')];
    leader.guard = kept.guard = guardOf(false);
    expect([leader.report, kept.report]).toEqual([{}, {}]);
    bus.log('b').lead(2, votersOf(['a', 'c']));
    expect(kept.report).toEqual({ keepsLogs: true });
  });

  describe('lets retention pass', () => {
    function fullLeader(first: number | null) {
      const { bus, kept, carryOut } = trimsOf('a');
      kept.guard = { ...guardOf(true), firstKept: () => first };
      const setRoom = (room: 'some' | 'full'): void => {
        for (const name of bus.names) bus.store(name).room = room;
        for (const name of bus.names) bus.log(name).tick(bus.now);
        bus.settle('a');
      };
      let now = 0;
      const after = (ms: number): boolean => {
        kept.tick((now += ms));
        kept.first();
        return kept.mayPass();
      };
      setRoom('full');
      expect(after(0)).toBe(false);
      return { bus, carryOut, setRoom, after };
    }

    test('only when the last trim has had its time to make room', () => {
      const { bus, carryOut, after } = fullLeader(4);
      bus.leader('a').proposeTrim(4);
      expect(after(TRIM_EFFECT_WAIT_MS)).toBe(false);
      carryOut();
      expect([1, TRIM_EFFECT_WAIT_MS - 1, 1].map(after)).toEqual([false, false, true]);
    });

    test('an unknown log only after a wait on full disks', () => {
      const { setRoom, after } = fullLeader(null);
      setRoom('some');
      expect(after(FIRST_KEPT_WAIT_MS)).toBe(false);
      setRoom('full');
      expect([FIRST_KEPT_WAIT_MS - 1, 1].map(after)).toEqual([false, true]);
    });

    test.each([
      [['a', 'b'], false],
      [['b'], true],
    ])('while %j still remove trimmed files: %s', (names, mayPass) => {
      const { bus, setRoom, after } = fullLeader(4);
      const value = { freeBytes: 1000, keptBytes: 0, isFreeing: true };
      setRoom('some');
      for (const name of names) Object.defineProperty(bus.log(name).localLog, 'space', { value });
      setRoom('full');
      expect(after(TRIM_EFFECT_WAIT_MS)).toBe(mayPass);
    });
  });

  test('does not take a full leader for a full follower', () => {
    const { kept, state } = trimsOf('a');
    Object.assign(state, { room: 'full' });
    expect([kept.isFullFollower, kept.waivesCheck(3)]).toEqual([false, false]);
  });

  test.each([
    ['a', [[1]]],
    ['b', []],
  ])('tells only a leader’s guard of a trim, and not again after a restart: node %s', (name, calls) => {
    const [{ bus, kept, state, carryOut }, guard] = [trimsOf(name), guardOf(true)];
    bus.leader('a').proposeTrim(4);
    carryOut();
    for (const each of [kept, new KeptLogs(bus.log(name), state, { trimsOf: () => ({}) })]) {
      each.guard = guard;
      each.tick(0);
    }
    expect(guard.trimmedFrom.mock.calls).toEqual(calls);
  });
});
