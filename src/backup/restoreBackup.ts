import { resolve } from 'node:path';
import { keyOf } from '../config/members/Member';
import { FileError, invariant } from '../shared/errors';
import { RequestError } from '../shared/requestErrors';
import {
  entryHashHex,
  EntryKind,
  entryTrim,
  isOfErasure,
  isPairEntry,
  isRunOrTtl,
  type Entry,
} from '../entry/Entry';
import { restoredEnd } from '../entry/RestoredEnd';
import { DurableLogStore } from '../storage/durable/DurableLogStore';
import type { StoreOwner } from '../storage/directory/MarkerFile';
import { ERASURE_LEVEL, PAIRS_LEVEL, TRANSACTIONS_LEVEL } from '../storage/LogStore';
import { REGISTER_LEVEL, type MemberRegister, type RegisteredMember } from '../storage/MemberRegister';
import type { CheckedPairs } from '../storage/PairCheck';
import { asStoreFailed } from '../storage/storeErrors';
import { headOfRange, type BackupHead } from './BackupHead';
import type { OnProgress } from './BackupSource';
import { BuildingDisk } from './BuildingDisk';
import { MissingPairs } from './MissingPairs';
import { ordersAfter, type LaterOrders } from './ordersAfter';
import { RestorePoints, type RestorePoint } from './RestorePoints';
import { RestoreStaging } from './RestoreStaging';
import { Series } from './Series';
import { pathOf, SeriesReader, type Backup } from './SeriesReader';

/**
 * The members in a cluster.json that was written after a change of members. A restore makes all of them
 * voters.
 */
export interface RestoredMembers {
  readonly version: number;
  readonly members: readonly Pick<RegisteredMember, 'number' | 'address'>[];
}

export interface RestoreOptions {
  /** The path of the backup file, or a series. */
  readonly file: Backup;
  /**
   * Returns the index of the last entry to restore, as `findPoint` does. It is called after all quick checks.
   * If left out, all entries are restored.
   */
  readonly findEnd?: (() => Promise<number>) | undefined;
  /** The data directory of the node that will use the data. It must be missing or empty. */
  readonly directory: string;
  /** The node that will use the data, and its cluster. */
  readonly owner: StoreOwner;
  /** Whether the node may belong to the same cluster as the backup. */
  readonly sameCluster: boolean;
  /** The members of the restored cluster. Left out or null: those that founded it. */
  readonly members?: RestoredMembers | null;
  /** Called after each batch of entries with the number of restored entries, and of all entries. */
  readonly onProgress?: OnProgress;
}

export interface RestoredBackup extends BackupHead, CheckedPairs {
  /** Its last entry. `isAtLog`: a restore until its last log ends there too. */
  readonly end: RestorePoint & { readonly isAtLog: boolean };
  /** The orders to erase that follow its end in the backup. Their values may be back. */
  readonly leftOut: LaterOrders;
  readonly missing: Pick<MissingPairs, 'keys' | 'isIncomplete'>;
}

/**
 * Makes a node's data directory from a backup. The node is a voter, and its log, from the backup's floor on,
 * is entirely committed. The node gets the directory only when everything is checked and on disk
 * ({@link RestoreStaging}). So a failed restore leaves nothing that a node would use.
 *
 * The node does not remember its earlier votes. So use this only if no member of the cluster has run since
 * the backup, or if nobody will use their data any more.
 *
 * @throws FileError; StartError DATA_LOCKED (another restore or a node uses the directory), STORE_FAILED.
 */
export async function restoreBackup(options: RestoreOptions): Promise<RestoredBackup> {
  const directory = resolve(options.directory);
  const { file, owner } = options;
  using reader = new SeriesReader(file);
  if (reader.head.clusterId === owner.clusterId && !options.sameCluster) throw sameCluster(pathOf(file));
  try {
    return await build(directory, options, reader);
  } catch (error) {
    throw error instanceof RequestError ? error : asStoreFailed(error, `cannot restore to ${directory}`);
  }
}

async function build(
  directory: string,
  options: RestoreOptions,
  reader: SeriesReader,
): Promise<RestoredBackup> {
  const staging = await RestoreStaging.open(directory);
  try {
    const endIndex = (await options.findEnd?.()) ?? Infinity;
    const disk = new BuildingDisk(staging.built);
    // The staging folder is locked already.
    const store = DurableLogStore.openOn(disk, options.owner, { release: () => undefined });
    const restored = await fill(store, disk, reader, endIndex, options).finally(() => store.close());
    await disk.syncJournal();
    staging.finish();
    return restored;
  } finally {
    staging.close();
  }
}

