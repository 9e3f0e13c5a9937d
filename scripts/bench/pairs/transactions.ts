import type { Etcd } from '../clients/etcd';
import { servedCluster } from '../cluster/servedCluster';
import { levelLength } from '../load/fill';
import { closedLoop, Window } from '../load/Window';
import { medianRows, ratioRows, type RoundLevel } from '../report/comparison';
import { rounded } from '../report/percentiles';
import { OURS, type Run } from '../Run';
import { inTurns } from '../systems/System';
import { payloadsOf } from './fills';
import { servedEtcd } from './servedEtcd';

const CLIENTS_ON_ONE_KEY = 16;

/** A client. A transaction raises the counter of a key, and stores an event. */
interface Counting {
  transact(counter: string, key: string, value: string): Promise<unknown>;
  close(): unknown;
}

type Systems = Record<string, () => Counting>;

/** Transactions with one get and two writes, beside those of etcd3's `stm` if etcd is installed. */
export async function measureTransactions(run: Run): Promise<void> {
  const { cluster, connect } = await servedCluster(run);
  const systems: Systems = {
    [OURS]: () => {
      const log = connect();
      return {
        transact: (counter, key, value) =>
          log.transaction(async (tx) => {
            const counters = tx.kv<number>('', JSON);
            counters.put(counter, ((await counters.get(counter))?.value ?? 0) + 1);
            tx.append(key, value);
          }),
        close: () => log.close(),
      };
    },
  };
  const etcd = await servedEtcd(run);
  if (etcd !== null) systems['etcd'] = () => countingEtcd(etcd.connect());
  await compare(run, systems, 'different keys', run.options.inflight);
  await compare(run, systems, 'one key', [CLIENTS_ON_ONE_KEY]);
  await Promise.all([etcd?.end(), cluster.end()]);
}

function countingEtcd(etcd: Etcd): Counting {
  return {
    transact: (counter, key, value) =>
      etcd.stm({ retries: Infinity }).transact(async (tx) => {
        await tx.put(counter).value(((await tx.get(counter).number()) ?? 0) + 1);
        await tx.put(key).value(value);
      }),
    close: () => etcd.close(),
  };
}

/** On one key, each transaction in flight has a client of its own. */
async function compare(
  run: Run,
  systems: Systems,
  on: 'different keys' | 'one key',
  counts: readonly number[],
): Promise<void> {
  const payloads = payloadsOf(run);
  const levels: RoundLevel[] = [];
  let lowestShare = 1;
  for (const inflight of counts)
    for (const turn of inTurns(Object.entries(systems), run.options.rounds)) {
      const [system, connect] = turn.system;
      run.progress.show(`round ${turn.round}: ${system}, ${inflight} transactions on ${on}`);
      const clients = Array.from({ length: on === 'one key' ? inflight : 1 }, connect);
      const done = clients.map(() => 0);
      const window = new Window(levelLength(run), performance.now());
      const all = await closedLoop(window, inflight, async (number, place) => {
        const [at, counter] = on === 'one key' ? [place, 0] : [0, place];
        await clients[at]?.transact(`counter/${counter}`, payloads.key(number), payloads.value(number));
        done[at] = (done[at] ?? 0) + 1;
      });
      await Promise.all(clients.map((client) => client.close()));
      levels.push({ system, round: turn.round, inflight, ...window.result() });
      if (system === OURS) lowestShare = Math.min(lowestShare, (Math.min(...done) * done.length) / all);
    }
  for (const { measure, ...row } of [...medianRows(levels), ...ratioRows(levels)])
    run.report({ measure, on, ...row });
  if (on === 'one key') run.report({ measure: 'kv', on, lowest_share: rounded(lowestShare) });
}
