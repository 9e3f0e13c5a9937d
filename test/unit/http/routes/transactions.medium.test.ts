import { request } from 'node:http';
import {
  TRANSACTION_BYTES_MAX,
  TRANSACTION_CONDITIONS_MAX,
  TRANSACTION_LOGS_MAX,
} from '../../../../src/shared/limits';
import type { LogEntry } from '../../../../src/entry/Entry';
import { HTTP_WRITE_BYTES_MAX } from '../../../../src/limits/http';
import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';
import { TestServer } from '../../../support/fakes/FakeHttpNode';

interface Content {
  readonly logs: LogEntry[];
  readonly index: number;
  readonly code?: string;
  readonly detail?: string;
}

const LOG = { key: 'k', value: 'v' };
const NDJSON = { 'content-type': 'application/x-ndjson' };
const OTHER_IDENTITY = '0'.repeat(32);

describe('a node with transactions', () => {
  let node: ServedNode;
  beforeAll(async () => (node = await servedNode()));
  afterAll(() => node.stop());

  async function post(path: string, content: unknown, headers = {}): Promise<[number, Content]> {
    const body = typeof content === 'string' ? content : JSON.stringify(content);
    const answer = await node.fetch(path, { method: 'POST', body, headers });
    return [answer.status, (await answer.json()) as Content];
  }

  async function postLines(lines: readonly object[], prefer: string): Promise<unknown[]> {
    const body = lines.map((line) => JSON.stringify(line)).join('\n');
    const answer = await node.fetch('/v1/log', { method: 'POST', body, headers: { ...NDJSON, prefer } });
    return (await answer.text())
      .trim()
      .split('\n')
      .map((line): unknown => JSON.parse(line));
  }

  const lastIndex = async (): Promise<number> => (await node.log.info()).committedIndex;

  test.each(['conditions', 'logs'])('a body with two lists of %s is refused', async (name) => {
    const log = JSON.stringify({ key: 'logs', value: '"logs": "conditions":' });
    const fields = `"logs":[${log}],"conditions":[]`;
    const [status, { detail }] = await post('/v1/log', `{"${name}" : [], ${fields}}`);
    expect([status, detail]).toEqual([400, expect.stringContaining(`the field "${name}" twice`)]);
    expect((await post('/v1/log', `{${fields}}`))[0]).toBe(201);
  });

  test.each(['/v1/log', '/v1/transaction'])('%s stores all logs of a named body once', async (path) => {
    const { index } = await node.log.kv().put('stock', '5');
    const transaction = {
      logs: [{ key: 'stock', value: '4', kv: 'put' }, { key: 'cart', kv: 'delete' }, LOG],
      conditions: [
        { key: 'stock', ifIndex: index },
        { key: 'k', ifNoLogAfter: index },
      ],
      identity: (await node.log.info()).identity,
    };
    const [status, { logs }] = await post(path, transaction, { 'idempotency-key': path });
    expect([status, logs]).toEqual([201, (await node.log.entries({ from: index + 1 })).logs]);
    expect(logs).toMatchObject(
      ['4', '', 'v'].map((value) => ({
        log: { value: { value } },
        transaction: { first: index + 1, last: index + 3 },
      })),
    );
    expect(await post(path, transaction, { 'idempotency-key': path, prefer: 'return=minimal' })).toEqual([
      201,
      { logs: logs.map(({ index, term, hash, createdAt }) => ({ index, term, hash, createdAt })) },
    ]);
  });

  test.each([
    ['/v1/log', { logs: [LOG] }],
    ['/v1/read', {}],
    ['/v1/check', {}],
  ])(
    '%s names the condition that failed, refuses another identity, and stores nothing',
    async (path, logs) => {
      const { index } = await node.log.kv().put('pair', '');
      const holds = { key: 'pair', ifIndex: index };
      expect(
        await post(path, { ...logs, conditions: [holds, { key: 'pair', ifNoLogAfter: index - 1 }] }),
      ).toMatchObject([
        412,
        { code: 'CONDITION_FAILED', condition: 1, key: 'pair', lastIndex: index, final: true },
      ]);
      expect(await post(path, { ...logs, conditions: [holds], identity: OTHER_IDENTITY })).toMatchObject([
        409,
        { code: 'POSITION_FOREIGN' },
      ]);
      expect(await lastIndex()).toBe(index);
    },
  );

  test.each(['/v1/read', '/v1/check'])('%s answers conditions that hold with the index', async (path) => {
    const { index } = await node.log.kv().put('pair', '');
    expect(await post(path, { conditions: [{ key: 'pair', ifIndex: index }] })).toEqual([200, { index }]);
  });

  test('ordered lines go on after a final refusal only with conflicts=skip', async () => {
    const { index } = await node.log.append('taken', '');
    const lines = [
      LOG,
      { logs: [LOG, LOG] },
      { logs: [LOG], conditions: [{ key: 'taken', ifNoLogAfter: index - 1 }] },
      { logs: [LOG], idempotencyKey: 'line' },
      LOG,
    ];
    const refused = {
      command: 'transaction',
      error: { code: 'CONDITION_FAILED', condition: 0, key: 'taken', lastIndex: index, final: true },
    };
    expect(await postLines(lines, 'ordered, conflicts=skip')).toMatchObject([
      { command: 'add_log', result: { index: index + 1 } },
      { command: 'transaction', result: { logs: [{ index: index + 2 }, { index: index + 3 }] } },
      refused,
      {
        command: 'transaction',
        result: { logs: [{ index: index + 4 }] },
        since: expect.any(String) as string,
      },
      { command: 'add_log', result: { index: index + 5 } },
    ]);
    expect(await postLines([...lines.slice(2, 3), { logs: [LOG] }, LOG], 'ordered')).toMatchObject([
      refused,
      { command: 'transaction', error: { code: 'BUSY' } },
      { command: 'add_log', error: { code: 'BUSY' } },
    ]);
    expect(await lastIndex()).toBe(index + 5);
  });

  test('the largest transaction fits a body and a line, with each byte escaped', async () => {
    const key = '\u0001';
    const bytes = (TRANSACTION_BYTES_MAX - TRANSACTION_CONDITIONS_MAX) / TRANSACTION_LOGS_MAX - key.length;
    const largest = async () => ({
      logs: Array<object>(TRANSACTION_LOGS_MAX).fill({ key, value: key.repeat(bytes), kv: 'put' }),
      conditions: Array<object>(TRANSACTION_CONDITIONS_MAX).fill({ key, ifNoLogAfter: await lastIndex() }),
    });
    const minimal = { prefer: 'return=minimal' };
    expect((await post('/v1/log', JSON.stringify(await largest(), null, 8), minimal))[0]).toBe(201);
    expect(await postLines([await largest()], minimal.prefer)).toMatchObject([{ ok: true }]);
    const chunked = JSON.stringify(await largest());
    const status = await new Promise((resolve) => {
      const headers = {
        ...minimal,
        authorization: `Bearer ${node.token}`,
        'content-type': 'application/json',
      };
      const sent = request(`${node.url}/v1/log`, { method: 'POST', headers }, (answer) =>
        resolve(answer.resume().statusCode),
      );
      sent.write(chunked);
      sent.end();
    });
    expect(status).toBe(201);
  });

  test.each([
    ['one log too many', JSON.stringify({ logs: Array<object>(TRANSACTION_LOGS_MAX + 1).fill(LOG) })],
    ['a transaction over the limit', JSON.stringify({ logs: [LOG] }).padEnd(HTTP_WRITE_BYTES_MAX + 1)],
  ])('a line with %s is TOO_LARGE', async (_, line) => {
    expect(await post('/v1/log', line, NDJSON)).toMatchObject([200, { error: { code: 'TOO_LARGE' } }]);
  });

  test('a read of a key has Mokka-As-Of, also with NOT_FOUND and TRIMMED', async () => {
    const read = async (path: string) => {
      const { status, headers } = await node.fetch(path);
      return [path, status, Number(headers.get('mokka-as-of'))];
    };
    await node.log.kv().put('found', '');
    const { index } = await node.log.append('other', '');
    for (const path of ['/v1/kv/', '/v1/keys/']) {
      expect(await read(`${path}found`)).toEqual([`${path}found`, 200, index]);
      expect(await read(`${path}missing`)).toEqual([`${path}missing`, 404, index]);
    }
    await node.log.trim(1);
    expect(await read('/v1/keys/missing')).toEqual(['/v1/keys/missing', 410, index]);
  });
});

