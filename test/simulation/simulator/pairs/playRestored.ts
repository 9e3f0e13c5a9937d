import { entryHashHex, toLogEntry } from '../../../../src/entry/Entry';
import { restoredEnd } from '../../../../src/entry/RestoredEnd';
import { ERASURE_LEVEL, PAIRS_LEVEL, TRANSACTIONS_LEVEL } from '../../../../src/storage/LogStore';
import type { StoreSnapshot } from '../../../../src/storage/MemoryLogStore';
import { pairReadFault } from '../../../support/history/pairs';
import { Clients } from '../clients/Clients';
import { QUIET_CLUSTER, SimulatedCluster, ViolationError } from '../SimulatedCluster';
import { inSimulatedWorld } from '../world/inSimulatedWorld';
import type { Backup } from './PairClients';
import { demandPairs, settlePairs, type Reach } from './settlePairs';

const REACHED_WITHIN_MS = 20_000;

/**
 * Restores a backup of a cluster on three new members. They must have its pairs, and keep them through a trim and a lost disk.
 *
 * @throws ViolationError
 */
export function playRestored({ settings, checks, trace }: SimulatedCluster, backup: Backup): void {
  // In a cluster that never heals, only a dead process may have known of the last commits.
  if (backup.last.index > checks.committed.length) return;
  const { seed, limits, plant } = settings;
  const cluster = new SimulatedCluster(
    { ...QUIET_CLUSTER, seed, size: 3, limits, plant, pairs: true },
    trace,
  );
  trace.add(0, 'heal', 0, backup.last.index, () => `a new cluster is restored up to ${backup.last.index}`);
  for (const { disk } of cluster.machines) disk.replace(restoredStore(backup));
  cluster.checks.restored(checks.committed.slice(0, backup.last.index));
  const clients = new Clients(cluster);
  const reach: Reach = (what, holds, ms = REACHED_WITHIN_MS) => {
    if (!cluster.runUntil(cluster.now + 1000 * ms, holds))
      throw new ViolationError(`not reached after a restore: ${what}`);
  };
  inSimulatedWorld(cluster, { realArithmetic: false }, () => {
    for (const node of cluster.nodes) cluster.start(node);
    demandPairs(cluster, clients, reach);
    cluster.wipe(0);
    cluster.start(0);
    settlePairs(cluster, clients, reach);
  });
  const logs = cluster.checks.committedLogs.map(({ entry }) => toLogEntry(entry));
  const fault = pairReadFault(clients.history.pairReads, logs);
  if (fault !== null) throw new ViolationError(`after a restore, ${fault}`);
}

/** As `restoreBackup` leaves a store. That needs real files. */
function restoredStore({ floor, last, entries, ...range }: Backup): StoreSnapshot {
  const levels = [range.hasErasures && ERASURE_LEVEL, range.hasTransactions && TRANSACTIONS_LEVEL];
  return {
    hardState: { term: last.term, votedFor: null },
    membership: 'voter',
    identity: null,
    restored: restoredEnd(last.index, entryHashHex(last)),
    level: [...levels, range.hasPairs && PAIRS_LEVEL].find((level) => level !== undefined) ?? 0,
    commitIndex: last.index,
    floor,
    entries,
  };
}
