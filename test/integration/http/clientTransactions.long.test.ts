import { connect, type LogClient, type Transaction } from '../../../src/client';
import { all } from '../../support/all';
import { HttpCluster } from '../../support/cluster/HttpCluster';

const [STOCK, ORDERS] = [30, 50];

let http: HttpCluster;
beforeAll(async () => (http = await HttpCluster.calm()));
afterAll(() => http.cluster.end());

function client(): LogClient {
  const endpoints = [0, 1, 2].map((index) => `http://127.0.0.1:${http.portOf(index)}`);
  return connect({ endpoints, token: http.token, deadline: 300_000 });
}

async function order(tx: Transaction, id: string): Promise<string> {
  const [stock, placed] = [tx.kv<number>('stock/', JSON), tx.kv('placed/')];
  const [tea, earlier] = await Promise.all([stock.get('tea'), placed.get(id)]);
  if (earlier !== null) return 'ordered before';
  if (!tea?.value) return 'sold out';
  stock.put('tea', tea.value - 1);
  placed.put(id, '');
  tx.append(`order/${id}`, 'tea');
  return 'ordered';
}

test('two instances that both take all orders, while the leader is killed, sell each item with one order', async () => {
  const log = client();
  await log.kv('stock/', JSON).put('tea', STOCK);
  const leader = await http.cluster.leader();
  const ordered: string[] = [];
  const take = async (instance: LogClient, id: string): Promise<void> => {
    const { result } = await instance.transaction((tx) => order(tx, id));
    if (result === 'ordered' && ordered.push(`order/${id}`) === STOCK / 3) await leader.kill();
  };
  const ids = Array.from({ length: ORDERS }, (_, at) => String(at));
  await Promise.all([client(), client()].flatMap((instance) => ids.map((id) => take(instance, id))));

  const stored = (await all(log.scan({ keyPrefix: 'order/' }))).map((entry) => entry.log.key);
  expect(stored.sort()).toEqual(ordered.sort());
  expect([new Set(stored).size, stored.length]).toEqual([STOCK, STOCK]);
  expect((await log.kv('stock/').get('tea'))?.value).toBe('0');
});
