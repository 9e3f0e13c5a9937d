import { RequestTurns } from '../../../src/http/RequestTurns';
import { HTTP_TURN_MS } from '../../../src/limits/http';

let turns: RequestTurns;
let now: number;
let begun: string;
beforeEach(() => {
  [turns, now, begun] = [new RequestTurns(), 0, ''];
  jest.spyOn(performance, 'now').mockImplementation(() => now);
});
afterEach(() => jest.restoreAllMocks());

/** Adds a request for each letter. Two fill a turn. */
function add(names: string) {
  for (const name of names)
    turns.add(() => {
      begun += name;
      now += HTTP_TURN_MS / 2;
    });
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
