import { FORWARD_BYTES_WAITING_MAX, FORWARDS_WAITING_MAX } from '../../../../src/limits/pushes';
import { VALUE_BYTES_MAX } from '../../../../src/limits/log';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import { PushIntake } from '../../../../src/mokka/pushes/PushIntake';
import type { Proposal } from '../../../../src/mokka/replication/Proposal';
import { encodePayload, payloadId } from '../../../../src/entry/payload';
import type { ForwardedPush, Refusal } from '../../../../src/mokka/messages/shapes';
import { entryOf } from './follower';

const SESSION = '00000000000000aa';

/** So many pushes of the largest values may wait. */
const LARGE_FIT = Math.floor(FORWARD_BYTES_WAITING_MAX / (VALUE_BYTES_MAX + 100));

function pushOf(nonce: number, valueBytes = 1): ForwardedPush {
  return {
    serial: nonce,
    since: null,
    ifLast: null,
    ifKeyLast: null,
    payload: encodePayload({ id: { session: SESSION, nonce }, key: 'k', value: 'v'.repeat(valueBytes) }),
  };
}

/**
 * An intake, the own pushes that wait, and the names of what it has proposed in the room that the log has.
 */
function intakeWith(own: number[] = []): {
  intake: PushIntake;
  proposed: string[];
  step: (room: number) => void;
  unknown: Set<number>;
  /** As in `proposed`: whose push each result was reported for. */
  reported: string[];
} {
  const proposed: string[] = [];
  const reported: string[] = [];
  const log = {
    room: 0,
    get hasCapacity(): boolean {
      return this.room > 0;
    },
    /** Nonces of pushes that ask for what is not known yet. */
    unknown: new Set<number>(),
    prepareProposal({ payload }: Pick<Proposal, 'payload'>): boolean {
      return !this.unknown.has(payloadId(payload).nonce);
    },
    propose({ id }: Proposal, pusher: string | null): Refusal {
      this.room--;
      proposed.push(`${pusher ?? 'own'}${id.nonce}`);
      return 'NO_LEADER';
    },
  };
  const source = {
    nextProposal() {
      const nonce = own.shift();
      const push = { serial: 1, since: null, condition: null, payload: Buffer.alloc(0), order: null };
      return nonce === undefined ? null : { id: { session: SESSION, nonce }, ...push };
    },
  };
  const { unknown } = log;
  const answers = {
    proposed: (pusher: string | null, { id }: Proposal): void => {
      reported.push(`${pusher ?? 'own'}${id.nonce}`);
    },
  };
  const intake = new PushIntake(log, source, answers, LOG_LIMITS);
  const step = (given: number): void => {
    log.room = given;
    intake.step(0);
  };
  return { intake, proposed, step, unknown, reported };
}

test('each node has its turn, whatever waits of another, and each node’s pushes keep their order', () => {
  const own = Array.from({ length: 100 }, (_, nonce) => nonce);
  const { intake, proposed, step, reported } = intakeWith(own);
  for (let nonce = 0; nonce < 3; nonce++) intake.take('a', pushOf(nonce));
  intake.take('b', pushOf(0));
  step(2);
  step(2);
  step(4);
  expect(proposed).toEqual(['own0', 'a0', 'b0', 'own1', 'a1', 'own2', 'a2', 'own3']);
  expect(reported).toEqual(proposed);
  expect(intake.holdsForwarded).toBe(false);
});

test('a step proposes no more pushes than the log has capacity for', () => {
  const { intake, proposed, step } = intakeWith();
  for (let nonce = 0; nonce < 10; nonce++) intake.take('a', pushOf(nonce));
  step(0);
  expect(proposed).toEqual([]);
  step(4);
  expect(proposed).toHaveLength(4);
  expect(intake.holdsForwarded).toBe(true);
  step(100);
  expect(proposed).toHaveLength(10);
});

test('the waiting pushes of each node are limited by number and by bytes, separately from other nodes', () => {
  const { intake, proposed, step } = intakeWith();
  for (let nonce = 0; nonce < FORWARDS_WAITING_MAX + 10; nonce++) intake.take('a', pushOf(nonce));
  for (let nonce = 0; nonce < LARGE_FIT + 2; nonce++) intake.take('b', pushOf(nonce, VALUE_BYTES_MAX));
  step(Infinity);
  expect(proposed.filter((name) => name.startsWith('a'))).toHaveLength(FORWARDS_WAITING_MAX);
  expect(proposed.filter((name) => name.startsWith('b'))).toHaveLength(LARGE_FIT);
  intake.take('b', pushOf(99, VALUE_BYTES_MAX));
  step(Infinity);
  expect(proposed.at(-1)).toBe('b99');
});

test('a node that leads no more forgets the pushes of others', () => {
  const { intake, proposed, step } = intakeWith();
  intake.take('a', pushOf(0));
  intake.clear();
  expect(intake.holdsForwarded).toBe(false);
  step(10);
  expect(proposed).toEqual([]);
  // What it forgot takes no room.
  for (let round = 0; round < 2; round++) {
    intake.clear();
    for (let nonce = 0; nonce < LARGE_FIT; nonce++) intake.take('a', pushOf(nonce, VALUE_BYTES_MAX));
  }
  step(Infinity);
  expect(proposed).toHaveLength(LARGE_FIT);
});

test('a push whose key is still searched for delays only the later pushes of its own node', () => {
  const { intake, proposed, step, unknown } = intakeWith();
  unknown.add(2);
  for (const nonce of [1, 2, 3]) intake.take('a', pushOf(nonce));
  for (const nonce of [4, 5]) intake.take('b', pushOf(nonce));
  step(10);
  step(10);
  expect(proposed.sort()).toEqual(['a1', 'b4', 'b5']);
  expect(intake.holdsForwarded).toBe(true);
  unknown.clear();
  step(10);
  expect(proposed.slice(3)).toEqual(['a2', 'a3']);
});

test.each([
  ['is proposed if the first is appended', false, false, 2],
  ['is dropped if the condition of the first has failed', true, false, 1],
  ['is dropped if the first was appended in an earlier term', false, true, 1],
])('the second push of a sequence %s', (_, fails, termEnds, count) => {
  const failure = { lastLogNumber: 5, checkedAtIndex: 5 };
  const propose = jest.fn(({ id }: Proposal) => (fails ? failure : entryOf(id, 'v')));
  const prepareProposal = jest.fn(() => true);
  const log = { hasCapacity: true, prepareProposal, propose };
  const intake = new PushIntake(log, { nextProposal: () => null }, { proposed: () => undefined }, LOG_LIMITS);
  for (const position of [0, 1]) {
    intake.take('a', pushOf(position), { sequence: 1, position, committed: 0 });
    intake.step(0);
    if (termEnds) intake.clear();
  }
  expect(propose).toHaveBeenCalledTimes(count);
  expect(prepareProposal).toHaveBeenCalledTimes(count);
});
