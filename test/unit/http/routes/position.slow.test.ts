import { setTimeout as pause } from 'node:timers/promises';
import type { Entry } from '../../../../src/entry/Entry';
import { FOLLOW_POSITION_MS } from '../../../../src/http/routes/FollowStream';
import { RequestError } from '../../../../src/shared/requestErrors';
import { TestServer } from '../../../support/fakes/FakeHttpNode';

/** From where a reader goes on, and of which cluster that is. */

const OURS = 'ab'.repeat(16);
const OTHER = 'cd'.repeat(16);
const WAYS = ['', '&limit=2', '&wait=1', '&follow=sse', '&follow=ndjson'];

let opened: TestServer;
beforeEach(async () => {
  opened = await TestServer.open();
  opened.node.info = { ...opened.node.info, identity: OURS };
  for (const value of ['1', '2', '3']) opened.node.add('a', value);
});
afterEach(() => opened.close());

async function refusalOf(answer: Response): Promise<unknown[]> {
  const { code, detail } = (await answer.json()) as { code: string; detail: string };
  expect(detail).toMatch(/restored from a backup, or removed/);
  return [answer.status, code];
}

/** The beginning of a stream, up to a pattern. */
async function beginningOf(answer: Response, until: RegExp): Promise<string> {
  const reader = answer.body?.getReader();
  const decoder = new TextDecoder();
  let text = '';
  while (!until.test(text)) {
    const piece = await reader?.read();
    if (piece === undefined || piece.done) break;
    text += decoder.decode(piece.value as Uint8Array, { stream: true });
  }
  await reader?.cancel();
  return text;
}

describe.each(WAYS)('a position, /v1/log?from=N%s', (way) => {
  test('of another cluster is 409', async () => {
    const answer = await opened.fetch(`/v1/log?from=2${way}&identity=${OTHER}`);
    expect(await refusalOf(answer)).toEqual([409, 'POSITION_FOREIGN']);
  });

  test('of this cluster is read from that index on', async () => {
    const answer = await opened.fetch(`/v1/log?from=2${way}&identity=${OURS}`);
    expect(answer.status).toBe(200);
    expect(await beginningOf(answer, /"index":3/)).toMatch(/"index":2[^]*"index":3/);
  });

  test('of this cluster, but beyond the end of its log, is 409', async () => {
    expect(await refusalOf(await opened.fetch(`/v1/log?from=5${way}&identity=${OURS}`))).toEqual([
      409,
      'POSITION_FOREIGN',
    ]);
  });

  test('is 503 at a node that does not know its cluster yet', async () => {
    opened.node.info = { ...opened.node.info, identity: null };
    expect((await opened.fetch(`/v1/log?from=2${way}&identity=${OURS}`)).status).toBe(503);
  });
});

test.each(['x', OURS.slice(1), OURS.toUpperCase()])('the identity %s is 400', async (identity) => {
  expect((await opened.fetch(`/v1/log?identity=${identity}`)).status).toBe(400);
});

test('without an identity, from may be far beyond the end of the log', async () => {
  const answer = await opened.fetch('/v1/log?from=9&follow=ndjson');
  expect(answer.status).toBe(200);
  await answer.body?.cancel();
});

describe.each(['sse', 'ndjson'])('Last-Event-ID, %s,', (follow) => {
  const resume = (seen: number): Promise<Response> =>
    opened.fetch(`/v1/log?follow=${follow}`, { headers: { 'last-event-id': String(seen) } });

  test('of a log that a quorum does not know is 409', async () => {
    expect(await refusalOf(await resume(20))).toEqual([409, 'POSITION_FOREIGN']);
  });

  test('of the last log, trimmed or not, resumes with the next one', async () => {
    for (const isTrimmed of [false, true]) {
      const last = opened.node.stored.length;
      opened.node.floor = isTrimmed ? last : 0;
      const answer = await resume(last);
      opened.node.add('b', 'next');
      expect(await beginningOf(answer, /"index":\d/)).toContain(`"index":${last + 1}`);
    }
  });

  test('of a log that this lagging node lacks waits for that log', async () => {
    // A node confirms a miss by what the leader has committed, and waits for that.
    let caughtUp: (entry: Entry) => void = () => undefined;
    opened.node.storedLogs.get = () => new Promise((resolve) => (caughtUp = resolve));
    const answer = await resume(4);
    opened.node.add('b', 'seen');
    const seen = opened.node.stored.at(-1);
    if (seen !== undefined) caughtUp(seen);
    opened.node.add('b', 'next');
    expect(await beginningOf(answer, /"index":\d/)).toMatch(/^[^4]*"index":5/);
  });

  test('that is not confirmed in time opens the stream, which ends if the log turns out to be missing', async () => {
    let answered: (entry: null) => void = () => undefined;
    opened.node.storedLogs.get = () => new Promise((resolve) => (answered = resolve));
    const begun = performance.now();
    const answer = await resume(20);
    expect(performance.now() - begun).toBeGreaterThan(FOLLOW_POSITION_MS / 2);
    expect(answer.status).toBe(200);
    answered(null);
    expect(await answer.text()).toMatch(/"code":"POSITION_FOREIGN"/);
  });

  test('keeps the stream open while there is no leader to confirm it', async () => {
    opened.node.storedLogs.get = () => Promise.reject(new RequestError('NO_LEADER', 'nobody confirms'));
    const answer = await resume(20);
    expect(answer.status).toBe(200);
    const ends = answer.text().then(() => 'it ended');
    expect(await Promise.race([ends, pause(100, 'it goes on')])).toBe('it goes on');
    await opened.server.stop(1000);
    await ends;
  });
});
