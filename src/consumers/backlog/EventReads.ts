import { entryPairWrite, hasKeyPrefix, isErased, isReservedLog, type Entry } from '../../entry/Entry';
import { KEY_STEP_BYTES } from '../../limits/reads';
import { IDLE_LOGS_MAX } from '../../limits/work';
import type { ConsumerNode } from '../../mokka/requests/ConsumerNode';
import { searchPrefix, type PrefixedLogs, type Selected } from '../../mokka/requests/keyFilter';
import type { RecordStore } from '../records/RecordStore';
import { unusableRecord } from '../records/workErrors';
import { nameOf, type Backlog } from './Backlog';
import { bytesOf, type BehindKey } from './BehindKey';
import { ownerOf } from './Revivals';
import { isErasedEvent } from '../records/erasedRecords';

/** The logs that one step of a scan reads, and the single logs that one turn reads: under a millisecond. */
const STEP_LOGS = 256;

/** The steps of reads by key in one turn of the event loop. */
const STEPS_A_TURN = 8;

export interface ReadParts {
  readonly node: Pick<ConsumerNode, 'reads'>;
  readonly store: RecordStore;
  readonly backlog: Backlog;
  /** Aborted when the work of this epoch ends. */
  readonly signal: AbortSignal;
}

/** The reads of one consumer's events beside the main reader. Each is made in short steps. */
export class EventReads {
  private readonly prefix: Buffer;
  /** The logs from the saved progress up to here are known to be records. */
  private checkedTo = 0;
  private steps = 0;
  private readonly loads = new Map<BehindKey, Promise<void>>();
  private erasures = 0;

  constructor(private readonly parts: ReadParts) {
    this.prefix = Buffer.from(parts.store.control.keyPrefix);
  }

  /**
   * Reads the next events of a key that has none in memory. Only the first one may be erased.
   *
   * @throws TrimmedError; RequestError
   */
  load(key: BehindKey): Promise<void> {
    return this.loads.getOrInsertComputed(key, () => this.read(key).finally(() => this.loads.delete(key)));
  }

  /** Values were erased. The loads that have begun may have some, and will begin again. */
  erased(): void {
    this.erasures++;
  }

  /** One of the consumer's events. An erased one counts as skipped from now on. @throws TrimmedError */
  eventAt(index: number): Entry | undefined {
    const { node, store } = this.parts;
    const [entry] = node.reads.readFrom(index, 1, 1);
    if (entry === undefined || !hasKeyPrefix(entry, this.prefix)) return undefined;
    if (!isErasedEvent(entry)) return isEvent(entry) ? entry : undefined;
    store.erased.add(index);
    return entry;
  }

  private async read(key: BehindKey): Promise<void> {
    const { node, backlog } = this.parts;
    const { erasures } = this;
    const { first } = key;
    const event = this.eventAt(first);
    if (event === undefined || backlog.hashOf(event) !== ownerOf(key.hash))
      throw unusableRecord(this.parts.store.name, { record: 'progress', flaw: `wrong about log ${first}` });
    if (key.revived !== null || key.hasOnlyOne) {
      key.beginRead();
      key.endRead([event], Infinity);
      return;
    }
    const name = Buffer.from((key.name = nameOf(event)));
    const step = (from: number): Selected =>
      backlog.isInLogOrder ? stepOfPrefix(node.reads, this.prefix, from) : node.reads.readOfKey(name, from);
    const events = [event];
    let left = (key.attempts > 0 ? 0 : backlog.keyBudget) - bytesOf(event);
    let following = Infinity;
    key.beginRead();
    // The progress names a key's first unfinished event. So a read that ends early must find one more.
    await this.scan(first + 1, step, (next) => {
      left -= bytesOf(next);
      if (left >= 0) events.push(next);
      else following = next.logNumber;
      return left >= 0;
    });
    if (erasures === this.erasures) key.endRead(events, following);
    else await this.read(key);
  }

  /**
   * Begins a read for each of these keys, and finds their first events from an index on, by their hashes.
   * It searches all events, because a trim may have removed the last log that tells a key's name.
   */
  async findFirsts(keys: readonly BehindKey[], first: number): Promise<Map<string, number>> {
    const wanted = new Set(keys.map(({ hash }) => hash));
    const firsts = new Map<string, number>();
    for (const key of keys) key.beginRead();
    await this.scan(
      first,
      (from) => stepOfPrefix(this.parts.node.reads, this.prefix, from),
      (event) => {
        const hash = this.parts.backlog.hashOf(event);
        if (wanted.delete(hash)) firsts.set(hash, event.logNumber);
        return wanted.size > 0;
      },
    );
    return firsts;
  }

  /** Sorts indexes by the hashes of their keys. It leaves out those that are trimmed, or are no events. */
  async byKeys(indexes: readonly number[]): Promise<Map<string, number[]>> {
    const { node, backlog } = this.parts;
    const { reads } = node;
    const found = new Map<string, number[]>();
    for (const [at, index] of indexes.toSorted((a, b) => a - b).entries()) {
      if (at % STEP_LOGS === STEP_LOGS - 1) await reads.turn();
      const event = index > reads.floor.logNumber ? this.eventAt(index) : undefined;
      if (event !== undefined) found.getOrInsert(backlog.hashOf(event), []).push(index);
    }
    return found;
  }

  /**
   * Whether a progress that has this `next` should be saved again, although no event has ended since. That is
   * so if a trim has passed it, or if the log has grown by more than records.
   */
  isOutdated(saved: number): boolean {
    const { node, backlog } = this.parts;
    const to = backlog.nextToSave - 1;
    if (to < saved) return false;
    if (to - saved >= IDLE_LOGS_MAX || node.reads.floor.logNumber >= saved) return true;
    const from = Math.max(this.checkedTo + 1, saved);
    const logs =
      from > to ? [] : node.reads.readFrom(from, STEP_LOGS * 1024, Math.min(STEP_LOGS, to - from + 1));
    if (!logs.every(isReservedLog)) return true;
    this.checkedTo = from + logs.length - 1;
    return false;
  }

  /**
   * Gives `take` the events from an index up to the main reader's present position, until it returns false.
   */
  private async scan(
    first: number,
    step: (from: number) => Selected,
    take: (event: Entry) => boolean,
  ): Promise<void> {
    const { node, backlog, signal } = this.parts;
    for (let from = first, to = backlog.next - 1; from <= to && !signal.aborted;) {
      if (++this.steps % STEPS_A_TURN === 0) await node.reads.turn();
      const { entries, next } = step(from);
      for (const entry of entries) if (entry.logNumber <= to && isEvent(entry) && !take(entry)) return;
      if (next === from) return;
      from = next;
    }
  }
}

export function stepOfPrefix(reads: PrefixedLogs, prefix: Buffer, from: number): Selected {
  return searchPrefix(reads, prefix, from, (first) => reads.readFrom(first, KEY_STEP_BYTES, STEP_LOGS));
}

/** Whether a log is for handlers: a plain append that this package has not made, and that is not erased. */
export function isEvent(entry: Entry): boolean {
  return entryPairWrite(entry) === null && !isReservedLog(entry) && !isErased(entry);
}
