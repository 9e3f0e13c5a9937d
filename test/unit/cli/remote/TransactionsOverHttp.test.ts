import type { ServerResponse } from 'node:http';
import { runInProcess } from '../../../support/processes/runInProcess';
import { fake, stopFakes } from '../../../support/fakes/clientFixture';
import { entry, refuse, respond } from '../../../support/fakes/FakeNode';

afterEach(stopFakes);

type Try = (answer: ServerResponse) => void;

const lost: Try = (answer) => refuse(answer, 504, 'UNKNOWN_OUTCOME');
const refused =
  (final: boolean): Try =>
  (answer) =>
    refuse(answer, 412, 'CONDITION_FAILED', { lastIndex: 4, condition: 0, key: 'k', final });

/** Runs the command at a node that answers the tries in this way. */
async function run(tries: Try[], name = {}) {
  const node = await fake(({ url }, answer) => {
    if (url === '/readyz') respond(answer, 200, { status: 'ready' });
    else tries.shift()?.(answer);
  });
  const json = JSON.stringify({ logs: [{ key: 'k', value: 'v' }], ...name });
  const { status, stdout = '' } = await runInProcess(['--json', '--url', node.url, 'transaction', json]);
  const names = node.requests
    .filter(({ method }) => method === 'POST')
    .map(({ headers }) => [headers['mokka-session'], headers['mokka-nonce'], headers['mokka-since']]);
  return { status, answer: JSON.parse(stdout) as unknown, names };
}

const stored: Try = (answer) => respond(answer, 201, { logs: [entry(1)] });

test('after a lost answer the transaction is sent again with the same name and since', async () => {
  const { status, names } = await run([lost, stored]);
  expect(status).toBe(0);
  expect(names).toEqual([[expect.stringMatching(/^[0-9a-f]{16}$/), '0', 'mark-1'], names[0]]);
});

test('an idempotency key gives each command the same name, and no since that is later than its first try', async () => {
  const [first, second] = [
    await run([stored], { idempotencyKey: 'a' }),
    await run([stored], { idempotencyKey: 'a' }),
  ];
  expect(second.names).toEqual([[first.names[0]?.[0], '0', undefined]]);
});

test.each([
  ['a final refusal after a lost answer', [lost, refused(true)], 14, { condition: 0, key: 'k', final: true }],
  ['another refusal after a lost answer', [lost, refused(false)], 5, { code: 'UNKNOWN_OUTCOME' }],
  ['another refusal of the first try', [refused(false)], 14, { condition: 0, final: false }],
])('%s has its true outcome', async (_, tries, status, error) => {
  expect(await run(tries)).toMatchObject({ status, answer: { error } });
});
