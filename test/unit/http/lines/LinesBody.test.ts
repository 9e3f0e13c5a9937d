import { ARRIVAL_POLL_MS, GO_DISCARD_BYTES, LinesBody } from '../../../../src/http/lines/LinesBody';
import { preferencesOf } from '../../../../src/http/requests/pushHeaders';

function bodyOf(headers: Record<string, string>) {
  const chunks: Buffer[] = [];
  const incoming = { headers, read: () => chunks.shift() ?? null };
  const body = new LinesBody(incoming, preferencesOf(headers, true).answers);
  /** Returns the text that may be stored after this one has come. */
  const receive = (text: string): string => {
    if (text !== '') chunks.push(Buffer.from(text));
    let intact = '';
    for (let chunk = body.read(); chunk !== null; chunk = body.read()) intact += chunk.toString();
    return intact;
  };
  return { body, receive };
}

/** The text that comes between two polls. */
const WAYS = {
  'waits for the head': () => '',
  'waits after one line': (ms) => (ms === 0 ? 'a\n' : ''),
  'sends 128 kbit/s': () => 'a\n'.padEnd(16 * ARRIVAL_POLL_MS),
  'sends 4 Mbit/s': () => 'a\n'.padStart(500 * ARRIVAL_POLL_MS),
} satisfies Record<string, (ms: number) => string>;

const LONG = { 'content-length': '100000000' };
const EARLY = { prefer: 'answers=early' };
const LATE = { prefer: 'answers=late' };
const CONTINUE = { expect: '100-continue' };
const CLIENT = { 'user-agent': 'mokka-cluster' };

test.each<[Record<string, string>, keyof typeof WAYS, number | null]>([
  [{}, 'waits for the head', null],
  [{}, 'waits after one line', null],
  [CONTINUE, 'waits after one line', null],
  [LONG, 'waits after one line', null],
  [LONG, 'sends 128 kbit/s', null],
  [{ prefer: 'ordered, return=minimal' }, 'waits after one line', null],
  [{ prefer: 'answers=last, answers=early' }, 'waits after one line', null],
  [EARLY, 'waits for the head', 0],
  [{ ...EARLY, ...CONTINUE }, 'waits for the head', 1000],
  [{ ...EARLY, ...CONTINUE }, 'sends 4 Mbit/s', 50],
  [{ ...LATE, ...LONG }, 'sends 128 kbit/s', 10_000],
  [{ ...LATE, ...LONG }, 'sends 4 Mbit/s', null],
  [LATE, 'sends 128 kbit/s', null],
  [{ ...CLIENT, prefer: 'ordered, return=minimal' }, 'waits for the head', 0],
  [{ ...CLIENT, prefer: 'ordered, answers=late' }, 'waits after one line', null],
])('a sender with %j that %s gets an early answer after %p ms', (headers, way, expected) => {
  const { body, receive } = bodyOf(headers);
  let ms = 0;
  for (; !body.isAnswerDue && ms < 60_000; ms += ARRIVAL_POLL_MS) {
    receive(WAYS[way](ms));
    body.poll();
  }
  expect(body.isAnswerDue ? ms : null).toBe(expected);
});

test('a sender does not count as slow while the node does not read', () => {
  const body = new LinesBody({ headers: LONG, read: () => Buffer.from('a\n') }, 'late');
  body.read();
  for (let ms = 0; ms < 60_000; ms += ARRIVAL_POLL_MS) body.poll();
  expect(body.isAnswerDue).toBe(false);
});

test('after an early answer with answers=late, the end of the body is returned only when it is whole', () => {
  const { body, receive } = bodyOf({ ...LATE, 'content-length': String(GO_DISCARD_BYTES + 4) });
  body.answerBegan();
  const middle = 'x'.repeat(GO_DISCARD_BYTES - 3);
  expect(['a\nb\n', 'c\n', middle, '\n'].map(receive)).toEqual(['a\nb\n', '', '', `c\n${middle}\n`]);
});

test('with answers=early, the end of the body is returned as it comes', () => {
  const { body, receive } = bodyOf({ ...EARLY, 'content-length': '10' });
  body.answerBegan();
  expect(receive('a\nb\n')).toBe('a\nb\n');
});

test('a body of known length is incomplete until its last byte, wherever its lines end', () => {
  const { body, receive } = bodyOf({ 'content-length': '3' });
  receive('a\n');
  expect(body.isIncomplete).toBe(true);
  receive('b');
  expect(body.isIncomplete).toBe(false);
});
