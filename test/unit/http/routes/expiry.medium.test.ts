import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';
import { TestServer } from '../../../support/fakes/FakeHttpNode';

const NDJSON = { 'content-type': 'application/x-ndjson' };
const PUT = { key: 'k', value: 'v', kv: 'put', ttlMs: 60_000 };

describe('ttlMs', () => {
  let node: ServedNode;
  beforeAll(async () => (node = await servedNode()));
  afterAll(() => node.stop());

  async function send(request: string, content?: object, headers = {}): Promise<string> {
    const [method = '', path = ''] = request.split(' ');
    const body = content === undefined ? null : JSON.stringify(content);
    return (await node.fetch(path, { method, body, headers })).text();
  }

  /** A log alone and in a transaction, each as a body and as a line. */
  function waysOf(log: object): [string, object, object][] {
    return [log, { logs: [log] }].flatMap((content): [string, object, object][] => [
      ['POST /v1/log', content, {}],
      ['POST /v1/log', content, NDJSON],
    ]);
  }

  test.each<[string, object, object]>([
    ['PUT /v1/kv/k', { value: 'v', ttlMs: 60_000 }, {}],
    ['PUT /v1/kv/k', { value: 'v', ttlMs: 60_000 }, { 'if-match': '*' }],
    ...waysOf(PUT),
  ])('%s with %j and %j gives the pair a time, which a plain put removes', async (...request) => {
    expect(await send(...request)).toContain('"kv":"put","ttlMs":60000');
    expect(await send('GET /v1/keys/k')).toContain('"kv":"put","ttlMs":60000');
    expect(await send('GET /v1/kv/k')).toContain('"ttlMs":60000');
    expect(await send('GET /v1/kv')).toContain('"ttlMs":60000');
    expect(await send('POST /v1/read', { keys: ['k'] })).toContain('"ttlMs":60000');
    await send('PUT /v1/kv/k', { value: 'v' });
    expect(await send('GET /v1/kv/k')).not.toContain('ttlMs');
  });

  test.each([...waysOf({ ...PUT, kv: undefined }), ...waysOf({ ...PUT, kv: 'delete', value: '' })])(
    '%s with %j and %j is refused, since it is no put',
    async (...request) => expect(await send(...request)).toMatch(/ttlMs is only for a put/),
  );

  test.each([999, 0, 1000.5, '30s', null, 1_800_000_000_000])('the time %j is refused', async (ttlMs) => {
    expect(await send('PUT /v1/kv/k', { value: 'v', ttlMs })).toContain('ttlMs must be a whole number of ms');
  });

  test.each<[string, object]>([
    ['PUT /v1/kv/k?ttlMs=1000', { value: 'v' }],
    ['PUT /v1/kv/k', { value: 'v', ttl: 1000 }],
    ['DELETE /v1/kv/k', { ttlMs: 1000 }],
    ['POST /v1/log', { logs: [PUT], ttlMs: 1000 }],
  ])('%s with %j is refused, since the time would be lost', async (...request) => {
    expect(await send(...request)).toContain('BAD_ARGUMENT');
  });
});

describe('POST /v1/renew', () => {
  const PAIRS = [{ key: 'a', index: 17 }];
  const renew = jest.fn(() => Promise.resolve(['renewed']));
  let opened: TestServer;
  beforeAll(async () => (opened = await TestServer.open()));
  beforeEach(() => Object.assign(opened.node, { renewals: { renew: renew.mockClear() } }));
  afterAll(() => opened.close());

  async function post(content: unknown, scope = 'append', query = ''): Promise<[number, unknown]> {
    const headers = { 'content-type': 'application/json', authorization: `Bearer token-of-${scope}` };
    const body = JSON.stringify(content);
    const answer = await opened.fetch(`/v1/renew${query}`, { method: 'POST', body, headers });
    return [answer.status, await answer.json()];
  }

  test('1,000 of the longest keys reach the node with the identity, and its results are the answer', async () => {
    const renewal = {
      pairs: Array(1000).fill({ key: 'k'.repeat(1024), index: 17 }),
      identity: 'a'.repeat(32),
    };
    expect(await post(renewal)).toEqual([200, { results: ['renewed'] }]);
    expect(renew).toHaveBeenCalledWith(renewal);
  });

  test.each([
    [{}, 'pairs must be a list'],
    [{ pairs: [{ key: 'a' }] }, 'pairs.0.index must be the index of the pair'],
    [{ pairs: [{ key: 'a', index: 0 }] }, 'above 0'],
    [{ pairs: [{ key: 'a', index: 1, ttlMs: 5000 }] }, 'cannot have the field ttlMs'],
    [{ pairs: PAIRS, identity: 'x' }, 'identity must be 32 hex digits'],
  ])('%j is refused with "%s"', async (content, detail) => {
    expect(await post(content)).toMatchObject([400, { detail: expect.stringContaining(detail) as string }]);
  });

  test('a body that is not sent as JSON renews nothing', async () => {
    const headers = { 'content-type': 'text/plain' };
    const answer = await opened.fetch('/v1/renew', {
      method: 'POST',
      body: JSON.stringify({ pairs: PAIRS }),
      headers,
    });
    expect([answer.status, renew.mock.calls]).toEqual([415, []]);
  });

  test('a query and a token that only reads renew nothing', async () => {
    expect(await post({ pairs: PAIRS }, 'append', '?ttlMs=5000')).toMatchObject([400, {}]);
    expect(await post({ pairs: PAIRS }, 'read')).toMatchObject([403, {}]);
    expect(renew).not.toHaveBeenCalled();
  });
});
