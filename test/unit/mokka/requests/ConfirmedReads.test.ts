import { GENESIS } from '../../../../src/entry/LogPoint';
import { READ_CONFIRM_RETRY_MS } from '../../../../src/limits/reads';
import { ConfirmedReads } from '../../../../src/mokka/requests/ConfirmedReads';
import { contextWith } from '../contextWith';

const COMMITTED = 1;

/** The reads of a follower that has no log, and whose leader answers only when the test says so. */
function follower() {
  let now = 0;
  const questions: number[] = [];
  const ended: number[] = [];
  const reads = new ConfirmedReads(
    contextWith({
      send: (_to, message) => message.type === 'confirm' && questions.push(message.id),
      clock: { now: () => now },
    }),
    { term: 1, agreedLeader: 'leader', leads: false, readIndex: null },
    { commitIndex: COMMITTED, floor: GENESIS, committedLog: () => null },
    { confirmLeadership: () => undefined, votesInTerm: 1 },
  );
  return {
    questions,
    get: (logNumber: number) => void reads.get(logNumber).then(() => ended.push(logNumber)),
    pass: (ms: number) => reads.tick((now += ms)),
    /** Answers a question. Returns the reads that have ended so far. */
    answer: async (id = NaN) => {
      reads.answered(id, COMMITTED);
      await Promise.resolve();
      return [...ended];
    },
  };
}

/** A follower that has asked for log 1, and later for log 2, and has no answer yet. */
function askedTwice(): ReturnType<typeof follower> {
  const node = follower();
  node.get(1);
  node.pass(READ_CONFIRM_RETRY_MS - 1);
  node.get(2);
  node.pass(1);
  expect(node.questions).toHaveLength(2);
  return node;
}

test('a late answer ends the reads that came before its request, and no later one', async () => {
  const { answer, questions } = askedTwice();
  expect(await answer(questions[0])).toEqual([1]);
  expect(await answer(questions[1])).toEqual([1, 2]);
});

test('an answer also ends the reads of an earlier request whose answer was lost', async () => {
  const { answer, questions } = askedTwice();
  expect(await answer(questions[1])).toEqual([1, 2]);
});

test('an answer to a request of an earlier process ends no read, whether its id is lower or higher', async () => {
  const { answer, questions } = askedTwice();
  expect(await answer(Math.min(...questions) - 1)).toEqual([]);
  expect(await answer(Math.max(...questions) + 1)).toEqual([]);
});

test('a request without an answer is repeated once in each READ_CONFIRM_RETRY_MS', () => {
  const { get, pass, questions } = follower();
  get(1);
  const counts = [READ_CONFIRM_RETRY_MS - 1, 1, READ_CONFIRM_RETRY_MS - 1, 1].map((ms) => {
    pass(ms);
    return questions.length;
  });
  expect(counts).toEqual([1, 2, 2, 3]);
});

describe('a node that is to confirm its commitIndex', () => {
  function confirming(readIndex: number | null) {
    const log = { term: 1, agreedLeader: null, leads: true, readIndex };
    const confirmations: ((leads: boolean) => void)[] = [];
    const done = jest.fn<undefined, [number | null]>();
    new ConfirmedReads(
      contextWith({ send: (_to, message) => message.type === 'confirmed' && done(message.commitIndex) }),
      log,
      { commitIndex: COMMITTED, floor: GENESIS, committedLog: () => null },
      { confirmLeadership: (confirm) => confirmations.push(confirm), votesInTerm: 1 },
    ).asked('follower', { type: 'confirm', id: 1, votesInTerm: undefined });
    return { log, confirmations, done };
  }

  test.each([
    ['that of the time of the request, once a quorum confirms that it leads', true, COMMITTED],
    ['null if it turns out not to lead', false, null],
  ])('answers %s', (_, leads, answer) => {
    const { log, confirmations, done } = confirming(COMMITTED);
    expect(done).not.toHaveBeenCalled();
    log.readIndex = COMMITTED + 1;
    confirmations[0]?.(leads);
    expect(done.mock.calls).toEqual([[answer]]);
  });

  test('answers null at once, without a quorum, before it has committed in its term', () => {
    const { confirmations, done } = confirming(null);
    expect([done.mock.calls, confirmations]).toEqual([[[null]], []]);
  });
});
