import { CLIENT_IDLE_MS, CLIENT_LATE_MS } from '../../../src/client/clientLimits';
import { Endpoints } from '../../../src/client/nodes/Endpoints';
import { LineStream } from '../../../src/client/nodes/LineStream';
import { NodeRequests } from '../../../src/client/nodes/NodeRequests';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

test('the end of a stream on a silent connection waits no longer after slow answers', async () => {
  const abort = jest.fn();
  const requests = new NodeRequests(new Endpoints(['http://a']), undefined, CLIENT_IDLE_MS, () => ({
    head: Promise.resolve({ status: 200, header: () => null }),
    read: () => new Promise(() => undefined),
    abort,
  }));
  requests.times.took(5000, Infinity, 0);
  const request = requests.newRequest(undefined);
  await request.open('/v1/log', { method: 'POST', headers: {}, body: '{}\n', staysOpen: true }, Infinity);
  new LineStream(requests, request).close();
  await jest.advanceTimersByTimeAsync(CLIENT_LATE_MS - 10);
  expect(abort).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(20);
  expect(abort).toHaveBeenCalled();
  expect(jest.getTimerCount()).toBe(0);
});
