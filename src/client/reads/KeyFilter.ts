import { askedKeyOf, checkKey } from '../arguments/checkArguments';
import { badArgument } from '../../shared/requestErrors';
import type { KeyOptions, LogEntry } from '../../shared/contract';
import { hidesReserved, isReserved } from '../../shared/consumers/records';

/** The `key` or `keyPrefix` of a read. Nodes apply it. A proxy may drop it, so readers check each log too. */
export class KeyFilter {
  /** The filter as a part of a query; empty if all logs are selected. */
  readonly query: string;
  private readonly text: string;
  private readonly isPrefix: boolean;
  private readonly hides: boolean;

  /** @throws RequestError BAD_ARGUMENT */
  constructor({ key, keyPrefix }: KeyOptions) {
    if (key !== undefined && keyPrefix !== undefined)
      throw badArgument('give a key or a keyPrefix, not both');
    this.isPrefix = key === undefined;
    this.text = this.isPrefix && keyPrefix === undefined ? '' : askedKeyOf(this.isPrefix ? keyPrefix : key);
    if (!this.isPrefix || this.text !== '') checkKey(this.text);
    this.hides = hidesReserved({ key: this.text });
    const name = this.isPrefix ? 'keyPrefix' : 'key';
    this.query = this.text === '' ? '' : `&${name}=${encodeURIComponent(this.text)}`;
  }

  get selectsAll(): boolean {
    return this.query === '';
  }

  selects({ log }: LogEntry): boolean {
    return this.selectsKey(log.key) && !this.isHidden(log.key);
  }

  /** Whether a key is of this package, and not asked for. A stream and a node of 0.8.0 send such keys. */
  isHidden(key: string): boolean {
    return this.hides && isReserved(key);
  }

  selectsKey(key: string): boolean {
    return this.isPrefix ? key.startsWith(this.text) : key === this.text;
  }
}
