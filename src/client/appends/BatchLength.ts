import { CLIENT_IDLE_MS } from '../clientLimits';
import type { NamedWrite } from './appendRequests';

/**
 * Characters of the lines in one batch of appends; at least one append is sent. That is enough for full
 * speed. With its escapes the request mostly stays below the 1 MiB that proxies allow by default.
 */
export const CLIENT_BATCH_LENGTH_MAX = 512 * 1024;

/** Characters of an append's NDJSON line, apart from its key, value and idempotency key. */
export const CLIENT_LINE_LENGTH_OWN = 32;

/** Characters of the first batch of appends, at most. They take 4 s at 128 kbit/s. */
export const CLIENT_BATCH_LENGTH_FIRST = 64 * 1024;

/** Characters that a batch of appends may have even on the slowest link. */
const CLIENT_BATCH_LENGTH_MIN = 4 * 1024;

/**
 * Batches grow until one takes this fraction of the client's timeout `idle`, and shrink if one takes twice as
 * long.
 */
const CLIENT_BATCH_SHARE_OF_IDLE = 0.25;

/** The approximate length of a write's NDJSON line, in characters. */
export function lengthOf(write: NamedWrite): number {
  const length = write.logs === undefined ? write.key.length + write.value.length : write.fields.length;
  return CLIENT_LINE_LENGTH_OWN + length + (write.idempotencyKey?.length ?? 0);
}

/**
 * Fits the length of batches to the speed of the network. Behind some proxies a batch gets no answer before
 * all of the batch has arrived, so it must arrive well within the client's timeout `idle`.
 */
export class BatchLength {
  /** The most characters in the next batch. Only this class sets it. */
  max = CLIENT_BATCH_LENGTH_FIRST;
  private readonly wantedMs: number;

  constructor(idle: number) {
    this.wantedMs = CLIENT_BATCH_SHARE_OF_IDLE * Math.min(idle, CLIENT_IDLE_MS);
  }

  /** Adjusts `max` after a batch of this length was stored, or has failed, in `ms`. */
  took(length: number, ms: number, isStored: boolean): void {
    const fitting = (length * this.wantedMs) / ms;
    if (ms > 2 * this.wantedMs) this.max = Math.max(CLIENT_BATCH_LENGTH_MIN, Math.min(this.max, fitting));
    // A link may carry a short burst faster than a long one, so a batch at most doubles.
    else if (isStored) this.max = Math.max(this.max, Math.min(fitting, 2 * length, CLIENT_BATCH_LENGTH_MAX));
  }
}
