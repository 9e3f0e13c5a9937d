import type { LogClient } from '../../client';
import type { Shape } from '../../shared/shapes';
import { randomSession } from '../../client/arguments/sessions';
import {
  isControl,
  isFailure,
  isLock,
  isMark,
  isProgress,
  parseRecord,
  parseRecordKey,
  type RecordKeys,
} from '../../shared/consumers/records';
import { ConditionFailedError, ForbiddenKeyError } from '../../shared/requestErrors';
import type { InputLog } from './logOfLine';

const SHAPES: Record<keyof RecordKeys, Shape<unknown>> = {
  lock: isLock,
  control: isControl,
  progress: isProgress,
  failing: isFailure,
  marks: isMark,
};

/** A record of any generation counts, and so does one of a later version. */
function isRecordOf(kind: keyof RecordKeys, value: string): boolean {
  const record = parseRecord(value, SHAPES[kind]);
  return record !== 'malformed' && record !== 'too large';
}

/**
 * Finds the records of consumers in one reading of an import's input. They are left out, because their
 * indexes name other logs in the target.
 */
export class ConsumerRecords {
  /** The number of records so far. */
  count = 0;
  /** The last put of each control pair that the input has not removed, by its key. */
  readonly controls = new Map<string, InputLog & { readonly name: string }>();
  /** How many imported puts and deletes each key of a record has, and whether the last one is a put. */
  private readonly foreign = new Map<string, { writes: number; isPresent: boolean }>();

  /** Returns the logs that are no records. Call it with all logs, in their order. */
  others(logs: readonly InputLog[]): InputLog[] {
    const others = logs.filter((log) => !this.take(log));
    this.count += logs.length - others.length;
    return others;
  }

  /** Whether a log would replace a pair of {@link putControls}, as an old damaged control record would. */
  replacesControl({ key, kv }: InputLog): boolean {
    return kv !== undefined && this.controls.has(key);
  }

  /** The number of logs that are no records, but for which {@link replacesControl} is true. */
  get replacingCount(): number {
    return this.controls.keys().reduce((sum, key) => sum + (this.foreign.get(key)?.writes ?? 0), 0);
  }

  /**
   * Puts each control pair that the cluster lacks, and yields its consumer's name. The new generation has no
   * progress, so the consumer refuses to start until a reset.
   *
   * @param isContinued whether an earlier run has done this, perhaps with a token for other prefixes
   */
  async *putControls(client: LogClient, isContinued: boolean, signal: AbortSignal): AsyncGenerator<string> {
    for (const { name, key, value } of this.controls.values()) {
      const { version, keyPrefix, order } = JSON.parse(value) as Record<string, unknown>;
      const control = JSON.stringify({ version, generation: randomSession(), keyPrefix, order });
      try {
        await client.kv().put(key, control, { ifIndex: 0, signal });
        yield name;
      } catch (thrown) {
        if (!(thrown instanceof ConditionFailedError || (isContinued && thrown instanceof ForbiddenKeyError)))
          throw thrown;
      }
    }
  }

  private take(log: InputLog): boolean {
    const { key, value, kv } = log;
    const record = parseRecordKey(key);
    if (record === null || (record.kind === 'marks') !== (kv === undefined)) return false;
    const { writes, isPresent } = this.foreign.get(key) ?? { writes: 0, isPresent: false };
    // A delete has no value to recognise. It is imported only after an imported put.
    const isRecord = kv === 'delete' ? !isPresent : isRecordOf(record.kind, value);
    if (!isRecord) this.foreign.set(key, { writes: writes + 1, isPresent: kv === 'put' });
    if (isRecord && kv === 'put' && record.kind === 'control')
      this.controls.set(key, { ...log, name: record.name });
    else this.controls.delete(key);
    return isRecord;
  }
}
