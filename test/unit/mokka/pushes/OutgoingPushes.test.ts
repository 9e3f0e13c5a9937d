import { payloadId } from '../../../../src/entry/payload';
import { FORWARD_BYTES_MAX } from '../../../../src/limits/pushes';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import { OutgoingPushes } from '../../../../src/mokka/pushes/OutgoingPushes';
import type { PendingPush } from '../../../../src/mokka/pushes/PendingPushes';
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
  (unsent.nextForwarded(0, 0)?.pushes ?? []).map(({ payload }) => payloadId(payload).nonce);

test('a push that has ended is not sent, and does not count against the limit in flight', () => {
  for (const push of pushes.slice(0, 4)) unsent.end(push);
  expect(next()).toEqual([4, 5, 6]);
  expect(next()).toEqual([]);
});

test('a push that is queued again twice is sent again once', () => {
  next();
  const [first] = pushes;
  if (first === undefined) throw new Error('no push');
  unsent.sendAgain(first);
  unsent.sendAgain(first);
  expect(next()).toEqual([0]);
  expect(next()).toEqual([]);
});

test('a new leader gets the same number and bytes of pushes, in their first order', () => {
  for (let leaders = 0; leaders < 3; leaders++) {
    expect(next()).toEqual([0, 1, 2]);
    unsent.sendAllAgain();
  }
});

test('a push that is larger than a message’s limit is sent in a message of its own', () => {
  unsent = new OutgoingPushes(LOG_LIMITS);
  for (const [place, bytes] of [FORWARD_BYTES_MAX + 1, BYTES, BYTES].entries())
    unsent.add(pushOf(place, bytes));
  expect([next(), next()]).toEqual([[0], [1, 2]]);
});

test('a leader proposes a burst of its own pushes in parts', () => {
  const proposed: PendingPush[] = [];
  for (let push = unsent.nextProposal(); push !== undefined; push = unsent.nextProposal()) {
    unsent.sent(push, 0, 0);
    proposed.push(push);
  }
  expect(proposed).toEqual(pushes.slice(0, 3));
  expect(unsent.length).toBe(5);
});

test('a push gets the commitIndex at its first try as its since, unless its caller named it', () => {
  const named = makePush({ id: { session: '00000000000000bb', nonce: 1 }, named: true }, 9);
  unsent = new OutgoingPushes(LOG_LIMITS);
  for (const push of [...pushes.slice(0, 1), named]) unsent.add(push);
  expect((unsent.nextForwarded(0, 44)?.pushes ?? []).map(({ since }) => since)).toEqual([44, null]);
  unsent.sendAllAgain();
  expect((unsent.nextForwarded(0, 50)?.pushes ?? []).map(({ since }) => since)).toEqual([44, null]);
});
