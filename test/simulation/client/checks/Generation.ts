import type { Control, Progress } from '../../../../src/shared/consumers/records';
import { RECORDS } from '../consumers/plan';
import type { CommittedLog } from './CommittedLogs';
import type { Run } from './ConsumerChecks';

/** The events that keep their order: those of one key, or all with the order `log`. */
interface Sequence {
  last: Event | null;
  /** The index of its last event whose writes are stored. */
  written: number;
  /** Whether an instance has reported that a trim has stopped it, and no operator will mend that. */
  isStopped: boolean;
}

export interface Event {
  readonly log: CommittedLog;
  readonly sequence: Sequence;
  readonly previous: Event | null;
  readonly runs: Run[];
  /** Its last run that has succeeded. */
  success: Run | null;
  /** Whether an operator has skipped it, or has accepted its loss by a trim. */
  isSkipped: boolean;
  isLost: boolean;
}

export function isDone({ success, isSkipped, isLost }: Event): boolean {
  return success !== null || isSkipped || isLost;
}

/** The true state of a consumer's events since its start, or since a reset. */
export class Generation {
  /** The log's floor while this generation was the present one. A later trim takes nothing from it. */
  floor = 0;
  /** The last progress that is committed. */
  saved: Progress | null = null;
  readonly events = new Map<number, Event>();
  private readonly sequences = new Map<string, Sequence>();

  constructor(private readonly options: Pick<Control, 'keyPrefix' | 'order'>) {}

  get unfinished(): Event[] {
    return [...this.events.values()].filter((event) => !isDone(event));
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
    };
    this.sequences.set(name, sequence);
    this.events.set(log.index, sequence.last);
  }

  skip({ skipped = [], skippedTo = 0 }: Control): void {
    for (const [index, event] of this.events) {
      event.isSkipped ||= skipped.includes(index);
      event.isLost ||= index <= skippedTo;
    }
  }
}
