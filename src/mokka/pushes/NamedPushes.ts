import { halvesOf, type PushId } from '../../entry/payload';
import { mix } from '../../storage/keys/KeyHash';

export interface NamedPush<Push> {
  readonly id: PushId;
  /** The next push of the same bucket. Only {@link NamedPushes} sets it. */
  nextNamed: Push | null;
}

/**
 * Pushes by their sessions, in a hash table with chains. With a Map, each named append took 3 µs more: it
 * makes a new table every few hundred deletes, and its old ones keep answered pushes from being collected.
 */
export class NamedPushes<Push extends NamedPush<Push>> {
  private buckets = new Array<Push | null>(1024).fill(null);
  private count = 0;

  /** @param seed random, so that nobody can choose names that collide */
  constructor(private readonly seed: number) {}

  find(session: string): Push | undefined {
    if (this.count === 0) return undefined;
    let push = this.buckets[this.bucketOf(session)] ?? null;
    while (push !== null && push.id.session !== session) push = push.nextNamed;
    return push ?? undefined;
  }

  add(push: Push): void {
    if (++this.count > this.buckets.length) {
      const all = this.list();
      this.buckets = new Array<Push | null>(4 * this.buckets.length).fill(null);
      for (const each of all) this.link(each);
    }
    this.link(push);
  }

  /** Returns whether the push was there. */
  delete(push: Push): boolean {
    const bucket = this.bucketOf(push.id.session);
    let before = this.buckets[bucket] ?? null;
    if (before === push) this.buckets[bucket] = push.nextNamed;
    else {
      while (before !== null && before.nextNamed !== push) before = before.nextNamed;
      if (before === null) return false;
      before.nextNamed = push.nextNamed;
    }
    push.nextNamed = null;
    this.count--;
    return true;
  }

  /** All pushes, in no order. */
  list(): Push[] {
    const all: Push[] = [];
    if (this.count > 0)
      for (const first of this.buckets)
        for (let push = first; push !== null; push = push.nextNamed) all.push(push);
    return all;
  }

  private link(push: Push): void {
    const bucket = this.bucketOf(push.id.session);
    push.nextNamed = this.buckets[bucket] ?? null;
    this.buckets[bucket] = push;
  }

  private bucketOf(session: string): number {
    const { high, low } = halvesOf(session);
    return mix(high ^ mix(low ^ this.seed)) & (this.buckets.length - 1);
  }
}
