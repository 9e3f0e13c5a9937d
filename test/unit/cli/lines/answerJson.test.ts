import { findCommand } from '../../../../src/cli/commands/CommandTable';
import { answerJson } from '../../../../src/cli/lines/answerJson';
import { ConditionFailedError, RequestError, TrimmedError } from '../../../../src/errors';

/** The line that answers a command with an error, read. */
function answered(name: string, error: RequestError): unknown {
  const pieces = answerJson({ name, command: null, error });
  return JSON.parse(typeof pieces === 'string' ? pieces : Array.from(pieces).join(''));
}

test.each([0, 41])('the answer for CONDITION_FAILED has the last index %d', (lastIndex) => {
  const error = new ConditionFailedError(lastIndex, 'the log ends elsewhere');
  expect(answered('add_log_if', error)).toEqual({
    command: 'add_log_if',
    ok: false,
    error: { code: 'CONDITION_FAILED', message: 'the log ends elsewhere', lastIndex },
  });
});

test('the answer for TRIMMED has the floor', () => {
  expect(answered('get_log', new TrimmedError(41))).toMatchObject({ error: { code: 'TRIMMED', floor: 41 } });
});

test('the answer for any other error has only its code and message', () => {
  const error = new RequestError('NOT_FOUND', 'there is no log 2 yet');
  expect(answered('get_log', error)).toEqual({
    command: 'get_log',
    ok: false,
    error: { code: 'NOT_FOUND', message: 'there is no log 2 yet' },
  });
});

test('each result names its own command', () => {
  const result = {
    index: 1,
    term: 1,
    hash: '0f',
    createdAt: 1,
    log: { key: 'k', value: { value: 'v', nonce: 1 } },
  };
  for (const name of ['add_log', 'add_log', 'get_log', 'add_log'])
    expect(answerJson({ name, command: findCommand(name), result })).toBe(
      `${JSON.stringify({ command: name, ok: true, result })}\n`,
    );
});
