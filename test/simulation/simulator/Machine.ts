import type { NodeKeys } from '../../../src/config/members/keyPair';
import type { Membership } from '../../../src/api';
import type { StoreSnapshot } from '../../../src/storage/MemoryLogStore';
import { PROTOCOL_VERSION } from '../../../src/transport/hello';
import type { Random } from '../../support/Random';
import type { ClusterFile } from './members/ClusterFile';
import { SimulatedDisk } from './SimulatedDisk';
import type { SimulatedStore } from './SimulatedStore';
import type { SimulatedProcess } from './SimulatedProcess';

/** A machine: its disk, its wall clock, and the process that runs on it, if one does. */
export interface Machine {
  readonly keys: NodeKeys;
  readonly disk: SimulatedDisk;
  /** The cluster.json that its next process reads; null: there is no member on it. */
  file: ClusterFile | null;
  process: SimulatedProcess | null;
  /** What was on disks that this machine lost. */
  readonly lostDisks: StoreSnapshot[];
  /** How far its wall clock is off, ms. */
  wallOffset: number;
  /** µs that a write takes, at most and at least. */
  diskDelay: number;
  diskDelayMin: number;
  /** Until when the disk hangs, µs. */
  diskHangsUntil: number;
  failsNextWrite: boolean;
  /** Delays until an append is reported, µs. Each append, or each sync of a journal, gets one of them at random. */
  reportDelays: readonly number[];
  /** What happens as soon as its process has voted; null: nothing. */
  afterVote: (() => void) | null;
  /** What happens when its place in the cluster, as its disk has it, is another; null: nothing. */
  onMembership: ((membership: Membership) => void) | null;
  lastMembership: Membership;
  /** The protocol version of the release that its next process runs. */
  version: number;
}

/** Bounds of what a sync beside the thread takes, µs: one of them each time. */
const SYNC_TIMES = [1000, 20_000, 300_000, 3_000_000];

/** Of a disk that reports some appends later than in their calls: see {@link Machine.reportDelays}. */
export const LATE_REPORT_DELAYS: readonly number[] = [0, 0, 0, 200, 5000, 60_000, 400_000];

/** The same where no election may happen. Other writes of the store that users run wait for its syncs, and so block a leader. */
export const SHORT_REPORT_DELAYS: readonly number[] = [0, 200, 5000];

/** Where the simulated wall clocks start: a day in 2025, ms since 1970. */
export const WALL_START = 1_750_000_000_000;

/** A machine that was never started. */
export function newMachine(
  keys: NodeKeys,
  world: { readonly now: number; readonly random: Random; violated(message: string): void },
  store: SimulatedStore | null,
  syncTimes: Random,
): Machine {
  // A process that has waited for the disk in this event is ahead of the world.
  const now = (): number => (machine.process === null ? world.now : Math.round(machine.process.now() * 1000));
  const hang = (): number => Math.max(0, machine.diskHangsUntil - now());
  const disk = new SimulatedDisk(
    {
      writeTime: () => {
        const { diskDelay, diskDelayMin } = machine;
        return (
          hang() + (diskDelay <= diskDelayMin ? diskDelayMin : world.random.between(diskDelayMin, diskDelay))
        );
      },
      syncTime: () => hang() + machine.diskDelay + syncTimes.below(syncTimes.pick(SYNC_TIMES)),
      reportDelay: () => (machine.reportDelays.length > 0 ? syncTimes.pick(machine.reportDelays) : 0),
      undoneOf: (count) => syncTimes.below(count + 1),
      failsNext: () => {
        const fails = machine.failsNextWrite;
        machine.failsNextWrite = false;
        return fails;
      },
      violated: (message) => world.violated(message),
    },
    store,
  );
  const machine: Machine = {
    keys,
    disk,
    file: null,
    process: null,
    lostDisks: [],
    wallOffset: WALL_START,
    diskDelay: 0,
    diskDelayMin: 0,
    diskHangsUntil: 0,
    failsNextWrite: false,
    reportDelays: [],
    afterVote: null,
    onMembership: null,
    lastMembership: 'none',
    version: PROTOCOL_VERSION,
  };
  return machine;
}
