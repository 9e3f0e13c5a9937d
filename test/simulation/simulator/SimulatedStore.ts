import { CrashingDisk, type SyncChoice } from '../../support/storage/CrashingDisk';
import { JournalOrder } from '../../support/storage/JournalOrder';
import { DurableLogStore } from '../../../src/storage/durable/DurableLogStore';
import { StoreRoom } from '../../../src/storage/room/StoreRoom';
import type { StoreLimits } from '../../../src/storage/StoreLimits';
import type { Random } from '../../support/Random';
import { withBytesOf } from './world/hostGlobals';

/** Changes of a disk after which one of them fails that is to fail. */
const FAILS_WITHIN = 4;

/** Of the failures, one in so many is that of the next sync of the journal beside the thread. */
const LATE_FAILURE_EVERY = 3;

/** One opening in so many is itself cut off by a crash. */
const TORN_OPENING_EVERY = 4;

/** Changes of a disk before which such an opening ends. */
const TORN_OPENING_CHANGES = 6;

/** One crash in so many ends the process alone: what it wrote is still to be read, and not all on disk. */
const KILL_EVERY = 4;

const OWNER = { clusterId: 'simulated', publicKey: 'simulated' };

/** What a planted bug may change of a store, each time that it is opened. */
export type StorePlant = (store: DurableLogStore, files: CrashingDisk) => void;

/**
 * The store that users run, on a disk that crashes: unsynced writes are lost, torn, and reordered between files. Its
 * randomness is its own, so that it moves nothing else of a schedule.
 */
export class SimulatedStore {
  private files = new CrashingDisk();
  private opened: DurableLogStore | null = null;
  /** Changes until one fails; negative: none does. */
  private failsAfter = -1;
  private failsLateSync = false;
  isFull = false;
  /** The size of its disk, and the bytes of other programs' files there. */
  sizeBytes = Infinity;
  private otherBytes = 0;
  /** Whether a write or a sync has failed since the store was opened. Its node may notice that only at its next write. */
  hasFailed = false;
  /** Runs the end of a sync beside the thread, some time later. */
  onLater: (end: () => void) => void = () => undefined;
  /** Decides how the journal syncs a record of appends. */
  chooseSync: SyncChoice = () => null;

  constructor(
    private readonly limits: StoreLimits,
    private readonly random: Random,
    private readonly plant: StorePlant,
    private readonly violated: (message: string) => void,
  ) {
    this.attach();
  }

  /** @throws StartError DATA_DAMAGED when what a crash has left cannot be opened. */
  get store(): DurableLogStore {
    this.opened ??= this.open();
    return this.opened;
  }

  /** A call that writes. @throws StartError STORE_FAILED */
  write(call: (store: DurableLogStore) => void, fails: boolean): void {
    const { store } = this;
    if (fails && this.random.below(LATE_FAILURE_EVERY) === 0) this.failsLateSync = true;
    else if (fails) this.failsAfter = this.random.below(FAILS_WITHIN);
    withBytesOf(this.random, () => call(store));
  }

  has(bytes: Buffer): boolean {
    return this.files.has(bytes);
  }

  /** Whether the journal syncs beside the thread now. */
  get isSyncing(): boolean {
    return this.files.isSyncing;
  }

  /** The number of the disk's steps since {@link settle}. */
  get steps(): number {
    return this.files.unsettled;
  }

  /** Another program fills the disk, except for this many bytes. */
  leaveFree(bytes: number): void {
    this.otherBytes = this.sizeBytes - this.files.bytes - bytes;
  }

  /** The store learns how much of its disk is free. */
  checkDisk(store = this.opened): void {
    const { sizeBytes } = this;
    if (sizeBytes < Infinity)
      store?.lookedAt({ freeBytes: sizeBytes - this.otherBytes - this.files.bytes, sizeBytes });
  }

  /** What was done so far happened before any crash. */
  settle(): void {
    this.files.settle();
  }

  /** A crash after at least `stepsMin` and at most `stepsMax` of the {@link steps}. The store is opened again. */
  crash(stepsMin: number, stepsMax: number): void {
    const { random } = this;
    this.cut(random.between(stepsMin, stepsMax));
    if (random.below(TORN_OPENING_EVERY) === 0) {
      this.failsAfter = random.below(TORN_OPENING_CHANGES);
      try {
        this.open();
      } catch (thrown) {
        // Else the crash before has left what cannot be opened.
        if (this.failsAfter >= 0) throw thrown;
      }
      this.cut(this.files.unsettled);
    }
    this.opened = this.open();
    this.settle();
  }

  /** Its disk has room, and fails no more. */
  heal(): void {
    this.isFull = false;
    this.failsAfter = -1;
    this.failsLateSync = false;
  }

  /** The disk is replaced by an empty one. */
  wipe(): void {
    this.files = new CrashingDisk();
    this.attach();
    this.opened = null;
    this.settle();
  }

  private cut(steps: number): void {
    const { random } = this;
    this.opened = null;
    this.failsAfter = -1;
    this.files =
      random.below(KILL_EVERY) === 0
        ? this.files.kill(steps)
        : this.files.crash((limit) => random.below(limit), steps);
    this.attach();
  }

  private attach(): void {
    const { files } = this;
    this.hasFailed = false;
    this.failsLateSync = false;
    files.onLater = (end) => this.onLater(end);
    files.chooseSync = (end) => this.chooseSync(end);
    files.order = new JournalOrder(this.violated);
    files.isFull = () => this.isFull;
    files.bytesMax = () => this.sizeBytes - this.otherBytes;
    const mayFail = (): void => {
      if (this.failsAfter >= 0 && this.failsAfter-- === 0) this.fail();
    };
    files.beforeChange = mayFail;
    files.beforeLater = mayFail;
    files.beforeSyncEnd = () => (this.failsLateSync ? this.fail() : mayFail());
  }

  private fail(): never {
    this.hasFailed = true;
    this.failsLateSync = false;
    throw new Error('EIO: a simulated write failed');
  }

  /** Room that is missing is found by the writes of the store that follow. */
  private open(): DurableLogStore {
    const { isFull } = this;
    this.isFull = false;
    try {
      return withBytesOf(this.random, () => {
        const { files, limits } = this;
        const lock = { release: () => undefined };
        const store = DurableLogStore.openOn(files, OWNER, lock, limits, null, new StoreRoom(null, limits));
        this.checkDisk(store);
        this.plant(store, this.files);
        return store;
      });
    } finally {
      this.isFull = isFull;
    }
  }
}
