import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { clusterFingerprint } from '../../src/config/members/clusterFingerprint';
import { keyPairFromSecret, type NodeKeys } from '../../src/config/members/keyPair';
import type { LogEntry } from '../../src/entry/Entry';
import type { StoreOwner } from '../../src/storage/directory/MarkerFile';

/**
 * The samples of releases, as README.md describes them. Where no version is given, they are those of 0.2.0.
 */

/** The folder of each release. */
const COMMITS = {
  '0.1.0': 'ca35129',
  '0.2.0': 'b2553cb',
  '0.3.0': '0c603f1',
  '0.4.0': 'b875637',
  '0.5.0': 'd0b2951',
  '0.6.0': '73b580f',
  '0.7.0': 'f5084df',
  '0.8.0': '6d329c9',
} as const;

export type Version = keyof typeof COMMITS;

/** Where the samples of a test file are unpacked; it is removed after the file. */
const home = mkdtempSync(join(tmpdir(), 'mokka-released-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));

interface Verified {
  readonly verify: Readonly<Record<string, readonly string[]>>;
}
interface Manifest {
  readonly stopped: Verified & {
    readonly logs: number;
    readonly floor: number;
    readonly head: string;
    readonly term: number;
  };
  readonly killed: Verified & { readonly answered: number };
}
export const MANIFEST = readJson('manifest.json') as Manifest;

/** The keys of the three members, by INDEX. */
export const KEYS: readonly NodeKeys[] = foundersOf('0.2.0');

export const CLUSTER_ID = ownerOf(0).clusterId;

export function keysOf(index: number, version: Version): NodeKeys {
  return keyPairFromSecret(
    (readJson(`cluster/node-${index}.key`, version) as { secretKey: string }).secretKey,
  );
}

export function foundersOf(version: Version): NodeKeys[] {
  return [0, 1, 2].map((index) => keysOf(index, version));
}

/** The owner of a member's data. */
export function ownerOf(index: number, version: Version = '0.2.0'): StoreOwner {
  const clusterId = clusterFingerprint(foundersOf(version).map(({ publicKey }) => publicKey));
  return { clusterId, publicKey: keysOf(index, version).publicKey };
}

/** Where a sample is, which is never written to. */
export function sample(name: string, version: Version = '0.2.0'): string {
  return join(__dirname, COMMITS[version], name);
}

export function readJson(name: string, version?: Version): unknown {
  return JSON.parse(readFileSync(sample(name, version), 'utf8'));
}

export function readCompressed(name: string, version: Version): unknown {
  return JSON.parse(gunzipSync(readFileSync(sample(`${name}.gz`, version))).toString());
}

/** A path in a folder that is removed after the test file. */
export function newFolder(): string {
  return mkdtempSync(join(home, 'data-'));
}

/** Unpacks an archive of data directories; returns the folder that they are in. */
export function unpack(name: string, folder = newFolder(), version?: Version): string {
  execFileSync('tar', ['xzf', sample(name, version), '-C', folder]);
  return folder;
}

/** Writes the content of a compressed sample to a file, and returns its path. */
export function gunzipped(name: string, version: Version): string {
  const path = join(newFolder(), name);
  writeFileSync(path, gunzipSync(readFileSync(sample(`${name}.gz`, version))));
  return path;
}

/** All logs that programs were answered with when the samples were made, in order. */
export function answeredLogs(): LogEntry[] {
  const logs = new Map<number, LogEntry>();
  const walk = (value: unknown): void => {
    if (typeof value === 'string') for (const line of value.split('\n')) walk(parsed(line));
    else if (typeof value === 'object' && value !== null) {
      if (isLog(value)) logs.set(value.index, value);
      else Object.values(value).forEach(walk);
    }
  };
  walk([readJson('lines.json'), readJson('http.json')]);
  return [...logs.values()].sort((one, other) => one.index - other.index);
}

function isLog(value: object): value is LogEntry {
  return 'log' in value && 'index' in value && typeof value.index === 'number';
}

/** The value of a line of JSON; null for any other text. */
function parsed(text: string): unknown {
  if (!text.startsWith('{')) return null;
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
