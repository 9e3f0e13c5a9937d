import { BlockList, isIPv4, isIPv6 } from 'node:net';
import type { ChangedCluster } from '../../api';

/** One node of the cluster, as every node's configuration names it. */
export interface Member {
  /** `tcp://host:port/<publicKey>`: the member's address in Mokka. An IPv6 host is in brackets. */
  readonly address: string;
  /** A name in lower case, an IPv4 address, or an IPv6 address in its short form without brackets. */
  readonly host: string;
  readonly port: number;
  readonly publicKey: string;
}

export const PORT_MAX = 65_535;

const ADDRESS = /^tcp:\/\/(?<host>[^/]+):(?<port>[1-9]\d{0,4})$/;
const NAME_LENGTH_MAX = 253;
const LABEL = /^(?!-)[a-z0-9_-]{1,63}(?<!-)$/;

/** Resolvers read a name that ends like this as an IPv4 address in another notation (0x7f000001, 127.1). */
const NUMERIC_LABEL = /^(\d+|0x[0-9a-f]*)$/;

const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8, 'ipv4');
loopback.addAddress('::1', 'ipv6');

/** Makes a member of its parts. `host` must be a result of {@link parseHost}. */
export function buildMember(host: string, port: number, publicKey: string): Member {
  return { address: `${formatAddress(host, port)}/${publicKey}`, host, port, publicKey };
}

/** The public key in the address of a member. */
export function keyOf({ address }: Pick<Member, 'address'>): string {
  return address.slice(address.lastIndexOf('/') + 1);
}

/** Where a member listens: its address without the key. */
export function endpointOf({ address }: Pick<Member, 'address'>): string {
  return address.slice(0, address.lastIndexOf('/'));
}

/** `tcp://host:port`, an IPv6 host in brackets. */
export function formatAddress(host: string, port: number): string {
  return `tcp://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

/**
 * Reads `tcp://host:port`. Returns null for any other text, and for a host that {@link parseHost} refuses.
 */
export function parseAddress(text: string): { host: string; port: number } | null {
  const parts = ADDRESS.exec(text)?.groups;
  if (parts?.host === undefined) return null;
  const host = parseHost(parts.host);
  const port = Number(parts.port);
  return host === null || port > PORT_MAX ? null : { host, port };
}

/**
 * Returns a host (name, IPv4, IPv6 in brackets) in its canonical form. Returns null for anything else, and
 * for the unspecified address (0.0.0.0, ::), to which nobody can connect.
 */
export function parseHost(text: string): string | null {
  const bracketed = /^\[(.*)\]$/.exec(text)?.[1];
  if (bracketed !== undefined) return canonicalIPv6(bracketed);
  if (isIPv4(text)) return text === '0.0.0.0' ? null : text;
  const name = text.toLowerCase();
  const labels = name.split('.');
  if (name.length > NAME_LENGTH_MAX || !labels.every((label) => LABEL.test(label))) return null;
  return NUMERIC_LABEL.test(labels.at(-1) ?? '') ? null : name;
}

/** Whether a host can only be reached from the machine itself. */
export function isLoopback(host: string): boolean {
  if (host === 'localhost') return true;
  return (isIPv4(host) && loopback.check(host)) || (isIPv6(host) && loopback.check(host, 'ipv6'));
}

function canonicalIPv6(text: string): string | null {
  // A zone (fe80::1%eth0) is only valid on one machine, so a cluster cannot share it.
  if (!isIPv6(text) || text.includes('%')) return null;
  const canonical = new URL(`tcp://[${text}]`).hostname.slice(1, -1);
  return canonical === '::' ? null : canonical;
}

/** The members of a configuration or a cluster.json. */
export interface ListedMembers<T = unknown> {
  readonly members: readonly T[];
  /**
   * The founders and the members' numbers, once the members have changed; null if `members` founded the
   * cluster.
   */
  readonly changed?: ChangedCluster | null;
}

/** The number of each member, in the order of the list. A founder's number is its position. */
export function memberNumbers({ members, changed = null }: ListedMembers): readonly number[] {
  return changed?.numbers ?? members.map((_, position) => position);
}

/**
 * Converts a list in the order of the members to one that is indexed by member number. Numbers without a
 * member get `missing`.
 */
export function listByNumber<T>(numbers: readonly number[], values: readonly T[], missing: T): T[] {
  const list = new Array<T>(Math.max(-1, ...numbers) + 1).fill(missing);
  values.forEach((value, position) => {
    const number = numbers[position];
    if (number !== undefined) list[number] = value;
  });
  return list;
}
