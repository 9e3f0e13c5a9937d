import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';

/** Returns all addresses of a host, the best first. Rejects with the resolver's error. */
export type NameLookup = (host: string) => Promise<string[]>;

const inFlight = new Map<string, Promise<string[]>>();

/**
 * Uses the system's resolver, so that /etc/hosts and nsswitch.conf apply. Such a look-up cannot be cancelled,
 * and Node runs only two at a time. So calls for the same name share one look-up, and a name that hangs
 * blocks only one of the two.
 */
export function lookUpName(host: string): Promise<string[]> {
  if (isIP(host) !== 0) return Promise.resolve([host]);
  const pending = inFlight.get(host);
  if (pending !== undefined) return pending;
  const answer = lookup(host, { all: true })
    .then((found) => [...new Set(found.map(({ address }) => address))])
    .finally(() => inFlight.delete(host));
  inFlight.set(host, answer);
  return answer;
}

/**
 * Limits look-ups in glibc to 2 s for each server instead of 10 s. Other look-ups wait for a slow one, and so
 * does the end of the process, since Node waits for its threads. Call this only in a process of this project,
 * before its first look-up. A value that the user has set is kept.
 */
export function limitNameLookups(): void {
  process.env['RES_OPTIONS'] ??= 'timeout:1 attempts:2';
}

/**
 * Host and port of `tcp://host:port`, which may be followed by more text. An IPv6 host has no brackets in the
 * result.
 */
export function hostAndPort(address: string): { host: string; port: number } {
  const { hostname, port } = new URL(address);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) };
}
