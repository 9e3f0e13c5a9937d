import { hash } from 'node:crypto';
import { PAIRS_MAX } from '../../limits/pairs';
import { isRecordKey, parseRecordKey } from '../../shared/consumers/records';
import { mayBeLock, type InputLog } from './logOfLine';

/**
 * The keys whose last write a filter keeps, about 100 bytes each: all pairs that a cluster can have, and as
 * many deleted ones. A delete of a further key is always imported.
 */
const IMPORT_KEYS_MAX = 2 * PAIRS_MAX;

/**
 * Leaves out, in one reading of an import's input, what would harm the programs of the target: the records of
 * consumers, whose indexes name other logs there, and the puts and deletes of what may be a lock.
 */
export class ImportFilter {
  /** The number of logs that are left out, of each kind. */
  readonly leftOut = { records: 0, locks: 0 };
  /** The last put or delete of each consumer's control pair, by the consumer's name. */
  readonly controls = new Map<string, InputLog>();
  /**
   * The lines that have passed, but delete a lock whose put is trimmed. Only the next put of their key shows
   * that, so only a second reading can leave them out.
   */
  readonly releases = new Set<number>();
  /** By the hash of a key: the kind of its present pair, or the line of a delete that followed no put. */
  private readonly keys = new Map<string, 'imported' | 'lock' | number>();
  /** The hashes of the keys whose lock is deleted. Further deletes of them are left out too. */
  private readonly released = new Set<string>();

  /** Returns the logs to import. Call it with all logs, in their order. */
  pass(logs: readonly InputLog[]): InputLog[] {
    return logs.filter((log) => {
      const record = parseRecordKey(log.key);
      if (record?.kind === 'control' && log.kv !== undefined) this.controls.set(record.name, log);
      if (isRecordKey(log.key)) this.leftOut.records++;
      else if (log.kv !== undefined && this.isOfLock(log)) this.leftOut.locks++;
      else return true;
      return false;
    });
  }

  private isOfLock(log: InputLog): boolean {
    const key = hash('sha256', log.key, 'binary');
    const last = this.keys.get(key);
    const isLock = mayBeLock(log);
    if (log.kv === 'delete' && this.released.has(key)) return true;
    if (log.kv === 'put') this.released.delete(key);
    else if (last === 'lock' && this.released.size < IMPORT_KEYS_MAX) this.released.add(key);
    if (log.kv === 'delete' && typeof last === 'string') this.keys.delete(key);
    else if (last !== undefined || this.keys.size < IMPORT_KEYS_MAX)
      this.keys.set(key, log.kv === 'delete' ? log.line : isLock ? 'lock' : 'imported');
    if (isLock && typeof last === 'number' && this.releases.size < IMPORT_KEYS_MAX) this.releases.add(last);
    // A put that replaces an imported pair passes, and is sent as a delete. Otherwise that pair would stay.
    return log.kv === 'delete' ? last === 'lock' : isLock && last !== 'imported';
  }
}
