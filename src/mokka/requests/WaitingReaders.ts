export interface WaitingReader {
  /** The number of the next log that the reader reads. */
  readonly next: number;
  /** Ends the wait, and removes the reader from its {@link WaitingReaders}. */
  wake(): void;
}

/** Readers that wait for the same logs, each from its own position on. */
export class WaitingReaders {
  private readonly readers = new Set<WaitingReader>();
  /**
   * A lower bound of the readers' `next`. With it, readers that are ahead of the log cost nothing until the
   * log reaches one of them.
   */
  private lowest = Infinity;

  add(reader: WaitingReader): void {
    this.readers.add(reader);
    this.lowest = Math.min(this.lowest, reader.next);
  }

  delete(reader: WaitingReader): void {
    this.readers.delete(reader);
  }

  /** Wakes the readers that have not passed the log with this number. */
  wakeFor(logNumber: number): void {
    if (logNumber < this.lowest) return;
    this.lowest = Infinity;
    for (const reader of this.readers)
      if (reader.next <= logNumber) reader.wake();
      else this.lowest = Math.min(this.lowest, reader.next);
  }
}
