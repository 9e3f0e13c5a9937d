const CODES = [
  'BAD_COMMAND',
  'BAD_ARGUMENT',
  'TOO_LARGE',
  'NOT_FOUND',
  'TRIMMED',
  'POSITION_FOREIGN',
  'NO_LEADER',
  'BUSY',
  'NODE_UNREACHABLE',
  'UNKNOWN_OUTCOME',
  'STALE_NONCE',
  'NONCE_REUSED',
  'CONDITION_FAILED',
  'STORE_FULL',
  'HISTORIES_DIFFER',
  'CHANGE_REFUSED',
  'LOCK_LOST',
  'UNAUTHENTICATED',
  'FORBIDDEN',
  'INTERNAL',
] as const;

/**
 * The codes of a failed request, which docs/errors.md lists. They are the same over HTTP, at the prompt and
 * in the library, and never change meaning.
 */
export type RequestErrorCode = (typeof CODES)[number];

/** Whether a text is the code of a failed request. */
export function isCode(text: unknown): text is RequestErrorCode {
  return CODES.some((code) => code === text);
}

/**
 * A failed request. With UNKNOWN_OUTCOME and INTERNAL, and for an append with STALE_NONCE, it may have been
 * done. A trim with STORE_FULL may be partly done. With any other code it was not done. The message says what
 * happened and what to do.
 */
export class RequestError extends Error {
  override readonly name: string = 'RequestError';
  constructor(
    readonly code: RequestErrorCode,
    message: string,
    options?: { cause?: unknown },
  ) {
    super(message, options);
  }
}

/**
 * CONDITION_FAILED: the last log, the key's last log or the pair is not the one that the append requires.
 * Nothing was stored.
 */
export class ConditionFailedError extends RequestError {
  override readonly name = 'ConditionFailedError';
  /**
   * @param lastIndex index of the last log, of the key's last log, or of the pair, when the condition was
   * checked; 0 when there was none
   */
  constructor(
    readonly lastIndex: number,
    message: string,
  ) {
    super('CONDITION_FAILED', message);
  }
}

/** CONDITION_FAILED of a transaction: a key that it has read has changed. @internal */
export class TransactionRefusedError extends ConditionFailedError {
  /** The position of the failed condition, from 0. */
  readonly condition: number;
  readonly key: string;
  /** true: no try of the transaction was stored, and none will be. */
  readonly final: boolean;

  constructor(
    { condition, key, final }: Pick<TransactionRefusedError, 'condition' | 'key' | 'final'>,
    lastIndex: number,
    message: string,
  ) {
    super(lastIndex, message);
    this.condition = condition;
    this.key = key;
    this.final = final;
  }
}

/** The most names in `unknownFields`, and their greatest length. A huge request must get a short error. */
const UNKNOWN_FIELDS_MAX = 8;
const UNKNOWN_FIELD_LENGTH_MAX = 64;

/** BAD_ARGUMENT: the node does not know some fields, parameters, headers or options. @internal */
export class UnknownFieldsError extends RequestError {
  /** The unknown names. A nested field has its path, as in `logs.0.color`. */
  readonly unknownFields: readonly string[];

  constructor(names: readonly string[], message: string) {
    super('BAD_ARGUMENT', message);
    this.unknownFields = names
      .filter((name) => name.length <= UNKNOWN_FIELD_LENGTH_MAX)
      .slice(0, UNKNOWN_FIELDS_MAX);
  }
}

/** TRIMMED: the requested logs are trimmed on every node. */
export class TrimmedError extends RequestError {
  override readonly name = 'TrimmedError';
  /** @param floor index of the last trimmed log: continue with the next one */
  constructor(
    readonly floor: number,
    message: string,
  ) {
    super('TRIMMED', message);
  }
}

/**
 * FORBIDDEN: the token is limited to some key prefixes, and the call reaches outside them. Nothing was stored
 * or read.
 */
export class ForbiddenKeyError extends RequestError {
  override readonly name = 'ForbiddenKeyError';
  /** The index of the forbidden log. Only set if the log was read by its index. */
  declare readonly index?: number;
  /** When the leader made the forbidden log, ms since 1970. Only set if the log was read by its index. */
  declare readonly createdAt?: number;

  /** @param prefixes the token may use the keys that begin with one of these */
  constructor(
    readonly prefixes: readonly string[],
    message: string,
    log?: { readonly index: number; readonly createdAt: number },
  ) {
    super('FORBIDDEN', message);
    Object.assign(this, log);
  }
}

/** The error for an argument that is not allowed. */
export function badArgument(message: string): RequestError {
  return new RequestError('BAD_ARGUMENT', message);
}
