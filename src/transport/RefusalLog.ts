/** A refused peer is logged once in this time, ms, not at each try. */
export const REFUSAL_LOG_MS = 60_000;

/** The map key that all non-members share. So the memory is bounded by the number of members. */
const STRANGER = 'strangers';

/** Logs each refused peer once a minute, not at each try, with the number of tries since the last line. */
export class RefusalLog {
  private readonly seen = new Map<string, { loggedAt: number; unlogged: number }>();

  /** @param now a monotonic clock, ms. */
  constructor(
    private readonly write: (message: string) => void,
    private readonly now: () => number = () => performance.now(),
  ) {}

  /** A member was refused, or refused this node. */
  member(publicKey: string, message: string): void {
    this.note(publicKey, message);
  }

  /** Somebody who is no member was refused. */
  stranger(message: string): void {
    this.note(STRANGER, message);
  }

  private note(who: string, message: string): void {
    const last = this.seen.get(who);
    if (last !== undefined && this.now() - last.loggedAt < REFUSAL_LOG_MS) {
      last.unlogged++;
      return;
    }
    const more =
      last === undefined || last.unlogged === 0 ? '' : ` (and ${last.unlogged} times since the last line)`;
    this.seen.set(who, { loggedAt: this.now(), unlogged: 0 });
    this.write(message + more);
  }
}
