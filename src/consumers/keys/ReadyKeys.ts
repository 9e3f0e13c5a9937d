import { Deque } from '../../collections/Deque';
import type { BehindKey } from '../backlog/BehindKey';
import type { Slowdown } from './Slowdown';

/**
 * Decides which key gets the next free slot. Keys take turns, with one event each. Those whose pauses have
 * ended share every second turn, or thousands of them could hold up all others.
 */
export class ReadyKeys {
  private readonly ready = new Deque<BehindKey>();
  /** The ready keys that have had no turn since the main reader has brought them, in the same order. */
  private readonly newKeys = new Deque<BehindKey>();
  private readonly resumed = new Deque<BehindKey>();
  private wasResumed = false;
  /** The keys that keep their turns. The last one goes first. */
  private readonly returned: BehindKey[] = [];

  constructor(private readonly slowdown: Slowdown) {}

  get resumedCount(): number {
    return this.resumed.length;
  }

  get newCount(): number {
    return this.newKeys.length;
  }

  addNew(key: BehindKey): void {
    this.newKeys.push(key);
    this.add(key);
  }

  add(key: BehindKey): void {
    this.ready.push(key);
  }

  addResumed(key: BehindKey): void {
    this.resumed.push(key);
  }

  /** Returns a key that keeps its turn, such as one that has just read its events, or was given back. */
  putBack(key: BehindKey): void {
    this.returned.push(key);
  }

  take(): BehindKey | undefined {
    if (this.returned.length > 0) return this.returned.pop();
    this.wasResumed = this.resumed.length > 0 && !this.wasResumed;
    if (this.wasResumed) return this.resumed.shift();
    return this.slowdown.pass('new', this.takeReady) ?? this.resumed.shift();
  }

  private readonly takeReady = (): BehindKey | undefined => {
    const key = this.ready.shift();
    if (key === this.newKeys.at(0)) this.newKeys.shift();
    return key;
  };
}
