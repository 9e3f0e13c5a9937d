import { z } from 'zod';
import { RequestError } from '../../../../src/shared/requestErrors';
import { membersSchema } from '../../../../src/http/contract/schemas';
import { FakeMemberApi, NEW_KEY } from '../../members/FakeMemberApi';
import { TestServer } from '../../../support/fakes/FakeHttpNode';

/** The routes for the members of the cluster. */

const ADDRESS = `tcp://10.0.0.4:2000/${NEW_KEY}`;

let opened: TestServer;
let api: FakeMemberApi;
beforeAll(async () => (opened = await TestServer.open()));
afterAll(() => opened.close());
beforeEach(() => (opened.node.memberApi = api = new FakeMemberApi()));

function send(
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<Response> {
  return opened.fetch(path, {
    method,
    headers: { ...(body === undefined ? {} : { 'content-type': 'application/json' }), ...headers },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
}

test.each([
  ['GET', '/v1/members', undefined, []],
  ['POST', '/v1/members', { address: ADDRESS }, [{ type: 'add', address: ADDRESS }]],
  ['PUT', '/v1/members/0', { address: ADDRESS }, [{ type: 'replace', node: 0, address: ADDRESS }]],
  ['DELETE', '/v1/members/2', undefined, [{ type: 'remove', node: 2 }]],
])('%s %s answers with the members, as the document says', async (method, path, body, changes) => {
  const answer = await send(method, path, body);
  expect([answer.status, api.changes]).toEqual([200, changes]);
  const members: unknown = await answer.json();
  expect(members).toEqual(await api.getMembers());
  expect(z.strictObject(membersSchema.shape).parse(members)).toEqual(members);
});

test.each([
  ['POST', '/v1/members', { address: 'tcp://10.0.0.4:2000' }, 400, /^address has no key: /],
  ['POST', '/v1/members', { address: ADDRESS, vote: false }, 400, /vote/],
  ['POST', '/v1/members', {}, 400, /^address must be tcp:/],
  ['POST', '/v1/members?now=1', { address: ADDRESS }, 400, /now/],
  ['PUT', '/v1/members/one', { address: ADDRESS }, 400, /^node must be a whole number/],
  ['DELETE', '/v1/members/-1', undefined, 400, /^node must be a whole number/],
  ['DELETE', '/v1/members/100000', undefined, 400, /^node must be a whole number/],
  ['DELETE', '/v1/members', undefined, 405, /GET, HEAD, POST/],
])('%s %s %j is refused, and changes nothing', async (method, path, body, status, detail) => {
  const answer = await send(method, path, body);
  expect([answer.status, ((await answer.json()) as { detail: string }).detail]).toEqual([
    status,
    expect.stringMatching(detail),
  ]);
  expect(api.changes).toEqual([]);
});

test('a change with If-Match is 412, and one with a body that is not JSON 415', async () => {
  const conditional = await send('DELETE', '/v1/members/2', undefined, { 'if-match': '"3"' });
  const typed = await send('PUT', '/v1/members/2', { address: ADDRESS }, { 'content-type': 'text/plain' });
  expect([conditional.status, typed.status, api.changes]).toEqual([412, 415, []]);
});

test.each(['read', 'append'])('a token with the scope %s alone is refused', async (scope) => {
  for (const [method, path] of [
    ['GET', '/v1/members'],
    ['DELETE', '/v1/members/2'],
  ] as const)
    expect((await send(method, path, undefined, { authorization: `Bearer token-of-${scope}` })).status).toBe(
      403,
    );
  expect(api.changes).toEqual([]);
});

test('a change that the cluster refuses is 409', async () => {
  api.failure = new RequestError('CHANGE_REFUSED', 'another change is under way');
  const answer = await send('DELETE', '/v1/members/2');
  expect([answer.status, await answer.json()]).toEqual([
    409,
    expect.objectContaining({ code: 'CHANGE_REFUSED', detail: 'another change is under way' }),
  ]);
});

test('the texts of errors fit members too, not only logs', async () => {
  api.failure = new RequestError('NOT_FOUND', 'there is no node 7');
  const missing = await send('DELETE', '/v1/members/7');
  expect([missing.status, await missing.json()]).toEqual([
    404,
    expect.objectContaining({ title: 'There is no such log, pair or member' }),
  ]);
  const large = await send('POST', '/v1/members', { address: 'a'.repeat(2 ** 22) });
  expect([large.status, await large.json()]).toEqual([
    413,
    expect.objectContaining({ advice: expect.stringMatching(/^send less;/) as string }),
  ]);
});
