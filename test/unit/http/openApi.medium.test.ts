import { z } from 'zod';
import { TransactionRefusedError } from '../../../src/shared/requestErrors';
import { storedAt } from '../../../src/http/lines/lineAnswers';
import { allRoutes } from '../../../src/http/routes/allRoutes';
import { TestServer } from '../../support/fakes/FakeHttpNode';

interface Content {
  readonly headers?: object;
  readonly content?: Readonly<Record<string, { schema: Parameters<typeof z.fromJSONSchema>[0] }>>;
}

interface Operation {
  readonly operationId: string;
  readonly parameters: readonly { name: string; in: string; required: boolean }[];
  readonly security: readonly object[];
  readonly requestBody?: Content;
  readonly responses: Readonly<Record<string, Content>>;
}

interface Document {
  readonly openapi: string;
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
}

let opened: TestServer;
let document: Document;
let minimal: Document;
beforeAll(async () => {
  const metrics = { contentType: 'text/plain; version=0.0.4', text: () => Promise.resolve('mokka_term 1\n') };
  opened = await TestServer.open({}, { metrics });
  opened.node.add('a', '1');
  document = inlined((await (await opened.fetch('/openapi.json')).json()) as object) as Document;
  minimal = inlined(
    (await (await opened.fetch('/openapi.json?return=minimal')).json()) as object,
  ) as Document;
});
afterAll(() => opened.close());

/** A document in which each schema is inlined where it is used, and a stream has the schema of its items. */
function inlined(document: object, part: unknown = document): unknown {
  if (Array.isArray(part)) return part.map((each) => inlined(document, each));
  if (typeof part !== 'object' || part === null) return part;
  if ('x-itemSchema' in part) return { schema: inlined(document, part['x-itemSchema']) };
  if ('$ref' in part) {
    const { schemas } = (document as { components: { schemas: Record<string, unknown> } }).components;
    return inlined(document, schemas[String(part.$ref).replace('#/components/schemas/', '')]);
  }
  return Object.fromEntries(Object.entries(part).map(([name, each]) => [name, inlined(document, each)]));
}

/** The same with each object closed: a field that a node answers is to be in the document. */
function closed(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(closed);
  if (typeof schema !== 'object' || schema === null) return schema;
  const parts = Object.fromEntries(Object.entries(schema).map(([name, part]) => [name, closed(part)]));
  return 'properties' in schema ? { ...parts, additionalProperties: false } : parts;
}

/** Checks an answer against its schema in the document. Fails if there is none. */
function checkBody(
  path: string,
  method: string,
  status: string,
  type: string,
  body: string,
  { paths } = document,
): void {
  const answer = paths[path]?.[method]?.responses[status];
  const schema = answer?.content?.[type]?.schema;
  if (schema === undefined) throw new Error(`${method} ${path} ${status} ${type} is not in the document`);
  const checked = z.fromJSONSchema(closed(schema) as typeof schema);
  if (type.startsWith('text/')) expect(typeof body).toBe('string');
  else if (type.endsWith('ndjson'))
    for (const line of body.trim().split('\n')) checked.parse(JSON.parse(line));
  else if (path === '/openapi.json') z.fromJSONSchema(schema).parse(JSON.parse(body));
  else checked.parse(JSON.parse(body));
}

