import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { entryHashHex } from '../../../../src/entry/Entry';
import type { StoreOwner } from '../../../../src/storage/directory/MarkerFile';
import { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { EarlierLog } from '../../../../src/storage/earlier/EarlierLog';
import { findEarlierStore } from '../../../../src/storage/earlier/findEarlierStore';
import type { LogStore } from '../../../../src/storage/LogStore';
import type { StoreDisk } from '../../../../src/storage/StoreDisk';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { SMALL_STEPS } from '../../../support/storage/openOn';
import { temporaryFolder } from '../../../support/temporaryFolder';

/** Data directories of release 0.1.0: see test/released/README.md. */
const RELEASED = resolve(__dirname, '../../../released/ca35129');

const home = temporaryFolder();
let unpacked = 0;

/** Unpacks a sample, which another call does again, and returns the data directory of a node in it. */
export function sample(name: string, node = 0): string {
  const directory = join(home, String(++unpacked));
  mkdirSync(directory);
  execFileSync('tar', ['-xzf', join(RELEASED, `${name}.tar.gz`), '-C', directory]);
  return join(directory, `node-${node}`);
}

/** The logs that a sample's node returned, as `list` and `add_log` show them. */
export function logsOf(name: string): unknown[] {
  const lines = readFileSync(join(RELEASED, `${name}.json`), 'utf8')
    .trim()
    .split('\n');
  return lines.map((line) => JSON.parse(line) as unknown);
}

/** The node and cluster that a directory of an earlier format belongs to. */
export function ownerOf(directory: string): StoreOwner {
  const marker = JSON.parse(readFileSync(join(directory, 'marker.json'), 'utf8')) as StoreOwner;
  return { clusterId: marker.clusterId, publicKey: marker.publicKey };
}

/** So small that a hundred logs take several segments and files of the journal. */
const LIMITS = {
  JOURNAL_BYTES: 16_384,
  JOURNAL_FILES_MAX: 4,
  SEGMENT_BYTES: 8000,
  BLOCK_BYTES: 2000,
  ...SMALL_STEPS,
};

/** Opens a store of this version, with small files, on a disk that nothing else uses. */
export function openSmall(disk: StoreDisk, owner: StoreOwner): LogStore {
  return DurableLogStore.openOn(disk, owner, { release: () => undefined }, LIMITS);
}

/** The SHA-256 of each file in a directory, by its name. */
export function filesIn(directory: string): Record<string, string> {
  const files = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isFile());
  return Object.fromEntries(files.map(({ name }) => [name, sha256(readFileSync(join(directory, name)))]));
}

/** The same directory on a disk in memory. */
export function onDisk(directory: string): CrashingDisk {
  const disk = new CrashingDisk();
  for (const name of readdirSync(directory)) disk.replace(name, readFileSync(join(directory, name)));
  return disk;
}

/** The end of the log on a disk, which covers all before it. @throws what reading throws */
export function headOf(disk: CrashingDisk): string {
  const marker = findEarlierStore(disk);
  if (marker === null) throw new Error('this is no earlier store');
  const log = EarlierLog.open(disk, marker);
  let head = '';
  for (const entry of log.entries()) head = `${entry.index} ${entryHashHex(entry)}`;
  log.close();
  return head;
}

function sha256(bytes: Buffer): string {
  return createHash('sha256').update(bytes).digest('hex');
}
