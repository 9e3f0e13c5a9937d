import { connect } from 'node:net';
import { HTTP_WRITE_BYTES_MAX } from '../../../src/limits/http';
import { TestServer } from '../../support/fakes/FakeHttpNode';

let opened: TestServer;
beforeAll(async () => (opened = await TestServer.open()));
afterAll(() => opened.close());

/** All that the server answers to these bytes until it closes the connection, or an answer is whole. */
function answersTo(sent: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    const socket = connect(Number(new URL(opened.server.address).port), '127.0.0.1', () =>
      socket.write(sent, 'latin1'),
    );
    socket.setEncoding('latin1').on('data', (piece: string) => {
      text += piece;
      if (text.endsWith('}')) socket.end();
    });
    socket.once('error', reject).once('close', () => resolve(text));
  });
}

const HOST = 'Host: 127.0.0.1\r\n';
const TOKEN = 'Authorization: Bearer token-of-admin\r\n';
const JSON_LOG = '{"key":"a","value":"1"}';
const post = (headers: string, body: string): string =>
  `POST /v1/log HTTP/1.1\r\n${HOST}${TOKEN}Content-Type: application/json\r\n${headers}\r\n${body}`;
const get = (path: string, headers = HOST): string => `GET ${path} HTTP/1.1\r\n${headers}\r\n`;

type Row = [what: string, sent: string, status: number, code: string];

test.each<Row>([
  ['no request at all', 'NONSENSE\r\n\r\n', 400, 'BAD_ARGUMENT'],
  ['the beginning of TLS', '\x16\x03\x01\x00\xc8\x01', 400, 'BAD_ARGUMENT'],
  ['the beginning of HTTP/2', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 400, 'BAD_ARGUMENT'],
  ['lines that end with LF alone', 'GET /livez HTTP/1.1\nHost: 127.0.0.1\n\n', 400, 'BAD_ARGUMENT'],
  ['a folded header', get('/livez', `${HOST}X: a\r\n b\r\n`), 400, 'BAD_ARGUMENT'],
  ['no Host', get('/livez', ''), 400, 'BAD_ARGUMENT'],
  ['two Hosts', get('/livez', `${HOST}Host: example.org\r\n`), 400, 'BAD_ARGUMENT'],
  ['two tokens', get('/v1/info', `${HOST}${TOKEN}Authorization: Bearer x\r\n`), 401, 'UNAUTHENTICATED'],
  [
    'both Transfer-Encoding and Content-Length',
    post('Transfer-Encoding: chunked\r\nContent-Length: 23\r\n', '0\r\n\r\n'),
    400,
    'BAD_ARGUMENT',
  ],
  ['two lengths', post('Content-Length: 23\r\nContent-Length: 23\r\n', JSON_LOG), 400, 'BAD_ARGUMENT'],
  ['a head that is too long', get(`/${'a'.repeat(20_000)}`), 431, 'TOO_LARGE'],
  [
    'two different Idempotency-Keys',
    post('Idempotency-Key: a\r\nIdempotency-Key: b\r\nContent-Length: 23\r\n', JSON_LOG),
    400,
    'BAD_ARGUMENT',
  ],
  [
    'a header Mokka-… that does not exist',
    post('Mokka-IfLast: 0\r\nContent-Length: 23\r\n', JSON_LOG),
    400,
    'BAD_ARGUMENT',
  ],
  [
    'a condition in the address',
    post('Content-Length: 23\r\n', JSON_LOG).replace('/v1/log', '/v1/log?ifKeyLast=0'),
    400,
    'BAD_ARGUMENT',
  ],
  ['a condition of HTTP', post('If-Match: "x"\r\nContent-Length: 23\r\n', JSON_LOG), 412, 'BAD_ARGUMENT'],
  ['If-None-Match: *', post('If-None-Match: *\r\nContent-Length: 23\r\n', JSON_LOG), 412, 'BAD_ARGUMENT'],
  [
    'a compressed body',
    post('Content-Encoding: gzip\r\nContent-Length: 23\r\n', JSON_LOG),
    415,
    'BAD_ARGUMENT',
  ],
  ['CONNECT', `CONNECT 127.0.0.1:80 HTTP/1.1\r\n${HOST}\r\n`, 405, 'BAD_COMMAND'],
  ['TRACE', `TRACE /v1/log HTTP/1.1\r\n${HOST}\r\n`, 405, 'BAD_COMMAND'],
])(
  'a malformed request (%s) is answered with a problem, and stores nothing',
  async (_, sent, status, code) => {
    const [head = '', body = ''] = (await answersTo(sent)).split('\r\n\r\n');
    expect(head).toMatch(new RegExp(`^HTTP/1.1 ${status} \\w`));
    expect(head.toLowerCase()).toContain('\r\ncontent-type: application/problem+json');
    expect(JSON.parse(body)).toMatchObject({ status, code });
    expect(opened.node.pushes).toEqual([]);
  },
);

