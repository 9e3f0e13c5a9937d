import type { IncomingHttpHeaders } from 'node:http';

/** Whether a request is of the client or the shell of 0.8.0, which must work during an upgrade. */
export function isEarlierClient(headers: IncomingHttpHeaders): boolean {
  return headers['user-agent'] === 'mokka-cluster';
}
