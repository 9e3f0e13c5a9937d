/**
 * Preloaded into a node of either release, so that retention trims every few seconds. With the real limits,
 * the first trim would come after a quarter of an hour.
 */
import assert from 'node:assert';
import { createRequire } from 'node:module';

type Limits = Record<string, unknown>;

const load = createRequire(process.argv[1] ?? '') as (path: string) => Limits;

function set(limits: Limits, name: string, value: number): void {
  assert(name in limits, `this release has no limit ${name}`);
  limits[name] = value;
}

set(load('./limits/trims'), 'RETAIN_POLL_MS', 1000);
set(load('./limits/log'), 'REMEMBERED_PUSHES_MAX', 2048);
set(
  load('./storage/StoreLimits')['STORE_LIMITS'] as Limits,
  'SEGMENT_BYTES',
  Number(process.env['SEGMENT_BYTES']),
);
// A cache that still fills would look like a leak.
set(load('./limits/pairs'), 'CACHED_PAIR_BYTES_MAX', 16 * 1024);
