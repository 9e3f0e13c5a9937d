import { FORWARD_PUSHES_MAX } from '../../../../src/limits/pushes';
import { LeaderAnswers } from '../../../../src/mokka/pushes/LeaderAnswers';
import type { LogMessage } from '../../../../src/mokka/messages/LogMessage';
import { committedPush } from '../../../../src/mokka/messages/shapes';
import { buildEntry, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { contextWith } from '../contextWith';

const ID = { session: '00000000000000aa', nonce: 7 };
const CALL = { ...ID, serial: 2 };
const PAYLOAD = encodePayload({ id: ID, key: 'key', value: 'value' });
const PUSH = { id: ID, serial: CALL.serial, since: 4, condition: null, payload: PAYLOAD };
const TERM = 3;

/** Entries up to here are in flight to the peer. */
const SENT_TO = 9;

function leaderAnswers(): {
  answers: LeaderAnswers;
  commitTo: (commitIndex: number) => void;
  sent: () => [peer: string, message: LogMessage][];
  /** Whether a quorum confirms, to all who wait for that, that this node leads. */
  confirm: (leads: boolean) => void;
} {
  const confirmations: ((leads: boolean) => void)[] = [];
  let sent: [string, LogMessage][] = [];
  const localLog = { commitIndex: 0, entryAt };
  const answers = new LeaderAnswers(
    contextWith({ send: (peer, message) => sent.push([peer, message]) }),
    {
      term: TERM,
      localLog,
      leading: { sends: { wasSent: (peer, index) => peer === 'peer' && index <= SENT_TO } },
    },
    { confirmLeadership: (done) => confirmations.push(done) },
    { answered: (message) => sent.push(['own', message]) },
  );
  return {
    answers,
    commitTo: (commitIndex) => {
      localLog.commitIndex = commitIndex;
      answers.committed();
    },
    sent: () => {
      sent = [];
      answers.send();
      return sent;
    },
    confirm: (leads) => confirmations.splice(0).forEach((done) => done(leads)),
  };
}

function entryAt(index: number): Entry {
  return buildEntry({ index, term: TERM, logNumber: index - 1, createdAt: 5 }, PAYLOAD, null);
}

function committedAt(index: number, commitIndex = index): [string, object] {
  const committed = [{ ...CALL, committed: committedPush(entryAt(index)) }];
  return ['peer', { type: 'answers', term: TERM, commitIndex, committed, refused: [] }];
}

test('a node that has the entry in its log is sent no answer', () => {
  const { answers, commitTo, sent } = leaderAnswers();
  answers.proposed('peer', PUSH, entryAt(SENT_TO));
  commitTo(SENT_TO);
  expect(answers.hasAnswers).toBe(false);
  expect(sent()).toEqual([]);
});

test('a node that was not sent the entry yet is answered once it is committed: it need not catch up first', () => {
  const { answers, commitTo, sent } = leaderAnswers();
  answers.proposed('peer', PUSH, entryAt(SENT_TO + 1));
  commitTo(SENT_TO);
  expect(sent()).toEqual([]);
  commitTo(SENT_TO + 1);
  expect(answers.hasAnswers).toBe(true);
  expect(sent()).toEqual([committedAt(SENT_TO + 1)]);
  expect(answers.hasAnswers).toBe(false);
  expect(sent()).toEqual([]);
});

test('this node’s own user is answered like others, and finds a new entry in the log', () => {
  const { answers, commitTo, sent } = leaderAnswers();
  answers.proposed(null, PUSH, entryAt(SENT_TO + 1));
  commitTo(SENT_TO + 1);
  expect(sent()).toEqual([]);
  answers.proposed(null, PUSH, entryAt(1));
  expect(sent()).toMatchObject([['own', { committed: [ID], refused: [] }]]);
  answers.proposed(null, PUSH, 'NO_LEADER');
  expect(sent()).toMatchObject([['own', { refused: [{ ...CALL, refused: 'NO_LEADER' }] }]]);
});

test('a retried push whose entry is older than others that wait is answered with its own entry', () => {
  const { answers, commitTo, sent } = leaderAnswers();
  answers.proposed('peer', PUSH, entryAt(SENT_TO + 2));
  answers.proposed('peer', PUSH, entryAt(SENT_TO + 1));
  commitTo(SENT_TO + 1);
  expect(sent()).toEqual([committedAt(SENT_TO + 1)]);
  commitTo(SENT_TO + 2);
  expect(sent()).toEqual([committedAt(SENT_TO + 2)]);
});

test('a push that was committed before it came is answered: its entry may have passed the node', () => {
  const { answers, commitTo, sent } = leaderAnswers();
  commitTo(5);
  answers.proposed('peer', PUSH, entryAt(1));
  expect(sent()).toEqual([committedAt(1, 5)]);
  answers.proposed('peer', PUSH, entryAt(5));
  expect(sent()).toEqual([committedAt(5)]);
});

test('a refusal says which try of the push is refused', () => {
  const { answers, sent } = leaderAnswers();
  answers.proposed('peer', PUSH, 'NO_LEADER');
  expect(sent()).toMatchObject([
    ['peer', { committed: [], refused: [{ ...CALL, refused: 'NO_LEADER', since: 4, lastLogNumber: null }] }],
  ]);
});

test('answers go in messages within their limit, each node its own', () => {
  const { answers, sent } = leaderAnswers();
  for (let count = 0; count <= FORWARD_PUSHES_MAX; count++) answers.proposed('peer', PUSH, 'NO_LEADER');
  answers.proposed('other', PUSH, 'NO_LEADER');
  const counts = sent().map(([peer, message]) => [
    peer,
    message.type === 'answers' && message.refused.length,
  ]);
  expect(counts).toEqual([
    ['peer', FORWARD_PUSHES_MAX],
    ['peer', 1],
    ['other', 1],
  ]);
});

test('a node that leads no more has no answers', () => {
  const { answers, commitTo, sent } = leaderAnswers();
  answers.proposed('peer', PUSH, 'NO_LEADER');
  answers.proposed('peer', PUSH, entryAt(SENT_TO + 1));
  answers.clear();
  commitTo(SENT_TO + 1);
  expect(sent()).toEqual([]);
});

test('a failed condition is answered with the last log once the entry at which it was checked is committed', () => {
  const { answers, commitTo, sent } = leaderAnswers();
  const refusedWith = (lastLogNumber: number): object => ({
    refused: [{ ...CALL, refused: 'CONDITION_FAILED', since: 4, lastLogNumber }],
    committed: [],
  });
  answers.proposed('peer', PUSH, { lastLogNumber: 3, checkedAtIndex: SENT_TO });
  expect(sent()).toEqual([]);
  commitTo(SENT_TO - 1);
  expect(sent()).toEqual([]);
  commitTo(SENT_TO);
  expect(sent()).toMatchObject([['peer', refusedWith(3)]]);
  answers.proposed('peer', PUSH, { lastLogNumber: 2, checkedAtIndex: SENT_TO });
  expect(sent()).toMatchObject([['peer', refusedWith(2)]]);
});

test('a failed condition that was checked at the next entry to be committed waits for that commit too', () => {
  const { answers, commitTo, sent } = leaderAnswers();
  commitTo(SENT_TO - 1);
  answers.proposed('peer', PUSH, { lastLogNumber: 3, checkedAtIndex: SENT_TO });
  expect(sent()).toEqual([]);
  commitTo(SENT_TO);
  expect(sent()).toHaveLength(1);
});

test.each([true, false])(
  'a condition on a log beyond the end fails only once a quorum confirms that this node leads (%p)',
  (leads) => {
    const { answers, commitTo, sent, confirm } = leaderAnswers();
    answers.proposed('peer', PUSH, { lastLogNumber: 3, checkedAtIndex: SENT_TO, needsQuorum: true });
    confirm(true);
    commitTo(SENT_TO);
    answers.proposed('peer', PUSH, { lastLogNumber: 3, checkedAtIndex: SENT_TO, needsQuorum: true });
    expect(sent()).toEqual([]);
    confirm(leads);
    const refused = { ...CALL, refused: 'CONDITION_FAILED', since: 4, lastLogNumber: 3 };
    expect(sent()).toMatchObject(leads ? [['peer', { refused: [refused, refused] }]] : []);
  },
);

test('a condition on a key whose last log is trimmed is refused with the floor, once the entry at which it was checked is committed', () => {
  const { answers, commitTo, sent } = leaderAnswers();
  answers.proposed('peer', PUSH, { lastLogNumber: 3, isTrimmed: true, checkedAtIndex: SENT_TO });
  expect(sent()).toEqual([]);
  commitTo(SENT_TO);
  expect(sent()).toMatchObject([
    ['peer', { refused: [{ ...CALL, refused: 'TRIMMED', since: 4, lastLogNumber: 3 }], committed: [] }],
  ]);
});

test('a node that lacks the entry at which a condition was checked gets the refusal, and not that entry', () => {
  const { answers, commitTo, sent } = leaderAnswers();
  answers.proposed('peer', PUSH, { lastLogNumber: 3, checkedAtIndex: SENT_TO + 1 });
  commitTo(SENT_TO + 1);
  expect(sent()).toMatchObject([['peer', { refused: [{ refused: 'CONDITION_FAILED' }], committed: [] }]]);
});
