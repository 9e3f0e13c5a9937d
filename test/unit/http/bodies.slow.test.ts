import { request } from 'node:http';
import { entryHashHex, type LogEntry } from '../../../src/entry/Entry';
import { RequestError } from '../../../src/shared/requestErrors';
import { HTTP_WRITE_BYTES_MAX, HTTP_BYTES_OWN } from '../../../src/limits/http';
import { TestServer } from '../../support/fakes/FakeHttpNode';

let opened: TestServer;
beforeEach(async () => (opened = await TestServer.open()));
afterEach(() => opened.close());

const LOG = { key: 'super', value: 'test' };
const NDJSON = { 'content-type': 'application/x-ndjson' };

/** The status of a push without Content-Length. */
function pushChunked(body: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const headers = { 'content-type': 'application/json', authorization: 'Bearer token-of-admin' };
    const outgoing = request(`${opened.server.address}/v1/log`, { method: 'POST', headers }, (answer) => {
      answer.resume();
      resolve(answer.statusCode);
    });
    outgoing.once('error', reject);
    for (let at = 0; at < body.length; at += HTTP_BYTES_OWN)
      outgoing.write(body.slice(at, at + HTTP_BYTES_OWN));
    outgoing.end();
  });
}

describe('a body', () => {
  test('without Content-Length is accepted up to the same limit', async () => {
    const log = (length: number): string => JSON.stringify({ ...LOG, value: 'v'.repeat(length) });
    expect(await pushChunked(log(1))).toBe(201);
    expect(await pushChunked(log(3 * HTTP_BYTES_OWN))).toBe(201);
    expect(opened.node.log[1]?.log.value.value).toHaveLength(3 * HTTP_BYTES_OWN);
    expect(await pushChunked(log(HTTP_WRITE_BYTES_MAX))).toBe(413);
    expect(opened.node.log).toHaveLength(2);
  });

  test('of exactly HTTP_WRITE_BYTES_MAX is accepted, and a longer one is 413', async () => {
    const padded = JSON.stringify(LOG).padEnd(HTTP_WRITE_BYTES_MAX);
    expect((await opened.post(padded)).status).toBe(201);
    expect((await opened.post(`${padded} `)).status).toBe(413);
  });

  test('may contain U+FFFD', async () => {
    expect((await opened.post({ ...LOG, value: 'a\uFFFDb' })).status).toBe(201);
    expect(opened.node.log[0]?.log.value.value).toBe('a\uFFFDb');
  });

  test('whose value is not UTF-8 is refused, and not stored as something else', async () => {
    const body = Buffer.concat([Buffer.from('{"key":"a","value":"'), Buffer.from([0xff]), Buffer.from('"}')]);
    const headers = { 'content-type': 'application/json' };
    const answer = await opened.fetch('/v1/log', { method: 'POST', body, headers });
    expect(answer.status).toBe(400);
    expect(opened.node.log).toEqual([]);
  });

  test('may begin with a byte-order mark, as JSON and as lines', async () => {
    const log = `\uFEFF${JSON.stringify(LOG)}`;
    expect((await opened.post(log)).status).toBe(201);
    const lines = await opened.post(`${log}\r\n${JSON.stringify(LOG)}\r\n`, NDJSON);
    expect((await lines.text()).match(/"ok":true/g)).toHaveLength(2);
    expect(opened.node.log.map((entry) => entry.log.key)).toEqual(['super', 'super', 'super']);
  });

  test.each([
    ['with a mark', '\uFEFF'],
    ['without one', ''],
  ])('in UTF-16 %s is refused with an error that names UTF-8', async (_, mark) => {
    const body = Buffer.from(`${mark}${JSON.stringify({ ...LOG, value: 'tée' })}\n`, 'utf16le');
    for (const order of [body, Buffer.from(body).swap16()])
      for (const headers of [{ 'content-type': 'application/json' }, NDJSON]) {
        const answer = await opened.fetch('/v1/log', { method: 'POST', body: order, headers });
        expect(await answer.text()).toMatch(/not (JSON in )?UTF-8/);
      }
    expect(opened.node.log).toEqual([]);
  });

  test.each(['Application/JSON', 'application/json; charset=utf-8', 'application/json ;charset=utf-8'])(
    'of the type %s is read as JSON',
    async (type) => {
      const answer = await opened.post(LOG, { 'content-type': type });
      expect([answer.status, answer.headers.get('etag')]).toEqual([
        201,
        `"${opened.node.log[0]?.hash ?? ''}"`,
      ]);
    },
  );

  test.each(['application/ndjson', 'application/jsonl'])('of the type %s is read as NDJSON', async (type) => {
    const answer = await opened.post(`${JSON.stringify(LOG)}\n`, { 'content-type': type });
    expect(await answer.json()).toMatchObject({ ok: true, result: { index: 1 } });
    expect(answer.headers.get('mokka-since')).toBe('mark-0');
  });

  test('with a wrong field is refused with the name of that field', async () => {
    expect(await (await opened.post({ key: 'a', value: 1 })).json()).toMatchObject({
      detail: expect.stringMatching(/^value /) as string,
    });
  });
});

