import { TestServer } from '../../../support/fakes/FakeHttpNode';

let opened: TestServer;
beforeEach(async () => (opened = await TestServer.open()));
afterEach(() => opened.close());

const head = (path: string): Promise<Response> => opened.fetch(path, { method: 'HEAD' });

test.each([
  ['wait=50', 'application/json'],
  ['follow=sse', 'text/event-stream'],
  ['follow=ndjson', 'application/x-ndjson'],
])('HEAD with %s is answered at once, and keeps no slot', async (query, type) => {
  opened.node.leaveSlots(2);
  for (let times = 0; times < 5; times++) {
    const answer = await head(`/v1/log?from=1&${query}`);
    expect([answer.status, answer.headers.get('content-type')]).toEqual([200, type]);
    expect(await answer.text()).toBe('');
  }
});

test('HEAD of a stream that would be refused has the status of GET', async () => {
  opened.node.floor = 3;
  expect((await head('/v1/log?from=1&follow=sse')).status).toBe(410);
  expect((await head('/v1/log?from=1&follow=none')).status).toBe(400);
});
