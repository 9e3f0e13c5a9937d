import { runtime } from '../transports/Transport';

/** Calls a function at once, in the context of `AsyncLocalStorage` that was captured. */
export type InContext = <Result>(call: () => Result) => Result;

/** The type that `async_hooks` shows for these calls. */
const RESOURCE = 'mokka-cluster';

/**
 * Captures the caller's context for its callbacks. Timers and connections are shared, so a callback would
 * otherwise begin with the tenant or the trace of any other task.
 *
 * Nothing is captured in a browser, before Node.js 20.16, and where a runtime has only a stub that throws.
 */
export function callerContext(): InContext {
  try {
    const { AsyncResource } = runtime().getBuiltinModule?.(
      'node:async_hooks',
    ) as typeof import('node:async_hooks');
    const captured = new AsyncResource(RESOURCE);
    // Each call gets a copy, because `enterWith` changes the resource in which it runs.
    const copy = (): typeof captured => new AsyncResource(RESOURCE);
    const inContext: InContext = (call) => captured.runInAsyncScope(copy).runInAsyncScope(call);
    return inContext(() => inContext);
  } catch {
    return (call) => call();
  }
}
