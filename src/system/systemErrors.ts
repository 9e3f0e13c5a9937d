import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { StartError, toError } from '../shared/errors';
import { escapeControls } from '../text/escapeControls';

/** The code of an error of the system, such as ENOENT; '' for other errors. */
export function codeOf(thrown: unknown): string {
  const { code = '' }: NodeJS.ErrnoException = toError(thrown);
  return code;
}

/** Whether an error of the system says that this process, or its machine, has no free file descriptor. */
export function lacksDescriptors(thrown: unknown): boolean {
  return ['EMFILE', 'ENFILE'].includes(codeOf(thrown));
}

/** Runs work in a place where nobody would catch its error. Returns that error, or null. */
export function errorOf(work: () => void): Error | null {
  try {
    work();
    return null;
  } catch (thrown) {
    return toError(thrown);
  }
}

/** For `info`: a warning if this process cannot open a file now; else null. */
export function descriptorWarning(): string | null {
  const error = errorOf(() => closeSync(openSync(devNull, 'r')));
  if (error === null || !lacksDescriptors(error)) return null;
  return 'This node has no free file descriptor, so it cannot make or accept connections. Raise the limit (ulimit -n, or LimitNOFILE of the service), or let clients open fewer connections.';
}

/** The parts of an error's advice when a node cannot listen. */
export interface ListenAdvice {
  /** Where the node should listen, in words that follow "cannot listen". */
  readonly where: string;
  /** Another way out than to stop the other process, in words that follow "stop it, ". */
  readonly taken: string;
  /** Where the address is set, in words that follow "check ". */
  readonly setting: string;
}

/** The error of a node that cannot listen: PORT_TAKEN or CANNOT_LISTEN. */
export function notBound({ where, taken, setting }: ListenAdvice, error: NodeJS.ErrnoException): StartError {
  if (error.code === 'EADDRINUSE')
    return new StartError(
      'PORT_TAKEN',
      escapeControls(`cannot listen ${where}: another process listens there; stop it, ${taken}`),
      { cause: error },
    );
  return cannotListen(where, whyNot(setting, error), error);
}

export function cannotListen(where: string, why: string, cause: Error): StartError {
  return new StartError('CANNOT_LISTEN', escapeControls(`cannot listen ${where}: ${why}`), { cause });
}

function whyNot(setting: string, error: NodeJS.ErrnoException): string {
  const { code, message } = error;
  if (lacksDescriptors(error))
    return `${code}; too many files are open: raise the limit (ulimit -n), or open fewer`;
  if (code === 'EACCES')
    return 'EACCES; this user may not use the port: choose 1024 or higher, or grant the permission';
  return `${code ?? message}; check ${setting}`;
}

export function isMissing(error: unknown): boolean {
  return codeOf(error) === 'ENOENT';
}
