import type { Transaction } from '../../../../src/api';
import { entryHash, toLogEntry } from '../../../../src/entry/Entry';
import { encodePayload, payloadId } from '../../../../src/entry/payload';
import { checkRun } from '../../../../src/entry/run';
import { MalformedEntryError, ProtocolError } from '../../../../src/shared/errors';
import { RequestError } from '../../../../src/shared/requestErrors';
import { isConflict } from '../../../../src/shared/isPassed';
import { TRANSACTION_BYTES_MAX } from '../../../../src/shared/limits';
import { FLUSH_CONDITIONS_MAX } from '../../../../src/limits/pushes';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import { decodeLogMessage, encodeLogMessage } from '../../../../src/mokka/messages/codec';
import type { LogMessage } from '../../../../src/mokka/messages/LogMessage';
import type { ForwardedPush, Unmet } from '../../../../src/mokka/messages/shapes';
import { PUSH_CODECS } from '../../../../src/mokka/messages/pushCodecs';
import { PushIntake } from '../../../../src/mokka/pushes/PushIntake';
import type { LogApi } from '../../../../src/mokka/pushes/LogApi';
import { NewPushes } from '../../../../src/mokka/pushes/NewPushes';
import { encodeTransaction } from '../../../../src/mokka/pushes/transactions';
import { PairBus } from '../pairs/PairBus';
import { COMMITTED, follower, SESSION } from '../pushes/follower';

const ID = { session: SESSION, nonce: 1 };
const LOGS = [
  { key: 'stock', value: '4', kv: 'put' as const },
  { key: 'order', value: 'tea' },
];
const ORDER: Transaction = {
  logs: LOGS,
  conditions: [
    { key: 'stock', ifIndex: 3 },
    { key: 'é', ifNoLogAfter: 0 },
  ],
};

const many = <Item>(length: number, item: Item) => Array.from({ length }, () => item);

function answer(api: LogApi, answers: object) {
  const message = {
    type: 'answers',
    term: 1,
    commitIndex: COMMITTED,
    committed: [],
    refused: [],
    ...answers,
  };
  const sent = decodeLogMessage(encodeLogMessage(message as LogMessage, 11), 11);
  if (sent.type === 'answers') api.answered(sent);
}

function pushesIn(sent: LogMessage[]) {
  return sent.flatMap((message) => ('pushes' in message ? message.pushes : []));
}

function refuse(api: LogApi, sent: LogMessage[], unmet: Unmet, lastLogNumber: number) {
  const serial = pushesIn(sent).findLast(({ transaction }) => transaction !== undefined)?.serial;
  answer(api, {
    refused: [{ ...ID, serial, since: null, refused: 'CONDITION_FAILED', lastLogNumber, unmet }],
  });
}

function forwarded(transaction = ORDER): ForwardedPush {
  const { payload, later, conditions } = encodeTransaction(ID, transaction);
  return {
    serial: 1,
    since: null,
    ifLast: null,
    ifKeyLast: null,
    payload,
    transaction: { later, conditions },
  };
}

test.each([
  ['no log', { logs: [] }, 'BAD_ARGUMENT'],
  ['257 logs', { logs: many(257, LOGS[1]) }, 'TOO_LARGE'],
  ['257 conditions', { conditions: many(257, { key: 'k', ifIndex: 1 }) }, 'TOO_LARGE'],
  ['one byte too many', { logs: [{ key: 'k', value: 'v'.repeat(TRANSACTION_BYTES_MAX - 7) }] }, 'TOO_LARGE'],
  ['an empty key', { logs: [...LOGS, { key: '', value: '' }] }, 'BAD_ARGUMENT'],
  ['a delete with a value', { logs: [{ key: 'k', value: 'v', kv: 'delete' }] }, 'BAD_ARGUMENT'],
  ['an ifIndex of 0', { conditions: [{ key: 'k', ifIndex: 0 }] }, 'BAD_ARGUMENT'],
  ['a negative index', { conditions: [{ key: 'k', ifNoLogAfter: -1 }] }, 'BAD_ARGUMENT'],
  ['another identity', { identity: '0f'.repeat(16) }, 'POSITION_FOREIGN'],
])('a transaction with %s is refused, and not sent', async (_what, fields, code) => {
  const { api, sent } = follower();
  await expect(api.transact({ ...ORDER, ...fields } as Transaction)).rejects.toMatchObject({ code });
  expect(sent).toEqual([]);
});

