import type { LogMessage } from '../../../src/mokka/messages/LogMessage';
import { LoneNode } from './LoneNode';

const TERM = 2;
const PUSH = { serial: 1, since: null, ifLast: null, ifKeyLast: null, payload: Buffer.alloc(0) };
const FIRST = { sequence: 1, position: 5, committed: 3 };

let node: LoneNode;

beforeEach(() => {
  node = new LoneNode(3);
  node['replicatedLog'].follow(TERM, 'leader');
});
afterEach(async () => {
  jest.restoreAllMocks();
  await node.disconnect();
});

function receive(from: string, message: LogMessage): void {
  node['receiver'].receive(from, message);
}

test.each<LogMessage>([
  { type: 'forward', pushes: [PUSH] },
  { type: 'forwardInOrder', first: FIRST, pushes: [PUSH] },
])('a node that takes no pushes drops those of a $type message', (message) => {
  const take = jest.spyOn(node['intake'], 'take').mockReturnValue();
  receive('peer', message);
  expect(take).not.toHaveBeenCalled();
});

test('pushes that are forwarded in order get consecutive positions in their sequence', () => {
  jest.spyOn(node['replicatedLog'], 'takesPushes', 'get').mockReturnValue(true);
  const take = jest.spyOn(node['intake'], 'take').mockReturnValue();
  receive('peer', { type: 'forwardInOrder', first: FIRST, pushes: [PUSH, PUSH] });
  expect(take.mock.calls).toEqual([5, 6].map((position) => ['peer', PUSH, { ...FIRST, position }]));
});

test('a follower learns the cluster’s commitIndex from its leader’s answers to pushes', () => {
  receive('leader', { type: 'answers', term: TERM, commitIndex: 9, committed: [], refused: [] });
  expect(node['replicatedLog'].clusterCommitIndex).toBe(9);
});

test('a follower does not answer a request for lags', () => {
  const send = jest.spyOn(node['outbox'], 'send');
  receive('peer', { type: 'askLags', id: 1 });
  expect(send).not.toHaveBeenCalled();
});

test.each([
  ['of the leader counts', 'leader', TERM, 1],
  ['of the leader’s earlier term does not count', 'leader', TERM - 1, 0],
  ['of another member does not count', 'peer', TERM, 0],
])('a message %s as a sign that the leader is there', (_, from, term, times) => {
  const heardLeader = jest.spyOn(node['election'], 'heardLeader');
  receive(from, { type: 'commit', term, commitIndex: 0 });
  expect(heardLeader).toHaveBeenCalledTimes(times);
});
