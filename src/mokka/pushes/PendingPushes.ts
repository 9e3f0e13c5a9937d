import type { PushId } from '../../entry/Entry';
import { SortedList } from '../../collections/SortedList';
import type { PendingPush } from './PendingPush';

/** The pushes of this node that are not answered yet, by id. */
export class PendingPushes {
  /**
   * The pushes of each session, by nonce. The node's own session is always there, others only while they have a push.
   */
  private readonly sessions: Map<string, SortedList<PendingPush>>;
  /** The number of pushes in all sessions. */
  count = 0;

  constructor(private readonly ownSession: string) {
    this.sessions = new Map([[ownSession, byNonce()]]);
  }

  find({ session, nonce }: PushId): PendingPush | undefined {
    return this.sessions.get(session)?.find(nonce);
  }

  /** Adds a push. No other push here may have its id. */
  add(push: PendingPush): void {
    const { session } = push.id;
    let pushes = this.sessions.get(session);
    if (pushes === undefined) this.sessions.set(session, (pushes = byNonce()));
    pushes.add(push);
    this.count++;
  }

  /** Removes a push. */
  delete(push: PendingPush): void {
    const { session } = push.id;
    const pushes = this.sessions.get(session);
    if (pushes?.delete(push) !== true) return;
    this.count--;
    if (session !== this.ownSession && pushes.length === 0) this.sessions.delete(session);
  }

  /** Returns all pushes. Those of one session are in the order of their nonces. */
  list(): PendingPush[] {
    return [...this.sessions.values()].flatMap((pushes) => pushes.list());
  }
}

function byNonce(): SortedList<PendingPush> {
  return new SortedList(({ id }) => id.nonce);
}
