import { LOSSES_MAX, SUSPECT_KEYS_MAX } from '../../limits/work';
import type { HeldEvents, Loss, SavedCrashes } from '../../shared/consumers/records';

/**
 * Searches the events that end their process. An event that a lost worker had is a suspect. A suspect that a
 * second lost worker had runs alone, and is blamed if that worker is lost too. It sends nothing, and has no
 * timer.
 */
export class Suspects {
  /** Whether a worker was lost with suspects, and none has begun since. */
  followsCrash: boolean;
  private suspectedTo: number;
  private guardedTo: number;
  private readonly alone: Map<string, number>;
  private losses: readonly Loss[];

  constructor(saved: SavedCrashes) {
    this.followsCrash = saved.followsCrash ?? false;
    this.suspectedTo = saved.suspectedTo ?? 0;
    this.guardedTo = saved.guardedTo ?? 0;
    this.alone = new Map(Object.entries(saved.alone ?? {}));
    this.losses = saved.losses ?? [];
  }

  /** Whether each hand-out must be saved before it is sent, since a crash may take the leader too. */
  get isGuarded(): boolean {
    return this.guardedTo > 0;
  }

  get isSearching(): boolean {
    return this.suspectedTo + this.guardedTo + this.alone.size > 0;
  }

  /** A suspect is not fetched ahead, so the next lost worker has few of them. */
  isSuspect(index: number): boolean {
    return index <= this.suspectedTo;
  }

  runsAlone(hash: string, index: number): boolean {
    return this.alone.size > 0 && index <= (this.alone.get(hash) ?? 0);
  }

  /** A worker has reported how the key's events up to this index have ended. */
  reported(hash: string, index: number): void {
    if (this.alone.size > 0 && index >= (this.alone.get(hash) ?? Infinity)) this.alone.delete(hash);
  }

  /** A worker's pair has ended while it had these events. @param blamed the one that has failed for that */
  lost(worker: number, { to = 0, suspects = {}, alone }: HeldEvents, blamed: number | undefined): void {
    this.suspectedTo = Math.max(this.suspectedTo, to);
    for (const [hash, last] of Object.entries(suspects))
      if (this.alone.size < SUSPECT_KEYS_MAX) this.alone.set(hash, Math.max(last, this.alone.get(hash) ?? 0));
    this.followsCrash ||= alone !== undefined || Object.keys(suspects).length > 0;
    this.losses = [...this.losses, { worker, blamed }].slice(-LOSSES_MAX);
  }

  /** A worker was lost together with its leader, while the log ended at this index. */
  guardTo(index: number): void {
    this.guardedTo = index;
  }

  /**
   * A worker has outlived its pair, so no event has ended it. The search begins anew. Returns its loss;
   * undefined if that is not known.
   */
  reportedBack(worker: number): Loss | undefined {
    const loss = this.losses.find((each) => each.worker === worker);
    if (loss === undefined) return undefined;
    this.losses = this.losses.filter((each) => each !== loss);
    this.suspectedTo = this.guardedTo = 0;
    this.followsCrash = false;
    this.alone.clear();
    return loss;
  }

  /**
   * Drops what the work is past, and returns the fields to save.
   *
   * @param firstActive the first event that neither is done nor waits in a pause
   */
  record(firstActive: number, needed: number): SavedCrashes {
    if (firstActive > this.suspectedTo) this.suspectedTo = 0;
    if (firstActive > this.guardedTo) this.guardedTo = 0;
    for (const [hash, last] of this.alone) if (last < needed) this.alone.delete(hash);
    const { suspectedTo, guardedTo, alone, followsCrash } = this;
    if (suspectedTo + guardedTo + alone.size === 0 && !followsCrash)
      this.losses = this.losses.filter(({ blamed = 0 }) => blamed >= needed);
    return {
      ...(suspectedTo > 0 && { suspectedTo }),
      ...(guardedTo > 0 && { guardedTo }),
      ...(alone.size > 0 && { alone: Object.fromEntries(alone) }),
      ...(this.losses.length > 0 && { losses: this.losses }),
      ...(followsCrash && { followsCrash }),
    };
  }
}
