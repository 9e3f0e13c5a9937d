/** Knows whether a call comes from inside the function of a transaction, which may run several times. */
import type { AsyncLocalStorage } from 'node:async_hooks';
import { RequestError } from '../../shared/requestErrors';
import { runtime } from '../transports/Transport';

interface Run {
  readonly client: object;
  readonly attempt: { readonly hasEnded: boolean };
}

/** Made for the first transaction. null in a browser, and where a runtime has only a stub that throws. */
let storage: AsyncLocalStorage<Run> | null | undefined;

/** Calls the function of a transaction. */
export function runFunction<Result>(run: Run, call: () => Result): Result {
  if (storage === undefined) storage = newStorage();
  return storage === null ? call() : storage.run(run, call);
}

/** Whether the caller is the running function of one of this client's transactions. */
export function isInFunction(client: object): boolean {
  const run = storage?.getStore();
  return run?.client === client && !run.attempt.hasEnded;
}

/** The error for a write that would be stored again at each run. */
export function nestedWrite(): RequestError {
  return new RequestError('BAD_COMMAND', {
    cause: 'this write through the client is inside the function of a transaction, which may run again',
    outcome: 'nothing was sent',
    advice: 'pass tx on and write through it, or give the write an idempotencyKey',
  });
}

function newStorage(): AsyncLocalStorage<Run> | null {
  try {
    const hooks = runtime().getBuiltinModule?.('node:async_hooks') as typeof import('node:async_hooks');
    return new hooks.AsyncLocalStorage();
  } catch {
    return null;
  }
}
