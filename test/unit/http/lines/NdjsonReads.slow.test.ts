import { once } from 'node:events';
import { renameSync, writeFileSync } from 'node:fs';
import { request, type ClientRequest, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { openHttp, startNode } from '../../../../src';
import { formatTokenFile, hashToken } from '../../../../src/http/access/tokenFile';
import { HTTP_KEEP_OPEN_READS_MAX, HTTP_OPEN_READS_MAX } from '../../../../src/limits/http';
import { PairReads } from '../../../../src/mokka/requests/PairReads';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { until } from '../../../support/until';

/** Requests to /v1/read that stay open. */

const AUTHORIZATION = { authorization: 'Bearer reader' };
const HEADERS = { ...AUTHORIZATION, 'content-type': 'application/x-ndjson' };

let node: Awaited<ReturnType<typeof startNode>>;
let http: Awaited<ReturnType<typeof openHttp>>;
let tokensFile: string;
const bodies: ClientRequest[] = [];

function writeToken(token: string): void {
  const tokens = [{ sha256: hashToken(token).toString('hex'), scopes: ['read' as const] }];
  writeFileSync(`${tokensFile}.new`, formatTokenFile(tokens), { mode: 0o600 });
  renameSync(`${tokensFile}.new`, tokensFile);
}

beforeEach(async () => {
  tokensFile = join(temporaryFolder(), 'tokens.json');
  writeToken('reader');
  node = await startNode({ memory: true, logLevel: 'error' });
  http = await openHttp(node.mokka, { port: 0, tokensFile });
  await node.log.kv().put('a', '1');
});
afterEach(async () => {
  jest.restoreAllMocks();
  for (const body of bodies.splice(0)) body.destroy();
  await http.stop(0);
  await node.stop();
  await http.stop(0);
});

const lineFor = (...keys: string[]) => `${JSON.stringify({ keys })}\n`;
const get = (key: string) => fetch(`${http.address}/v1/kv/${key}`, { headers: AUTHORIZATION });

async function open(first: string | Buffer = lineFor('a')) {
  const body = request(`${http.address}/v1/read`, { method: 'POST', headers: HEADERS, agent: false });
  bodies.push(body.on('error', () => undefined));
  body.write(first);
  const [answer] = (await once(body, 'response')) as [IncomingMessage];
  let lines: AsyncIterator<string, undefined> | undefined;
  /** The next line of the answer; null after the last. */
  const next = async (): Promise<unknown> => {
    lines ??= createInterface(answer)[Symbol.asyncIterator]();
    return JSON.parse((await lines.next()).value ?? 'null');
  };
  return { body, answer: answer.on('error', () => undefined), next };
}

test('each line is read when it comes, also in pieces, with CRLF, or without an end', async () => {
  const { body, next } = await open(`\ufeff${lineFor('a')}\n{"keys":`);
  expect(await next()).toMatchObject({ results: [{ value: '1' }], next: null, index: 1 });
  await node.log.kv().put('a', '2');
  body.write('["b","a"]}\r\n');
  expect(await next()).toMatchObject({ results: [null, { value: '2' }], index: 2 });
  body.end('{"keys":[]}');
  expect([await next(), await next()]).toEqual([{ results: [], next: null, index: 2 }, null]);
});

test('lines that were sent together are all answered, also when each answer must wait for the reader', async () => {
  await node.log.kv().put('long', 'l'.repeat(200_000));
  const { next } = await open(lineFor('long').repeat(3) + lineFor('a'));
  for (let count = 0; count < 3; count++) await next();
  expect(await next()).toMatchObject({ results: [{ key: 'a' }] });
});

test.each([
  ['no JSON', '{\n', 'BAD_ARGUMENT'],
  ['no UTF-8', Buffer.from('{"keys":["\xe9"]}\n', 'latin1'), 'BAD_ARGUMENT'],
  ['over 64 KiB', lineFor(...Array<string>(70).fill('k'.repeat(1000))), 'TOO_LARGE'],
])('a line that is %s gets a problem, which ends the answer', async (_, line, code) => {
  const { body, next } = await open();
  await next();
  body.write(line);
  body.write(lineFor('a'));
  expect([await next(), await next()]).toMatchObject([{ code }, null]);
});

test('lines with a Content-Length are refused', async () => {
  const answer = await fetch(`${http.address}/v1/read`, {
    method: 'POST',
    headers: HEADERS,
    body: lineFor('a'),
  });
  expect(await answer.json()).toMatchObject({
    status: 400,
    detail: expect.stringContaining('one object') as string,
  });
});

test('the answer ends with the refusal when its token is removed', async () => {
  const { next } = await open();
  await next();
  writeToken('another');
  expect([await next(), await next()]).toMatchObject([{ code: 'UNAUTHENTICATED' }, null]);
});

test('a read whose token is removed while it waits gets the refusal, and no pair', async () => {
  const [idle, reading] = [await open(), await open()];
  await Promise.all([idle.next(), reading.next()]);
  jest.spyOn(PairReads.prototype, 'getMany').mockImplementationOnce(async () => {
    writeToken('another');
    await idle.next();
    return { results: [null], index: 1 };
  });
  reading.body.write(lineFor('a'));
  expect(await reading.next()).toMatchObject({ code: 'UNAUTHENTICATED' });
});

test('an idle request does not hold up the stop of its server', async () => {
  const { next } = await open();
  await next();
  await http.stop(600_000);
  expect(await next()).toBeNull();
});

test('senders that read no answers cannot pass the memory budget, and release it when they are gone', async () => {
  await node.log.kv().put('long', 'l'.repeat(1_000_000));
  const isRefused = async () => {
    const { body, next } = await open(lineFor('long'));
    const { code } = (await next()) as { code?: string };
    body.destroy();
    return code === 'BUSY';
  };
  await until(60_000, 'the budget is used up', async () => {
    await open(lineFor('long').repeat(100));
    return (await isRefused()) || undefined;
  });
  expect((await get('a')).status).toBe(200);
  for (const body of bodies.splice(0)) body.destroy();
  await until(60_000, 'the budget is free', async () => !(await isRefused()) || undefined);
});

test('open requests have their own slots, whose offer ends before the last one', async () => {
  const openUpTo = async (count: number) => {
    while (bodies.length < count) expect((await open()).answer.statusCode).toBe(200);
    const { status, headers } = await get('a');
    return [status, headers.has('mokka-keep-open')];
  };
  expect(await openUpTo(HTTP_KEEP_OPEN_READS_MAX)).toEqual([200, true]);
  expect(await openUpTo(HTTP_KEEP_OPEN_READS_MAX + 1)).toEqual([200, false]);
  expect(await openUpTo(HTTP_OPEN_READS_MAX)).toEqual([200, false]);
  expect(await (await open()).next()).toMatchObject({ code: 'BUSY' });
});
