import type { KeyOptions } from '../../api';
import { recordPrefixesOf } from '../../shared/consumers/records';
import { quote } from '../../config/input/faults';
import { logParts, type Entry } from '../../entry/Entry';
import { ForbiddenKeyError } from '../../shared/requestErrors';

/** The keys that a token with prefixes may read and write. Each check throws a ForbiddenKeyError. */
export class ConfinedKeys {
  /** The prefixes, and those of the consumers whose names begin with one of them. */
  private readonly allowed: readonly string[];

  constructor(readonly prefixes: readonly string[]) {
    this.allowed = [...prefixes, ...recordPrefixesOf(prefixes)];
  }

  has(key: string): boolean {
    return this.allowed.some((prefix) => key.startsWith(prefix));
  }

  /** Checks a key of the request, and returns it. */
  key(key: string): string {
    if (this.has(key)) return key;
    throw this.refusal(`the key ${quote(key)} is not allowed`);
  }

  /** Checks the logs, conditions or pairs of a request. */
  each(items: readonly { readonly key: string }[]): void {
    for (const { key } of items) this.key(key);
  }

  /**
   * Checks that a read selects only allowed keys. A wider read is refused, not narrowed, since its caller
   * would mistake the partial result for a complete one.
   */
  selection<Options extends KeyOptions>(options: Options | undefined): Options | undefined {
    const { key, keyPrefix = '' } = options ?? {};
    if (key !== undefined) this.key(key);
    else if (keyPrefix === '')
      throw this.refusal('the request is for all keys, but must name a key or a prefix');
    else if (!this.has(keyPrefix)) throw this.refusal(`the prefix ${quote(keyPrefix)} is not allowed`);
    return options;
  }

  /**
   * Checks a log that was read by its index. The refusal has the log's `createdAt`, so that a client can
   * still search the log for a date.
   */
  entry(entry: Entry): void {
    const { logNumber: index, createdAt } = entry;
    if (!this.has(logParts(entry).key))
      throw this.refusal(`log ${index} has another key`, { index, createdAt });
  }

  refusal(what: string, log?: { readonly index: number; readonly createdAt: number }): ForbiddenKeyError {
    const message = `${what}: this token is only for ${describePrefixes(this.prefixes)}`;
    return new ForbiddenKeyError(this.prefixes, message, log);
  }
}

/** For messages: `keys that begin with "a/" or "b/"`. */
export function describePrefixes(prefixes: readonly string[]): string {
  return `keys that begin with ${prefixes.map((prefix) => JSON.stringify(prefix)).join(' or ')}`;
}
