import { RequestError } from '../../shared/requestErrors';
import { describeCause } from '../transports/Transport';

/** A codec has refused a value. The codec's own error is the `cause`, and often quotes that value. */
export class RefusedValueError extends RequestError {
  /** The error without the codec's words, for records that other tokens can read. */
  readonly withoutValue: string;

  constructor(what: string, cause: unknown, advice: string) {
    super('BAD_ARGUMENT', `${what} (${describeCause(cause)})${advice}`, { cause });
    this.withoutValue = `${this.code}: ${what}${advice}`;
  }
}
