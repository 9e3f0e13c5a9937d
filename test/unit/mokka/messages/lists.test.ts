import { ProtocolError } from '../../../../src/shared/errors';
import { PUSH_CODECS } from '../../../../src/mokka/messages/pushCodecs';
import { REPLICATION_CODECS } from '../../../../src/mokka/messages/replicationCodecs';

const { answers } = PUSH_CODECS;

const REFUSAL = {
  session: '00000000000000aa',
  nonce: 1,
  serial: 3,
  refused: 'STORE_FULL',
  since: null,
  lastLogNumber: null,
} as const;
const WIRE = answers.toWire({ type: 'answers', term: 1, commitIndex: 1, committed: [], refused: [REFUSAL] });

test.each([[[]], [[true, true]], [[1]], [null]])('one refusal with the marks %j is malformed', (marks) => {
  expect(answers.fromWire(WIRE.with(-2, [false])).refused).toEqual([REFUSAL]);
  expect(() => answers.fromWire(WIRE.with(-2, marks))).toThrow(ProtocolError);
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
    expect(REPLICATION_CODECS.appended.fromWire(fields).space).toBeUndefined();
    expect(() => REPLICATION_CODECS.appended.fromWire([...fields, space])).toThrow(ProtocolError);
  },
);