test('a waiting transaction has the key of its first log, and counts the bytes of all logs', () => {
  const pushes = new NewPushes(SESSION, {
    log: { localLog: { identity: null } },
    gate: { isNotYetOpen: false, refusal: () => null },
    wallClock: { now: () => 1 },
  });
  const logs = [...LOGS, { key: 'long', value: 'v'.repeat(1000) }];
  const { key, bytes } = pushes.ofTransaction({ logs, conditions: [] }, {});
  expect(key).toBe('stock');
  expect(bytes).toBeGreaterThan(1000);
});

test('the largest transaction arrives whole, between plain pushes', () => {
  const logs = many(256, { key: 'k', value: 'v'.repeat(TRANSACTION_BYTES_MAX / 256 - 2) });
  const { transaction, ...first } = forwarded({
    logs,
    conditions: many(256, { key: 'c', ifIndex: 2 ** 40 }),
  });
  const message = { type: 'forward', pushes: [first, { ...first, transaction }, first] } as const;
  expect(
    encodeLogMessage(decodeLogMessage(encodeLogMessage(message, 11), 11), 11).equals(
      encodeLogMessage(message, 11),
    ),
  ).toBe(true);
  expect(
    pushesIn([decodeLogMessage(encodeLogMessage(message, 11), 11)]).map(
      (push) => push.transaction?.later.length,
    ),
  ).toEqual([undefined, 255, undefined]);
});

const KEY = Buffer.from('k');

test.each([
  [[1, 0]],
  [[0, 1]],
  [[0, 1, 'text']],
  [[0, 0, KEY, true]],
  [[0, 0, Buffer.alloc(0), true, 1]],
  [[0, 0, KEY, 1, 1]],
])('a forwarded transaction with the row %j is malformed', (row) => {
  const wire = PUSH_CODECS.forward.toWire({ type: 'forward', pushes: [forwarded()] });
  expect(() => PUSH_CODECS.forward.fromWire([...wire.slice(0, -1), [row]])).toThrow(ProtocolError);
});

test('a payload whose position is after the end of its run is malformed', () => {
  const payload = encodePayload({ id: ID, key: 'k', value: 'v', run: { position: 2, count: 2 } });
  expect(() => payloadId(payload)).toThrow('after the end of its transaction');
});

test('a run is malformed from one byte over the limit', () => {
  const value = 'v'.repeat(TRANSACTION_BYTES_MAX / 2 - 1);
  const payloadsOf = (keys: string[]) =>
    keys.map((key, position) => encodePayload({ id: ID, key, value, run: { position, count: 2 } }));
  expect(() => checkRun(payloadsOf(['k', 'k']))).not.toThrow();
  expect(() => checkRun(payloadsOf(['k', 'kk']))).toThrow('too long');
});

test('a follower that lacks the entries derives all logs from the answer about the first', async () => {
  const bus = new PairBus();
  bus.transact(LOGS, [], 1);
  bus.run();
  const entries = bus.log('a').readCommitted(2, Infinity, 2);
  const { api, sent, answeredLogs } = follower();
  const logs = api.transact({ logs: LOGS, conditions: [] }, { session: '00000000000000aa', nonce: 1 });
  const committed = entries.slice(0, 1).map((entry) => ({
    session: '00000000000000aa',
    nonce: 1,
    serial: pushesIn(sent)[0]?.serial,
    committed: { ...entry, hash: entryHash(entry) },
    runIndex: entry.index,
  }));
  answer(api, { committed });
  expect(await logs).toEqual(entries.map(toLogEntry));
  expect(answeredLogs).toEqual([2]);
});

