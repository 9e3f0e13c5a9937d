import { renderError } from '../../../src/prompt/render/render';
import { withEnding } from '../../../src/cli/transfer/transferErrors';
import { describeOneOfMany, reportedError } from '../../../src/client/answers/answers';
import { atCaller, throwWithoutKey } from '../../../src/client/atCaller';
import { ForbiddenKeyError, RequestError } from '../../../src/shared/requestErrors';
import { explainForbidden } from '../../../src/client/consumers/consumerErrors';
import { CONSUMERS_PREFIX } from '../../../src/shared/consumers/records';
import type { Settings } from '../../../src/client/consumers/settings';
import { HeldLock, type LockPut } from '../../../src/client/locks/HeldLock';
import { Moment } from '../../../src/client/locks/Moment';
import { finalError } from '../../../src/client/nodes/Deadline';
import { Endpoints } from '../../../src/client/nodes/Endpoints';
import * as pushErrors from '../../../src/mokka/pushes/pushErrors';
import { HTTP_DETAIL_LENGTH_MAX, problemOf } from '../../../src/http/answers/problemAnswer';

/** An error as the client has it, after a node has sent it. */
const received = (error: RequestError) =>
  reportedError(JSON.parse(JSON.stringify(problemOf(error))) as object, 'detail') as RequestError;

const DOUBT = { outcome: 'it may be there', advice: 'look' };

test.each([
  [pushErrors.neverSent(false), 'none'],
  [pushErrors.neverAnswered(), 'unknown'],
  [pushErrors.staleSince(), 'unknown'],
  [pushErrors.storeFull(false), 'none'],
  [new RequestError('STORE_FULL', 'a trim has no room for its other copies'), 'unknown'],
  [new RequestError('INTERNAL', 'a bug'), 'unknown'],
])('%s reaches the client with its message, and its JSON has the outcome %s', (error, outcome) => {
  expect([received(error).message, problemOf(error).outcome]).toEqual([error.message, outcome]);
});

test('the JSON of an error whose message is cut has no parts', () => {
  const error = new RequestError('BUSY', { cause: 'a'.repeat(HTTP_DETAIL_LENGTH_MAX), ...DOUBT });
  expect(problemOf(error)).not.toHaveProperty('parts');
});

test('the message of a node of 0.8.0 is kept whole, and set apart where another outcome follows', () => {
  const message = 'late; nothing was stored: try again';
  const error = reportedError({ code: 'NO_LEADER', message }, 'message') as RequestError;
  expect([error.message, describeOneOfMany(error), finalError(error, DOUBT).message]).toEqual([
    message,
    `one request failed (${message})`,
    `one request failed (${message}); it may be there: look`,
  ]);
  expect(describeOneOfMany(finalError(error, DOUBT))).toBe(describeOneOfMany(error));
});

describe('the refusal of one write', () => {
  const { conditionError, refusalError } = pushErrors;
  // The others take at most one parameter, which says whether another try may be stored.
  const simple = Object.values(pushErrors).filter((make) => make.length < 2 && make !== refusalError) as ((
    isInDoubt: boolean,
  ) => RequestError)[];
  const refusal = { refused: 'CONDITION_FAILED', lastLogNumber: 1 };
  const errors = [true, false].flatMap((isInDoubt) => [
    ...simple.map((make) => make(isInDoubt)),
    ...['ifLast', 'ifIndex'].flatMap(
      (kind) =>
        conditionError({ condition: { kind, logNumber: 2 } } as never, refusal as never, isInDoubt) ?? [],
    ),
  ]);
  const byMessage = new Map(
    [...errors, refusalError('STALE_NONCE')].map((error) => [error.message, received(error)]),
  );

  test.each([...byMessage])('claims no outcome in a message about many: %s', (_, error) => {
    for (const each of [error, finalError(error, undefined, 5), finalError(error, DOUBT, 5)])
      expect(describeOneOfMany(each)).not.toMatch(/stored|committed|nothing|\bmay\b|outcome/);
  });

  test('keeps its advice there only if a retry alone cannot help', () => {
    const described = [pushErrors.neverSent(false), pushErrors.storeFull(false)].map(
      (error) => withEnding(finalError(received(error), undefined, 5), '10 logs are stored').message,
    );
    expect(described).toEqual([
      'no leader could be reached in time (tried for 5 ms); 10 logs are stored',
      expect.stringMatching(/: make room, and try again; 10 logs are stored$/),
    ]);
  });

  test('loses its outcome and advice, if an earlier try may be stored', () => {
    expect(finalError(received(pushErrors.neverSent(false)), DOUBT)).toMatchObject({
      code: 'UNKNOWN_OUTCOME',
      message: 'no leader could be reached in time; it may be there: look',
    });
  });
});

