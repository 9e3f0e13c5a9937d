/** The errors of a request. Nodes, the client and the commands all use these classes. */
import { joinParts, type ErrorParts, type Wording } from './errorParts';

const CODES = [
  'BAD_COMMAND',
  'BAD_ARGUMENT',
  'TOO_LARGE',
  'NOT_FOUND',
  'TRIMMED',
  'ERASED',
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
  /** Not enumerable, because the message has all of it. @internal */
  declare readonly parts: ErrorParts;

  constructor(
    readonly code: RequestErrorCode,
    message: Wording,
    options?: { cause?: unknown },
  ) {
    const parts = typeof message === 'string' ? { cause: message } : message;
    super(joinParts(parts), options);
    Object.defineProperty(this, 'parts', { value: parts });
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
    message: Wording,
  ) {
    super('CONDITION_FAILED', message);
  }
}

/** The condition that made a transaction fail. */
export interface UnmetCondition {
  /** The position of the failed condition among the transaction's conditions, from 0. */
  readonly condition: number;
  readonly key: string;
  /**
   * Whether the log has reached the index of each condition. Then no try of the transaction is ever stored.
   * An earlier request counts as a try only if it had the same idempotency key, or session and nonce.
   */
  readonly final: boolean;
}

/**
 * CONDITION_FAILED of a transaction. In a final refusal, `lastIndex` is the pair's index or 0, the index of a
 * later log of the key, or a floor above the condition's index. In any other refusal, it is the index of the
 * last log.
 */
export class TransactionRefusedError extends ConditionFailedError implements UnmetCondition {
  readonly condition: number;
  readonly key: string;
  readonly final: boolean;

  constructor(unmet: UnmetCondition, lastIndex: number, message: Wording) {
    super(lastIndex, message);
    this.condition = unmet.condition;
    this.key = unmet.key;
    this.final = unmet.final;
  }
}

/**
 * UNKNOWN_OUTCOME of a write that was refused while another try is in flight. That try may still be stored,
 * and a retry cannot find out whether it will be.
 */
export class RefusedInDoubtError extends RequestError {
  /** @param lastIndex for a pair's `ifIndex`: the index of the pair at the check, 0 when there was none */
  constructor(
    message: Wording,
    readonly lastIndex?: number,
  ) {
    super('UNKNOWN_OUTCOME', message);
  }
}

/** TRIMMED: the requested logs are trimmed. */
export class TrimmedError extends RequestError {
  override readonly name = 'TrimmedError';
  /** @param floor index of the last trimmed log: continue with the next one */
  constructor(
    readonly floor: number,
    message: Wording = `the log was trimmed: it begins with ${floor + 1} on every node, so read from ${floor + 1} on; earlier logs are only in backups and archives`,
  ) {
    super('TRIMMED', message);
  }
}

/** The most names in `unknownFields`, and their greatest length. A huge request must get a short error. */
const UNKNOWN_FIELDS_MAX = 8;
const UNKNOWN_FIELD_LENGTH_MAX = 64;

/** BAD_ARGUMENT: the node does not know some fields, parameters, headers or options. @internal */
export class UnknownFieldsError extends RequestError {
  /** The unknown names. A nested field has its path, as in `logs.0.color`. */
  readonly unknownFields: readonly string[];

  constructor(names: readonly string[], message: Wording) {
    super('BAD_ARGUMENT', message);
    this.unknownFields = names
      .filter((name) => name.length <= UNKNOWN_FIELD_LENGTH_MAX)
      .slice(0, UNKNOWN_FIELDS_MAX);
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
    message: Wording,
    log?: { readonly index: number; readonly createdAt: number },
  ) {
    super('FORBIDDEN', message);
    Object.assign(this, log);
  }
}

/** The error for an argument that is not allowed. */
export function badArgument(message: Wording): RequestError {
  return new RequestError('BAD_ARGUMENT', message);
}

/** The fields that programs get with an error's code and message. */
export interface ErrorFields extends Partial<UnmetCondition> {
  /** With CONDITION_FAILED: index of the last log, of the key's last log, or of the pair. */
  readonly lastIndex?: number;
  /** With TRIMMED: index of the last trimmed log. The log begins after it. */
  readonly floor?: number;
  /** With UNKNOWN_OUTCOME: this try was refused, but an earlier one may still be stored. */
  readonly refused?: boolean;
  /** With FORBIDDEN: the token may use only the keys that begin with one of these prefixes. */
  readonly prefixes?: readonly string[];
  /** With FORBIDDEN, for a log that was read by its index: that index. */
  readonly index?: number;
  /** With FORBIDDEN, for a log that was read by its index: when the leader made it, ms since 1970. */
  readonly createdAt?: number;
  /** With BAD_ARGUMENT: the fields, parameters, headers or options that the node does not know. */
  readonly unknownFields?: readonly string[];
}

/** The fields of an error, if it has any. */
export function errorFields(error: Error): ErrorFields {
  if (error instanceof UnknownFieldsError) return { unknownFields: error.unknownFields };
  if (error instanceof ForbiddenKeyError) {
    const { prefixes, index, createdAt } = error;
    return index === undefined || createdAt === undefined ? { prefixes } : { prefixes, index, createdAt };
  }
  if (error instanceof TransactionRefusedError) {
    const { lastIndex, condition, key, final } = error;
    return { lastIndex, condition, key, final };
  }
  if (error instanceof RefusedInDoubtError)
    return error.lastIndex === undefined ? { refused: true } : { refused: true, lastIndex: error.lastIndex };
  if (error instanceof ConditionFailedError) return { lastIndex: error.lastIndex };
  return error instanceof TrimmedError ? { floor: error.floor } : {};
}

/** What became of a failed request: nothing of it was done, or it may have been done, whole or in part. */
export type Outcome = 'none' | 'unknown';

export function outcomeOf(error: RequestError): Outcome {
  const { code, parts } = error;
  // Only a trim that may be partly done has STORE_FULL without an outcome in its parts.
  if (code === 'STORE_FULL') return parts.outcome === undefined ? 'unknown' : 'none';
  return code === 'UNKNOWN_OUTCOME' || code === 'INTERNAL' || code === 'STALE_NONCE' ? 'unknown' : 'none';
}
