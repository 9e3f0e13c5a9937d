import { chmodSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { once } from 'node:events';
import { join } from 'node:path';
import { inspectNode } from '../../../src/cli/local/inspectNode';
import { parseErrorHelp } from '../../../src/prompt/commands/errorHelp';
import { readKeyFile } from '../../../src/config/members/keyFile';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { toError, type StartError } from '../../../src/shared/errors';
import { neverAnswered, neverSent } from '../../../src/mokka/pushes/pushErrors';
import { describeProblem } from '../../../src/mokka/status/problem';
import { damagedSegment } from '../../../src/storage/storeErrors';
import { DirectoryLock } from '../../../src/storage/directory/DirectoryLock';
import { helloMismatch } from '../../../src/transport/hello';
import { Listener } from '../../../src/transport/Listener';
import { makeNodeCertificate } from '../../../src/transport/tls/NodeCertificate';
import { CALM } from '../mokka/status/calmStanding';
import { table } from '../../support/pages';
import { temporaryFolder } from '../../support/temporaryFolder';

/** docs/errors.md has the codes, statuses and messages of the code. */
const PAGE = 'docs/errors.md';

let directory: string;
beforeEach(() => (directory = temporaryFolder()));

test('the tables have every code, with its exit status', () => {
  const withStatus = table(PAGE, 'Exit statuses', 'status').flatMap(([status, codes = '']) =>
    codes.split(', ').map((code) => [code, Number(status)]),
  );
  const withoutStatus = table(PAGE, 'Exit statuses', 'code').map(([code]) => [code, null]);
  const known = (parseErrorHelp('errors') ?? []).map(({ code, status }) => [code, status]);
  expect([...withStatus, ...withoutStatus].sort()).toEqual([['', 0], ...known].sort());
});

describe('the section "When it does not work"', () => {
  const shown = table(PAGE, 'When it does not work', 'what you see').map(([message = '']) =>
    message.slice(1, -1),
  );

  /** A message as the page may show it: what is the reader's own as "…", numbers and quoted names as any. */
  function matches(pattern: string, message: string): boolean {
    const escaped = pattern.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
    const open = escaped
      .replaceAll('…', '[^]*')
      .replace(/"[^"]*"/g, '"[^"]*"')
      .replace(/\b(?:cluster|data)\/node-0(?:\\\.key)?/g, '\\S+')
      .replace(/\d+/g, '\\d+');
    return new RegExp(`^${open}$`).test(message);
  }

  function expectShown(message: string): void {
    expect(shown.filter((each) => matches(each, message))).toHaveLength(1);
  }

  async function failure(attempt: () => unknown): Promise<string> {
    try {
      await attempt();
    } catch (thrown) {
      const error = toError(thrown);
      return 'code' in error ? `${String(error.code)}: ${error.message}` : error.message;
    }
    throw new Error('it did not fail');
  }

  const fingerprint = 'a'.repeat(64);
  const hello = { protocolVersion: 4, lowestVersion: 4, clusterSize: 3, fingerprint, identity: null };
  const away = (name: string): { name: string; reason: string; forMs: number } => ({
    name,
    reason: 'it does not answer',
    forMs: 12_000,
  });

  test('shows the real message of PORT_TAKEN', async () => {
    const taken = createServer().listen(0, '127.0.0.1');
    await once(taken, 'listening');
    const { publicKey, secretKey } = generateKeyPair();
    const { tlsOptions } = makeNodeCertificate(secretKey);
    const listener = new Listener(
      tlsOptions,
      () => hello,
      () => null,
    );
    const unbound = once(listener, 'unbound');
    listener.bind(`tcp://127.0.0.1:${(taken.address() as AddressInfo).port}/${publicKey}`);
    const [error] = (await unbound) as [StartError];
    expectShown(`${error.code}: ${error.message}`);
    await listener.close();
    taken.close();
  });

  test('shows the real message of DATA_LOCKED', async () => {
    const lock = createServer().listen(join(directory, `lock-1-${'0'.repeat(16)}.sock`));
    expectShown(await failure(() => DirectoryLock.acquire(directory)));
    lock.close();
  });

  test('shows the real message of BAD_KEY', async () => {
    const file = join(directory, 'node-0.key');
    writeFileSync(file, generateKeyPair().secretKey);
    chmodSync(file, 0o644);
    expectShown(await failure(() => readKeyFile(file)));
  });

  test('shows the real problems of a cluster that is forming or has lost its majority', () => {
    const forming = {
      ...CALM,
      membership: 'none',
      missing: ['node 2'],
      unreachable: [away('node 2')],
    } as const;
    expectShown(describeProblem(forming) ?? '');
    expectShown(describeProblem({ ...CALM, unreachable: [away('node 1'), away('node 2')] }) ?? '');
  });

  test('shows the real refusal between members of different clusters', () => {
    expectShown(helloMismatch(hello, { ...hello, fingerprint: 'b'.repeat(64) }) ?? '');
  });

  test('shows the real message of NODE_UNREACHABLE', async () => {
    expectShown(await failure(() => inspectNode(join(directory, 'none'), '/livez')));
  });

  test('shows the real message of DATA_DAMAGED', async () => {
    const error = damagedSegment(
      'data/node-0/log/00000000000000000001.seg',
      'is damaged at position 20: the hash is wrong',
    );
    expectShown(await failure(() => Promise.reject(error)));
  });

  test.each([neverSent(false), neverAnswered()])(
    'shows the real message of $code for a push past its deadline',
    ({ code, message }) => expectShown(`${code}: ${message}`),
  );
});
