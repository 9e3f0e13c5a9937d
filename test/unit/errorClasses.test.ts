import * as client from '../../src/client';
import * as library from '../../src/shared/errors';

const KINDS = ['RequestError', 'ConditionFailedError', 'TrimmedError'] as const;

describe.each([
  ['the library', library, ['RequestError', 'RequestError', 'RequestError']],
  ['the client', client, KINDS],
])('an error of %s', (_, from, names) => {
  const errors = [
    new from.RequestError('TRIMMED', 'text'),
    new from.ConditionFailedError(3, 'text'),
    new from.TrimmedError(4, 'text'),
  ];

  test('is an instance of its class and its base class from either import, and of no other', () => {
    for (const classes of [library, client])
      expect(errors.map((error) => KINDS.filter((kind) => error instanceof classes[kind]))).toEqual([
        ['RequestError'],
        ['RequestError', 'ConditionFailedError'],
        ['RequestError', 'TrimmedError'],
      ]);
  });

  test('keeps its name, code and number, and its origin', () => {
    expect(errors.map(({ name }) => name)).toEqual(names);
    expect(errors.map(({ code }) => code)).toEqual(['TRIMMED', 'CONDITION_FAILED', 'TRIMMED']);
    expect(errors.map(library.errorFields)).toEqual([{}, { lastIndex: 3 }, { floor: 4 }]);
    for (const error of errors) expect(library.isFromClient(error)).toBe(from === client);
  });

  test('is not an instance of a subclass, whose own errors match both imports', () => {
    class OfLibrary extends library.TrimmedError {}
    class OfClient extends client.TrimmedError {}
    for (const Own of [OfLibrary, OfClient]) {
      for (const error of errors) expect(error).not.toBeInstanceOf(Own);
      for (const type of [Own, from.TrimmedError, from.RequestError, Error])
        expect(new Own(1, 'text')).toBeInstanceOf(type);
    }
    for (const error of errors) expect(error).not.toBeInstanceOf(client.AppendManyError);
  });
});

test.each([null, undefined, 'text', { name: 'RequestError', code: 'BUSY' }, new Error('text')])(
  '%p is not an instance of RequestError',
  (value) => {
    for (const { RequestError } of [library, client]) expect(value).not.toBeInstanceOf(RequestError);
  },
);