test('the document lists exactly the served routes, with their parameters', () => {
  expect(document.openapi).toBe('3.1.0');
  const listed = Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method} ${path}`),
  );
  expect(listed.sort()).toEqual(
    allRoutes(true)
      .map(({ method, path }) => `${method} ${path}`)
      .sort(),
  );
  const read = document.paths['/v1/log']?.['get'];
  const query = read?.parameters.filter((parameter) => parameter.in === 'query').map(({ name }) => name);
  expect(query).toEqual(['from', 'limit', 'key', 'keyPrefix', 'wait', 'follow', 'identity']);
  expect(document.paths['/v1/log/{index}']?.['get']?.parameters[0]).toMatchObject({
    in: 'path',
    required: true,
  });
});

test('each operation has an id of its own, and an append has the headers that the document lists', async () => {
  const ids = Object.values(document.paths).flatMap((methods) =>
    Object.values(methods).map(({ operationId }) => operationId),
  );
  expect(new Set(ids).size).toBe(allRoutes(true).length);
  opened.node.orderedApi = { leads: false, sequence: () => opened.node.logApi };
  const { headers } = await opened.post({ key: 'b', value: '2' }, { prefer: 'return=minimal' });
  const listed = Object.keys(document.paths['/v1/log']?.['post']?.responses['201']?.headers ?? {});
  expect(listed.filter((name) => headers.has(name))).toEqual([
    'Mokka-Keep-Open',
    'Mokka-Role',
    'Preference-Applied',
    'ETag',
    'Location',
    'Mokka-Since',
  ]);
});

test('answers may get more fields, and requests may not', () => {
  for (const methods of Object.values(document.paths))
    for (const { requestBody, responses } of Object.values(methods)) {
      expect(JSON.stringify(responses)).not.toContain('"additionalProperties":false');
      for (const { schema } of Object.values(requestBody?.content ?? {}))
        expect(schema).toEqual(closed(schema));
    }
});

test('exactly the routes that the document marks as secured need a token', async () => {
  for (const [path, methods] of Object.entries(document.paths))
    for (const [method, { security }] of Object.entries(methods)) {
      const answer = await opened.fetch(path.replace('{index}', '1').replace('{key}', 'a'), {
        method: method.toUpperCase(),
        headers: { authorization: '' },
      });
      expect([path, answer.status === 401]).toEqual([path, security.length > 0]);
    }
});

test.each([
  ['/v1/log', '/v1/log?from=1&limit=1'],
  ['/v1/log', '/v1/log?from=9'],
  ['/v1/log/{index}', '/v1/log/1'],
  ['/v1/keys/{key}', '/v1/keys/a'],
  ['/v1/keys/{key}/log', '/v1/keys/a/log'],
  ['/v1/keys/{key}/log', '/v1/keys/none/log?limit=1&before=7'],
  ['/v1/info', '/v1/info'],
  ['/v1/status', '/v1/status'],
  ['/metrics', '/metrics'],
  ['/livez', '/livez'],
  ['/readyz', '/readyz'],
  ['/readyz', '/readyz?verbose'],
  ['/openapi.json', '/openapi.json'],
])('the documented schema of %s matches the answer to %s', async (path, target) => {
  const answer = await opened.fetch(target);
  const type = answer.headers.get('content-type')?.split(';')[0] ?? '';
  checkBody(path, 'get', String(answer.status), type, await answer.text());
});

test('the answers to a push, to lines and to errors match the document', async () => {
  const pushed = await opened.post({ key: 'b', value: '2' });
  checkBody('/v1/log', 'post', '201', 'application/json', await pushed.text());
  const lines = await opened.post('{"key":"c","value":"3"}\n{}\n', {
    'content-type': 'application/x-ndjson',
  });
  checkBody('/v1/log', 'post', '200', 'application/x-ndjson', await lines.text());
  for (const refused of [await opened.post({}), await opened.fetch('/v1/log/99')])
    checkBody('/v1/log', 'post', 'default', 'application/problem+json', await refused.text());
});

test.each([{ prefer: 'return=minimal' }, {}])(
  'the answers to writes with %j match the minimal document',
  async (headers) => {
    const pushed = await (await opened.post({ key: 'b', value: '2' }, headers)).text();
    checkBody('/v1/log', 'post', '201', 'application/json', pushed, minimal);
    for (const method of ['put', 'delete'])
      checkBody('/v1/kv/{key}', method, '201', 'application/json', pushed, minimal);
    const type = 'application/x-ndjson';
    const lines = await opened.post('{"key":"c","value":"3"}\n{}\n', { ...headers, 'content-type': type });
    checkBody('/v1/log', 'post', '200', type, (await lines.text()) + storedAt(1), minimal);
  },
);

test.each([{ prefer: 'return=minimal' }, {}])(
  'the answers to transactions with %j match the document',
  async (prefer) => {
    const unmet = { condition: 0, key: 'a', final: true };
    const transactions = {
      transact: opened.node.logApi.transact,
      check: jest
        .fn()
        .mockResolvedValueOnce({ index: 1 })
        .mockRejectedValue(new TransactionRefusedError(unmet, 1, '')),
    };
    Object.assign(opened.node, { transactions });
    const logs = '{"logs":[{"key":"a","value":"1"}]}';
    for (const [path, body, type, status] of [
      ['/v1/transaction', logs, 'application/json', '201'],
      ['/v1/transaction', `${logs}\n{"logs":[]}`, 'application/x-ndjson', '200'],
      ['/v1/check', '{"conditions":[]}', 'application/json', '200'],
      ['/v1/check', '{"conditions":[]}', 'application/json', 'default'],
    ] as const) {
      const answer = await opened.fetch(path, {
        method: 'POST',
        body,
        headers: { ...prefer, 'content-type': type },
      });
      const answered = answer.headers.get('content-type') ?? '';
      checkBody(path, 'post', status, answered, await answer.text(), 'prefer' in prefer ? minimal : document);
    }
    Object.assign(opened.node, { transactions: undefined });
  },
);

test('the answer to a renewal matches the document', async () => {
  const renew = () => Promise.resolve(['renewed', 'changed', 'unrenewable']);
  Object.assign(opened.node, { renewals: { renew } });
  const headers = { 'content-type': 'application/json' };
  const answer = await opened.fetch('/v1/renew', { method: 'POST', headers, body: '{"pairs":[]}' });
  checkBody('/v1/renew', 'post', '200', 'application/json', await answer.text());
});

test('the answer to a trim matches the document', async () => {
  const trimmed = await opened.fetch('/v1/trim', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"index":3}',
  });
  const body = await trimmed.text();
  expect([trimmed.status, body]).toEqual([200, '{"floor":3}']);
  checkBody('/v1/trim', 'post', '200', 'application/json', body);
  const otherType = await opened.fetch('/v1/trim', { method: 'POST', body: '{"index":3}' });
  expect(otherType.status).toBe(415);
});

test('the answer to an erasure matches the document', async () => {
  opened.node.erasures = {
    erase: () => Promise.resolve({ to: 3, notDone: [{ node: 1, state: 'blocked' }] }),
  };
  const headers = { 'content-type': 'application/json' };
  const erased = await opened.fetch('/v1/erase', { method: 'POST', headers, body: '{"key":"a"}' });
  checkBody('/v1/erase', 'post', '200', 'application/json', await erased.text());
});

test('a removed node, which is not in its own list, fails the readiness check member', async () => {
  const isMember = async (): Promise<unknown> => {
    const body = (await (await opened.fetch('/readyz?verbose')).json()) as { checks: { name: string }[] };
    return body.checks.find(({ name }) => name === 'member');
  };
  expect(await isMember()).toEqual({ name: 'member', ok: true });
  const { info } = opened.node;
  opened.node.info = { ...info, node: 7 };
  expect(await isMember()).toEqual({ name: 'member', ok: false });
  opened.node.info = info;
});

test('a node without a leader is live but not ready, and its answer matches the document', async () => {
  opened.node.info = { ...opened.node.info, leader: null };
  const answer = await opened.fetch('/readyz?verbose');
  expect(answer.status).toBe(503);
  const body = await answer.text();
  checkBody('/readyz', 'get', '503', 'application/json', body);
  expect(JSON.parse(body)).toMatchObject({
    checks: expect.arrayContaining([{ name: 'leader known', ok: false }]) as unknown,
  });
  expect((await opened.fetch('/livez')).status).toBe(200);
});
