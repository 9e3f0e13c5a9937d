import { isNotConnected, NotSent, type Transport } from './Transport';

/**
 * The cache mode of `fetch` for each method. `no-cache` makes a browser, or a framework with a `fetch` of its
 * own, check with the node each time.
 */
const CACHE = { GET: { cache: 'no-cache' }, POST: { cache: 'no-store' } } as const;

/**
 * Sends requests by this `fetch`. On a redirect to another origin it leaves out the token, as the standard
 * requires.
 */
export function fetchTransport(fetcher: typeof fetch): Transport {
  return (url, { method, headers, body, staysOpen }) => {
    if (staysOpen) throw new NotSent('fetch cannot keep a request open');
    const ending = new AbortController();
    const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
    let reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
    const init = {
      method,
      headers,
      ...(body === undefined ? {} : { body }),
      ...CACHE[method === 'GET' ? method : 'POST'],
    };
    const head = fetcher(url, { ...init, signal: ending.signal }).then(
      (answer) => {
        reader = answer.body?.getReader();
        return { status: answer.status, header: (name: string) => answer.headers.get(name) };
      },
      (thrown: unknown) => {
        throw isNotConnected(thrown) ? new NotSent(thrown) : thrown;
      },
    );
    return {
      head,
      read: async () => {
        const piece = await reader?.read();
        return piece === undefined || piece.done ? null : decoder.decode(piece.value, { stream: true });
      },
      abort: () => ending.abort(),
    };
  };
}
