import { once } from 'node:events';
import { createLogger } from 'bunyan';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import type { LogStore } from '../../../src/storage/LogStore';
import { MemoryLogStore } from '../../../src/storage/MemoryLogStore';
import { TCPMokka } from '../../../src/TCPMokka';
import { CALM, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { freeStartPort } from '../../support/ports';
import { until } from '../../support/until';

/** Transactions in a cluster of three, where node 2 has a program's own store. */

class OwnStore extends MemoryLogStore {
  override append(...call: Parameters<LogStore['append']>): void {
    super.append(...call);
  }
}

class KeepingStore extends OwnStore {
  override readonly keepsRuns = true;
}

const TRANSACTION = { logs: ['a', 'b'].map((key) => ({ key, value: 'v' })), conditions: [] };

const running = new Set<TCPMokka>();
let start: (index: number, store: LogStore) => TCPMokka;

beforeEach(async () => {
  const port = await freeStartPort();
  const keys = [0, 1, 2].map(() => generateKeyPair());
  const members = keys.map(({ publicKey }, index) => `tcp://127.0.0.1:${port + index}/${publicKey}`);
  const logger = createLogger({ name: 'ownStore.test', streams: [] });
  start = (index, store) => {
    const [address, own] = [members[index], keys[index]];
    if (address === undefined || own === undefined) throw new Error(`there is no member ${index}`);
    const { secretKey, votingKey: privateKey } = own;
    const node = new TCPMokka({ address, members, ...CALM, logger, store, privateKey, secretKey });
    for (const member of members) node.nodeApi.join(member);
    node.connect();
    running.add(node);
    return node;
  };
});

afterEach(() => Promise.all([...running].map(stop)));

async function stop(node: TCPMokka): Promise<void> {
  running.delete(node);
  await node.disconnect();
}

/** Resolves when each node has stored a log. */
async function started(own: LogStore): Promise<[TCPMokka, TCPMokka, TCPMokka]> {
  const nodes = [start(0, new MemoryLogStore()), start(1, new MemoryLogStore()), start(2, own)] as const;
  for (const node of nodes) await node.logApi.push('k', { value: 'v' }, { deadline: SERVES_WITHIN_MS });
  return [...nodes];
}

async function transact(node: TCPMokka): Promise<number[] | undefined> {
  const logs = await node.served.transactions.transact(TRANSACTION, { deadline: SERVES_WITHIN_MS });
  return logs.map(({ index }) => index);
}

test('without keepsRuns each node refuses a transaction, and stores a put', async () => {
  const own = new OwnStore();
  const nodes = await started(own);
  for (const node of nodes)
    await expect(transact(node)).rejects.toMatchObject({
      code: 'CHANGE_REFUSED',
      message: expect.stringMatching(/^node 2 .* keepsRuns/) as string,
    });
  expect(own.level).toBe(0);
  expect(await nodes[2].served.logApi.push('k', { value: 'v' }, { kv: 'put' })).toMatchObject({ index: 4 });
});

test('with keepsRuns its node stores a transaction', async () => {
  const [, , node] = await started(new KeepingStore());
  expect(await transact(node)).toEqual([4, 5]);
});

test('without keepsRuns a node that was down during the first transaction stops, and has none of it', async () => {
  const own = new OwnStore();
  const [first, , down] = await started(own);
  await stop(down);
  const indexes = await until(SERVES_WITHIN_MS, 'a transaction', () =>
    transact(first).catch(() => undefined),
  );
  expect(indexes).toEqual([4, 5]);
  const [failure] = (await once(start(2, own), 'fatal')) as unknown[];
  expect(failure).toMatchObject({
    code: 'DATA_FOREIGN',
    message: expect.stringContaining('keepsRuns') as string,
  });
  expect([own.level, own.last?.logNumber]).toEqual([0, 3]);
});
