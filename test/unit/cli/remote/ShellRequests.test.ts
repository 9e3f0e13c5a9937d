import type { ServerResponse } from 'node:http';
import { connectTo } from '../../../../src/cli/remote/ShellRequests';
import type { LogEntry } from '../../../../src/client';
import { errorOf, fake, stopFakes } from '../../../support/fakes/clientFixture';
import { entry, refuse, respond, type FakeNode } from '../../../support/fakes/FakeNode';

afterEach(stopFakes);

/** A node with this readiness, which gives all other requests the same answer. */
function nodeThatIs(
  status: 'ready' | 'not ready',
  serve = (answer: ServerResponse): void => respond(answer, 200, entry(1)),
): Promise<FakeNode> {
  return fake(({ url }, answer) => {
    if (url === '/readyz') respond(answer, status === 'ready' ? 200 : 503, { status });
    else serve(answer);
  });
}

function getFrom(...nodes: FakeNode[]): Promise<LogEntry | null> {
  const cluster = { endpoints: nodes.map(({ url }) => url), token: 'secret', ca: undefined };
  return connectTo(cluster, { deadline: Infinity }).get(1);
}

const tokensAt = ({ requests }: FakeNode): string[] =>
  requests.map(({ url, headers }) => `${url} ${headers.authorization ?? 'without a token'}`);

test('a request goes to the node that is ready, and the check of the addresses sends no token', async () => {
  const nodes = [await nodeThatIs('not ready'), await nodeThatIs('ready')] as const;
  expect(await getFrom(...nodes)).toEqual(entry(1));
  expect(tokensAt(nodes[0]).filter((each) => each !== '/readyz without a token')).toEqual([]);
  expect(tokensAt(nodes[1])).toEqual(['/readyz without a token', '/v1/log/1 Bearer secret']);
});

test('a first request that no address answers is not repeated, and its error names them all', async () => {
  const nodes = await Promise.all([1, 2].map(() => fake(({ socket }) => socket.destroy())));
  const { code, message } = await errorOf(getFrom(...nodes));
  expect(code).toBe('NODE_UNREACHABLE');
  expect(message).toContain(`no node answers: ${nodes.map(({ url }) => url).join(', ')}`);
});

test('a redirect is reported, and the token does not follow it', async () => {
  const target = await nodeThatIs('ready');
  const node = await nodeThatIs('ready', (answer) => {
    answer.writeHead(307, { location: `${target.url}/v1/log/1` }).end();
  });
  expect((await errorOf(getFrom(node))).message).toContain(`it redirects to ${target.url}: give`);
  expect(target.requests).toEqual([]);
});

test.each([
  [401, 'UNAUTHENTICATED', 'does not know the token: give a token for this cluster in MOKKA_TOKEN'],
  [403, 'FORBIDDEN', 'mokka-cluster token create --scope read'],
])('an answer with the status %i is %s, and names the remedy at the shell', async (status, code, words) => {
  const node = await nodeThatIs('ready', (answer) =>
    refuse(answer.setHeader('www-authenticate', 'Bearer scope="read"'), status, code),
  );
  const error = await errorOf(getFrom(node));
  expect([error.code, error.message]).toEqual([code, expect.stringContaining(words)]);
});
