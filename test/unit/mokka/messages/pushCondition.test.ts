import { encodePayload } from '../../../../src/entry/payload';
import { ProtocolError } from '../../../../src/shared/errors';
import { decodeCondition, encodeCondition } from '../../../../src/mokka/messages/pushCondition';

const ID = { session: '00000000000000aa', nonce: 1 };
const APPEND = { serial: 1, since: null, payload: encodePayload({ id: ID, key: 'k', value: 'v' }) };
const PUT = { serial: 1, since: null, payload: encodePayload({ id: ID, key: 'k', value: 'v', kv: 'put' }) };
const HIGHEST = 2 ** 48 - 1;

test.each([
  [null, null, null, PUT],
  [{ kind: 'ifLast', logNumber: 0 }, 0, null, APPEND],
  [{ kind: 'ifKeyLast', logNumber: HIGHEST }, null, HIGHEST, APPEND],
  [{ kind: 'ifIndex', logNumber: 0 }, null, 0, PUT],
  [{ kind: 'ifPresent' }, null, HIGHEST, PUT],
] as const)('the condition %j travels as %s and %s', (condition, ifLast, ifKeyLast, push) => {
  expect(encodeCondition(condition)).toEqual({ ifLast, ifKeyLast });
  expect(decodeCondition({ ...push, ifLast, ifKeyLast })).toEqual(condition);
});

test('the highest ifIndex does not arrive as ifPresent', () => {
  const fields = encodeCondition({ kind: 'ifIndex', logNumber: HIGHEST });
  expect(decodeCondition({ ...PUT, ...fields })).toEqual({ kind: 'ifIndex', logNumber: HIGHEST - 1 });
});

test('a forwarded push with two conditions breaks the protocol', () => {
  expect(() => decodeCondition({ ...APPEND, ifLast: 1, ifKeyLast: 1 })).toThrow(ProtocolError);
});
