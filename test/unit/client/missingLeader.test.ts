import { connect } from '../../../src/client';
import { CLIENT_NO_LEADER_MS } from '../../../src/client/nodes/Endpoints';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

type Log = ReturnType<typeof connect>;

/** The message of a call whose first try gets this code. No later try reaches a node. */
async function messageAfter(code: string, deadline: number, call: (log: Log) => Promise<unknown>) {
  const fetch = jest
    .fn()
    .mockResolvedValueOnce(Response.json({ code, detail: 'not now' }, { status: 503 }))
    .mockRejectedValue(new TypeError('fetch failed'));
  const log = connect({ endpoints: 'http://127.0.0.1:2100', deadline, fetch });
  const ended = call(log).catch((error: unknown) => (error as Error).message);
  await jest.advanceTimersByTimeAsync(2 * deadline);
  return ended;
}

describe.each<[string, (log: Log) => Promise<unknown>]>([
  ['get', (log) => log.get(1)],
  ['a get of a pair', (log) => log.kv().get('a')],
  ['append', (log) => log.append('a', 'b')],
])('%s whose last try reaches no node', (_, call) => {
  test('names a recent NO_LEADER', async () => {
    expect(await messageAfter('NO_LEADER', 4500, call)).toContain('A node reached no leader 5 s ago');
  });

  test.each([
    ['BUSY', 4500],
    ['NO_LEADER', CLIENT_NO_LEADER_MS + 1000],
  ])('names no leader if %s came %d ms ago', async (code, deadline) => {
    expect(await messageAfter(code, deadline, call)).not.toContain('leader');
  });
});
