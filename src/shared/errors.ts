/** The errors of a process, and of bugs. Each has a stable `code`. requestErrors.ts has those of requests. */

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
export type FileErrorCode = keyof typeof FILE_EXIT_STATUS;

const FILE_EXIT_STATUS = {
  TARGET_EXISTS: 7,
  BACKUP_DAMAGED: 8,
  BACKUP_FOREIGN: 9,
  SAME_CLUSTER: 10,
  FILE_FAILED: 11,
};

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
