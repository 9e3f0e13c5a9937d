import { getEventListeners } from 'node:events';
import { RequestSlots } from '../../../src/client/calls/RequestSlots';
import { clientOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { entry, refuse, respond } from '../../support/fakes/FakeNode';

afterEach(() => {
  stopFakes();
  jest.restoreAllMocks();
});

test('latest is answered while more long polls wait than the client has slots', async () => {
  let onPoll = (): void => undefined;
  const polled = new Promise<void>((resolve) => (onPoll = resolve));
  const node = await fake(({ url = '' }, answer) => {
    if (url.includes('wait=')) onPoll();
    else respond(answer, 200, entry(1));
  });
  const log = clientOf([node], { underWay: 2 });
  const stop = new AbortController();
  const polls = Promise.allSettled([1, 2, 3].map(() => log.entries({ wait: 60_000, signal: stop.signal })));
  await polled;
  await expect(log.latest('key', { deadline: 30_000 }).finally(() => stop.abort())).resolves.toEqual(
    entry(1),
  );
  await polls;
});

test('a long poll that is repeated waits only for the rest of its time', async () => {
  const now = jest.spyOn(performance, 'now').mockReturnValue(0);
  const node = await fake(
    inOrder(
      (answer) => {
        now.mockReturnValue(6000);
        refuse(answer, 503, 'NO_LEADER');
      },
      (answer) => respond(answer, 200, { logs: [entry(1)], next: 2 }),
    ),
  );
  await clientOf([node]).entries({ wait: 9000 });
  expect(node.requests.flatMap(({ url }) => /wait=\d+/.exec(url)?.[0] ?? [])).toEqual(['wait=9', 'wait=3']);
});

test('calls that wait for a slot share one listener of their signal, and leave none', async () => {
  const slots = new RequestSlots(1);
  const { signal } = new AbortController();
  const turns = Array.from({ length: 13 }, () => slots.take(Infinity, signal).then(() => slots.end()));
  expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  await Promise.all(turns);
  expect(getEventListeners(signal, 'abort')).toHaveLength(0);
});
