import type { Etcd } from '../clients/etcd';
import type { ServedCluster } from '../cluster/servedCluster';
import { levelLength } from '../load/fill';
import { closedLoop, Window } from '../load/Window';
import { medianRows, ratioRows, type RoundLevel } from '../report/comparison';
import type { Run } from '../Run';
import { inTurns } from '../systems/System';
import { found, payloadsOf } from './fills';
import { servedEtcd } from './servedEtcd';

/** etcd takes at most 128 puts and 1.5 MiB in a transaction. */
const ETCD_TRANSACTION_BYTES = 400_000;
const ETCD_TRANSACTION_PUTS = 128;

type Calls = Record<string, (key: string, value: string) => Promise<unknown>>;

/** The calls by whose figures those of put and get are divided. */
const COMPARED = { put: ['append', 'etcd put'], get: ['etcd get'] };

/** Puts and gets of random pairs, beside plain appends, and beside etcd with the same pairs. */
export async function measureRates(run: Run, { connect }: ServedCluster): Promise<void> {
  const log = connect();
  const pairs = log.kv();
  const etcd = await filledEtcd(run);
  const levels = await alternate(run, {
    append: (key, value) => log.append(key, value),
    put: (key, value) => pairs.put(key, value),
    get: (key) => found(pairs.get(key)),
    ...etcd?.calls,
  });
  await etcd?.end();
  for (const row of medianRows(levels)) run.report(row);
  for (const [call, others] of Object.entries(COMPARED)) {
    const compared = levels.filter(({ system }) => [call, ...others].includes(system));
    for (const { measure, ...row } of ratioRows(compared, call)) run.report({ measure, of: call, ...row });
  }
}

async function alternate(run: Run, calls: Calls): Promise<RoundLevel[]> {
  const { options, progress } = run;
  const payloads = payloadsOf(run);
  const levels: RoundLevel[] = [];
  for (const inflight of options.inflight)
    for (const turn of inTurns(Object.entries(calls), options.rounds)) {
      const [system, call] = turn.system;
      progress.show(`round ${turn.round}: ${system}, ${inflight} in flight`);
      const window = new Window(levelLength(run), performance.now());
      await closedLoop(window, inflight, (number) =>
        call(payloads.key(Math.floor(Math.random() * options.kvPairs)), payloads.value(number)),
      );
      levels.push({ system, round: turn.round, inflight, ...window.result() });
    }
  return levels;
}

/** Null if etcd is not installed. Its gets are linearizable by default, as ours are. */
async function filledEtcd(run: Run): Promise<{ calls: Calls; end: () => Promise<void> } | null> {
  const served = await servedEtcd(run);
  if (served === null) return null;
  const etcd = served.connect();
  await fillEtcd(run, etcd);
  return {
    calls: {
      'etcd put': (key, value) => etcd.put(key).value(value).exec(),
      'etcd get': (key) => found(etcd.get(key).string()),
    },
    end: () => {
      etcd.close();
      return served.end();
    },
  };
}

async function fillEtcd(run: Run, etcd: Etcd): Promise<void> {
  const { kvPairs, keyBytes, valueBytes } = run.options;
  const payloads = payloadsOf(run);
  const step = Math.min(ETCD_TRANSACTION_PUTS, Math.ceil(ETCD_TRANSACTION_BYTES / (keyBytes + valueBytes)));
  for (let first = 0; first < kvPairs; first += step) {
    run.progress.show(`filling etcd: ${first} of ${kvPairs} pairs`);
    const success = Array.from({ length: Math.min(step, kvPairs - first) }, (_, at) => ({
      request_put: {
        key: Buffer.from(payloads.key(first + at)),
        value: Buffer.from(payloads.value(first + at)),
      },
    }));
    await etcd.kv.txn({ success });
  }
}
