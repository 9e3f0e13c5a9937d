import { connect, type NewLog } from '../../../src/client';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { refuse, respond } from '../../support/fakes/FakeNode';

const OTHER = 'ab'.repeat(16);
const FOREIGN = { code: 'POSITION_FOREIGN' };

let node: ServedNode;
let identity: string;
beforeAll(async () => {
  node = await servedNode();
  identity = await node.log.clusterIdentity();
});
afterAll(() => node.stop());
afterEach(stopFakes);
afterEach(() => jest.restoreAllMocks());

test('a put and a delete are stored with the identity of their cluster, and refused with another', async () => {
  const pairs = node.connect().kv('one/');
  const { index: ifIndex } = await pairs.put('a', 'first', { ifIndex: 0, identity });
  expect(await errorOf(pairs.put('a', 'lost', { ifIndex, identity: OTHER }))).toMatchObject(FOREIGN);
  expect(await errorOf(pairs.delete('a', { ifIndex, identity: OTHER }))).toMatchObject(FOREIGN);
  expect(await errorOf(pairs.delete('a', { identity: OTHER }))).toMatchObject(FOREIGN);
  expect(await pairs.delete('a', { ifIndex, identity })).toMatchObject({ index: ifIndex + 1 });
});

test('among concurrent puts, only the one with another identity fails, and the others keep their order', async () => {
  const pairs = node.connect().kv('batch/');
  const { index } = await pairs.put('a', '');
  const results = await Promise.all([
    pairs.put('b', '', { identity }),
    errorOf(pairs.put('a', '', { ifIndex: 1, identity })),
    errorOf(pairs.put('a', '', { ifIndex: index, identity: OTHER })),
    pairs.put('a', '', { ifIndex: index, identity }),
    pairs.put('c', ''),
  ]);
  expect(results).toMatchObject([
    { index: index + 1 },
    { code: 'CONDITION_FAILED' },
    FOREIGN,
    { index: index + 2 },
    { index: index + 3 },
  ]);
});

test('appendMany stops at a log with another identity', async () => {
  const logs = [identity, OTHER, identity].map((of, at): NewLog => ({
    key: `many/${at}`,
    value: '',
    kv: 'put',
    ifIndex: 0,
    identity: of,
  }));
  expect(await errorOf(node.connect().appendMany(logs))).toMatchObject({
    ...FOREIGN,
    stored: 1,
    uncertain: 0,
  });
  expect(await node.log.kv().get('many/2')).toBeNull();
});

test.each(['', 'alice', OTHER.toUpperCase()])('a put refuses the identity %j', async (given) => {
  expect((await errorOf(node.log.kv().put('a', '', { identity: given }))).code).toBe('BAD_ARGUMENT');
});

test('a put whose first answer is lost, and whose retry meets another cluster, ends with UNKNOWN_OUTCOME', async () => {
  const restored = await fake(
    inOrder(
      (answer) => answer.destroy(),
      (answer) => refuse(answer, 409, 'POSITION_FOREIGN'),
    ),
  );
  const error = await errorOf(clientOf([restored]).kv().put('a', '', { ifIndex: 1, identity }));
  expect(error).toMatchObject({ code: 'UNKNOWN_OUTCOME', cause: FOREIGN });
});

test('clusterIdentity goes on to another node if the first does not know its cluster', async () => {
  const info = { ...(await node.log.info()), identity: null };
  const joining = await fake((_, answer) => respond(answer, 200, info));
  const log = connect({ endpoints: [joining.url, node.url], token: node.token });
  expect(await log.clusterIdentity()).toBe(identity);
});

test('a malformed identity is not sent, since it could add fields to its line', async () => {
  const served = await fake((_, answer) => refuse(answer, 400, 'BAD_ARGUMENT'));
  await errorOf(
    clientOf([served])
      .kv()
      .put('a', '', { identity: `${OTHER}","kv":"delete` }),
  );
  expect(served.requests).toEqual([]);
});
