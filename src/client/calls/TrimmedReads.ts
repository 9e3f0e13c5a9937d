import { TrimmedError } from '../../shared/requestErrors';

/**
 * How often a read without `from` begins, with `trimmedAsMissing`. The first try finds the floor, and each
 * trim during a try costs another. The limit ends a read at nodes that refuse every position.
 */
export const CLIENT_START_TRIES_MAX = 16;

/** The function that has made a client. null: a command has, and its user cannot give options. */
export type ClientMaker = 'connect' | 'startNode' | null;

const HOW_TO_SET = {
  connect: 'give connect the option trimmedAsMissing: true',
  startNode: 'give startNode the option client: { trimmedAsMissing: true }',
};

const WARNING = 'a key’s events may lack their beginning';

/**
 * Applies the option `trimmedAsMissing` to the TRIMMED of a node. Without the option, it names the option in
 * the errors that it would prevent.
 */
export class TrimmedReads {
  /** @param areMissing the option */
  constructor(
    readonly areMissing: boolean,
    private readonly maker: ClientMaker,
  ) {}

  /** The error for a key that has no log after the floor; null if the key counts as missing. */
  errorOfKey(error: TrimmedError): TrimmedError | null {
    return this.areMissing ? null : this.withAdvice(error, 'to treat such a key as missing');
  }

  /** @throws the result of {@link errorOfKey}, unless the key counts as missing */
  checkMissing(error: TrimmedError): void {
    const advised = this.errorOfKey(error);
    if (advised !== null) throw advised;
  }

  /**
   * The index at which a read without `from` begins again. The floor is not kept for later reads, because a
   * restore can lower it, and they would then skip logs.
   *
   * @param tries how often the read has begun
   * @throws TrimmedError without the option, and after the last try
   */
  nextStart(error: TrimmedError, tries: number): number {
    if (!this.areMissing) throw this.withAdvice(error, 'to begin at the first log that exists');
    if (tries >= CLIENT_START_TRIES_MAX) throw error;
    return error.floor + 1;
  }

  /** The error for `ifKeyLast: 0` on a key that has no log after the floor. */
  errorOfFirstLog(error: TrimmedError): TrimmedError {
    if (this.maker === null) return error;
    return new TrimmedError(
      error.floor,
      `${error.message}; the option trimmedAsMissing does not apply to a condition, because ${WARNING}; only a pair keeps a key unique for ever`,
    );
  }

  private withAdvice(error: TrimmedError, purpose: string): TrimmedError {
    if (this.maker === null) return error;
    return new TrimmedError(
      error.floor,
      `${error.message}; ${purpose}, ${HOW_TO_SET[this.maker]}, but then ${WARNING}`,
    );
  }
}
