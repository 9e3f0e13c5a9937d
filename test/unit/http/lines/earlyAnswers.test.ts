import { answersEarly, senderOf, type Arrival, type Sender } from '../../../../src/http/lines/earlyAnswers';
import { LinesBody } from '../../../../src/http/lines/LinesBody';
import { preferencesOf } from '../../../../src/http/requests/pushHeaders';
import { ARRIVAL_POLL_MS, GO_DISCARD_BYTES } from '../../../../src/limits/earlyAnswers';

/** The sender of a request with these headers, in this order. */
function senderWith(head: string): Sender {
  const pairs = head.split('; ').map((header) => [...header.split(': '), '1'].slice(0, 2));
  const headers = Object.fromEntries(pairs.map(([name = '', value]) => [name.toLowerCase(), value]));
  return senderOf({ headers, rawHeaders: pairs.flat() }, preferencesOf(headers, true));
}

const GO = 'Host; User-Agent; Content-Length; Authorization; Content-Type';
const SORTED = 'Authorization; Content-Type; X-Forwarded-For';
const ENVOY = 'host; content-type; authorization; content-length; x-forwarded-for';

test.each([
  ['Caddy', `${GO}; Via: 1.1 Caddy; X-Forwarded-For`, 'go'],
  ['Caddy before 2.10', `${GO}; X-Forwarded-For`, 'go'],
  ['a proxy in Go, without User-Agent', `Host; Transfer-Encoding; Accept; ${SORTED}; Accept-Encoding`, 'go'],
  ['a proxy in Go, then nginx', `Host; Connection; Content-Length; User-Agent; ${SORTED}`, 'go'],
  ['node:http with X-Forwarded-For', `${SORTED}; Host; Connection; Transfer-Encoding`, null],
  ['curl with X-Forwarded-For', `Host; User-Agent; Accept; Transfer-Encoding; ${SORTED}`, null],
  ['Python with X-Forwarded-For', `Host; Accept-Encoding; Content-Length; ${SORTED}`, null],
  ['a socket with X-Forwarded-For', `Host; ${SORTED}; Transfer-Encoding`, null],
  ['Caddy with HTTP/2', `${GO}; Via: 2.0 Caddy; X-Forwarded-For`, null],
  ['Caddy with HTTP/2, then Caddy', `${GO}; Via: 2.0 Caddy, 1.1 Caddy; X-Forwarded-For`, 'go'],
  ['Caddy with HTTP/2, then Traefik', `${GO}; Via: 2.0 Caddy; X-Forwarded-Server`, 'go'],
  ['Caddy with Expect', `${GO}; Expect: 100-continue; Via: 1.1 Caddy; X-Forwarded-For`, null],
  ['Traefik, then a sidecar', `${ENVOY}; x-forwarded-server`, 'go'],
  ['nginx', 'Host; Connection; Content-Length; Authorization; Content-Type', 'nginx'],
  [
    'nginx with more headers',
    'Host; X-Forwarded-For; Transfer-Encoding; Authorization; Content-Type',
    'nginx',
  ],
  ['nginx with our file, then a sidecar', `${ENVOY}; via: 1.1 nginx`, 'nginx'],
  ['a program that writes the length second', 'Content-Type; Content-Length; Host', null],
  ['another proxy', ENVOY, null],
  ['Python’s http.client', 'Host; Accept-Encoding; Content-Length; Content-Type', null],
  ['a program in Go', GO, null],
  ['node:http', 'content-type; Host; Connection; Content-Length', null],
])('the head of a request from %s shows its proxy', (_, head, proxy) => {
  expect(senderWith(head).proxy).toBe(proxy);
});

test.each([
  ['User-Agent: curl/8.5.0', 'curl'],
  ['prefer: answers=late, answers=early', 'client'],
  ['prefer: ordered, return=minimal', 'other'],
])('the program that sends %s counts as %s', (head, program) => {
  expect(senderWith(head).program).toBe(program);
});

function bodyOf(more: Partial<Sender>) {
  const sender: Sender = {
    proxy: null,
    program: 'other',
    length: null,
    expectsContinue: false,
    ordered: false,
    ...more,
  };
  const chunks: Buffer[] = [];
  const body = new LinesBody({ read: () => chunks.shift() ?? null }, sender);
  /** Returns the text that may be stored after this one has come. */
  const receive = (text: string): string => {
    if (text !== '') chunks.push(Buffer.from(text));
    let intact = '';
    for (let chunk = body.read(); chunk !== null; chunk = body.read()) intact += chunk.toString();
    return intact;
  };
  return { sender, body, receive };
}

/** The text that comes between two polls. */
const WAYS = {
  'waits for the head': () => '',
  'waits after one line': ({ ms }) => (ms === 0 ? 'a\n' : ''),
  'waits after two lines': ({ ms }) => (ms === 0 ? 'a\nb\n' : ''),
  'stalls within a line': ({ ms }) => (ms === 0 ? 'a\nb' : ''),
  'ends a line at every second poll': ({ ms }) => (ms % (2 * ARRIVAL_POLL_MS) === 0 ? 'a' : '\n'),
  'waits after a burst': ({ ms }) => (ms === 0 ? 'a\n'.padStart(1_000_000) : ''),
  'halves 256 kbit/s after 5 s': ({ ms }) => 'a\n'.padEnd((ms < 5000 ? 32 : 16) * ARRIVAL_POLL_MS),
  'sends single lines': () => 'a\n',
  'sends 128 kbit/s': () => 'a\n'.padEnd(16 * ARRIVAL_POLL_MS),
  'sends 1 Mbit/s': () => 'a\n'.padEnd(125 * ARRIVAL_POLL_MS),
  'sends whole lines fast': () => 'a\n'.padStart(500 * ARRIVAL_POLL_MS),
} satisfies Record<string, (arrival: Arrival) => string>;

