import { setImmediate as nextTurn } from 'node:timers/promises';
import { resolve } from 'node:path';
import { keyOf } from '../../config/members/Member';
import { FileError } from '../../errors';
import { RESTORE_STEP_BYTES } from '../../limits';
import { restoredEnd } from '../../entry/RestoredEnd';
import { DurableLogStore } from '../durable/DurableLogStore';
import type { StoreOwner } from '../directory/MarkerFile';
import { PAIRS_LEVEL, TRANSACTIONS_LEVEL } from '../LogStore';
import { REGISTER_LEVEL, type MemberRegister, type RegisteredMember } from '../MemberRegister';
import type { CheckedPairs } from '../PairCheck';
import { asStoreFailed } from '../storeErrors';
import { lastIndexOf, type BackupHead } from './BackupHead';
import { BackupReader } from './BackupReader';
import { RestoreStaging } from './RestoreStaging';
import type { OnProgress } from './takeBackup';

/**
 * The members in a cluster.json that was written after a change of members. A restore makes all of them
 * voters.
 */
export interface RestoredMembers {
  readonly version: number;
  readonly members: readonly Pick<RegisteredMember, 'number' | 'address'>[];
}

/** The options of a restore. */
export interface RestoreOptions {
  /** The path of the backup file. */
  readonly file: string;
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
export async function restoreBackup(options: RestoreOptions): Promise<BackupHead & CheckedPairs> {
  const directory = resolve(options.directory);
  const reader = BackupReader.open(options.file);
  try {
    if (reader.head.clusterId === options.owner.clusterId && !options.sameCluster)
      throw sameCluster(options.file);
    await build(directory, options, reader);
  } catch (error) {
    throw asStoreFailed(error, `cannot restore to ${directory}`);
  } finally {
    reader.close();
  }
  return { ...reader.head, ...reader.pairs.result };
}

async function build(directory: string, options: RestoreOptions, reader: BackupReader): Promise<void> {
  const staging = await RestoreStaging.open(directory);
  try {
    await fill(staging.built, options, reader);
    staging.finish();
  } finally {
    staging.close();
  }
}

async function fill(
  directory: string,
  { owner, onProgress, members = null }: RestoreOptions,
  reader: BackupReader,
): Promise<void> {
  const store = await DurableLogStore.open({ directory, ...owner });
  try {
    store.setMembership('voter');
    const { head } = reader;
    const { floor, entries, receipts } = head;
    store.setRestored(restoredEnd(lastIndexOf(head), head.headHash));
    if (head.hasTransactions === true) store.setLevel(TRANSACTIONS_LEVEL);
    let restored = 0;
    for (const page of reader.pages(RESTORE_STEP_BYTES)) {
      // Below this level a node would not index the pairs, and a trim would lose them.
      if (reader.pairs.hasPairs && store.level < PAIRS_LEVEL) store.setLevel(PAIRS_LEVEL);
      if (restored === 0 && floor.index > 0) store.beginAt(floor, page, receipts ?? null);
      else store.append(page, floor.index + restored + page.length);
      restored += page.length;
      onProgress?.(restored, entries);
      // Lets the store finish its work on other threads, whose callbacks need a turn of the event loop.
      await nextTurn();
    }
    store.append([], lastIndexOf(head));
    // The node's vote in this term is lost. It still cannot vote twice, because every candidate begins a
    // later term.
    store.saveHardState({ term: store.last?.term ?? 0, votedFor: null });
    if (members !== null) {
      store.setLevel(Math.max(store.level, REGISTER_LEVEL));
      store.setMemberRegister(registerOf(members, store.hardState.term));
    }
  } finally {
    store.close();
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
