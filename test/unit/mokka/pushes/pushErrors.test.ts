import { staysInDoubt } from '../../../../src/client/answers/answers';
import { errorFields, RefusedInDoubtError, type RequestError } from '../../../../src/shared/requestErrors';
import { conditionError, neverAnswered, storeFull } from '../../../../src/mokka/pushes/pushErrors';
import { conditionUnmet } from '../../../../src/mokka/pushes/transactions';

/** The error of a second try whose condition names log 7, in a log that ends at 5. */
const secondTry = (kind: string, refused = 'CONDITION_FAILED') =>
  conditionError(
    { condition: { kind, logNumber: 7 } } as never,
    { refused, lastLogNumber: 5 } as never,
    true,
  );

const asJson = (error: RequestError | null) => error && { code: error.code, ...errorFields(error) };

test.each([
  ['ifLast', secondTry('ifLast')],
  ['ifKeyLast', secondTry('ifKeyLast')],
  ['a trim', secondTry('ifKeyLast', 'TRIMMED')],
  ['a full disk', storeFull(true)],
  [
    'a condition of its transaction',
    conditionUnmet(
      { key: Buffer.from('a'), ofPair: false, logNumber: 7 },
      { position: 0, reason: 'unreached', lastLogNumber: 5 },
      true,
    ),
  ],
])('a write in doubt that is refused for %s is not retried', (_, error) => {
  expect(asJson(error)).toEqual({ code: 'UNKNOWN_OUTCOME', refused: true });
  expect(staysInDoubt(asJson(error))).toBe(true);
});

test('a put in doubt that is refused for ifIndex keeps its lastIndex', () => {
  expect(asJson(secondTry('ifIndex'))).toEqual({ code: 'UNKNOWN_OUTCOME', refused: true, lastIndex: 5 });
});

test('a write without an answer is retried', () => {
  expect(staysInDoubt(asJson(neverAnswered()))).toBe(false);
});

test('a put in doubt whose pair does not exist keeps the lastIndex 0', () => {
  expect(errorFields(new RefusedInDoubtError('in doubt', 0))).toEqual({ refused: true, lastIndex: 0 });
});

test('a write in doubt whose error has refused: false is retried', () => {
  expect(staysInDoubt({ code: 'UNKNOWN_OUTCOME', refused: false })).toBe(false);
});
