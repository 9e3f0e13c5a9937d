import { fieldsOf, NotSent, reasonOf, type Transport } from './Transport';

/** The codes of Node.js, and then of Bun, for a connection that was never made. */
const NOT_CONNECTED: readonly unknown[] = [
  ...['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'EHOSTUNREACH', 'ENETUNREACH', 'UND_ERR_CONNECT_TIMEOUT'],
  ...['ConnectionRefused', 'FailedToOpenSocket'],
];

/** Deno has no code for it, only these words. */
const NOT_CONNECTED_IN_DENO = /client error \(Connect\)|error trying to connect/;

/**
 * For earlier releases: nodes of 0.2.0 let browsers keep a log for a year, even after a restore. This cache mode makes
 * the browser check with the node each time.
 */
const CACHE = { GET: { cache: 'no-cache' }, POST: { cache: 'no-store' } } as const;

/** Sends requests by this `fetch`. On a redirect to another origin it leaves out the token, as the standard requires. */
export function fetchTransport(fetcher: typeof fetch): Transport {
  return (url, { method, headers, body }) => {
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

function isNotConnected(thrown: unknown): boolean {
  const { code, cause } = fieldsOf(thrown);
  const codes = [code, fieldsOf(cause).code];
  return codes.some((each) => NOT_CONNECTED.includes(each)) || NOT_CONNECTED_IN_DENO.test(reasonOf(thrown));
}
