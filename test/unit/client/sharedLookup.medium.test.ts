import dns from 'node:dns';
import { connect } from '../../../src/client';
import { sharedLookup } from '../../../src/client/transports/sharedLookup';
import { errorOf, fake, stopFakes } from '../../support/fakes/clientFixture';
import { entry, respond } from '../../support/fakes/FakeNode';

afterEach(stopFakes);
afterEach(() => jest.restoreAllMocks());

/**
 * Replaces the resolver: names that begin with `hangs` get no answer, and others are this machine. Returns
 * the asked names.
 */
function replaceLookup(): string[] {
  const asked: string[] = [];
  const { lookup } = dns;
  jest.spyOn(dns, 'lookup').mockImplementation(((host: string, ...rest: [never, never]) => {
    asked.push(host);
    if (!host.startsWith('hangs')) lookup('127.0.0.1', ...rest);
  }) as never);
  return asked;
}

async function nodeNamed(...names: string[]): Promise<string[]> {
  const node = await fake((_, answer) => respond(answer.setHeader('connection', 'close'), 200, entry(1)));
  node.probeStatus = 200;
  return names.map((name) => node.url.replace('127.0.0.1', name));
}

test('clients that begin at a name which hangs look it up once, and append at another', async () => {
  const endpoints = await nodeNamed('hangs.test', 'well.test');
  const asked = replaceLookup();
  const random = jest.spyOn(Math, 'random').mockReturnValue(0);
  const clients = [connect({ endpoints }), connect({ endpoints })];
  random.mockRestore();
  for (const log of clients) expect(await log.append('k', 'v')).toEqual(entry(1));
  expect(asked.filter((name) => name === 'hangs.test')).toHaveLength(1);
});

test('each new connection looks its name up again, so no address is kept', async () => {
  const log = connect({ endpoints: await nodeNamed('well.test') });
  const asked = replaceLookup();
  await log.get(1);
  const before = asked.length;
  await log.get(1);
  expect(asked.length).toBeGreaterThan(before);
});

test('an append to a name that hangs ends with NODE_UNREACHABLE at its deadline', async () => {
  const log = connect({ endpoints: await nodeNamed('hangs-too.test'), deadline: 100 });
  replaceLookup();
  expect((await errorOf(log.append('k', 'v'))).code).toBe('NODE_UNREACHABLE');
});

test('look-ups of one name are shared only if their options are equal', () => {
  const resolver = jest.fn();
  const lookup = sharedLookup(resolver);
  for (const all of [true, false, true]) lookup('hangs.test', { all }, () => undefined);
  expect(resolver).toHaveBeenCalledTimes(2);
});
