import type { LookupFunction } from 'node:net';

type LookupResult = Parameters<Parameters<LookupFunction>[2]>;

/**
 * Lets connections share the running look-up of a name. No result is kept, so a new address is used at once.
 *
 * Node.js runs only two look-ups at a time, and cannot cancel one. With a look-up for each try, one name that
 * hangs would block all others.
 *
 * @internal The client's declarations must not need the types of Node.js.
 */
export function sharedLookup(lookup: LookupFunction): LookupFunction {
  const running = new Map<string, Promise<LookupResult>>();
  return (host, options, callback) => {
    const name = JSON.stringify([host, options]);
    let result = running.get(name);
    if (result === undefined) {
      result = new Promise<LookupResult>((resolve) =>
        lookup(host, options, (...found) => resolve(found)),
      ).finally(() => running.delete(name));
      running.set(name, result);
    }
    result.then(
      (found) => callback(...found),
      (thrown: unknown) => callback(thrown as Error, ''),
    );
  };
}
