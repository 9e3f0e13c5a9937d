import { runtime } from '../transports/Transport';

/** Calls a function at once, in the context of `AsyncLocalStorage` that was captured. */
export type InContext = <Result>(call: () => Result) => Result;

/** The type that `async_hooks` shows for these calls. */
const RESOURCE = 'mokka-cluster';

/**
 * Captures the caller's context for its callbacks. Timers and connections are shared, so a callback would
 * otherwise begin with the tenant or the trace of any other task.
 *
 * Nothing is captured in a browser, and where a runtime has only a stub that throws.
 */
export function callerContext(): InContext {
  try {
    // The client imports no module of Node.js, because bundlers for browsers would fail at it.
    const hooks = runtime().getBuiltinModule?.('node:async_hooks') as typeof import('node:async_hooks');
    const newResource = (): import('node:async_hooks').AsyncResource => new hooks.AsyncResource(RESOURCE);
    const captured = newResource();
    // Each call gets a copy, because `enterWith` changes the resource in which it runs.
    const inContext: InContext = (call) => captured.runInAsyncScope(newResource).runInAsyncScope(call);
    return inContext(() => inContext);
  } catch {
    return (call) => call();
  }
}
