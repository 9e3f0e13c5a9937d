/** A deadline that meets a try in flight gives another error. With these fake timers, a try takes no time. */
import { connect, type LogClient } from '../../../src/client';
import { CALM_INFO } from '../../support/fakes/calmInfo';
import { errorOf } from '../../support/fakes/clientFixture';

const DEADLINE_MS = 3000;

beforeEach(() => {
  jest.useFakeTimers();
  jest.spyOn(Math, 'random').mockReturnValue(0.9);
});

afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

type Try = () => Promise<Response>;

const refusedWith = (code: string) => () =>
  Promise.resolve(Response.json({ code, detail: 'not now' }, { status: 503 }));

const failedWith = (code: string) => () =>
  Promise.reject(new TypeError('fetch failed', { cause: Object.assign(new Error(code), { code }) }));

/** The error of a call whose first try ends in one way, and all later tries in another. */
async function errorAfter(call: (log: LogClient) => Promise<unknown>, first: Try, later = first) {
  const nextTry = jest.fn(later).mockImplementationOnce(first);
  const log = connect({
    endpoints: ['http://a.test', 'http://b.test'],
    deadline: DEADLINE_MS,
    fetch: (_, request) =>
      request?.method === 'POST' && !request.body
        ? Promise.resolve(new Response('', { headers: { 'mokka-since': 'mark-1' } }))
        : nextTry(),
  });
  const [error] = await Promise.all([errorOf(call(log)), jest.advanceTimersByTimeAsync(2 * DEADLINE_MS)]);
  expect(error.message).toContain(`tried for ${DEADLINE_MS} ms`);
  expect(nextTry.mock.calls.length).toBeGreaterThan(2);
  return error;
}

describe.each<[string, (log: LogClient) => Promise<unknown>, string]>([
  ['an append', (log) => log.append('key', 'value'), 'an earlier try may have been stored'],
  ['a trim', (log) => log.trim(17), 'an earlier try may have trimmed the log'],
])('%s at its deadline', (_, call, doubt) => {
  test.each([
    ['NO_LEADER', 'each node refused it', refusedWith('BUSY'), refusedWith('NO_LEADER')],
    ['NODE_UNREACHABLE', 'no node runs', failedWith('ECONNREFUSED'), failedWith('ECONNREFUSED')],
    [
      'NODE_UNREACHABLE',
      'it was refused, and then not sent',
      refusedWith('BUSY'),
      failedWith('ECONNREFUSED'),
    ],
    ['BUSY', 'it was not sent, and then refused', failedWith('ECONNREFUSED'), refusedWith('BUSY')],
  ])('fails with the last error, %s, if %s', async (code, _when, first, later) => {
    expect((await errorAfter(call, first, later)).code).toBe(code);
  });

  test('fails with UNKNOWN_OUTCOME after a lost try', async () => {
    const { code, message } = await errorAfter(call, failedWith('ECONNRESET'), refusedWith('NO_LEADER'));
    expect([code, message]).toEqual(['UNKNOWN_OUTCOME', expect.stringContaining(doubt)]);
  });
});

test('clusterIdentity fails with NO_LEADER if no node knows its cluster until the deadline', async () => {
  const joining = () => Promise.resolve(Response.json({ ...CALM_INFO, identity: null }));
  expect((await errorAfter((log) => log.clusterIdentity(), joining)).code).toBe('NO_LEADER');
});
