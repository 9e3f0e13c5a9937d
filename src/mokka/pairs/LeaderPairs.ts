import type { Entry } from '../../entry/Entry';
import { keyTextOf, payloadKey, payloadPairBytes, payloadPairWrite } from '../../entry/payload';
import type { LogLimits } from '../context';
import type { CommittedPairs } from './CommittedPairs';
import type { PairLocation } from './PairIndex';
import { isReserved } from '../../shared/consumers/records';

/** A put or delete of this leader. A delete has the log number 0, and no bytes. */
type Write = PairLocation;

const NO_PAIR: Write = { entryIndex: 0, logNumber: 0, bytes: 0 };

/** How many more pairs and bytes fit. */
interface Room {
  count: number;
  bytes: number;
}

/** The pairs of users and the records of this package each have their own limits. */
type Rooms = Readonly<Record<'ofUsers' | 'ofRecords', Room>>;

/**
 * On a leader, for one term: the pairs at the end of its log. These are the committed pairs, and its own
 * later puts and deletes.
 */
export class LeaderPairs {
  /** The last write of each key. `older` is dropped when all its writes are indexed. */
  private newer = new Map<string, Write>();
  private older = new Map<string, Write>();
  private lastOlder = 0;
  private rooms: Rooms | null = null;

  /** @param firstIndex the index of the leader's first entry in its term */
  constructor(
    private readonly committed: CommittedPairs,
    private readonly firstIndex: number,
    private readonly limits: LogLimits,
  ) {}

  /** Whether all entries of earlier leaders are indexed. */
  get isKnown(): boolean {
    return this.committed.indexedTo >= this.firstIndex;
  }

  /** The log number of a key's pair, which users call its index; 0 if there is no pair. */
  logNumberOf(key: Buffer): number {
    return this.pairOf(keyTextOf(key)).logNumber;
  }

  /** The index of the last put, delete or committed copy of a key. */
  entryIndexOf(key: Buffer): number {
    return this.pairOf(keyTextOf(key)).entryIndex;
  }

  /** The bytes of the pair that a push names, if the next trim must copy it; else 0. */
  keptBytesOf(payload: Buffer): number {
    const { entryIndex, bytes } = this.pairOf(keyTextOf(payloadKey(payload)));
    return entryIndex <= this.committed.index.firstFileEnd ? bytes : 0;
  }

  /** Whether the pairs stay within their limits after a put, or after all logs of a transaction. */
  fits(payloads: readonly Buffer[]): boolean {
    const { ofUsers, ofRecords } = this.presentRooms;
    // If the payloads fit even as new pairs, no key has to be looked up.
    let addedBytes = 0;
    for (const payload of payloads) addedBytes += payloadPairBytes(payload);
    const isAmple = ({ count, bytes }: Room): boolean => payloads.length <= count && addedBytes <= bytes;
    if (isAmple(ofUsers) && isAmple(ofRecords)) return true;

    const lastWrites = new Map<string, Buffer>();
    for (const payload of payloads)
      if (payloadPairWrite(payload) !== null) lastWrites.set(keyTextOf(payloadKey(payload)), payload);
    const rooms = { ofUsers: { ...ofUsers }, ofRecords: { ...ofRecords } };
    const used = [...lastWrites].map(([keyText, payload]) => this.take(rooms, keyText, payload));
    return used.every(({ count, bytes }) => count >= 0 && bytes >= 0);
  }

  /** The leader has made the entry of a payload. */
  staged({ index: entryIndex, logNumber }: Entry, payload: Buffer): void {
    const kind = payloadPairWrite(payload);
    if (kind === null) return;
    const keyText = keyTextOf(payloadKey(payload));
    const write =
      kind === 'put'
        ? { entryIndex, logNumber, bytes: payloadPairBytes(payload) }
        : { ...NO_PAIR, entryIndex };
    this.take(this.presentRooms, keyText, payload);
    this.newer.set(keyText, write);
    if (this.lastOlder > this.committed.indexedTo) return;
    this.older = this.newer;
    this.newer = new Map();
    this.lastOlder = entryIndex;
  }

  /** Takes the room for a put, or frees that of a deleted pair. Returns the room that has changed. */
  private take(rooms: Rooms, keyText: string, payload: Buffer): Room {
    const room = isReserved(keyText) ? rooms.ofRecords : rooms.ofUsers;
    const before = this.pairOf(keyText);
    const isPut = payloadPairWrite(payload) === 'put';
    room.count -= Number(isPut) - Math.sign(before.logNumber);
    room.bytes -= (isPut ? payloadPairBytes(payload) : 0) - before.bytes;
    return room;
  }

  private get presentRooms(): Rooms {
    if (this.rooms !== null) return this.rooms;
    const { ofUsers, records } = this.committed.index;
    const { PAIRS_MAX, PAIR_BYTES_MAX, RECORDS_MAX, RECORD_BYTES_MAX } = this.limits;
    return (this.rooms = {
      ofUsers: { count: PAIRS_MAX - ofUsers.count, bytes: PAIR_BYTES_MAX - ofUsers.bytes },
      ofRecords: { count: RECORDS_MAX - records.count, bytes: RECORD_BYTES_MAX - records.bytes },
    });
  }

  private pairOf(keyText: string): Write {
    const { index, indexedTo } = this.committed;
    const write = this.newer.get(keyText) ?? this.older.get(keyText);
    return write !== undefined && write.entryIndex > indexedTo ? write : (index.get(keyText) ?? NO_PAIR);
  }
}