async function fill(
  store: DurableLogStore,
  disk: BuildingDisk,
  reader: SeriesReader,
  endIndex: number,
  { file, onProgress, members = null }: RestoreOptions,
): Promise<RestoredBackup> {
  const { head } = reader;
  const points = new RestorePoints(head);
  const missing = new MissingPairs();
  store.setMembership('voter');
  for await (const page of reader.pages(onProgress)) {
    const entries = page.entries.filter(({ index }) => index <= endIndex);
    for (const entry of entries) {
      points.add(entry);
      missing.add(entry);
    }
    append(store, head, entries);
    // A single file is no larger than its node's log was. The node carries out its trims, and can archive.
    if (file instanceof Series) await trim(store, disk, entries);
    if (store.commitIndex === endIndex) break;
  }
  await disk.idle();
  const { last, floor } = store;
  invariant(last !== null, () => 'a restore of no entry');
  store.setRestored(restoredEnd(last.index, entryHashHex(last)));
  // The node's vote in this term is lost. It still cannot vote twice, because every candidate begins a later
  // term.
  store.saveHardState({ term: last.term, votedFor: null });
  if (members !== null) {
    store.setLevel(Math.max(store.level, REGISTER_LEVEL));
    store.setMemberRegister(registerOf(members, last.term));
  }
  // A point has all pairs, although the file was not read to its end.
  const pairs = endIndex === Infinity ? reader.pairs : {};
  const isAtLog = points.last?.index === last.index;
  const end = { ...points.at(last), isAtLog };
  const leftOut = endIndex === Infinity ? { orders: [], isIncomplete: false } : await ordersAfter(file, end);
  return { ...headOfRange(head, floor, last), ...pairs, end, leftOut, missing };
}

/** Stores entries as committed. The level comes first: below it, a trim would lose the pairs. */
function append(store: DurableLogStore, head: BackupHead, entries: readonly Entry[]): void {
  const last = entries.at(-1);
  if (last === undefined) return;
  if (store.level < ERASURE_LEVEL && (head.hasErasures ?? entries.some(isOfErasure)))
    store.setLevel(ERASURE_LEVEL);
  if (store.level < TRANSACTIONS_LEVEL && (head.hasTransactions ?? entries.some(isRunOrTtl)))
    store.setLevel(TRANSACTIONS_LEVEL);
  if (store.level < PAIRS_LEVEL && (head.hasPairs ?? entries.some(isPairEntry))) store.setLevel(PAIRS_LEVEL);
  const beginsAtFloor = store.last === null && head.floor.index > 0;
  if (beginsAtFloor) store.beginAt(head.floor, entries, head.receipts ?? null);
  store.append(beginsAtFloor ? [] : entries, last.index);
}

/**
 * Carries out the trims among stored entries, and waits until their space is free. The store keeps the
 * receipts, as that of a node does.
 */
async function trim(store: DurableLogStore, disk: BuildingDisk, entries: readonly Entry[]): Promise<void> {
  for (const { floor } of entries.filter(({ kind }) => kind === EntryKind.Trim).map(entryTrim)) {
    if (floor.index <= store.floor.index) continue;
    // A trim removes only segments that are synced.
    await disk.idle();
    store.trimTo(floor);
    await disk.idle();
  }
}

/** The register that the restored cluster begins with. Its first leader writes it again in a later term. */
function registerOf({ version, members }: RestoredMembers, term: number): MemberRegister {
  return {
    term,
    version,
    members: members.map(({ number, address }) => ({ number, address, role: 'voter' })),
    nextNumber: Math.max(...members.map(({ number }) => number)) + 1,
    electors: members.map(keyOf),
  };
}

function sameCluster(file: string): FileError {
  return new FileError(
    'SAME_CLUSTER',
    `${file} was taken from this same cluster. A single member that lost its data needs no restore: start it, and it gets the log from the others. To replace the data of all members, stop them all, move their data directories aside, and restore each with --same-cluster. Keep the old directories until the restored cluster works`,
  );
}
