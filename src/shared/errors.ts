/**
 * Every error that a caller can get, each with a stable `code`. There are three kinds:
 *
 * - {@link RequestError}: the caller made a mistake, or the request was refused.
 * - {@link StartError}: the process cannot start or go on. It has the exit status for the process.
 * - {@link InvariantError}: a bug. The process must stop rather than go on with wrong data.
 */
import * as client from './clientErrors';
import type { RequestErrorCode } from './clientErrors';

// Re-export no value with `export { … } from`. That makes a getter, and slows each call of `invariant`.
export type { RequestErrorCode };

/**
 * A failed request. The message says what happened and what to do.
 *
 * These codes promise that nothing was committed or will be: NO_LEADER (there was none), BUSY (too many
 * requests at once), STORE_FULL (no quorum has room on its disk) and NODE_UNREACHABLE (the node does not
 * run). UNKNOWN_OUTCOME says that it may have been committed.
 */
export class RequestError extends Error {
  override readonly name = 'RequestError';
  constructor(
    readonly code: RequestErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/**
 * CONDITION_FAILED: the last log, or the key's last log, is not the one that the push requires. Nothing was
 * stored.
 */
export class ConditionFailedError extends RequestError {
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

  constructor(unmet: UnmetCondition, lastIndex: number, message: string) {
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
    message: string,
    readonly lastIndex?: number,
  ) {
    super('UNKNOWN_OUTCOME', message);
  }
}

/**
 * Whether a push failed because a committed log has a higher index than the push's condition requires. No try
 * of the push is ever stored then.
 */
export function isConflict(failure: unknown, wanted: number | undefined): boolean {
  if (failure instanceof TransactionRefusedError) return failure.final;
  return wanted !== undefined && failure instanceof ConditionFailedError && failure.lastIndex > wanted;
}

/** TRIMMED: the requested logs are trimmed. */
export class TrimmedError extends RequestError {
  /** @param floor index of the last trimmed log */
  constructor(
    readonly floor: number,
    message = `the log was trimmed: it begins with ${floor + 1} on every node, so read from ${floor + 1} on; earlier logs are only in backups and archives`,
  ) {
    super('TRIMMED', message);
  }
}

export const ForbiddenKeyError = client.ForbiddenKeyError;
export type ForbiddenKeyError = client.ForbiddenKeyError;
/** @internal */
export const UnknownFieldsError = client.UnknownFieldsError;
/** @internal */
export type UnknownFieldsError = client.UnknownFieldsError;

// `mokka-cluster` and `mokka-cluster/client` both export these names, and an editor may auto-import them from
// either. For earlier releases they stay separate classes, because their errors differ in `name`.
matchEachOther(RequestError, client.RequestError);
matchEachOther(ConditionFailedError, client.ConditionFailedError);
matchEachOther(TrimmedError, client.TrimmedError);

type ErrorClass<Fields = object> = new (...given: never[]) => Fields;

/**
 * Makes `instanceof` of either class true for the errors of both. The types require the same fields in both
 * classes.
 */
function matchEachOther<Own extends Omit<Other, 'name'>, Other>(
  own: ErrorClass<Own>,
  other: ErrorClass<Other> & ErrorClass<Omit<NoInfer<Own>, 'name'>>,
): void {
  function hasInstance(this: ErrorClass, value: unknown): boolean {
    // A subclass inherits this function, and must match only its own errors.
    if (this !== own && this !== other) return inherits(value, this);
    return inherits(value, own) || inherits(value, other);
  }
  for (const each of [own, other])
    Object.defineProperty(each, Symbol.hasInstance, { value: hasInstance, configurable: true });
}

/** The ordinary `instanceof`. */
function inherits(value: unknown, type: ErrorClass): boolean {
  return Function.prototype[Symbol.hasInstance].call(type, value);
}

/**
 * Whether an error is of the client's classes. `instanceof` cannot show that, because it matches a node's
 * errors too.
 */
export function isFromClient(thrown: unknown): boolean {
  return inherits(thrown, client.RequestError);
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
  if (error instanceof client.UnknownFieldsError) return { unknownFields: error.unknownFields };
  if (error instanceof client.ForbiddenKeyError) {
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

/** The codes of a process that cannot start or must end. */
export type StartErrorCode =
  | 'BAD_CONFIG'
  | 'BAD_KEY'
  | 'PORT_TAKEN'
  | 'CANNOT_LISTEN'
  | 'DATA_LOCKED'
  | 'DATA_DAMAGED'
  | 'DATA_FOREIGN'
  | 'STORE_FAILED';

/**
 * The process cannot start or go on. Exit status 2: its configuration is wrong. 1: its environment is at
 * fault, as with a taken port.
 */
export class StartError extends Error {
  override readonly name = 'StartError';
  readonly exitStatus: 1 | 2;
  constructor(
    readonly code: StartErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
    this.exitStatus = code === 'BAD_CONFIG' || code === 'BAD_KEY' ? 2 : 1;
  }
}

/** The error codes of command-line programs for problems with their files. */
export type FileErrorCode =
  'TARGET_EXISTS' | 'BACKUP_DAMAGED' | 'BACKUP_FOREIGN' | 'SAME_CLUSTER' | 'FILE_FAILED';

const FILE_EXIT_STATUS = {
  TARGET_EXISTS: 7,
  BACKUP_DAMAGED: 8,
  BACKUP_FOREIGN: 9,
  SAME_CLUSTER: 10,
  FILE_FAILED: 11,
} as const satisfies Record<FileErrorCode, number>;

/**
 * A program could not read or write a file or stdout. Each code has its own exit status; 1 to 6 are those of
 * other commands.
 */
export class FileError extends Error {
  override readonly name = 'FileError';
  readonly exitStatus: number;
  constructor(
    readonly code: FileErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
    this.exitStatus = FILE_EXIT_STATUS[code];
  }
}

/** Data from the network that break the protocol. The caller must close the connection that they came on. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError';
  readonly code = 'PROTOCOL';
}

/** Bytes that are not a well-formed entry or payload. */
export class MalformedEntryError extends Error {
  override readonly name = 'MalformedEntryError';
  readonly code = 'MALFORMED_ENTRY';
}

/** A rule of the algorithm is broken, which is a bug. The node must stop. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
  readonly code = 'INVARIANT';
}

/** Asserts a rule of the algorithm, in production too. `describe` returns the values that break it. */
export function invariant(holds: boolean, describe: () => string): asserts holds {
  if (!holds) throw new InvariantError(`invariant broken: ${describe()}`);
}

/**
 * Converts an unknown thrown value to an Error, for `cause` and for logs. Accepts errors of another realm:
 * jest's tests run in one.
 */
export function toError(thrown: unknown): Error {
  return Error.isError(thrown) ? thrown : new Error(String(thrown));
}
