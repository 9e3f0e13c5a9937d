import {
  CLIENT_BATCH_LENGTH_FIRST,
  CLIENT_BATCH_LENGTH_MAX,
  CLIENT_BATCH_LENGTH_MIN,
  CLIENT_BATCH_SHARE_OF_IDLE,
  CLIENT_IDLE_MS,
  CLIENT_LINE_LENGTH_OWN,
} from '../clientLimits';
import type { NamedWrite } from './appendRequests';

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
