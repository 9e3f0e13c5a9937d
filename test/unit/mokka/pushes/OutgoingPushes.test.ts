import { payloadId } from '../../../../src/entry/Entry';
import { FORWARD_BYTES_MAX } from '../../../../src/limits';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import { type PendingPush, OutgoingPushes } from '../../../../src/mokka/pushes/PendingPushes';
import { makePush } from './makePush';

const BYTES = 100;

function pushOf(place: number, bytes = BYTES): PendingPush {
  return makePush({ id: { session: '00000000000000aa', nonce: place }, bytes }, place);
}

let unsent: OutgoingPushes;
let pushes: PendingPush[];
beforeEach(() => {
  const few = { FORWARDS_IN_FLIGHT_MAX: 3, FORWARD_BYTES_IN_FLIGHT_MAX: 3 * BYTES };
  unsent = new OutgoingPushes({ ...LOG_LIMITS, ...few });
  pushes = Array.from({ length: 8 }, (_, nonce) => pushOf(nonce));
  for (const push of pushes) unsent.add(push);
});

const next = (): number[] =>
  (unsent.nextForwarded(0, 0, true)?.pushes ?? []).map(({ payload }) => payloadId(payload).nonce);

test('what has ended is not sent, and takes no place of those that are', () => {
  for (const push of pushes.slice(0, 4)) unsent.end(push);
  expect(next()).toEqual([4, 5, 6]);
  expect(next()).toEqual([]);
});

test('what lands twice gives back one place', () => {
  next();
  const [first] = pushes;
  if (first === undefined) throw new Error('no push');
  unsent.sendAgain(first);
  unsent.sendAgain(first);
  expect(next()).toEqual([0]);
  expect(next()).toEqual([]);
});

test('another leader is sent as much, by number and by bytes, and what comes first is first again', () => {
  for (let leaders = 0; leaders < 3; leaders++) {
    expect(next()).toEqual([0, 1, 2]);
    unsent.sendAllAgain();
  }
});

test('what is larger than a message should be goes alone', () => {
  unsent = new OutgoingPushes(LOG_LIMITS);
  for (const [place, bytes] of [FORWARD_BYTES_MAX + 1, BYTES, BYTES].entries())
    unsent.add(pushOf(place, bytes));
  expect([next(), next()]).toEqual([[0], [1, 2]]);
});

test('a leader’s own log is given a part of a burst at a time, too', () => {
  const proposed: PendingPush[] = [];
  for (let push = unsent.nextProposal(); push !== undefined; push = unsent.nextProposal()) {
    unsent.sent(push, 0, 0);
    proposed.push(push);
  }
  expect(proposed).toEqual(pushes.slice(0, 3));
  expect(unsent.length).toBe(5);
});

test('a push is first looked for behind what was committed when it was sent; the mark of a caller stays', () => {
  const named = makePush({ id: { session: '00000000000000bb', nonce: 1 }, named: true }, 9);
  unsent = new OutgoingPushes(LOG_LIMITS);
  for (const push of [...pushes.slice(0, 1), named]) unsent.add(push);
  expect((unsent.nextForwarded(0, 44, true)?.pushes ?? []).map(({ since }) => since)).toEqual([44, null]);
  unsent.sendAllAgain();
  expect((unsent.nextForwarded(0, 50, true)?.pushes ?? []).map(({ since }) => since)).toEqual([44, null]);
});