describe('answers to lines', () => {
  const post = (lines: string): Promise<Response> =>
    opened.post(lines, { 'content-type': 'application/x-ndjson' });
  const outcomes = async (answer: Response): Promise<unknown[]> =>
    (await answer.text())
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as { ok: unknown }).ok);

  test('keep their order when a later line fails before an earlier one is stored', async () => {
    let release: () => void = () => undefined;
    opened.node.held = new Promise((resolve) => (release = resolve));
    const answer = await post(`${JSON.stringify(LOG)}\nnonsense\n${JSON.stringify(LOG)}\n`);
    while (opened.node.pushes.length < 2) await new Promise(setImmediate);
    for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate);
    release();
    expect(await outcomes(answer)).toEqual([true, false, true]);
  });

  test('keep their order when a line in the middle is slow', async () => {
    let release: () => void = () => undefined;
    const held = new Promise<void>((resolve) => (release = resolve));
    const { push } = opened.node.logApi;
    opened.node.logApi.push = async (key, value, options) => {
      if (key === 'slow') await held;
      return push(key, value, options);
    };
    const slow = JSON.stringify({ ...LOG, key: 'slow' });
    const answer = await post(`${JSON.stringify(LOG)}\n${slow}\nnonsense\n`);
    while (opened.node.log.length < 1) await new Promise(setImmediate);
    for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate);
    release();
    expect(await outcomes(answer)).toEqual([true, true, false]);
  });

  test('all arrive when they take more than one write', async () => {
    const line = JSON.stringify({ ...LOG, value: 'v'.repeat(HTTP_BYTES_OWN) });
    expect(await outcomes(await post(`${line}\n`.repeat(40)))).toEqual(
      Array.from({ length: 40 }, () => true),
    );
    expect(opened.node.log).toHaveLength(40);
  });
});

describe('reading', () => {
  beforeEach(() => {
    for (const value of ['1', '2', '3']) opened.node.add('a', value);
  });

  test('begins with the first log, in pages of 100', async () => {
    for (let value = 4; value <= 101; value++) opened.node.add('a', String(value));
    const page = (await (await opened.fetch('/v1/log')).json()) as { logs: LogEntry[]; next: number };
    expect([page.logs[0]?.index, page.next]).toEqual([1, 101]);
  });

  test.each(['-1', '1.5', 'x', '1e2', '0x10'])('with the malformed Last-Event-ID %s is 400', async (seen) => {
    const answer = await opened.fetch('/v1/log?follow=sse', { headers: { 'last-event-id': seen } });
    expect(answer.status).toBe(400);
    expect((await opened.fetch('/v1/log?follow=sse&wait=1')).status).toBe(400);
  });

  test('with an empty Last-Event-ID begins at from', async () => {
    const answer = await opened.fetch('/v1/log?follow=sse&from=3', { headers: { 'last-event-id': '' } });
    const reader = answer.body?.getReader();
    let text = '';
    while (!text.includes('id: 3'))
      text += new TextDecoder().decode((await reader?.read())?.value as Uint8Array);
    await reader?.cancel();
    expect(text).not.toContain('id: 1');
  });

  test.each([
    ['sse', 'event: problem\ndata: '],
    ['ndjson', '{"error":'],
  ])('as %s ends with the node’s error, after all logs', async (follow, begins) => {
    const [entry] = opened.node.stored;
    opened.node.storedLogs.follow = async function* () {
      await Promise.resolve();
      if (entry !== undefined) yield [entry];
      throw new RequestError('NODE_UNREACHABLE', 'this node has stopped');
    };
    const answer = await opened.fetch(`/v1/log?follow=${follow}`);
    const text = await answer.text();
    expect(text.indexOf(begins)).toBeGreaterThan(
      text.indexOf(entry === undefined ? 'no log' : entryHashHex(entry)),
    );
    expect(text).toContain('NODE_UNREACHABLE');
  });

  test('a stream that fails before its first log is answered with the error’s status', async () => {
    opened.node.storedLogs.follow = async function* () {
      await Promise.resolve();
      yield* [];
      throw new RequestError('NODE_UNREACHABLE', 'this node has stopped');
    };
    expect((await opened.fetch('/v1/log?follow=sse')).status).toBe(503);
  });

  test.each(['*', 'W/"HASH"', '"x" , "HASH"'])('with If-None-Match: %s is 304', async (tags) => {
    const tag = tags.replace('HASH', opened.node.log[0]?.hash ?? '');
    expect((await opened.fetch('/v1/log/1', { headers: { 'if-none-match': tag } })).status).toBe(304);
  });

  test('answers an unexpected error with 500, without its message', async () => {
    opened.node.storedLogs.page = () => Promise.reject(new TypeError('secret words'));
    const answer = await opened.fetch('/v1/log');
    const text = await answer.text();
    expect([answer.status, text.includes('secret words')]).toEqual([500, false]);
    expect(text).toContain('INTERNAL');
  });
});
