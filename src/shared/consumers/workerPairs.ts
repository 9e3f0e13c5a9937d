/** The pairs of a consumer's workers. */
import type { NodePair } from '../contract';
import { INSTANCE_LENGTH_MAX } from './recordLimits';
import { ASKS_FOR_LEVEL, formatRecord, isWorker, parseRecord, type WorkerRecord } from './records';
import { shortened } from './shortened';

export interface WorkerPair extends Pick<NodePair, 'key' | 'index'> {
  readonly instance: string;
  readonly shared: boolean;
}

export function formatWorker(record: WorkerRecord): string {
  return formatRecord({ ...ASKS_FOR_LEVEL, ...record });
}

export function workerPairOf({ key, value, index }: Pick<NodePair, 'key' | 'value' | 'index'>): WorkerPair {
  const record = parseRecord(value, isWorker);
  if (typeof record === 'string') return { key, index, instance: `(the record is ${record})`, shared: true };
  return {
    key,
    index,
    instance: shortened(record.instance, INSTANCE_LENGTH_MAX),
    shared: record.shared === true,
  };
}

/**
 * How many of the oldest workers may work: the first, and those that are `shared` as all before them are. So
 * none ever loses that right.
 */
export function workingCount(oldestFirst: readonly WorkerPair[]): number {
  const firstSole = oldestFirst.findIndex(({ shared }) => !shared);
  return firstSole < 0 ? oldestFirst.length : Math.max(1, firstSole);
}
