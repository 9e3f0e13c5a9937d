import { WaitingWrites, ADD_WAIT_NOTICE_MS } from '../../../../src/prompt/commands/WaitingWrites';
import { FakeNode } from '../FakeNode';

const PROBLEM = '1 of 3 members are reachable and 2 are needed; not reachable: node 1, node 2. Start them.';

let node: FakeNode;
let notices: string[];
let adds: WaitingWrites;

beforeEach(() => {
  jest.useFakeTimers();
  node = new FakeNode();
  node.info = { ...node.info, problem: PROBLEM };
  notices = [];
  adds = new WaitingWrites(
    () => Promise.resolve(node.info),
    (text) => notices.push(text),
  );
  node.hold();
});
afterEach(() => {
  node.release();
  jest.useRealTimers();
});

const add = (): Promise<unknown> => adds.wait(node.logApi.push('key', { value: 'value' }));
const after = (ms: number): Promise<void> => jest.advanceTimersByTimeAsync(ms);

test('an add that waits for a second reports the node’s problem once', async () => {
  const added = add();
  await after(ADD_WAIT_NOTICE_MS - 1);
  expect(notices).toEqual([]);
  await after(10 * ADD_WAIT_NOTICE_MS);
  expect(notices).toEqual([`the add is waiting; info says: ${PROBLEM} Ctrl-C ends the wait.`]);
  node.release();
  expect(await added).toMatchObject({ index: 1 });
});

test('nothing is reported while the node has no problem, or after the add is answered', async () => {
  node.info = { ...node.info, problem: null };
  const added = add();
  await after(3 * ADD_WAIT_NOTICE_MS);
  node.release();
  await added;
  node.info = { ...node.info, problem: PROBLEM };
  await after(3 * ADD_WAIT_NOTICE_MS);
  expect(notices).toEqual([]);
});

test('interrupt fails the waiting adds with UNKNOWN_OUTCOME, and they may still be stored', async () => {
  expect(adds.interrupt()).toBe(false);
  const ended = [add(), add()].map((added) =>
    expect(added).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' }),
  );
  expect(adds.interrupt()).toBe(true);
  await Promise.all(ended);
  expect(adds.interrupt()).toBe(false);
  node.release();
  await after(3 * ADD_WAIT_NOTICE_MS);
  expect(node.entries).toHaveLength(2);
  expect(notices).toEqual([]);
});
