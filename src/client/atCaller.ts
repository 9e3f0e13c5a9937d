import { ForbiddenKeyError, RequestError } from '../shared/requestErrors';
import { joinParts } from '../shared/errorParts';

/** Characters of a key that an error's message shows. A key that is refused may have any length. */
const CLIENT_SHOWN_KEY_LENGTH_MAX = 200;

/**
 * Returns a copy of a call's error that names the key, and whose stack has the functions that await the call.
 * The original comes from a timer or a socket, and all calls of a batch may share it.
 *
 * Call it in a promise's callback or after an `await`, where V8 knows these functions. So a call that
 * succeeds need not record a stack. The reason of a signal stays as it is, since programs compare it.
 */
export function atCaller(thrown: unknown, signal: AbortSignal | undefined, key?: unknown): unknown {
  if (!(thrown instanceof RequestError) || thrown === signal?.reason || thrown.code === 'LOCK_LOST')
    return thrown;
  const copy = new Error(typeof key === 'string' ? withKey(thrown, key) : thrown.message);
  if (typeof key === 'string') Object.defineProperty(copy, 'parts', { value: { ...thrown.parts, key } });
  Object.setPrototypeOf(copy, Object.getPrototypeOf(thrown) as object);
  for (const [name, field] of Object.entries(Object.getOwnPropertyDescriptors(thrown)))
    if (!Object.hasOwn(copy, name)) Object.defineProperty(copy, name, field);
  (Error as Partial<ErrorConstructor>).captureStackTrace?.(copy, atCaller);
  return copy;
}

/** Rethrows an error without the key that {@link atCaller} has added. */
export function throwWithoutKey(thrown: unknown): never {
  if (thrown instanceof RequestError) thrown.message = joinParts(thrown.parts);
  throw thrown;
}

function withKey(error: RequestError, key: string): string {
  const { message } = error;
  // Of a transaction's many keys, a node names the forbidden one.
  if (error instanceof ForbiddenKeyError || message.includes(JSON.stringify(key))) return message;
  const rest = key.length > CLIENT_SHOWN_KEY_LENGTH_MAX ? '…' : '';
  return `${message} (key ${JSON.stringify(key.slice(0, CLIENT_SHOWN_KEY_LENGTH_MAX))}${rest})`;
}
