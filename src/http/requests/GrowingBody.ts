import { HTTP_BODY_BYTES_MAX, HTTP_BYTES_OWN, HTTP_WRITE_BYTES_MAX } from '../../limits/http';
import type { MemoryBudget, Release } from '../answers/MemoryBudget';

/** The length that a body may reach with no reservation of memory, with one reservation, and with two. */
const LENGTHS = [HTTP_BYTES_OWN, HTTP_BODY_BYTES_MAX, Infinity];

/**
 * Reserves memory for a body or line whose length is not known yet, in two steps. A long body first reserves
 * the size of a long append. Only if it outgrows that, it reserves up to the maximum size of a
 * write. With a single step, far fewer long appends could arrive at once.
 */
export class GrowingBody {
  private readonly releases: Release[] = [];

  constructor(private readonly budget: MemoryBudget) {}

  /** Whether {@link grow} is needed before more is read. */
  isFull(length: number): boolean {
    return length > (LENGTHS[this.releases.length] ?? Infinity);
  }

  async grow(take: (budget: MemoryBudget, bytes: number) => Promise<Release>): Promise<void> {
    this.releases.push(
      await (this.releases.length === 0
        ? take(this.budget, HTTP_BODY_BYTES_MAX)
        : take(this.budget.extra, HTTP_WRITE_BYTES_MAX - HTTP_BODY_BYTES_MAX)),
    );
  }

  readonly release: Release = () => {
    while (this.releases.length > 0) this.releases.pop()?.();
  };
}
