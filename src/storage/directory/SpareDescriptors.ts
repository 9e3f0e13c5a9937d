import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { lacksDescriptors } from '../../system/systemErrors';

/**
 * File descriptors that are set aside for a store. Connections can use up all the others, and a node stops if
 * its store cannot open a file.
 */
export class SpareDescriptors {
  private readonly held: number[] = [];
  private wanted = 0;

  /**
   * Reserves `count` descriptors. It reserves none unless as many stay free, because a node needs those for
   * its connections to peers.
   */
  setAside(count: number): void {
    this.keep(2 * count);
    this.keep(this.held.length < 2 * count ? 0 : count);
  }

  release(): void {
    this.keep(0);
  }

  /**
   * Runs work that opens a file. If the process has no descriptor left, it frees a spare one, and runs the
   * work again.
   */
  use<T>(work: () => T): T {
    try {
      return work();
    } catch (thrown) {
      const spare = lacksDescriptors(thrown) ? this.held.pop() : undefined;
      if (spare === undefined) throw thrown;
      closeSync(spare);
      return this.use(work);
    } finally {
      this.refill();
    }
  }

  /**
   * Closes a file. If a spare is missing, the freed descriptor is reserved at once, before a connection can
   * take it.
   */
  close(descriptor: number): void {
    closeSync(descriptor);
    this.refill();
  }

  private keep(count: number): void {
    this.wanted = count;
    for (const descriptor of this.held.splice(count)) closeSync(descriptor);
    this.refill();
  }

  private refill(): void {
    try {
      while (this.held.length < this.wanted) this.held.push(openSync(devNull, 'r'));
    } catch {
      // No descriptor is free. The next open or close tries again.
    }
  }
}