const LONG = 2 * GO_DISCARD_BYTES;

test.each<[Partial<Sender>, keyof typeof WAYS, number | null]>([
  [{}, 'waits for the head', 0],
  [{ expectsContinue: true }, 'waits for the head', 1000],
  [{ expectsContinue: true }, 'sends whole lines fast', 50],
  [{ length: LONG }, 'waits after one line', 50],
  [{ length: LONG }, 'sends 128 kbit/s', 1000],
  [{ answers: 'last' }, 'waits after one line', null],
  [{ proxy: 'go', answers: 'early' }, 'waits for the head', 0],
  [{ answers: 'late', length: LONG }, 'sends 128 kbit/s', 10_000],
  [{ answers: 'late', length: LONG }, 'sends 1 Mbit/s', null],
  [{ answers: 'late' }, 'sends 128 kbit/s', null],
  [{ proxy: 'go', length: LONG }, 'waits for the head', null],
  [{ proxy: 'go', length: LONG, ordered: true }, 'waits after one line', null],
  [{ proxy: 'go' }, 'waits after one line', null],
  [{ proxy: 'go', length: LONG }, 'waits after one line', 2000],
  [{ proxy: 'go', length: LONG }, 'waits after two lines', null],
  [{ proxy: 'go', length: LONG }, 'stalls within a line', null],
  [{ proxy: 'go', length: LONG }, 'sends 128 kbit/s', null],
  [{ proxy: 'go', length: LONG, program: 'curl' }, 'waits for the head', null],
  [{ proxy: 'go', length: LONG, program: 'client' }, 'sends 128 kbit/s', 500],
  [{ proxy: 'go', length: LONG, program: 'client' }, 'sends 1 Mbit/s', null],
  [{ proxy: 'go', length: GO_DISCARD_BYTES + 1000, program: 'client' }, 'sends 128 kbit/s', null],
  [{ proxy: 'nginx' }, 'waits for the head', 2000],
  [{ proxy: 'nginx' }, 'waits after two lines', 500],
  [{ proxy: 'nginx' }, 'sends single lines', 500],
  [{ proxy: 'nginx' }, 'ends a line at every second poll', 10_000],
  [{ proxy: 'nginx' }, 'waits after a burst', 1000],
  [{ proxy: 'nginx' }, 'sends 128 kbit/s', 10_000],
  [{ proxy: 'nginx' }, 'sends whole lines fast', null],
  [{ proxy: 'nginx', program: 'curl' }, 'waits for the head', null],
  [{ proxy: 'nginx', program: 'curl' }, 'sends single lines', 10_000],
  [{ proxy: 'nginx', program: 'curl', length: LONG }, 'waits after two lines', null],
])('a sender %j that %s gets an early answer after %p ms', (fields, way, expected) => {
  const { sender, body, receive } = bodyOf(fields);
  let lines = 0;
  while (
    !answersEarly(sender, body.arrival) &&
    body.arrival.ms < 60_000 &&
    body.arrival.bytes < (sender.length ?? Infinity)
  ) {
    lines += receive(WAYS[way](body.arrival)).split('\n').length - 1;
    body.poll(lines);
  }
  expect(answersEarly(sender, body.arrival) ? body.arrival.ms : null).toBe(expected);
});

test('a sender counts as neither slow nor pausing while the node does not read', () => {
  const body = new LinesBody({ read: () => Buffer.from('a\n') }, bodyOf({}).sender);
  body.read();
  body.poll(1);
  expect(body.arrival).toMatchObject({ slowMs: 0, pausedMs: 0 });
});

describe('after an early answer through a proxy in Go', () => {
  test.each([{ proxy: 'go' }, { answers: 'late' }] as const)(
    'with %j the end of the body is returned only when it is whole',
    (sender) => {
      const { body, receive } = bodyOf({ ...sender, program: 'client', length: GO_DISCARD_BYTES + 4 });
      body.answerBegan();
      const middle = 'x'.repeat(GO_DISCARD_BYTES - 3);
      expect(['a\nb\n', 'c\n', middle, '\n'].map(receive)).toEqual(['a\nb\n', '', '', `c\n${middle}\n`]);
    },
  );

  test('single whole lines are returned at once, until one comes in another way', () => {
    const { body, receive } = bodyOf({ proxy: 'go', length: 10 });
    body.answerBegan();
    expect(['a\n', 'b\nc\n', 'd\n', 'e\n'].map(receive)).toEqual(['a\n', '', '', 'b\nc\nd\ne\n']);
  });

  test('the rest of a line that began before the end is no single line', () => {
    const { body, receive } = bodyOf({ proxy: 'go', length: GO_DISCARD_BYTES + 1 });
    body.answerBegan();
    expect(['a', 'z\n'].map(receive)).toEqual(['a', '']);
  });
});

test.each<Partial<Sender>>([{}, { proxy: 'nginx' }, { proxy: 'go', answers: 'early' }])(
  'after an early answer to a sender %j, the end of the body is returned as it comes',
  (fields) => {
    const { body, receive } = bodyOf({ ...fields, length: 10 });
    body.answerBegan();
    expect(receive('a\nb\n')).toBe('a\nb\n');
  },
);

test('a body of known length is incomplete until its last byte, wherever its lines end', () => {
  const { body, receive } = bodyOf({ length: 3 });
  receive('a\n');
  expect(body.isIncomplete).toBe(true);
  receive('b');
  expect(body.isIncomplete).toBe(false);
});
