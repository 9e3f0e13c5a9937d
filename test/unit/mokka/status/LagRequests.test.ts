import { LAGS_DEADLINE_MS } from '../../../../src/limits/reads';
import { LAGS_WAITING_MAX, LagRequests } from '../../../../src/mokka/status/LagRequests';
import { contextWith } from '../contextWith';

let now = 0;
let sent: [string, number][] = [];
let requests: LagRequests;

beforeEach(() => {
  now = 0;
  sent = [];
  requests = new LagRequests(
    contextWith({
      send: (leader, message) => {
        if (message.type === 'askLags') sent.push([leader, message.id]);
      },
      clock: { now: () => now },
    }),
  );
});

test('only the answer of the leader that got the request counts', async () => {
  const answer = requests.send('leader', 10);
  const id = sent[0]?.[1] ?? 0;
  requests.answered('other', id, [9, 9, 9]);
  requests.answered('leader', id + 1, [9, 9, 9]);
  requests.answered('leader', id, [0, 2, 0]);
  expect(await answer).toEqual([0, 2, 0]);
});

test('a lag of all committed entries or more is unknown', async () => {
  const answer = requests.send('leader', 10);
  requests.answered('leader', sent[0]?.[1] ?? 0, [0, 9, 10, 11]);
  expect(await answer).toEqual([0, 9, null, null]);
});

test('a leader that does not answer in time is not waited for', async () => {
  const answer = requests.send('leader', 10);
  now = LAGS_DEADLINE_MS;
  requests.tick(now);
  expect(await answer).toBeNull();
});

test('a request beyond the limit of waiting ones resolves at once', async () => {
  const waiting = Array.from({ length: LAGS_WAITING_MAX }, () => requests.send('leader', 10));
  expect(await requests.send('leader', 10)).toBeNull();
  requests.tick(Infinity);
  expect(new Set(await Promise.all(waiting))).toEqual(new Set([null]));
});

test('a waiting request resolves without lags when the node stops', async () => {
  const answer = requests.send('leader', 10);
  requests.close();
  expect(await answer).toBeNull();
});
