import type { ServerResponse } from 'node:http';
import { TrimmedError, type LogClient } from '../../../src/client';
import { CLIENT_START_TRIES_MAX } from '../../../src/client/calls/TrimmedReads';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { entry, refuse, respond, type FakeNode } from '../../support/fakes/FakeNode';

/** A read without `from`, with `trimmedAsMissing`, while trims go on. */

afterEach(stopFakes);

type Answer = (answer: ServerResponse) => void;

const OPTION = { trimmedAsMissing: true };

function trimmed(floor: number): Answer {
  return (answer) => refuse(answer, 410, 'TRIMMED', { floor });
}

function page(logs: object[], next: number, upToDate = true): Answer {
  return (answer) => respond(answer, 200, { logs, next, upToDate });
}

function stream(...lines: object[]): Answer {
  const text = lines.map((line) => `${JSON.stringify(line)}\n`).join('');
  return (answer) => answer.writeHead(200).end(`\n${text}`);
}

function errorLine(floor: number): object {
  return { error: { code: 'TRIMMED', message: 'trimmed', floor } };
}

function startsAt({ requests }: FakeNode): number[] {
  return requests.map(({ url }) => Number(/from=(\d+)/.exec(url)?.[1]));
}

describe.each([
  ['entries', async (log: LogClient) => (await log.entries()).logs[0], page([entry(10)], 11)],
  ['scan', async (log: LogClient) => (await log.scan().next()).value, page([entry(10)], 11)],
  ['follow', async (log: LogClient) => (await log.follow().next()).value, stream(entry(10))],
])('%s', (_, firstLog, found) => {
  test('begins again if a second trim comes before its first log', async () => {
    const node = await fake(inOrder(trimmed(5), trimmed(9), found));
    expect(await firstLog(clientOf([node], OPTION))).toEqual(entry(10));
    expect(startsAt(node)).toEqual([1, 6, 10]);
  });

  test('fails with TRIMMED after a limited number of tries, if each start is trimmed', async () => {
    let floor = 0;
    const node = await fake((_request, answer) => trimmed(++floor)(answer));
    const error = await errorOf(firstLog(clientOf([node], OPTION)));
    expect(error).toMatchObject({ code: 'TRIMMED', floor: CLIENT_START_TRIES_MAX });
    expect(error.message).not.toContain('trimmedAsMissing');
  });

  test('begins at log 1 again after an earlier read found a floor, since a restore can lower it', async () => {
    const node = await fake(inOrder(trimmed(9), found, trimmed(9), found));
    const log = clientOf([node], OPTION);
    await firstLog(log);
    await firstLog(log);
    expect(startsAt(node)).toEqual([1, 10, 1, 10]);
  });
});

test('follow begins again if TRIMMED is the first line of its stream', async () => {
  const node = await fake(inOrder(stream(errorLine(9)), stream(entry(10))));
  expect((await clientOf([node], OPTION).follow().next()).value).toEqual(entry(10));
});

test.each([
  ['has skipped logs of other keys', [stream({ next: 4 }, errorLine(9))]],
  ['has waited on an earlier connection', [stream(), trimmed(9)]],
])('follow fails with TRIMMED if it %s', async (_, answers) => {
  const node = await fake(inOrder(...answers, stream(entry(10))));
  const error = await errorOf(clientOf([node], OPTION).follow({ key: 'key' }).next());
  expect(error).toMatchObject({ code: 'TRIMMED', floor: 9 });
});

test('entries with wait fails with TRIMMED if it has got an empty page before', async () => {
  const node = await fake(inOrder(page([], 4), trimmed(9), page([entry(10)], 11)));
  const error = await errorOf(clientOf([node], OPTION).entries({ key: 'key', wait: 60_000 }));
  expect(error).toMatchObject({ code: 'TRIMMED', floor: 9 });
});

test('entries with wait finds its start without waiting, so that it notices a trim during the wait', async () => {
  const node = await fake(inOrder(trimmed(3), page([], 4), trimmed(9)));
  const error = await errorOf(clientOf([node], OPTION).entries({ wait: 60_000 }));
  expect(error).toMatchObject({ code: 'TRIMMED', floor: 9 });
  expect(node.requests.map(({ url }) => url.includes('wait='))).toEqual([false, false, true]);
});

test('a call whose signal is aborted with a TrimmedError rejects with that very error', async () => {
  const reason = new TrimmedError(9, 'of another reader');
  const stop = new AbortController();
  const { signal } = stop;
  const node = await fake(() => stop.abort(reason));
  for (const log of [clientOf([node], OPTION), clientOf([node])]) {
    const calls = [
      log.append('key', '', { ifKeyLast: 0, signal }),
      log.latest('key', { signal }),
      log.history('key', { signal }),
      log.entries({ signal }),
      log.scan({ signal }).next(),
    ];
    await Promise.all(calls.map((call) => expect(call).rejects.toBe(reason)));
  }
});

test.each(['true', 1])('connect refuses trimmedAsMissing: %j with BAD_ARGUMENT', (value) => {
  expect(() => clientOf([], { trimmedAsMissing: value as never })).toThrow(
    'trimmedAsMissing must be true or false, not ',
  );
});

test('connect refuses a misspelt trimmedAsMissing, and names the option', () => {
  expect(() => clientOf([], { trimedAsMissing: true } as never)).toThrow('write trimmedAsMissing');
});
