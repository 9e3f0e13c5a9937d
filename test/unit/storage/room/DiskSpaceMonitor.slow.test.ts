import fs, { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Room } from '../../../../src/storage/LogStore';
import {
  releaseReserveIfFull,
  DiskSpaceMonitor,
  RESERVE_NAME,
  ReserveFile,
} from '../../../../src/storage/room/DiskSpaceMonitor';
import { RESERVE_AFTER_MS } from '../../../../src/storage/StoreLimits';
import { until } from '../../../support/until';
import { temporaryFolder } from '../../../support/temporaryFolder';
import type { DiskSpace } from '../../../../src/storage/room/diskSpace';

const MiB = 1024 * 1024;
const WITHIN_MS = 60_000;

let directory: string;
let path: string;

beforeEach(() => {
  directory = temporaryFolder();
  path = join(directory, RESERVE_NAME);
});

/** A store that wants a reserve of so many bytes. */
class FakeStore {
  room: Room = 'some';
  readonly checks: DiskSpace[] = [];

  constructor(private readonly wanted: number) {}

  lookedAt(disk: DiskSpace): number {
    this.checks.push(disk);
    return this.wanted;
  }
}

test('the reserve grows in steps up to the wanted size, with bytes that cannot be compressed', async () => {
  const reserve = new ReserveFile(directory);
  expect(await reserve.size()).toBe(0);
  await reserve.grow(1.5 * MiB);
  expect(await reserve.size()).toBe(MiB);
  await reserve.grow(1.5 * MiB);
  await reserve.grow(1.5 * MiB);
  expect(await reserve.size()).toBe(1.5 * MiB);
  const bytes = readFileSync(path);
  expect(new Set(bytes.subarray(0, 4096)).size).toBeGreaterThan(200);
  expect(statSync(path).mode & 0o777).toBe(0o600);
  await reserve.remove();
  expect(await reserve.size()).toBe(0);
  await reserve.remove();
});

test('a growing reserve takes the memory of one step, and no two steps have the same bytes', async () => {
  const reserve = new ReserveFile(directory);
  const before = process.memoryUsage().arrayBuffers;
  for (let step = 0; step < 8; step++) await reserve.grow(8 * MiB);
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(3 * MiB);
  const bytes = readFileSync(path);
  expect(bytes.subarray(0, MiB).equals(bytes.subarray(MiB, 2 * MiB))).toBe(false);
});

test('the reserve counts as free space, and is removed when the disk is full', async () => {
  writeFileSync(path, Buffer.alloc(2 * MiB));
  const store = new FakeStore(2 * MiB);
  const monitor = DiskSpaceMonitor.start(directory, store);
  await until(WITHIN_MS, 'a check', () => (store.checks.length > 0 ? true : undefined));
  expect(existsSync(path)).toBe(true);
  expect(store.checks[0]?.freeBytes).toBeGreaterThan(2 * MiB);
  store.room = 'full';
  await until(WITHIN_MS, 'the reserve is gone', () => (existsSync(path) ? undefined : true));
  monitor.stop();
});

test('the reserve is made only after the node has run for some time', async () => {
  const store = new FakeStore(MiB);
  const monitor = DiskSpaceMonitor.start(directory, store);
  await until(WITHIN_MS, 'some checks', () => (store.checks.length > 2 ? true : undefined));
  expect(existsSync(path)).toBe(false);
  const now = performance.now.bind(performance);
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => now() + RESERVE_AFTER_MS);
  await until(WITHIN_MS, 'the reserve', () => (existsSync(path) ? true : undefined));
  clock.mockRestore();
  monitor.stop();
});

test('a growing reserve pauses so briefly after each step that 64 MiB take seconds', async () => {
  const monitor = DiskSpaceMonitor.start(directory, new FakeStore(3 * MiB));
  const clock = jest.spyOn(performance, 'now').mockReturnValue(performance.now() + RESERVE_AFTER_MS);
  const timers = jest.spyOn(globalThis, 'setTimeout');
  while (timers.mock.calls.length < 3) await new Promise(setImmediate);
  const pauses = timers.mock.calls.map(([, ms]) => ms);
  monitor.stop();
  for (const spy of [clock, timers]) spy.mockRestore();
  expect(statSync(path).size).toBe(3 * MiB);
  expect(64 * Math.max(...pauses.map(Number))).toBeLessThan(10_000);
});

test('a start on a disk with room keeps the reserve', () => {
  writeFileSync(path, Buffer.alloc(MiB));
  releaseReserveIfFull(directory);
  expect(existsSync(path)).toBe(true);
});

test('a start on a full disk removes the reserve and the search indexes', () => {
  writeFileSync(path, Buffer.alloc(MiB));
  mkdirSync(join(directory, 'search'));
  writeFileSync(join(directory, 'search', '00000000000000000001'), 'an index');
  const disk = Object.assign(fs.statfsSync(directory), { bavail: 1 });
  const full = jest.spyOn(fs, 'statfsSync').mockReturnValue(disk);
  releaseReserveIfFull(directory);
  full.mockRestore();
  expect(fs.readdirSync(directory)).toEqual([]);
});