test('an error keeps its parts beside its key, and has no further field', () => {
  const parts = { cause: 'late (key "other")', outcome: 'it is lost', advice: 'see: here' };
  const error = atCaller(new RequestError('BUSY', parts), undefined, 'a') as RequestError;
  expect(error.message).toBe('late (key "other"); it is lost: see: here (key "a")');
  expect([error.parts, Object.keys(error).sort()]).toEqual([{ ...parts, key: 'a' }, ['code', 'name']]);
  expect(() => throwWithoutKey(error)).toThrow(/see: here$/);
});

test('a LOCK_LOST reaches its caller as the same object', () => {
  const error = new RequestError('LOCK_LOST', 'lost');
  expect(atCaller(error, undefined, 'a')).toBe(error);
});

test.each(['NO_LEADER', 'BUSY', 'UNKNOWN_OUTCOME'])(
  'the prompt adds no outcome to %s, which a read such as get_log can get too',
  (code) => {
    expect(renderError({ code, message: 'late' }, { color: false, columns: 80 })).not.toMatch(/stored|again/);
  },
);

test('a node’s problem loses only its last full stop in a message about many', () => {
  const error = new RequestError('NO_LEADER', { cause: 'late', problem: 'It is alone. Start another.' });
  expect(describeOneOfMany(error)).toBe('late. It is alone. Start another');
});

test('an error that gains the advice to pass fetch claims no outcome in a message about many', () => {
  const endpoints = Object.assign(new Endpoints('http://a.test'), { mayNeedFetch: true });
  const error = endpoints.explain(finalError(new RequestError('NODE_UNREACHABLE', 'late'), DOUBT));
  expect(describeOneOfMany(error)).toMatch(/^late\. No endpoint/);
});

test('an UNKNOWN_OUTCOME keeps its own outcome and advice, if an earlier try may be stored', () => {
  const error = new RequestError('UNKNOWN_OUTCOME', {
    cause: 'old',
    outcome: 'it may be trimmed',
    advice: 'ask',
  });
  expect(finalError(error, DOUBT).message).toBe('old; it may be trimmed: ask');
});

test('a lost lock names the cause of its failed renewal, without that outcome and advice', () => {
  const lock = new HeldLock({ key: 'a', ttlMs: 1_000 } as LockPut, 1, '', new Moment(), () =>
    Promise.resolve(),
  );
  lock.failure = received(
    new RequestError('NO_LEADER', { cause: 'late', outcome: 'nothing was done', advice: 'try again' }),
  );
  lock.changed();
  expect(() => lock.signal.throwIfAborted()).toThrow(' (late): end its work');
});

test.each([
  ['a/events/', undefined, 'begin its name with'],
  ['b/', `${CONSUMERS_PREFIX}c#control`, 'begin its name with'],
  ['b/', undefined, 'give a keyPrefix'],
])(
  'a consumer of %j, whose token for "a/" is refused at the key %j, is told to %s',
  (keyPrefix, key, advice) => {
    const refusal = atCaller(new ForbiddenKeyError(['a/'], 'no'), undefined, key);
    expect(String(explainForbidden({ name: 'c', keyPrefix } as Settings, refusal))).toContain(advice);
  },
);
