import { stoppedConsumer } from '../../../support/consumers/stoppedConsumer';
import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';

/** The routes under `/v1/consumers`, with wrong requests. */

/** The fields that each change needs beside the name. */
const CHANGES = {
  retry: {},
  skip: { all: 'dead' },
  reset: { from: 'end' },
  pause: {},
  resume: {},
  remove: {},
};

let node: ServedNode;
let lastIndex: number;
beforeAll(async () => {
  node = await servedNode({ reader: { scopes: ['read'] }, writer: { scopes: ['append'] } });
  await node.log.appendMany(stoppedConsumer('c', 1));
  lastIndex = (await node.log.info()).index;
});
afterEach(async () => expect((await node.log.info()).index).toBe(lastIndex));
afterAll(() => node.stop());

/** Returns the status and the message. */
async function post(action: string, body: unknown, token?: string): Promise<string> {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const answer = await node.fetch(`/v1/consumers/${action}`, { method: 'POST', body: text }, token);
  return `${answer.status} ${((await answer.json()) as { detail?: string }).detail ?? ''}`;
}

describe.each(Object.entries(CHANGES))('%s', (action, fields) => {
  test('refuses a body that is no object, has no valid name, or has an unknown field', async () => {
    const wrong = [{}, { name: '' }, { name: 'c#' }, { name: 1 }, { name: 'c', force: true }];
    for (const body of ['', '{', 'null', '[]', ...wrong.map((each) => ({ ...fields, ...each }))])
      expect([body, await post(action, body)]).toEqual([body, expect.stringMatching(/^400 /)]);
  });

  test.each([
    ['reader', 'append'],
    ['writer', 'read'],
  ])('refuses the token of a %s, which lacks the scope %s', async (token, scope) => {
    expect(await post(action, { name: 'c', ...fields }, token)).toMatch(
      `403 the token lacks the scope ${scope}`,
    );
  });

  test(`answers an unknown name with ${action === 'remove' ? 200 : 404}`, async () => {
    expect(await post(action, { name: 'other', ...fields })).toMatch(
      action === 'remove' ? /^200/ : /^404 .*"other"/,
    );
  });
});

test.each([
  ['retry', { index: 0 }, 'must be an index'],
  ['retry', { dead: 'yes' }, 'true or false'],
  ['retry', { index: 1, dead: true }, 'only one of index and dead'],
  ['skip', {}, 'either index or all'],
  ['skip', { index: 1, all: 'dead' }, 'either index or all'],
  ['skip', { all: true }, '"failing", "dead" or "trimmed"'],
  ['skip', { all: 'trimmed', only: [1] }, 'only with all'],
  ['skip', { all: 'dead', only: 1 }, 'a list of indexes'],
  ['reset', {}, 'from'],
  ['reset', { from: 'first' }, 'an index, or "end"'],
  ['reset', { from: 1000 }, 'give an index from 1 to'],
  ['reset', { from: 1, id: 'x' }, 'hex digits'],
])('%s with %j is refused, and says "%s"', async (action, fields, advice) => {
  expect(await post(action, { name: 'c', ...fields })).toMatch(new RegExp(`^400 .*${advice}`));
});

test('a skip with very many indexes is refused, and asks for fewer', async () => {
  const only = Array.from({ length: 40_000 }, () => 1);
  expect(await post('skip', { name: 'c', all: 'dead', only })).toMatch(/^400 .*fewer indexes/);
});

test.each(['after=1', 'name=c&after=-1', 'name=c&after=x'])('a list with %s is refused', async (query) => {
  expect((await node.fetch(`/v1/consumers?${query}`)).status).toBe(400);
});
