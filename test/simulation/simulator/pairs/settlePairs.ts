import { EntryKind } from '../../../../src/entry/Entry';
import type { PairWrite } from '../../../../src/entry/payload';
import { RENEWABLE_MS_MAX } from '../../../../src/shared/limits';
import type { Clients } from '../clients/Clients';
import type { SimulatedCluster } from '../SimulatedCluster';
import type { Bank } from '../transactions/Bank';
import { ACCOUNTS } from '../transactions/bankPlan';
import { PairClients } from './PairClients';

const MS = 1000;

/** Between two tries of a user, µs. */
const RETRY_AFTER = 1000 * MS;

/**
 * A cluster is idle after so long without a copy or a trim, µs. Retention sees a file only after its syncs,
 * which take seconds.
 */
const IDLE_AFTER = 500 * MS;
const RETENTION_IDLE_AFTER = 8000 * MS;

/**
 * It must be idle within this time, ms. It trims one file after the other, and each may wait seconds for a
 * sync.
 */
const IDLE_WITHIN_MS = 120_000;

const LAST_MOVE = {
  from: 'bank/0',
  to: 'bank/1',
  amount: 1,
  event: 'moves/0',
  readsEvent: true,
  notes: 0,
  ahead: 0,
};

/** Runs the cluster until something holds, or fails. */
export type Reach = (what: string, holds: () => boolean, ms?: number) => void;

/**
 * A healed cluster must delete, trim its whole log, expire pairs, put, move money, stop writing, and show its
 * pairs on every member.
 */
export function settlePairs(
  cluster: SimulatedCluster,
  clients: Clients,
  reach: Reach,
  bank: Bank | null = null,
): void {
  const { checks } = cluster;
  let nonce = 1_000_000;
  const triesOf = () => ({
    nodes: [cluster.random.pick(cluster.members)],
    deadline: 10_000,
    patience: 20_000 * MS,
  });
  const write = (kv: PairWrite): (() => boolean) => {
    // An empty value for a present key is within the limits.
    const key = [...checks.pairs.present.keys()].find((each) => !ACCOUNTS.includes(each)) ?? 'a';
    const named = { session: 'e'.repeat(16), nonce: ++nonce };
    const record = clients.push({ key, kv, value: '', named, bringsSince: true, ...triesOf() });
    return () => record.index !== null;
  };
  const trim = (): (() => boolean) => {
    const { length } = checks.committedLogs;
    clients.trim(cluster.random.pick(cluster.members), length);
    return () => checks.trimmedTo >= length;
  };
  demand(cluster, reach, 'a delete', () => write('delete'));
  if (cluster.retain === null) demand(cluster, reach, 'a trim of all logs', trim);
  const hasExpired = (): boolean =>
    [...checks.pairs.present.values()].every(({ ttlMs = Infinity }) => ttlMs > RENEWABLE_MS_MAX);
  if (!hasExpired()) reach('the expiry of all renewable pairs', hasExpired);
  let puts = 0;
  demand(cluster, reach, 'a put', () => {
    // The retries of earlier clients may have used up the room that the trim has made.
    if (puts++ > 0 && cluster.retain === null && checks.trimmedTo < checks.committedLogs.length) trim();
    return write('put');
  });
  if (bank !== null)
    demand(cluster, reach, 'a move of money', () => {
      // Deletes and trims make room for it.
      write('delete');
      if (cluster.retain === null) trim();
      return bank.move({ ...LAST_MOVE, ...triesOf() });
    });
  reachIdle(cluster, reach);
  demandPairs(cluster, clients, reach);
}

/** Every member must answer a read of all pairs. */
export function demandPairs(cluster: SimulatedCluster, { history }: Clients, reach: Reach): void {
  const readers = new PairClients(cluster, history);
  for (const node of cluster.members)
    demand(cluster, reach, `the pairs of node ${node}`, () => {
      const read = readers.page(node);
      return () => read.answer !== null;
    });
}

/** Tries again and again until a try has succeeded. `attempt` returns the test of that. */
export function demand(
  cluster: SimulatedCluster,
  reach: Reach,
  what: string,
  attempt: () => () => boolean,
): void {
  const tries: (() => boolean)[] = [];
  const isDone = (): boolean => tries.some((hasSucceeded) => hasSucceeded());
  const next = (): void => {
    if (isDone()) return;
    tries.push(attempt());
    cluster.at(cluster.now + RETRY_AFTER, next);
  };
  next();
  reach(what, isDone);
}

/** Without users, a cluster must stop writing. */
export function reachIdle(cluster: SimulatedCluster, reach: Reach): void {
  let last = { index: 0, at: cluster.now };
  const isIdle = (): boolean => {
    const index = cluster.checks.committed.findLastIndex(({ kind }) => kind !== EntryKind.Empty);
    const leader = cluster.processAt(cluster.leader ?? 0)?.mokka['replicatedLog'].leading;
    if (index > last.index || leader?.copies.isTrimming !== false) last = { index, at: cluster.now };
    return cluster.now - last.at >= (cluster.retain === null ? IDLE_AFTER : RETENTION_IDLE_AFTER);
  };
  reach('an end of copies and trims', isIdle, IDLE_WITHIN_MS);
}
