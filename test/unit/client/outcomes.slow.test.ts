import type { ServerResponse } from 'node:http';
import { connect, type AppendOptions } from '../../../src/client';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { entry, refuse } from '../../support/fakes/FakeNode';

/** The outcomes of an append: a success, "nothing was stored", or UNKNOWN_OUTCOME. */

afterEach(stopFakes);

const IDENTITY = 'ab'.repeat(16);
const sinceOf = (index: number): string => `${IDENTITY}-${index}`;

const cut = (answer: ServerResponse): void => void answer.destroy();

describe('after a try whose outcome is not known', () => {
  test.each([
    [400, 'BAD_ARGUMENT'],
    [401, 'UNAUTHENTICATED'],
    [403, 'FORBIDDEN'],
    [404, 'NOT_FOUND'],
    [404, 'BAD_COMMAND'],
    [409, 'STALE_NONCE'],
    [410, 'TRIMMED'],
    [412, 'CONDITION_FAILED'],
    [413, 'TOO_LARGE'],
    [422, 'NONCE_REUSED'],
    [500, 'INTERNAL'],
    [507, 'STORE_FULL'],
  ])('an append that is refused with %i %s fails with UNKNOWN_OUTCOME', async (status, code) => {
    const numbers = { lastIndex: 7, floor: 7 };
    for (const lost of [cut, (answer: ServerResponse) => refuse(answer, 504, 'UNKNOWN_OUTCOME')]) {
      const node = await fake(inOrder(lost, (answer) => refuse(answer, status, code, numbers)));
      const error = await errorOf(clientOf([node]).append('key', 'value'));
      expect(error).toMatchObject({ code: 'UNKNOWN_OUTCOME', cause: { code } });
      expect(error.message).toContain('look for it in the log');
      expect(node.requests).toHaveLength(2);
    }
  });

  test('an append that gets a proxy’s 404 page fails with UNKNOWN_OUTCOME', async () => {
    const node = await fake(inOrder(cut, (answer) => void answer.writeHead(404).end('<h1>Not here</h1>')));
    expect(await errorOf(clientOf([node]).append('key', 'value'))).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  });

  test.each<[string, AppendOptions, number, string, object, string]>([
    ['is longer', { ifLast: 41 }, 412, 'CONDITION_FAILED', { lastIndex: 45 }, 'CONDITION_FAILED'],
    ['is shorter', { ifLast: 41 }, 412, 'CONDITION_FAILED', { lastIndex: 40 }, 'UNKNOWN_OUTCOME'],
    ['has a later one', { ifKeyLast: 41 }, 412, 'CONDITION_FAILED', { lastIndex: 45 }, 'CONDITION_FAILED'],
    ['has an earlier one', { ifKeyLast: 41 }, 412, 'CONDITION_FAILED', { lastIndex: 0 }, 'UNKNOWN_OUTCOME'],
    ['begins later', { ifKeyLast: 41 }, 410, 'TRIMMED', { floor: 45 }, 'TRIMMED'],
    ['ends there', { ifLast: 41 }, 412, 'CONDITION_FAILED', { lastIndex: 41 }, 'UNKNOWN_OUTCOME'],
    ['begins there', { ifKeyLast: 41 }, 410, 'TRIMMED', { floor: 41 }, 'UNKNOWN_OUTCOME'],
    ['may yet begin there', { ifKeyLast: 41 }, 410, 'TRIMMED', { floor: 40 }, 'UNKNOWN_OUTCOME'],
  ])(
    'a failed condition is final only if the log has passed its index: the log %s',
    async (_, options, status, code, numbers, expected) => {
      const node = await fake(inOrder(cut, (answer) => refuse(answer, status, code, numbers)));
      expect(await errorOf(clientOf([node]).append('key', 'value', options))).toMatchObject({
        code: expected,
      });
    },
  );

  test('a refused trim fails with UNKNOWN_OUTCOME', async () => {
    for (const [status, code] of [
      [401, 'UNAUTHENTICATED'],
      [403, 'FORBIDDEN'],
      [404, 'NOT_FOUND'],
    ] as const) {
      const node = await fake(inOrder(cut, (answer) => refuse(answer, status, code)));
      expect(await errorOf(clientOf([node]).trim(7))).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
    }
  });
});

