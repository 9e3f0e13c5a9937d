import type { ServerResponse } from 'node:http';
import type { EraseOptions } from '../../../src/client';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { refuse, respond, type FakeNode } from '../../support/fakes/FakeNode';

afterEach(stopFakes);

type Answer = (answer: ServerResponse) => void;

const IDENTITY = 'ab'.repeat(16);
const lastIndex: Answer = (answer) => answer.setHeader('mokka-since', `${IDENTITY}-20`).end('{"index":17}');
const inState =
  (state: string): Answer =>
  (answer) =>
    respond(answer, 200, { to: 17, notDone: [{ node: 2, state }] });
const nodeWith = (...tries: Answer[]): Promise<FakeNode> => fake(inOrder(lastIndex, ...tries));

test('erase sends the confirmed last index with each try, until no member is working', async () => {
  const node = await nodeWith(
    (answer) => answer.destroy(),
    inState('working'),
    (answer) => refuse(answer, 503, 'NO_LEADER'),
    inState('working'),
    inState('blocked'),
  );
  const erased = await clientOf([node]).erase({ keyPrefix: 'a/' });
  expect(erased).toEqual({ to: 17, notDone: [{ node: 2, state: 'blocked' }] });
  const each = {
    url: '/v1/erase',
    body: '{"keyPrefix":"a/","to":17}',
    headers: { 'mokka-if-identity': IDENTITY },
  };
  expect(node.requests).toMatchObject([{ url: '/v1/check' }, each, each, each, each, each]);
});

test('erase says that it is committed, if a later request is refused', async () => {
  const node = await nodeWith(inState('working'), (answer) => refuse(answer, 403, 'FORBIDDEN'));
  const { code, message } = await errorOf(clientOf([node]).erase({ key: 'a' }));
  expect(code).toBe('UNKNOWN_OUTCOME');
  expect(message).toContain('the erasure up to log 17 is committed');
});

test('erase fails with UNKNOWN_OUTCOME, if a node has ended its wait and the next try is refused', async () => {
  const cutOff: Answer = (answer) =>
    respond(answer.setHeader('mokka-keep-alive', '250'), 200, {
      type: '',
      status: 503,
      code: 'NO_LEADER',
      detail: '',
    });
  const node = await nodeWith(cutOff, (answer) => refuse(answer, 409, 'CHANGE_REFUSED'));
  expect(await errorOf(clientOf([node]).erase({ key: 'a' }))).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
});

test('erase at a node without the route advises the upgrade', async () => {
  const node = await nodeWith((answer) => refuse(answer, 404, 'BAD_COMMAND'));
  const { code, message } = await errorOf(clientOf([node]).erase({ key: 'a' }));
  expect(code).toBe('CHANGE_REFUSED');
  expect(message).toContain('nothing was erased: upgrade all nodes to release 0.9.0');
});

test('erase stops waiting for a working member when its client is closed', async () => {
  const node = await nodeWith((answer) => {
    void log.close();
    inState('working')(answer);
  });
  const log = clientOf([node]);
  expect((await errorOf(log.erase({ key: 'a' }))).message).toMatch(/^the client is closed; .* is committed/);
});

test.each([
  [undefined, 'erase needs either'],
  [{}, 'erase needs either'],
  [{ keyPrefix: '' }, 'erase needs either'],
  [{ key: 'a', keyPrefix: 'a' }, 'erase needs either'],
  [{ key: '' }, 'must not be empty'],
  [{ key: {} }, 'must be a string'],
  [{ keyPrefix: undefined }, 'keyPrefix of erase is undefined: give a text'],
  [{ prefix: 'a/' }, 'write keyPrefix'],
  ['a', 'erase takes an object'],
])('erase(%j) is refused before it sends anything', async (options, text) => {
  const node = await nodeWith();
  const { code, message } = await errorOf(clientOf([node]).erase(options as EraseOptions));
  expect([code, node.requests]).toEqual(['BAD_ARGUMENT', []]);
  expect(message).toContain(text);
});
