/**
 * The number of buffered characters at which they are written at once, without waiting for the scheduled
 * write.
 */
const JOINED_LENGTH_MAX = 65_536;

/** Joins short texts, so that they are written together. */
export class JoinedTexts {
  private joined = '';
  private scheduled = false;

  /**
   * @param soon schedules the write of the buffered texts. `setImmediate` joins all texts of a turn of the
   * event loop.
   */
  constructor(
    private readonly write: (text: string) => void,
    private readonly soon: (write: () => void) => void = setImmediate,
  ) {}

  /** Characters that are not written yet. */
  get length(): number {
    return this.joined.length;
  }

  /** Adds a text. It is written soon. */
  add(text: string): void {
    this.joined += text;
    if (this.joined.length >= JOINED_LENGTH_MAX) this.flush();
    else if (!this.scheduled) {
      this.scheduled = true;
      this.soon(() => {
        this.scheduled = false;
        this.flush();
      });
    }
  }

  flush(): void {
    const text = this.joined;
    this.joined = '';
    if (text !== '') this.write(text);
  }
}