test.each([500, 502, 503, 504, 520])(
  'after a %i from a proxy, a refused append fails with UNKNOWN_OUTCOME',
  async (status) => {
    const node = await fake(
      inOrder(
        (answer) => void answer.writeHead(status).end('<h1>Sorry</h1>'),
        (answer) => refuse(answer, 507, 'STORE_FULL'),
      ),
    );
    expect(await errorOf(clientOf([node]).append('key', 'value'))).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  },
);

describe('a since that is too old', () => {
  /** A cluster whose end moves on by as much as is remembered with each request; node 0 is cut off at its beginning. */
  function clusterWith(stale: (tries: number) => boolean): {
    readonly fetch: typeof fetch;
    readonly sinces: (string | null)[];
  } {
    const sinces: (string | null)[] = [];
    const answer = (status: number, content: object, since: string): Promise<Response> =>
      Promise.resolve(new Response(JSON.stringify(content), { status, headers: { 'mokka-since': since } }));
    return {
      sinces,
      fetch: (url, init) => {
        const headers = new Headers(init?.headers);
        const isCutOff = (url as string).includes('//cut.off');
        const now = isCutOff ? sinceOf(100) : sinceOf(200_000 + sinces.length);
        if (headers.get('content-type') === 'application/x-ndjson') return answer(200, {}, now);
        if (isCutOff) return answer(503, { code: 'NO_LEADER', detail: 'nothing was committed' }, now);
        const since = headers.get('mokka-since');
        sinces.push(since);
        return since === sinceOf(100) || stale(sinces.length)
          ? answer(
              409,
              { code: 'STALE_NONCE', detail: 'more was appended' },
              sinceOf(200_000 + sinces.length),
            )
          : answer(201, entry(7), now);
      },
    };
  }

  test('is not carried over from a cut-off node to the next one', async () => {
    const { fetch, sinces } = clusterWith(() => false);
    const log = connect({ endpoints: ['http://cut.off', 'http://well'], fetch });
    // It begins with the first.
    const random = jest.spyOn(Math, 'random').mockReturnValue(0);
    const first = connect({ endpoints: ['http://cut.off', 'http://well'], fetch });
    random.mockRestore();
    for (const each of [log, first]) expect((await each.append('key', 'value')).index).toBe(7);
    expect(sinces).not.toContain(sinceOf(100));
  });

  test('is renewed as long as no try can have been stored', async () => {
    const { fetch, sinces } = clusterWith((tries) => tries < 3);
    expect((await connect({ endpoints: ['http://well'], fetch }).append('key', 'value')).index).toBe(7);
    expect(sinces).toEqual([200_000, 200_001, 200_002].map(sinceOf));
  });

  test('fails the append with STALE_NONCE if the caller gave it', async () => {
    const { fetch, sinces } = clusterWith(() => true);
    const log = connect({ endpoints: ['http://well'], fetch, session: 'billing' });
    const request = log.append('key', 'value', { nonce: 1, since: sinceOf(5) });
    expect(await errorOf(request)).toMatchObject({ code: 'STALE_NONCE' });
    expect(sinces).toEqual([sinceOf(5)]);
  });
});

test('an append that no node accepted does not fail with UNKNOWN_OUTCOME', async () => {
  const random = jest.spyOn(Math, 'random').mockReturnValue(0);
  const busy = await fake(
    inOrder(
      (answer) => refuse(answer, 503, 'BUSY'),
      (answer) => refuse(answer, 507, 'STORE_FULL'),
    ),
  );
  const gone = await fake(() => undefined);
  gone.stop();
  const log = clientOf([busy, gone], { session: 'billing' });
  random.mockRestore();
  // With a given since, the append itself is tried at the stopped node.
  const error = await errorOf(log.append('key', 'value', { nonce: 1, since: sinceOf(5) }));
  expect(error.code).toBe('STORE_FULL');
});
