import { RequestError, type RequestErrorCode } from '../../shared/requestErrors';
import { DurationCounts } from '../../collections/DurationCounts';

/**
 * Counts the results of this node's adds. If several callers wait for the same add, it counts for each of
 * them.
 */
export class AddCounts {
  /** The committed adds, with the time from push to answer. */
  readonly committed = new DurationCounts();
  private readonly refusals = new Map<RequestErrorCode, number>();

  /** Counts an add that was not committed, or whose outcome is unknown. */
  refused(error: Error): void {
    const code = error instanceof RequestError ? error.code : 'INTERNAL';
    this.refusals.set(code, this.refusedWith(code) + 1);
  }

  /** The number of adds with this result. */
  refusedWith(code: RequestErrorCode): number {
    return this.refusals.get(code) ?? 0;
  }

  /** All codes that were counted. */
  get codes(): RequestErrorCode[] {
    return [...this.refusals.keys()];
  }
}
