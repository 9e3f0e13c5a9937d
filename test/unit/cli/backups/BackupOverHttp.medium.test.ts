import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import timers from 'node:timers/promises';
import { BackupOverHttp } from '../../../../src/cli/backups/BackupOverHttp';
import { ENTRIES_TYPE } from '../../../../src/shared/contract';
import { encodeEntries } from '../../../../src/entry/entryFrames';
import { encodePoint, GENESIS_HASH } from '../../../../src/entry/LogPoint';
import { RECEIPT_BYTES, Receipts } from '../../../../src/entry/Receipts';
import { TRANSFER_FIRST_DEADLINE_MS } from '../../../../src/limits/transfer';
import { BACKUP_ERASING_POLL_MS, BACKUP_ERASING_WAIT_MS } from '../../../../src/limits/backups';
import { REMEMBERED_PUSHES_MAX } from '../../../../src/limits/log';
import { headOf } from '../../../support/storage/backupFixture';
import { buildLog, logs } from '../../../support/storage/logFixture';

interface Answer {
  readonly body: string | Buffer;
  readonly status?: number;
  readonly type?: string;
  /** How far this answer moves the clock, which otherwise stands still. */
  readonly takesMs?: number;
}

const entries = buildLog(logs(3));
const head = headOf(entries);
const headJson = { ...head, floor: encodePoint(head.floor).toString('hex') };

const headWith = (fields: object): Answer => ({ body: JSON.stringify({ ...headJson, ...fields }) });
const refusal = (status: number, code: string, detail = 'refused'): Answer => ({
  status,
  body: JSON.stringify({ code, detail }),
});

const HEAD = headWith({});
const PAGE = { type: ENTRIES_TYPE, body: encodeEntries(entries) };
const READY: Answer = { body: '{"status":"ready"}' };

let answers: Answer[];
let warnings: string[];
let now: number;

const server = createServer((request, response) => {
  // Only a backup takes an answer: a late client of another test may reach this port.
  const isOfBackup = request.url?.startsWith('/v1/backup/') === true;
  const next = isOfBackup ? answers.shift() : undefined;
  const answer = request.url === '/readyz' ? READY : (next ?? refusal(404, 'NOT_FOUND'));
  const { body, status = 200, type = 'application/json', takesMs = 0 } = answer;
  now += takesMs;
  response.writeHead(status, { 'content-type': type, connection: 'close' }).end(body);
});

beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
beforeEach(() => {
  warnings = [];
  now = 1;
  jest.spyOn(performance, 'now').mockImplementation(() => now);
  // Makes the pauses between tries short.
  jest.spyOn(Math, 'random').mockReturnValue(0.001);
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => new Promise((resolve) => server.close(resolve)));

/** A source whose node gives these answers in turn. */
function answering(...given: Answer[]): BackupOverHttp {
  answers = given;
  const endpoints = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const cluster = { endpoints, token: 'token', ca: undefined };
  return new BackupOverHttp(cluster, new AbortController().signal, (line) => warnings.push(line));
}

test.each([
  ['is not JSON', { body: '<html>' }],
  ['counts no entries', headWith({ entries: 0 })],
  ['has cut receipts', headWith({ receipts: 'AAAA' })],
])('a head that %s is requested again', async (_, wrong) => {
  expect(await answering(wrong, HEAD).head(true)).toEqual(head);
});

test('a head with as many receipts as a node keeps is accepted', async () => {
  const rest = Buffer.alloc((REMEMBERED_PUSHES_MAX - entries.length) * RECEIPT_BYTES);
  const receipts = Buffer.concat([Receipts.of(entries, GENESIS_HASH).bytes, rest]).toString('base64');
  expect((await answering(headWith({ receipts })).head(true)).receipts?.last).toBe(REMEMBERED_PUSHES_MAX);
});

test('a page of another content type is requested again, without a warning of damage', async () => {
  expect(await answering({ type: 'text/html', body: '<html>' }, PAGE).read(1, { head })).toEqual(entries);
  expect(warnings).toEqual([]);
});

test.each([
  ['is cut', { ...PAGE, body: PAGE.body.subarray(0, -1) }],
  ['fails the check', { ...PAGE, body: encodeEntries(entries.slice(1)) }],
  ['the node cannot read', refusal(500, 'INTERNAL')],
])('a page that %s is requested again, with one warning for its node', async (_, wrong) => {
  const source = answering(wrong, wrong, PAGE);
  const page = await source.read(1, { head, check: ([first]) => (first?.index === 1 ? null : 'a gap') });
  expect(page).toEqual(entries);
  expect(warnings).toEqual([expect.stringContaining('verify its data directory')]);
});

test('a page that is trimmed fails at once with TRIMMED', async () => {
  const trimmed = { status: 410, body: JSON.stringify({ code: 'TRIMMED', detail: 'trimmed', floor: 2 }) };
  await expect(answering(trimmed, PAGE).read(1, { head })).rejects.toMatchObject({ code: 'TRIMMED' });
});

describe('a node that erases', () => {
  const ERASING = headWith({ isErasing: true, logs: 0 });

  test('is waited for with a note, and its later head is taken', async () => {
    expect(await answering(ERASING, ERASING, HEAD, HEAD).head(true)).toEqual(head);
    expect(warnings).toEqual([expect.stringContaining('erasing values: waiting up to 60 s')]);
  });

  test('is asked again only after a pause', async () => {
    const sleep = jest.spyOn(timers, 'setTimeout');
    await answering(ERASING, ERASING, HEAD, HEAD).head(true);
    expect(sleep.mock.calls.map(([ms]) => ms)).toEqual([BACKUP_ERASING_POLL_MS, BACKUP_ERASING_POLL_MS]);
  });

  test('is copied with a warning when the time is over, and is not waited for again', async () => {
    const source = answering(ERASING, { ...ERASING, takesMs: BACKUP_ERASING_WAIT_MS }, ERASING, ERASING);
    expect([await source.head(false), await source.head(true)]).toEqual(Array(2).fill({ ...head, logs: 0 }));
    expect(warnings).toEqual([expect.stringContaining('waiting'), expect.stringContaining('still erasing')]);
  });
});

describe('the time for retries', () => {
  const slowFailure = { ...refusal(503, 'NO_LEADER'), takesMs: 2 * TRANSFER_FIRST_DEADLINE_MS };

  test('begins at the first failure, however long that try took', async () => {
    const next = { ...slowFailure, takesMs: TRANSFER_FIRST_DEADLINE_MS / 2 };
    expect(await answering(slowFailure, next, HEAD).head(false)).toEqual(head);
  });

  test('does not begin again at later failures', async () => {
    const source = answering(slowFailure, slowFailure, slowFailure, HEAD);
    await expect(source.head(false)).rejects.toMatchObject({ code: 'NO_LEADER' });
  });
});
