import { connect, type LogClient } from '../../../src/client';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';

/** A client whose address leads to another cluster from some time on, as after a restore. */

let nodes: [ServedNode, ServedNode];
let log: LogClient;
beforeAll(async () => {
  nodes = await Promise.all([servedNode(), servedNode()]);
  for (const node of nodes) for (const value of ['1', '2', '3']) await node.log.kv().put('k', value);
});
afterAll(() => Promise.all(nodes.map((node) => node.stop())));
beforeEach(async () => {
  let [node] = nodes;
  const toNode: typeof fetch = (url, init) =>
    node.fetch((url as string).replace('http://log.test', ''), init);
  log = connect({ endpoints: 'http://log.test', fetch: toNode });
  await log.since();
  [, node] = nodes;
});
afterEach(() => log.close());

test.each<[string, () => Promise<unknown>]>([
  ['ifIndex', () => log.kv().put('k', 'old', { ifIndex: 3 })],
  ['ifLast', () => log.append('k', 'old', { ifLast: 3 })],
  ['ifKeyLast', () => log.append('k', 'old', { ifKeyLast: 3 })],
  ['get', () => log.get(2)],
  ['history', () => log.history('k', { before: 3 })],
  ['entries', () => log.entries({ from: 2 })],
  ['scan', () => log.scan({ to: 2 }).next()],
  ['follow', () => log.follow({ from: 2 }).next()],
  ['trim', () => log.trim(2)],
])('%s with an index of the first cluster fails, and changes nothing', async (_, call) => {
  await expect(call()).rejects.toMatchObject({ code: 'POSITION_FOREIGN' });
  expect(await nodes[1].log.info()).toMatchObject({ committedIndex: 3, floor: 0 });
});

test('calls without an index, or with the new identity, go on', async () => {
  const { next, identity } = await log.entries({ limit: 1 });
  expect(identity).toBe(await nodes[1].log.clusterIdentity());
  expect((await log.entries({ from: next, identity })).logs).toHaveLength(2);
  await log.kv().put('k', 'new', { ifIndex: 3, identity });
  await log.kv().put('new', '', { ifIndex: 0 });
  await log.transaction(async (tx) => tx.append('k', (await tx.kv().get('k'))?.value ?? ''));
  expect(await log.append('k', 'plain')).toMatchObject({ index: 7 });
});
