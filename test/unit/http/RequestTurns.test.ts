import {
  RequestTurns,
  HTTP_TURN_MS,
  HTTP_TURN_WAITING_MAX,
  HTTP_ACCEPT_MS_MAX,
  HTTP_ACCEPT_TURN_MS,
} from '../../../src/http/RequestTurns';

let turns: RequestTurns;
let now: number;
let begun: string;
beforeEach(() => {
  [turns, now, begun] = [new RequestTurns(), 0, ''];
  jest.spyOn(performance, 'now').mockImplementation(() => now);
});
afterEach(() => jest.restoreAllMocks());

/** Adds a request for each letter. Two fill a turn. */
function add(names: string, isUrgent = false) {
  for (const name of names)
    turns.add(() => {
      begun += name;
      now += HTTP_TURN_MS / 2;
    }, isUrgent);
}

async function nextTurn() {
  await new Promise(setImmediate);
  begun += '|';
}

test('requests begin at once while their turn has time', async () => {
  add('ab');
  await nextTurn();
  add('cd');
  expect(begun).toBe('ab|cd');
});

test('further requests begin in later turns, before those that came after them', async () => {
  add('abcde');
  await nextTurn();
  await nextTurn();
  add('f');
  await nextTurn();
  add('g');
  expect(begun).toBe('ab|cd|ef|g');
});

test('urgent requests begin before those that wait, in their order, and within the time of a turn', async () => {
  add('abcd');
  add('XYZ', true);
  for (let turn = 0; turn < 4; turn++) await nextTurn();
  expect(begun).toBe('ab|XY|Zc|d|');
});

test('no request of a new turn begins before an urgent one that waits', async () => {
  add('WXY', true);
  await nextTurn();
  add('a');
  add('Z', true);
  for (let turn = 0; turn < 3; turn++) await nextTurn();
  expect(begun.replaceAll('|', '')).toBe('WXYZa');
});

/** In a turn for each letter, accepts a connection and adds a request. */
async function connectEach(names: string) {
  for (const name of names) {
    turns.accepted();
    turns.add(() => (begun += name));
    await nextTurn();
  }
}

test('connections with a turn between them delay no request', async () => {
  for (const name of 'abc') {
    await connectEach(name);
    await nextTurn();
  }
  expect(begun).toBe('a||b||c||');
});

test('in a burst of connections, requests wait until a turn accepts none', async () => {
  await connectEach('abcde');
  await nextTurn();
  await nextTurn();
  add('f');
  expect(begun).toBe('a|b|||||cde|f');
});

test.each([
  ['has long turns', () => (now += 4 * HTTP_ACCEPT_TURN_MS)],
  ['holds too many', () => Array.from({ length: HTTP_TURN_WAITING_MAX }, () => turns.add(() => undefined))],
])('requests get two turns when a burst of connections %s', async (_, reachLimit) => {
  await connectEach('abc');
  reachLimit();
  await connectEach('defgh');
  expect(begun).toMatch(/^a\|b\|\|\|c[de|]+f\|\|\|$/);
  await nextTurn();
  await nextTurn();
  expect(begun).toMatch(/gh\|$/);
});

test('an endless burst of quick connections holds a request only up to its time limit', async () => {
  await connectEach('abc');
  for (; !begun.includes('c') && now < 2 * HTTP_ACCEPT_MS_MAX; now++) await connectEach('.');
  expect(now).toBe(HTTP_ACCEPT_MS_MAX + 2);
});

test('connections without requests begin a burst, and nothing runs after its end', () => {
  const immediates: (() => void)[] = [];
  jest.spyOn(globalThis, 'setImmediate').mockImplementation((run) => immediates.push(run) as never);
  const scheduled = [true, true, false].map((accepts) => {
    if (accepts) turns.accepted();
    immediates.shift()?.();
    return immediates.length;
  });
  expect(scheduled).toEqual([1, 1, 0]);
});
