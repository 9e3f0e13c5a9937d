import { ProtocolError } from '../../../../src/errors';
import { VERSION_11 } from '../../../../src/mokka/messages/v11';

const { answers } = VERSION_11;

const REFUSAL = {
  session: '00000000000000aa',
  nonce: 1,
  refused: 'STORE_FULL',
  since: null,
  lastLogNumber: null,
} as const;
const WIRE = answers.toWire({ type: 'answers', term: 1, commitIndex: 1, committed: [], refused: [REFUSAL] });

test('the answer to a push of an earlier version arrives with a serial that no call has', () => {
  expect(answers.fromWire(WIRE).refused).toEqual([{ ...REFUSAL, serial: 0 }]);
});

test.each([[[]], [[1, 2]], [[-1]], [[0.5]], [[null]], [null]])(
  'one refusal with the serials %j is malformed',
  (serials) => {
    expect(() => answers.fromWire([...WIRE.slice(0, -1), serials])).toThrow(ProtocolError);
  },
);

test.each([[[]], [[1, 2]], [[-1, 2, true]], [[1, 0.5, true]], [[1, 2, 3]]])(
  'the space %j is malformed',
  (space) => {
    const fields = [2, 7, REFUSAL.session, 2, true, 5, null, 5, true, 'none'];
    expect(VERSION_11.appended.fromWire(fields).space).toBeUndefined();
    expect(() => VERSION_11.appended.fromWire([...fields, space])).toThrow(ProtocolError);
  },
);
