import { FilterIndex, LOOKUP_STEP_BYTES_MAX } from '../../../src/mokka/requests/FilterIndex';
import { FollowedPages } from '../../../src/mokka/requests/FollowedPages';
import { Subscriptions } from '../../../src/mokka/requests/Subscriptions';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { until } from '../../support/until';

/** Readers of other keys at a real node, over HTTP. */

let node: ServedNode;
beforeEach(async () => (node = await servedNode()));
afterEach(async () => {
  jest.restoreAllMocks();
  await node.stop();
});

test('puts and a trim wake no watch and no long poll of other keys, and each then gets its own put', async () => {
  const selects = jest.spyOn(FollowedPages.prototype, 'select');
  const users = ['1', '2', '3'];
  const answers = await Promise.all(
    users.flatMap((user) =>
      [`follow=ndjson&keyPrefix=${user}/`, `follow=sse&key=${user}/name`, `wait=50&keyPrefix=${user}/`].map(
        (query) => node.fetch(`/v1/log?${query}`, { headers: { accept: '*/*; keep-alive=fast' } }),
      ),
    ),
  );
  await until(60_000, 'all readers wait', () => selects.mock.calls[answers.length - 1]);
  const pairs = node.log.kv();
  for (let put = 0; put < 50; put++) await pairs.put('busy', '');
  await node.log.trim(50);
  expect(selects).toHaveBeenCalledTimes(answers.length);

  for (const user of users) await pairs.put(`${user}/name`, '');
  const keys = await Promise.all(answers.map(async (answer) => (await textUpTo(answer, /"key":"(.+?)"/))[1]));
  expect(keys).toEqual(users.flatMap((user) => Array<string>(3).fill(`${user}/name`)));
});

test('a quiet stream gets its position with a keep-alive', async () => {
  const headers = { accept: '*/*; keep-alive=fast' };
  const answer = await node.fetch('/v1/log?follow=ndjson&key=rare', { headers });
  for (let put = 0; put < 3; put++) await node.log.append('busy', '');
  expect((await textUpTo(answer, /"next":4|"error"/))[0]).toBe('"next":4');
});

test('a trim waits for logs that are still looked up, and does not end a quiet reader', async () => {
  const joins = jest.spyOn(FilterIndex.prototype, 'join');
  const stream = node.log.follow({ key: 'rare' });
  const first = stream.next();
  const index = await until(
    60_000,
    'the reader waits',
    () => joins.mock.contexts[0] as FilterIndex | undefined,
  );
  // Only a tick takes a step now, and only once all is committed. Each log needs a step.
  const step = index.step.bind(index);
  jest.spyOn(FilterIndex.prototype, 'step').mockReturnValue();
  const value = 'v'.repeat(LOOKUP_STEP_BYTES_MAX / 2);
  for (let put = 0; put < 12; put++) await node.log.append('busy', value);
  jest.spyOn(Subscriptions.prototype, 'trimmedTo').mockImplementation(step);
  await node.log.trim(12);
  const rare = await node.log.append('rare', '');
  expect((await first).value).toEqual(rare);
  await stream.return();
});

/** Reads an answer until its text has a match. */
async function textUpTo({ body }: Response, pattern: RegExp): Promise<RegExpExecArray> {
  let text = '';
  for await (const piece of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    const match = pattern.exec((text += piece));
    if (match !== null) return match;
  }
  throw new Error(`the answer ended after ${text}`);
}
