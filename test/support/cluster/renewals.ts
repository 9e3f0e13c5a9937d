import { setTimeout as delay } from 'node:timers/promises';
import type { HttpCluster } from './HttpCluster';

const RENEW_EVERY_MS = 200;

interface Held {
  readonly key: string;
  readonly index: number;
}

/** The answer to one renewal over HTTP. */
export async function renew(
  http: HttpCluster,
  node: number,
  pairs: readonly Held[],
  identity?: string,
): Promise<unknown> {
  const body = JSON.stringify({ pairs: pairs.map(({ key, index }) => ({ key, index })), identity });
  const headers = { 'content-type': 'application/json' };
  return (await http.fetch(node, '/v1/renew', { method: 'POST', body, headers })).json();
}

/** Renews a pair at each node until the returned function is called. Unlike `hold`, it goes on through an outage. */
export function keepRenewing(http: HttpCluster, pair: Held): () => void {
  const stop = new AbortController();
  const renewAt = async (node: number): Promise<void> => {
    while (!stop.signal.aborted) {
      // A frozen node or a lost leader may keep a request for long, so the next one does not wait for it.
      renew(http, node, [pair]).catch(() => undefined);
      await delay(RENEW_EVERY_MS);
    }
  };
  for (const node of http.cluster.members.keys()) void renewAt(node);
  return () => stop.abort();
}
