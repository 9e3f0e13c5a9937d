import { ProtocolError } from '../../../../src/errors';
import { VERSION_10 } from '../../../../src/mokka/messages/v10';

const { answers } = VERSION_10;

test.each([[[]], [[true, true]], [[1]], [null]])('one refusal with the marks %j is malformed', (marks) => {
  const refused = [
    {
      session: '00000000000000aa',
      nonce: 1,
      refused: 'STORE_FULL' as const,
      since: null,
      lastLogNumber: null,
    },
  ];
  const fields = answers
    .toWire({ type: 'answers', term: 1, commitIndex: 1, committed: [], refused })
    .slice(0, -1);
  expect(answers.fromWire([...fields, [false]]).refused).toEqual(refused);
  expect(() => answers.fromWire([...fields, marks])).toThrow(ProtocolError);
});