describe('a node', () => {
  let opened: TestServer;
  beforeAll(async () => (opened = await TestServer.open()));
  afterAll(() => opened.close());

  async function post(path: string, content: unknown, headers = {}): Promise<[number, string | undefined]> {
    const init = { method: 'POST', headers: { 'content-type': 'application/json', ...headers } };
    const answer = await opened.fetch(path, { ...init, body: JSON.stringify(content) });
    return [answer.status, ((await answer.json()) as Content).detail];
  }

  const withCondition = (condition: unknown) => ({ logs: [LOG], conditions: [condition] });

  test.each<[object, string]>([
    [{ logs: [] }, 'logs must not be empty: to check conditions alone, use POST /v1/read'],
    [{ conditions: [] }, 'logs must be a list of logs'],
    [{ logs: [LOG], key: 'k' }, 'this JSON cannot have the field key'],
    [{ logs: [LOG], ifLast: 0 }, 'cannot have the field ifLast'],
    [{ logs: [LOG], identity: 'ours' }, 'identity must be 32 hex digits'],
    [{ logs: ['k'] }, 'logs.0 must be a JSON object'],
    [{ logs: [LOG, { key: 'k', kv: 'put' }] }, 'logs.1.value is missing'],
    [{ logs: [{ key: 'k', value: 4 }] }, 'logs.0.value must be a string'],
    [{ logs: [{ ...LOG, ifIndex: 1 }] }, 'logs.0 cannot have the field ifIndex'],
    [{ logs: [LOG], conditions: {} }, 'conditions must be a list of conditions'],
    [withCondition({ key: 'k' }), 'conditions.0 must have either ifIndex or ifNoLogAfter'],
    [withCondition({ key: 'k', ifIndex: 1, ifNoLogAfter: 1 }), 'conditions.0 must have either'],
    [withCondition({ key: 'k', ifIndex: 0 }), 'for a missing pair, send ifNoLogAfter'],
    [withCondition({ key: 'k', ifNoLogAfter: 7.5 }), 'conditions.0.ifNoLogAfter must be a whole number'],
    [{ logs: Array<object>(2000).fill(LOG) }, 'a transaction of at most 256 logs'],
  ])('refuses the wrong body %#, and names its fault', async (content, detail) => {
    expect(await post('/v1/log', content)).toEqual([400, expect.stringContaining(detail)]);
  });

  test.each([
    ['/v1/log', { 'mokka-if-last': '0' }],
    ['/v1/log', { 'mokka-if-index': '1' }],
    ['/v1/log?index=1', {}],
  ])('refuses a transaction at %s with %j, whose condition would be ignored', async (path, headers) => {
    expect(await post(path, { logs: [LOG] }, headers)).toEqual([400, expect.stringContaining('in the body')]);
  });

  test('refuses an append at /v1/transaction', async () => {
    expect(await post('/v1/transaction', LOG)).toEqual([400, expect.stringContaining('logs must be a list')]);
  });

  test.each<[string, object, string, string]>([
    ['/v1/log', { logs: [LOG] }, 'append', 'read'],
    ['/v1/transaction', { logs: [LOG] }, 'append', 'read'],
    ['/v1/read', { conditions: [] }, 'read', 'append'],
    ['/v1/check', { conditions: [] }, 'read', 'append'],
  ])('admits %s %j with the scope %s, and not with %s', async (path, content, ...scopes) => {
    const answers = scopes.map((scope) => post(path, content, { authorization: `Bearer token-of-${scope}` }));
    expect((await Promise.all(answers)).map(([status]) => status === 403)).toEqual([false, true]);
  });
});
