import { isRevived } from '../../../../src/shared/consumers/eventRecords';
import type { Control, Progress } from '../../../../src/shared/consumers/records';
import { RECORDS } from '../consumers/plan';
import type { CommittedLog } from './CommittedLogs';
import type { Run } from './ConsumerChecks';
import type { SavedWait } from './WaitChecks';

/** The events that keep their order: those of one key, or all with the order `log`. */
interface Sequence {
  last: Event | null;
  /** The index of its last event whose writes are stored. */
  written: number;
  /** Whether an instance has reported that a trim has stopped it, and no operator will mend that. */
  isStopped: boolean;
}

/** One death of an event. */
export interface Grave {
  /** The index of its record. */
  readonly pair: number;
  isRevived: boolean;
  /** Why that record was deleted, and the last log of that transaction. */
  end: 'done' | 'skipped' | null;
  endedIn?: number;
}

export interface Event {
  readonly log: CommittedLog;
  readonly sequence: Sequence;
  readonly previous: Event | null;
  readonly runs: Run[];
  /** Its last run that has succeeded, before any death. */
  success: Run | null;
  /** Whether an operator has skipped it, or has accepted its loss by a trim. */
  isSkipped: boolean;
  isLost: boolean;
  /** Its last death; null if it has never died. */
  grave: Grave | null;
  /** Whether the leader has saved since then that it has ended a worker. */
  wasBlamed: boolean;
}

/** Whether an event's key may go on. */
export function isDone({ success, isSkipped, isLost, grave }: Event): boolean {
  return success !== null || isSkipped || isLost || grave !== null;
}

/** Whether an event must still run, for the first time or after a revival. */
export function isOpen(event: Event): boolean {
  const { grave, isLost } = event;
  return grave === null ? !isDone(event) : grave.isRevived && grave.end === null && !isLost;
}

/** The true state of a consumer's events since its start, or since a reset. */
export class Generation {
  /** The log's floor while this generation was the present one. A later trim takes nothing from it. */
  floor = 0;
  /** The last progress that is committed. */
  saved: Progress | null = null;
  control: Control | null = null;
  /** The waiting records, by their keys. */
  readonly waits = new Map<string, SavedWait>();
  readonly events = new Map<number, Event>();
  private readonly sequences = new Map<string, Sequence>();

  constructor(private readonly options: Pick<Control, 'keyPrefix' | 'order'>) {}

  get unfinished(): Event[] {
    return [...this.events.values()].filter((event) => !isDone(event));
  }

  /** The events that have dead records. */
  get dead(): Event[] {
    return [...this.events.values()].filter(({ grave }) => grave?.end === null);
  }

  /** The revived events that must still run. */
  get revived(): Event[] {
    return this.dead.filter((event) => isOpen(event) && event.log.index > this.floor);
  }

  get hasStoppedKeys(): boolean {
    return [...this.sequences.values()].some(({ isStopped }) => isStopped);
  }

  /** Takes the next log, if it is an event. */
  add(log: CommittedLog): void {
    const { keyPrefix, order } = this.options;
    if (log.kv !== null || !log.key.startsWith(keyPrefix) || log.key === RECORDS.marks) return;
    const name = order === 'log' ? '' : log.key;
    const sequence = this.sequences.get(name) ?? { last: null, written: 0, isStopped: false };
    sequence.last = {
      log,
      sequence,
      previous: sequence.last,
      runs: [],
      success: null,
      isSkipped: false,
      isLost: false,
      grave: null,
      wasBlamed: false,
    };
    this.sequences.set(name, sequence);
    this.events.set(log.index, sequence.last);
  }

  obey(control: Control): void {
    const { skipped = [], skippedTo = 0 } = (this.control = control);
    for (const [index, event] of this.events) {
      const { grave } = event;
      if (grave !== null) grave.isRevived ||= isRevived(control, { index, hash: '', pair: grave.pair });
      event.isSkipped ||= skipped.includes(index);
      event.isLost ||= index <= skippedTo;
    }
  }
}