test.each([
  ['changed', 1, { code: 'CONDITION_FAILED', final: true, condition: 1, key: 'é', lastIndex: 5 }],
  ['changed', 2, { code: 'CONDITION_FAILED', final: true }],
  ['trimmed', 2, { code: 'CONDITION_FAILED', final: true }],
  ['unreached', 1, { code: 'CONDITION_FAILED', final: false }],
  ['unreached', 2, { code: 'UNKNOWN_OUTCOME' }],
] as const)('a refusal as %s after %i tries is %j', async (reason, tries, expected) => {
  const { api, sent } = follower();
  const refusal = api.transact(ORDER, ID).catch((error: unknown) => error);
  if (tries > 1) api.leaderChanged();
  refuse(api, sent, { position: 1, reason }, 5);
  expect(await refusal).toMatchObject(expected);
  expect(isConflict(await refusal, undefined)).toBe(reason !== 'unreached');
});

test('a repeat joins a waiting transaction only with the same logs, and shares a refusal only with the same conditions', async () => {
  const { api, sent } = follower();
  const calls = [
    api.transact(ORDER, ID),
    api.transact(ORDER, ID),
    api.transact({ ...ORDER, conditions: [] }, ID),
    api.transact({ ...ORDER, logs: [...LOGS.slice(0, 1), { key: 'order', value: 'other' }] }, ID),
    api.push('stock', { value: '', nonce: 1 }, { session: SESSION }),
  ];
  refuse(api, sent, { position: 0, reason: 'changed' }, 5);
  const codes = await Promise.all(
    calls.map((call) => call.catch((error: unknown) => (error as RequestError).code)),
  );
  expect(codes).toEqual(['CONDITION_FAILED', 'CONDITION_FAILED', 'BUSY', 'NONCE_REUSED', 'NONCE_REUSED']);
});

test('a repeat with other conditions learns no key of the waiting transaction from a refusal in doubt', async () => {
  const { api, sent } = follower();
  const calls = [ORDER, { ...ORDER, conditions: [] }].map((each) => api.transact(each, ID).catch(String));
  api.leaderChanged();
  refuse(api, sent, { position: 1, reason: 'unreached' }, 5);
  expect((await Promise.all(calls))[1]).toMatch(/^RequestError: condition 1 failed: [^é]+$/);
});

test('a transaction is not sent while a member cannot keep it, and a put is', async () => {
  const obstacle = new RequestError('CHANGE_REFUSED', 'node 1 cannot keep transactions');
  const obstacleTo = ({ name }: { name: string }) => (name === 'transactions' ? obstacle : null);
  const { api, sent } = follower('leader', LOG_LIMITS, { obstacleTo });
  void api.push('key', { value: 'v' }, { kv: 'put' });
  await expect(api.transact(ORDER)).rejects.toBe(obstacle);
  expect(pushesIn(sent)).toMatchObject([{ transaction: undefined }]);
});

describe('a leader', () => {
  function intakeOf() {
    const propose = jest.fn(() => 'NO_LEADER' as const);
    const log = { hasCapacity: true, prepareProposal: () => true, propose };
    const intake = new PushIntake(
      log,
      { nextProposal: () => null },
      { proposed: () => undefined },
      LOG_LIMITS,
    );
    return { intake, propose };
  }

  test('refuses a forwarded run that lacks logs, or has too many', () => {
    const { transaction, ...first } = forwarded();
    const later = transaction?.later ?? [];
    for (const rest of [undefined, [], [...later, ...later], [first.payload]]) {
      const push = { ...first, transaction: rest && { later: rest, conditions: [] } };
      expect(() => intakeOf().intake.take('peer', push)).toThrow(MalformedEntryError);
    }
  });

  test('checks few conditions in one flush, although refusals leave it empty', () => {
    const { intake, propose } = intakeOf();
    const push = forwarded({
      logs: LOGS,
      conditions: many(FLUSH_CONDITIONS_MAX / 4, { key: 'k', ifIndex: 1 }),
    });
    for (let count = 0; count < 9; count++) intake.take('peer', push);
    intake.step(0);
    expect([propose.mock.calls.length, intake.holdsForwarded]).toEqual([4, true]);
  });
});
