import { Socket } from 'node:net';
import { HTTP_DIRECT_CHUNK_LENGTH_MAX, HTTP_UNREAD_STEP_BYTES } from '../../limits/http';
import type { MemoryBudget, Release } from '../answers/MemoryBudget';
import type { Outgoing } from '../answers/messages';

/**
 * The answers of one request that its client has not read yet. Some clients send everything before they read. So there
 * may be many such answers, as long as there is memory for them. The memory is reserved step by step.
 */
export class UnreadAnswers {
  /** The reserved memory, one for each step. */
  private readonly steps: Release[] = [];
  /** The memory of the answered lines. It is released when the answers have memory of their own. */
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

  /** Sends answers. `release` is called when they have memory of their own, or are read. */
  send(text: string, release: Release): void {
    this.write(text);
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

  private write(text: string): void {
    const { outgoing } = this;
    const { socket } = outgoing;
    const isShortChunk =
      outgoing.chunkedEncoding === true && text !== '' && text.length <= HTTP_DIRECT_CHUNK_LENGTH_MAX;
    // Node.js would make four writes of a chunk. It gets the first one, which may need the head, and all that must wait for a drain.
    if (
      isShortChunk &&
      this.hasWritten &&
      outgoing.writableLength === 0 &&
      socket instanceof Socket &&
      socket.writable
    )
      socket.write(`${Buffer.byteLength(text).toString(16)}\r\n${text}\r\n`);
    // Until the client reads it, a string would be in memory twice: as text, and as the bytes to send.
    else outgoing.write(outgoing.writableNeedDrain ? Buffer.from(text) : text);
    this.hasWritten = true;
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
  for (const release of releases.splice(0)) release();
}
