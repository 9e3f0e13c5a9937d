/** The rules of patience that the simulator cannot reach: its nodes are of this release, and its faults meet only short bodies. */
import type { ServerResponse } from 'node:http';
import { connect } from '../../../src/client';
import { clientOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { entry, respond } from '../../support/fakes/FakeNode';
import { until } from '../../support/until';
import { slowLink } from './proxies/slowLink';

afterEach(() => {
  jest.restoreAllMocks();
  stopFakes();
});

const stored = (answer: ServerResponse): void => respond(answer, 201, entry(1));

test('a long value whose answer is lost is sent again before its deadline, if an equal one was quick', async () => {
  const node = await fake(inOrder(stored, () => undefined, stored));
  node.probeStatus = 200;
  const log = clientOf([node]);
  const value = 'v'.repeat(2 ** 20);
  // The clock stands still, so the first one is quick on every machine.
  const clock = jest.spyOn(performance, 'now').mockReturnValue(performance.now());
  await log.append('key', value);
  clock.mockRestore();
  expect(await log.append('key', value, { deadline: 20_000 })).toMatchObject({ index: 1 });
});

test('a long poll and a quiet stream are sent once to a node without keep-alives', async () => {
  const node = await fake(({ url = '' }, answer) => {
    if (url.includes('follow')) answer.write('\n');
  });
  const log = clientOf([node], { idle: Infinity });
  const ending = new AbortController();
  const { signal } = ending;
  const stream = log.follow({ signal }).next();
  await until(60_000, 'the stream is open', () => node.requests.length > 0 || undefined);
  node.probeStatus = 200;
  const page = log.entries({ wait: 50_000, signal });
  // A lost request would be repeated after the fourth probe.
  const { probes } = node;
  await until(60_000, 'the node has passed many probes', () => node.probes > probes + 5 || undefined);
  ending.abort();
  await Promise.allSettled([stream, page]);
  expect(node.requests).toHaveLength(2);
});

test('appendMany succeeds on a link that cannot carry a whole batch within idle', async () => {
  const node = await fake((_, answer, body) => {
    const lines = body.split('\n').length - 1;
    answer.writeHead(200, { 'mokka-role': 'leader', 'mokka-since': 'mark' });
    answer.end(lines === 0 ? JSON.stringify(entry(1)) : '{"result":{"index":1,"hash":""}}\n'.repeat(lines));
  });
  const link = await slowLink(Number(new URL(node.url).port), 2000);
  try {
    const log = connect({ endpoints: `http://127.0.0.1:${link.port}`, idle: 1000, deadline: 20_000 });
    const logs = Array.from({ length: 500 }, () => ({ key: 'key', value: 'v'.repeat(1000) }));
    expect(await log.appendMany(logs)).toMatchObject({ count: 500 });
  } finally {
    link.stop();
  }
});
