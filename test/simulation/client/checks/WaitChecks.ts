import {
  countsIn,
  isPause,
  REVIVED,
  type WaitingRecord,
} from '../../../../src/shared/consumers/eventRecords';
import type { Control } from '../../../../src/shared/consumers/records';
import { WALL_START } from '../../simulator/Machine';
import type { World } from '../Program';
import type { CommittedLog } from './CommittedLogs';
import type { Run } from './ConsumerChecks';
import { isOpen, type Generation } from './Generation';

/** A waiting record, with the index of its pair. */
export interface SavedWait extends WaitingRecord {
  readonly pair: number;
}

/** The rules of the pauses that are in the log: those of RetryLater, and that of an operator. */
export class WaitChecks {
  /** The put of the control pair that has begun the operator's pause; null while there is none. */
  pause: CommittedLog | null = null;

  constructor(
    private readonly world: World,
    /** All workers learn of a pause within this time, ms; Infinity if faults may delay that. */
    private readonly knownWithinMs: number,
  ) {}

  controlPut({ pausedAt }: Control, log: CommittedLog): void {
    this.pause = pausedAt === undefined ? null : (this.pause ?? log);
  }

  /** Call it for each run that is not the repeat after a conflict. */
  begins(run: Run, { saved, waits, events, control }: Generation): void {
    const { pause } = this;
    const { instance, event } = run;
    const { index } = event.log;
    if (pause !== null && (comesAfter(run, pause.index) || instance.now > pause.at + this.knownWithinMs))
      this.violated(`Paused: event ${index} starts in the operator's pause of log ${pause.index}`);
    // A leader may obey a retry long after its request, and again after a save that has failed.
    if (saved === null || control?.retries !== undefined) return;
    for (const wait of waits.values()) {
      const paused = events.get(wait.index);
      const lasts = isPause(wait) && WALL_START + instance.now < wait.dueAt - 1 && countsIn(saved, wait);
      if (!lasts || paused === undefined || !isOpen(paused)) continue;
      if (wait.hash.endsWith(REVIVED) !== (paused.grave !== null)) continue;
      if ((paused === event || wait.kind === 'allKeys') && comesAfter(run, wait.pair))
        this.violated(`Paused: event ${index} starts in the saved pause of log ${wait.pair}`);
    }
  }

  private violated(words: string): void {
    this.world.cluster.violated(words);
  }
}

/** Whether a run's event was surely handed out after a log: to a later worker, or by a later leader. */
function comesAfter({ pair, epoch, instance, event }: Run, index: number): boolean {
  return pair > index || (epoch > index && !instance.carried.has(event.log.index));
}
