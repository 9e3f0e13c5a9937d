import type { LogContent } from '../appends/appendRequests';
import { checkKey } from '../arguments/checkArguments';
import { badArgument, RequestError } from '../../shared/requestErrors';
import {
  KEY_BYTES_MAX,
  TRANSACTION_BYTES_MAX,
  TRANSACTION_CONDITIONS_MAX,
  TRANSACTION_LOGS_MAX,
} from '../../shared/limits';

/**
 * Checks each read and write of one attempt of a transaction as a node would. So a mistake throws at the call
 * that makes it, and a function that writes without end is stopped.
 */
export class TransactionSize {
  /**
   * The error of the first limit that was exceeded. The attempt is not stored, even if its function catches
   * that.
   */
  exceeded: RequestError | null = null;
  private reads = 0;
  private writes = 0;
  private bytes = 0;

  /** The greatest part of any limit that is used, from 0 to 1. */
  get share(): number {
    return Math.max(
      this.reads / TRANSACTION_CONDITIONS_MAX,
      this.writes / TRANSACTION_LOGS_MAX,
      this.bytes / TRANSACTION_BYTES_MAX,
    );
  }

  /** @throws RequestError BAD_ARGUMENT; TOO_LARGE */
  addRead(key: string): void {
    this.addBytes(keyBytesOf(key));
    if (++this.reads > TRANSACTION_CONDITIONS_MAX) this.exceed(`read ${TRANSACTION_CONDITIONS_MAX} keys`);
  }

  /** @throws RequestError BAD_ARGUMENT; TOO_LARGE */
  addWrite({ key, value }: LogContent): void {
    if (!value.isWellFormed())
      throw badArgument('the value has half a surrogate pair, which UTF-8 cannot encode: remove it');
    this.addBytes(keyBytesOf(key) + bytesOf(value));
    if (++this.writes > TRANSACTION_LOGS_MAX) this.exceed(`write ${TRANSACTION_LOGS_MAX} logs`);
  }

  private addBytes(bytes: number): void {
    this.bytes += bytes;
    if (this.bytes > TRANSACTION_BYTES_MAX)
      this.exceed(`have ${TRANSACTION_BYTES_MAX} bytes of keys and values`);
  }

  private exceed(allowed: string): never {
    throw (this.exceeded ??= new RequestError('TOO_LARGE', {
      cause: `a transaction may ${allowed} at most`,
      outcome: 'nothing was stored',
      advice: 'split it into several',
    }));
  }
}

function keyBytesOf(key: string): number {
  checkKey(key);
  const bytes = bytesOf(key);
  if (bytes <= KEY_BYTES_MAX) return bytes;
  throw new RequestError('TOO_LARGE', `the key has ${bytes} bytes; at most ${KEY_BYTES_MAX} are allowed`);
}

/** The length of a text in bytes of UTF-8. */
function bytesOf(text: string): number {
  return /[\u0080-\uffff]/.test(text) ? new TextEncoder().encode(text).length : text.length;
}
