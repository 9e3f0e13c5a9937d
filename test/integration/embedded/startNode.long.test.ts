import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { StartError, TCPMokka, type AppendManyError, type LogClient } from '../../../src';
import { connect } from '../../../src/client';
import { HTTP_PORT_OFFSET } from '../../../src/config/httpConfig';
import { Listener } from '../../../src/transport/Listener';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { loneMember, nodesOfEachTest, outcomeOf } from '../../support/embedded/startedNodes';
import { freePort, freeStartPort, isFree } from '../../support/ports';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';

const start = nodesOfEachTest();
afterEach(() => jest.restoreAllMocks());

describe('a failed start', () => {
  test('by a wrong option names that option', async () => {
    await expect(start({ index: 7 })).rejects.toMatchObject({
      code: 'BAD_CONFIG',
      message: expect.stringMatching(/INDEX must be 0 to 2.*the option index overrides INDEX/) as string,
    });
  });

  test.each(['members', 'HTTP'])(
    'by a taken port for %s frees all, and the next start works',
    async (use) => {
      const { port, options } = await loneMember();
      const httpPort = await freePort();
      const other = createServer().listen(use === 'HTTP' ? httpPort : port, '127.0.0.1');
      await once(other, 'listening');
      expect(await outcomeOf(start({ ...options, httpPort }))).toBe('PORT_TAKEN');
      await once(other.close(), 'close');
      const { log } = await start({ ...options, httpPort });
      expect(await log.append('a', '1')).toMatchObject({ index: 1 });
      expect((await fetch(`http://127.0.0.1:${httpPort}/readyz`)).status).toBe(200);
    },
  );

  test('at the command socket frees both ports and the directory', async () => {
    const { port, options } = await loneMember();
    const httpPort = await freePort();
    const inTheWay = join(options.dataDir, 'node-0', 'commands.sock');
    mkdirSync(inTheWay, { recursive: true, mode: 0o700 });
    expect(await outcomeOf(start({ ...options, httpPort }))).toBe('STORE_FAILED');
    expect([await isFree(port), await isFree(httpPort)]).toEqual([true, true]);
    rmSync(inTheWay, { recursive: true });
    expect(await outcomeOf(start(options))).toBe('ok');
  });

  test('by a failure while the servers are opened rejects, and frees both ports', async () => {
    const { port, options } = await loneMember();
    const httpPort = await freePort();
    const spy = jest.spyOn(TCPMokka.prototype, 'connect').mockImplementation(function (this: TCPMokka) {
      spy.mockRestore();
      const fail = () => this.emit('fatal', new StartError('STORE_FAILED', 'the disk is gone'));
      this.once('listening', () => queueMicrotask(fail));
      this.connect();
    });
    expect(await outcomeOf(start({ ...options, httpPort }))).toBe('STORE_FAILED');
    expect([await isFree(port), await isFree(httpPort)]).toEqual([true, true]);
  });

  test('in the directory of a running node leaves that node whole', async () => {
    const { options } = await loneMember();
    const { log } = await start(options);
    expect(await outcomeOf(start(options))).toBe('DATA_LOCKED');
    expect(await log.append('a', '1')).toMatchObject({ index: 1 });
    expect(readdirSync(join(options.dataDir, 'node-0'))).toContain('commands.sock');
  });
});

test('calls that reach their deadline without a quorum end with the problem of info', async () => {
  const { log } = await start({ index: 0, startPort: await freeStartPort(), dataDir: temporaryFolder() });
  const problem = await until(
    SERVES_WITHIN_MS,
    'a problem',
    async () => (await log.info()).problem ?? undefined,
  );
  const options = { deadline: 300 };
  const calls = [log.append('a', '', options), log.latest('a', options)];
  for (const text of await Promise.all(calls.map((call) => call.catch(String)))) {
    expect(text).toContain('(tried for 300 ms)');
    expect(text).toContain(`. ${problem.slice(0, 20)}`);
    expect(text).not.toContain('http:');
  }
});

test.each(['connect', 'node.log'])(
  'calls of %s fail at their deadline without a quorum, and store nothing',
  async (way) => {
    const shared = { startPort: await freeStartPort(), dataDir: temporaryFolder() };
    const node = await start({ ...shared, index: 0 });
    const endpoints = `http://127.0.0.1:${shared.startPort + HTTP_PORT_OFFSET}`;
    const token = readFileSync(join(shared.dataDir, 'token'), 'utf8');
    const log = way === 'connect' ? connect({ endpoints, token }) : node.log;
    const options = { deadline: 300 };
    const calls = [
      log.append('a', '', options),
      log.get(1, options),
      log.latest('a', options),
      log.since(options),
    ];
    // The code depends on whether the node's refusal came before the deadline.
    for (const code of await Promise.all(calls.map(outcomeOf)))
      expect(['NO_LEADER', 'NODE_UNREACHABLE']).toContain(code);
    await Promise.all([1, 2].map((index) => start({ ...shared, index })));
    expect(await log.append('b', '', { deadline: Infinity })).toMatchObject({ index: 1 });
    await log.close();
  },
);

