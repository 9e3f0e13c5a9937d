import type { ReplicatedLog } from '../../../../src/mokka/replication/ReplicatedLog';
import { RequestGate } from '../../../../src/mokka/requests/RequestGate';

/** What of the log is in the history that the others share; null: all of it. */
let sharedIndex: number | null;
let gate: RequestGate;
let members: { isRemoved: boolean };

beforeEach(() => {
  sharedIndex = null;
  const log = {
    get sharedIndex() {
      return sharedIndex;
    },
    localLog: { logNumberAt: (index: number) => (index === 4 ? 2 : 0) },
  };
  members = { isRemoved: false };
  gate = new RequestGate(log as unknown as ReplicatedLog, members);
});

test('a gate refuses requests with the advice to connect until it is opened', () => {
  expect([gate.isOpen, gate.isNotYetOpen]).toEqual([false, true]);
  expect(gate.refusal()).toMatchObject({
    code: 'NODE_UNREACHABLE',
    message: 'this node is not connected yet: call connect() first',
  });
  gate.open();
  expect([gate.isOpen, gate.isNotYetOpen, gate.refusal()]).toEqual([true, false, null]);
});

test('a closed gate reports that the node has stopped, and cannot be opened', () => {
  gate.open();
  gate.close();
  expect([gate.isOpen, gate.isNotYetOpen]).toEqual([false, false]);
  const stopped = {
    code: 'NODE_UNREACHABLE',
    message: expect.stringMatching(/^this node has stopped/) as string,
  };
  expect(gate.refusal()).toMatchObject(stopped);
  expect(() => gate.open()).toThrow(/^this node has stopped/);
  expect(gate.isOpen).toBe(false);
});

test('while histories differ, a gate allows reads up to the last shared log, and refuses requests', () => {
  gate.open();
  sharedIndex = 4;
  expect([1, 2].map((logNumber) => gate.historiesDiffer(logNumber))).toEqual([null, null]);
  const refusal = {
    code: 'HISTORIES_DIFFER',
    message: expect.stringContaining('the logs after 2:') as string,
  };
  expect(gate.historiesDiffer(3)).toMatchObject(refusal);
  expect(gate.refusal()).toMatchObject(refusal);
});

test('a gate refuses even the first log if the histories share none', () => {
  sharedIndex = 0;
  expect(gate.historiesDiffer(1)).toMatchObject({
    message: expect.stringContaining('the logs after 0:') as string,
  });
});

test('a gate that is not open gives that as its reason, whatever the histories are', () => {
  sharedIndex = 4;
  expect(gate.refusal()).toMatchObject({ code: 'NODE_UNREACHABLE' });
});

test('a node that was removed from the cluster takes no requests', () => {
  gate.open();
  members.isRemoved = true;
  expect(gate.refusal()).toMatchObject({
    code: 'NODE_UNREACHABLE',
    message: expect.stringMatching(/^this node was removed from the cluster/) as string,
  });
});
