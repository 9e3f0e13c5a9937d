import type { MemoryBudget, Release } from '../answers/MemoryBudget';
import type { Outgoing } from '../answers/messages';
import { writeLines } from './writeLines';
import { MiB } from '../../limits/bytes';

/** A request reserves memory for its unread answers in blocks of this many bytes. */
export const HTTP_UNREAD_STEP_BYTES = MiB;

/**
 * The answers of one request that its client has not read yet. Some clients send everything before they read.
 * So there may be many such answers, as long as there is memory for them. The memory is reserved in a
 * MemoryBudget, in blocks of HTTP_UNREAD_STEP_BYTES.
 */
export class UnreadAnswers {
  /** For each block that is reserved for unread answers, the function that releases it. */
  private readonly steps: Release[] = [];
  /**
   * The functions that release the memory reserved for request lines that are answered. They are called once
   * the answers are read, or are covered by the reservations in `steps`.
   */
  private readonly answered: Release[] = [];
  private waits = false;
  private hasWritten = false;

  /** `onDrain`: called when more answers may be sent. */
  constructor(
    private readonly outgoing: Outgoing,
    private readonly bytes: MemoryBudget,
    private readonly onDrain: () => void,
  ) {
    const read = (): void => {
      releaseAll(this.steps);
      releaseAll(this.answered);
      onDrain();
    };
    outgoing.on('drain', read).once('close', read);
  }

  /**
   * Sends answers. `release` frees the memory reserved for their request lines. It is called once the answers
   * are read, or are covered by a reservation in the budget for unread answers.
   */
  send(text: string, release: Release): void {
    writeLines(this.outgoing, text, !this.hasWritten);
    this.hasWritten = true;
    this.answered.push(release);
    this.mayGrow();
  }

  /** Whether more answers may be sent now. */
  mayGrow(): boolean {
    const { writableNeedDrain, writableLength } = this.outgoing;
    if (writableNeedDrain && writableLength > this.steps.length * HTTP_UNREAD_STEP_BYTES) {
      if (!this.waits) void this.takeStep();
      return false;
    }
    releaseAll(this.answered);
    return true;
  }

  private async takeStep(): Promise<void> {
    const isUnread = (): boolean => this.outgoing.writableNeedDrain;
    this.waits = true;
    const release = await this.bytes.takeWhile(HTTP_UNREAD_STEP_BYTES, isUnread);
    this.waits = false;
    if (isUnread()) this.steps.push(release);
    else release();
    if (this.mayGrow()) this.onDrain();
  }
}

function releaseAll(releases: Release[]): void {
  if (releases.length > 0) for (const release of releases.splice(0)) release();
}
