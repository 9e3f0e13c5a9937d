import { RequestError } from '../../shared/requestErrors';
import type { NodeInfo } from '../../api';

/** When an add has no answer after this time, ms, its user is shown why. */
export const ADD_WAIT_NOTICE_MS = 1000;

/** The error of an add when its user has ended the wait. */
export const endedWait = (): RequestError =>
  new RequestError(
    'UNKNOWN_OUTCOME',
    'you ended the wait; the node keeps trying for up to 10 s, so it may or may not be committed: check with tail before you add it again',
  );

/** The unanswered writes of a terminal's prompt. The user sees why they wait, and can end the wait. */
export class WaitingWrites {
  private readonly waiting = new Set<(error: RequestError) => void>();
  private stopWatching: () => void = () => undefined;

  constructor(
    private readonly getInfo: () => Promise<NodeInfo>,
    private readonly notify: (text: string) => void,
  ) {}

  /** Ends the wait for all writes without an answer. Returns false when there are none. */
  interrupt(): boolean {
    if (this.waiting.size === 0) return false;
    for (const reject of this.waiting) reject(endedWait());
    this.waiting.clear();
    this.stopWatching();
    return true;
  }

  /** Settles as `write` does, unless {@link interrupt} rejects it first with UNKNOWN_OUTCOME. */
  wait<Stored>(write: Promise<Stored>): Promise<Stored> {
    const { promise: interrupted, reject } = Promise.withResolvers<never>();
    if (this.waiting.size === 0) this.stopWatching = reportWhyWaiting(this.getInfo, this.notify);
    this.waiting.add(reject);
    return Promise.race([write, interrupted]).finally(() => {
      if (this.waiting.delete(reject) && this.waiting.size === 0) this.stopWatching();
    });
  }
}

/**
 * Checks every ADD_WAIT_NOTICE_MS whether `info` reports a problem, which is mostly why nothing can be
 * committed. Reports the first problem, once. A failed check is repeated. Returns a function that ends the
 * checks.
 */
export function reportWhyWaiting(
  getInfo: () => Promise<Pick<NodeInfo, 'problem'>>,
  notify: (text: string) => void,
): () => void {
  let polling = false;
  let ended = false;
  const end = (): void => {
    ended = true;
    clearInterval(timer);
  };
  const poll = async (): Promise<void> => {
    if (polling) return;
    polling = true;
    const { problem } = await getInfo().catch(() => ({ problem: null }));
    polling = false;
    if (problem === null || ended) return;
    end();
    notify(`the add is waiting; info says: ${problem} Ctrl-C ends the wait.`);
  };
  const timer = setInterval(() => void poll(), ADD_WAIT_NOTICE_MS);
  return end;
}
