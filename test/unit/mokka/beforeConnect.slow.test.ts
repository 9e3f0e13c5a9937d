import { LoneNode } from './LoneNode';
import { MemoryLogStore } from '../../../src/storage/MemoryLogStore';

/** A program may ask its node before it connects it. */

let node: LoneNode;
beforeEach(() => (node = new LoneNode()));
afterEach(() => node.disconnect());

const rejection = (asked: Promise<unknown>): Promise<unknown> =>
  asked.then(
    () => 'none',
    (thrown: unknown) => thrown,
  );

const push = (value: string, options: object = {}): Promise<{ index: number }> =>
  node.logApi.push('key', { value }, options);

test('pushes before connect wait, and are stored in their order', async () => {
  const pushes = ['one', 'two', 'three'].map((value) => push(value));
  await new Promise(setImmediate);
  node.connect();
  expect((await Promise.all(pushes)).map(({ index }) => index)).toEqual([1, 2, 3]);
});

test('a push whose deadline passes before connect is rejected as not stored', async () => {
  const late = await Promise.all([100, 0].map((deadline) => rejection(push('late', { deadline }))));
  for (const error of late)
    expect(error).toMatchObject({
      code: 'NODE_UNREACHABLE',
      message: expect.stringContaining('nothing was stored') as string,
    });
  node.connect();
  expect(await push('in time')).toMatchObject({ index: 1 });
});

test('a push before connect is rejected as not stored when the node stops, and no timer remains', async () => {
  const pushed = expect(push('too early')).rejects;
  await new Promise(setImmediate);
  await node.disconnect();
  await pushed.toMatchObject({ code: 'NODE_UNREACHABLE' });
  expect(node['earlyTicks']['timer']).toBeNull();
  await expect(push('too late')).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
});

test('a read before connect returns a stored log, and waits for the leader for any other', async () => {
  const store = new MemoryLogStore();
  const first = new LoneNode(1, store);
  first.connect();
  const stored = await first.logApi.push('key', { value: 'one' });
  await first.disconnect();
  node = new LoneNode(1, MemoryLogStore.from(store.snapshot()));
  const entries = node.getDb().getEntry();
  expect(await entries.get(1)).toEqual(stored);
  await expect(entries.get('1' as never)).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
  const [second, none] = [entries.get(2), entries.get(3)];
  const pushed = push('two');
  node.connect();
  expect(await second).toEqual(await pushed);
  expect(await none).toBeNull();
  expect(await entries.get(1)).toEqual(stored);
});

test('the other calls reject at once before connect', async () => {
  const asked = [node.entries(), node.follow().next(), node.trim(1), node.getDb().getEntry().latest('key')];
  for (const error of await Promise.all(asked.map(rejection)))
    expect(error).toMatchObject({ code: 'NODE_UNREACHABLE' });
});
