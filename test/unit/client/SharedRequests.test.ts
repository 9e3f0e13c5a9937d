import type { AnswerHead } from '../../../src/client/answers/answers';
import { CLIENT_LATE_MS } from '../../../src/client/clientLimits';
import { SharedRequests } from '../../../src/client/transports/SharedRequests';
import type { OutgoingRequest } from '../../../src/client/transports/Transport';

const PROBE: OutgoingRequest = {
  method: 'GET',
  headers: {},
  body: undefined,
  staysOpen: false,
  isShared: true,
};

let shared: SharedRequests;
let sent: { answer: () => void; abort: jest.Mock }[];
let now: number;
beforeEach(() => {
  shared = new SharedRequests();
  sent = [];
  now = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => now);
});
afterEach(() => jest.restoreAllMocks());

function transport() {
  const [pieces, abort] = [['a', 'b'], jest.fn()];
  const head = new Promise<AnswerHead>((resolve) => {
    sent.push({ answer: () => resolve({ status: 200, header: () => null }), abort });
  });
  return { head, abort, read: () => Promise.resolve(pieces.shift() ?? null) };
}

const send = (fields: Partial<OutgoingRequest> = {}, url = 'http://a') =>
  shared.send(transport, url, { ...PROBE, ...fields });

test('equal probes share one request, and each reads its whole answer', async () => {
  for (const probe of [send(), send()])
    expect([await probe.read(), await probe.read(), await probe.read()]).toEqual(['a', 'b', null]);
  expect(sent).toHaveLength(1);
});

test.each([{ isShared: false }, { reconnects: true }])('two requests with %j are both sent', (fields) => {
  send(fields);
  send(fields);
  expect(sent).toHaveLength(2);
});

test('a probe with another token or address has its own request', () => {
  send();
  send({ headers: { authorization: 'other' } });
  send({}, 'http://b');
  expect(sent).toHaveLength(3);
});

test('a probe joins no request that is answered, aborted or old', async () => {
  const { head } = send();
  sent[0]?.answer();
  await head;
  send().abort();
  send();
  now += CLIENT_LATE_MS;
  send();
  expect(sent).toHaveLength(4);
});

test('a shared request is aborted only when all its readers have given up', () => {
  const [first, second] = [send(), send()];
  first.abort();
  first.abort();
  expect(sent[0]?.abort).not.toHaveBeenCalled();
  second.abort();
  expect(sent[0]?.abort).toHaveBeenCalledTimes(1);
});
