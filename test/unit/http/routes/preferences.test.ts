import { TestServer } from '../../../support/fakes/FakeHttpNode';

const SESSION = '00000000000000aa';
const NDJSON = { 'content-type': 'application/x-ndjson' };

let opened: TestServer;
let sequences: number;
beforeEach(async () => {
  opened = await TestServer.open();
  sequences = 0;
  opened.node.orderedApi = { leads: true, sequence: () => (sequences++, opened.node.logApi) };
});
afterEach(() => opened.close());

async function postLines(lines: readonly unknown[], headers: Record<string, string>) {
  const answer = await opened.post(lines.map((line) => JSON.stringify(line)).join('\n'), {
    ...NDJSON,
    ...headers,
  });
  const results = (await answer.text()).trim().split('\n');
  return {
    answer,
    results: results.map((line) => JSON.parse(line) as { result?: object; error?: { code: string } }),
  };
}

const LOG = { key: 'k', value: 'v' };

test.each(['return=minimal', 'wait=5, Return = "minimal"; a=b, ordered'])(
  'with Prefer: %s a log is answered without its content',
  async (prefer) => {
    const answer = await opened.post(LOG, { prefer });
    const { log, ...minimal } = opened.node.log[0] ?? {};
    expect([log, await answer.json()]).toEqual([expect.anything(), minimal]);
    expect(Object.fromEntries(answer.headers)).toMatchObject({
      'preference-applied': 'return=minimal',
      'mokka-role': 'leader',
      location: '/v1/log/1',
    });
    const { results } = await postLines([LOG], { prefer });
    expect(Object.keys(results[0]?.result ?? {})).toEqual(Object.keys(minimal));
  },
);

test('ordered lines are one sequence, share a session and a since, and stop at a malformed one', async () => {
  const headers = { prefer: 'ordered', 'mokka-session': SESSION, 'mokka-since': 'mark-0' };
  const { answer, results } = await postLines([{ ...LOG, nonce: 1 }, { key: 'k' }, LOG], headers);
  expect(answer.headers.get('preference-applied')).toBe('ordered');
  expect(results.map(({ error }) => error?.code)).toEqual([undefined, 'BAD_ARGUMENT', 'BUSY']);
  expect([sequences, opened.node.pushes]).toEqual([
    1,
    [{ key: 'k', options: { session: SESSION, since: 'mark-0' } }],
  ]);
});

test.each([
  ['ordered, conflicts=skip', 'ordered, conflicts=skip'],
  ['conflicts=skip', null],
])('of Prefer: %s, the node applies %s', async (prefer, applied) => {
  expect((await postLines([LOG], { prefer })).answer.headers.get('preference-applied')).toBe(applied);
});

test('without the preference, lines go on after a failure, and share no session', async () => {
  const { answer, results } = await postLines([{ key: 'k' }, LOG], { prefer: 'respond-async' });
  expect([answer.headers.get('preference-applied'), sequences]).toEqual([null, 0]);
  expect(results.map(({ error }) => error?.code)).toEqual(['BAD_ARGUMENT', undefined]);
  expect((await postLines([LOG], { 'mokka-session': SESSION })).answer.status).toBe(400);
});

test('ordered lines share no nonce, key or condition', async () => {
  for (const name of ['mokka-nonce', 'idempotency-key', 'mokka-if-last'])
    expect((await postLines([LOG], { prefer: 'ordered', [name]: '1' })).answer.status).toBe(400);
});
