import { ClusterOverHttp } from '../../../../src/cli/remote/ClusterOverHttp';
import { PagedLogs } from '../../../../src/cli/remote/PagedLogs';
import { exportPages } from '../../../../src/cli/transfer/exportPages';
import { pairsOverHttp } from '../../../../src/cli/transfer/exportPairs';
import { connect, type LogClient } from '../../../../src/client';
import { errorOf, fake, stopFakes } from '../../../support/fakes/clientFixture';
import { entry, refuse, respond } from '../../../support/fakes/FakeNode';
import { findCommand } from '../../../../src/prompt/commands/CommandTable';

afterEach(stopFakes);

const MEMBER = { node: 1, address: 'tcp://a.test:1/ab', role: 'later', reachable: true, behind: 0 };
const INFO = {
  ...{ index: 5, hash: 'ab', term: 1, createdAt: 1, committedIndex: 5, floor: 0, node: 0, state: 'follower' },
  ...{ leader: null, currentTerm: 1, membership: 'voter', problem: null },
  peers: [{ node: 1, address: MEMBER.address, connected: true }],
};

/** The shell's view of a server that is ready, and sends these answers to all other requests. */
async function serverWith(contentOf: (url: string) => object): Promise<ClusterOverHttp> {
  const { url } = await fake(({ url: path = '' }, answer) => {
    const content = path === '/readyz' ? { status: 'ready' } : contentOf(path);
    if ('code' in content) refuse(answer, 410, String(content.code), content);
    else if (path.includes('follow')) answer.end(`${JSON.stringify(content)}\n`);
    else respond(answer, 200, content);
  });
  return new ClusterOverHttp({ endpoints: [url], token: 'secret', ca: undefined });
}

/** Copies of a value. In each, one field at some depth is missing or has another type. */
function damaged(value: unknown): unknown[] {
  if (Array.isArray(value)) return ['text', ...damaged(value[0]).map((each) => [each])];
  if (typeof value !== 'object' || value === null) return [typeof value === 'number' ? '\x1b[2J' : []];
  return Object.entries(value).flatMap(([name, field]) =>
    [undefined, ...damaged(field)].map((wrong) => ({ ...value, [name]: wrong })),
  );
}

test.each<[string, object, (node: ClusterOverHttp) => Promise<unknown> | undefined]>([
  ['get', entry(1), ({ client }) => client.get(1)],
  ['follow', entry(1), ({ client }) => client.follow().next()],
  ['entries', { logs: [entry(1)], next: 2 }, ({ client }) => client.entries()],
  ['history', { logs: [entry(1)], next: null }, ({ client }) => client.history('key')],
  [
    'append',
    { index: 1, term: 1, hash: 'ab', createdAt: 1 },
    async ({ client }) => ({ ...(await client.append('k', 'v')), log: null }),
  ],
  ['trim', { floor: 1 }, (node) => node.trim(1)],
  ['info', INFO, ({ client }) => client.info()],
  [
    'status',
    { members: [{ ...MEMBER, clockOffset: 0.5 }] },
    (node) => node.run({ command: findCommand('status'), given: undefined }),
  ],
  [
    'members',
    {
      members: [{ ...MEMBER, replaces: null, leads: true }],
      version: 0,
      waitsFor: null,
      founders: { size: 1, fingerprint: 'ab' },
    },
    (node) => node.getMembers(),
  ],
])(
  '%s at the shell skips an answer with a wrong or missing field, and takes one with an unknown field',
  async (_, right, call) => {
    const answers: object[] = [];
    const node = await serverWith(() => answers.shift() ?? { ...right, later: true });
    const expected = await call(node);
    for (const wrong of damaged(right)) {
      answers.push({ ...(wrong as object), later: true });
      expect([wrong, await call(node)]).toEqual([wrong, expected]);
    }
  },
);

function mockedBy(...answers: object[]): LogClient {
  const next = (): unknown => (answers.length > 1 ? answers.shift() : answers[0]);
  return connect({ endpoints: 'http://a.test', fetch: () => Promise.resolve(Response.json(next())) });
}

function exportOf(client: LogClient, written: unknown[] = []): Promise<void> {
  const write = (logs: readonly unknown[]): Promise<void> => Promise.resolve(void written.push(...logs));
  return exportPages(
    client,
    { read: pairsOverHttp(client, {}), controls: () => Promise.resolve([]) },
    { from: undefined, to: 5, key: undefined },
    { write, onProgress: jest.fn(), note: jest.fn() },
  );
}

describe('a page whose next does not move', () => {
  const page = { logs: [entry(1)], next: 2, upToDate: false };
  const { signal } = new AbortController();

  test('ends an export, which has each log once', async () => {
    const { client } = await serverWith((url) => (url === '/v1/info' ? INFO : page));
    const written: unknown[] = [];
    await expect(exportOf(client, written)).rejects.toThrow(/do not advance past log 2.* the logs up to 1$/);
    expect(written).toEqual([entry(1)]);
  });

  test.each<[string, (client: LogClient) => Promise<unknown>]>([
    ['list', (client) => new PagedLogs(client, signal).upwards(2, 3).next()],
    ['tail', (client) => new PagedLogs(client, signal).downwards(5, 5).next()],
    ['history', (client) => client.history('key', { before: 2 })],
    ['the scan of a program', () => mockedBy(page).scan({ from: 2 }).next()],
  ])('ends %s', async (_, call) => {
    const { code, message } = await errorOf(call((await serverWith(() => page)).client));
    expect([code, message]).toEqual(['NODE_UNREACHABLE', expect.stringContaining('do not advance')]);
  });

  test('does not end a scan if a later page moves, even without logs', async () => {
    const pages = [1, 2, 3, 4, 4].map((next) => ({ logs: [], next, upToDate: false }));
    const { client: log } = await serverWith((url) =>
      url === '/v1/info' ? INFO : (pages.shift() ?? { logs: [entry(4)], next: 5 }),
    );
    expect((await log.scan({ key: 'key', to: 4 }).next()).value).toEqual(entry(4));
  });
});

test('a floor that does not move ends an export', async () => {
  const { client } = await serverWith((url) => (url === '/v1/info' ? INFO : { code: 'TRIMMED', floor: 1 }));
  await expect(exportOf(client)).rejects.toMatchObject({ code: 'TRIMMED' });
});