test('a second disconnect waits until the first has freed the port', async () => {
  const { mokka } = await start((await loneMember()).options);
  const closing = new Promise<() => void>((called) => {
    jest.spyOn(Listener.prototype, 'close').mockImplementationOnce(async function (this: Listener) {
      await new Promise<void>(called);
      await this.close();
    });
  });
  const first = mokka.disconnect();
  const goOn = await closing;
  const second = await Promise.race([mokka.disconnect(), setImmediate('waits')]);
  goOn();
  await first;
  expect(second).toBe('waits');
});

test('follow at a member that is removed fails at its deadline, and says so', async () => {
  const shared = { startPort: await freeStartPort(), dataDir: temporaryFolder() };
  const member = (index: number) => start({ ...shared, index });
  const [node, , removed] = await Promise.all([member(0), member(1), member(2)]);
  await removed.log.append('a', '');
  const followed = removed.log.follow({ from: 2, deadline: 5000 }).next().catch(String);
  const remove = () =>
    node.mokka.served.memberApi.changeMembers({ type: 'remove', node: 2 }).catch(() => undefined);
  await until(SERVES_WITHIN_MS, 'the removal is accepted', remove);
  expect(await followed).toContain('this node was removed');
});

describe('stop', () => {
  let startMember: (index: number) => ReturnType<typeof start>;
  beforeEach(async () => {
    const shared = { startPort: await freeStartPort(), dataDir: temporaryFolder() };
    startMember = (index) => start({ ...shared, index, client: { deadline: Infinity } });
  });

  test('before the cluster has formed ends each call, and none is in doubt', async () => {
    const { log, stop } = await startMember(0);
    const many = () => log.appendMany([{ key: 'a', value: '' }]);
    // The search for the end holds later appends back.
    const calls = [
      log.append('a', ''),
      many(),
      log.get(1),
      log.since(),
      log.trim(1),
      log.entries({ from: 'end' }),
      log.append('a', ''),
      many(),
    ];
    const outcomes: string[] = [];
    for (const call of calls) void outcomeOf(call).then((outcome) => outcomes.push(outcome));
    await stop();
    expect(outcomes).toEqual(calls.map(() => 'NODE_UNREACHABLE'));
  });

  test('of a follower without a quorum reports that its appends are not stored', async () => {
    const [node, ...others] = await Promise.all([startMember(0), startMember(1), startMember(2)]);
    const since = await node.log.since();
    await Promise.all(others.map(({ stop }) => stop()));
    await until(
      SERVES_WITHIN_MS,
      'no leader',
      async () => (await node.log.info()).leader === null || undefined,
    );
    const calls = ['a', 'b'].map((key) =>
      outcomeOf(node.log.append(key, '', { since, idempotencyKey: key })),
    );
    await node.stop();
    expect(await Promise.all(calls)).toEqual(['NODE_UNREACHABLE', 'NODE_UNREACHABLE']);
    const [again] = await Promise.all([startMember(0), startMember(1)]);
    expect(await keysOf(again.log)).toEqual([]);
  });

  test('of each member in turn, during an endless appendMany, reports what the log then has', async () => {
    const nodes = await Promise.all([0, 1, 2].map(startMember));
    for (const [index, { log, stop }] of nodes.entries()) {
      const keyPrefix = `${index}-`;
      const endless = function* () {
        for (let count = 0; ; count++) yield { key: `${keyPrefix}${count}`, value: '' };
      };
      const { index: from } = await log.append('before', '');
      const ended = log.appendMany(endless()).catch((error: unknown) => error);
      await log.follow({ from, keyPrefix }).next();
      await stop();
      const { code, stored, uncertain } = (await ended) as AppendManyError;
      expect(code).toBe(uncertain === 0 ? 'NODE_UNREACHABLE' : 'UNKNOWN_OUTCOME');
      const keys = await keysOf((await startMember(index)).log, keyPrefix);
      expect(keys).toEqual(keys.map((_, count) => `${keyPrefix}${count}`));
      expect(keys.length).toBeGreaterThanOrEqual(stored);
      expect(keys.length).toBeLessThanOrEqual(stored + uncertain);
    }
  });

  test('and a wipe lets a member rejoin a trimmed log in the same process', async () => {
    const [node, wiped] = await Promise.all([startMember(0), startMember(1), startMember(2)]);
    await node.log.appendMany(['a', 'b'].map((key) => ({ key, value: '' })));
    await node.log.trim(1);
    await wiped.stop();
    rmSync(wiped.mokka['store'].place, { recursive: true });
    const { log } = await startMember(1);
    expect(await log.append('c', '')).toMatchObject({ index: 3 });
    expect(await log.latest('b')).toMatchObject({ index: 2 });
  });
});

async function keysOf(log: LogClient, keyPrefix?: string): Promise<string[]> {
  const keys: string[] = [];
  for await (const entry of log.scan(keyPrefix === undefined ? {} : { keyPrefix })) keys.push(entry.log.key);
  return keys;
}