test('malformed bytes after an unanswered request get no 400 that could pass for its answer', async () => {
  let go: () => void = () => undefined;
  opened.node.held = new Promise((resolve) => (go = resolve));
  const answered = answersTo(`${post(`Content-Length: ${JSON_LOG.length}\r\n`, JSON_LOG)}NONSENSE\r\n\r\n`);
  expect(await answered).not.toContain('400');
  go();
});

test('a body that breaks off, or whose chunk has no length, is not stored, and its connection is closed', async () => {
  const before = opened.node.pushes.length;
  for (const chunk of ['zz\r\nabc\r\n', `17\r\n${JSON_LOG}\n0\n\n`])
    expect(await answersTo(post('Transfer-Encoding: chunked\r\n', chunk))).toBe('');
  expect(opened.node.pushes).toHaveLength(before);
});

test.each([
  ['an expectation that is not known', `${HOST}Expect: something\r\n`, '/livez'],
  ['an address without a path', HOST, 'http://127.0.0.1'],
])('%s is served', async (_, headers, path) => {
  const headed = `${headers}Connection: close\r\n`;
  expect(await answersTo(get(path, headed))).toMatch(/^HTTP\/1\.1 200 /);
});

describe('a request with Expect: 100-continue', () => {
  const expects = 'Expect: 100-continue\r\n';

  test.each([
    ['without a token', post(`${expects}Content-Length: 23\r\n`, '').replace(TOKEN, ''), 401],
    ['that is too long', post(`${expects}Content-Length: ${HTTP_WRITE_BYTES_MAX + 1}\r\n`, ''), 413],
    ['of another type', post(`${expects}Content-Length: 23\r\n`, '').replace('/json', '/xml'), 415],
  ])('%s is refused without 100 Continue, and its connection closed', async (_, sent, status) => {
    expect(await answersTo(sent)).toMatch(
      new RegExp(`^HTTP/1.1 ${status} [^]*\r\nconnection: close\r\n`, 'i'),
    );
  });

  test.each(['json', 'x-ndjson'])('of the type %s gets 100 Continue once', async (type) => {
    const head = post(`${expects}Content-Length: 23\r\n`, '').replace('/json', `/${type}`);
    const socket = connect(Number(new URL(opened.server.address).port), '127.0.0.1');
    socket.setEncoding('latin1').write(head);
    let text = '';
    for await (const piece of socket) {
      if (text === '') socket.write(JSON_LOG);
      text += piece as string;
      if (text.includes('"index"')) break;
    }
    expect(text.match(/HTTP\/1\.1 \d+/g)).toEqual(['HTTP/1.1 100', expect.stringMatching(/20[01]$/)]);
  });
});

describe('an append with a header or parameter that the node does not read', () => {
  const append = (extra: string): Promise<string> =>
    answersTo(
      extra.startsWith('?')
        ? post('Content-Length: 23\r\n', JSON_LOG).replace('/v1/log', `/v1/log${extra}`)
        : post(`${extra}\r\nContent-Length: 23\r\n`, JSON_LOG),
    );

  test.each([
    'Mokka-Trace-Id: 1',
    'Mokka-Iface: eth0',
    'If-Modified-Since: 0',
    '?session=web',
    '?session=web&nonce=1',
    '?session=00c0ffee00c0ffee',
    '?mokka-trace=1',
  ])('%s is stored', async (extra) => {
    expect(await append(extra)).toMatch(/^HTTP\/1.1 201/);
  });

  test.each([
    'Idempotency_Key: a',
    'If-Match: *',
    'If-Match: *\r\nIf-Match: *',
    'If-Match:',
    'Mokka-If-Lats: 0',
    'Mokka_If_Last: 0',
    'Mokka-IfKeyLast: 0',
    'Mokka-Idempotency-Key: a',
    'Mokka-Key-Last: 0',
    'Mokka-IfIndex: 0',
    'Mokka-If: 0',
    '?Session=00C0FFEE00C0FFEE&Nonce=1',
    '?ifLast=0',
    '?if_last=0',
    '?Mokka-Nonce=1',
    '?idempotencyKey=a',
    '?session=00c0ffee00c0ffee&nonce=1',
  ])('%s is refused, because it would be ignored', async (extra) => {
    expect(await append(extra)).toMatch(/^HTTP\/1.1 400[^]*nothing was stored/);
  });

  test('If-None-Match: * is refused when it comes twice too', async () => {
    expect(await append('If-None-Match: *\r\nIf-None-Match: *')).toMatch(/^HTTP\/1.1 412/);
  });

  test('the same Idempotency-Key twice names the same push as once', async () => {
    const push = jest.spyOn(opened.node.logApi, 'push');
    expect(await append('Idempotency-Key: a,b\r\nIdempotency-Key: a,b')).toMatch(/^HTTP\/1.1 201/);
    await append('Idempotency-Key: a,b');
    expect(push.mock.calls[0]).toEqual(push.mock.calls[1]);
  });
});
