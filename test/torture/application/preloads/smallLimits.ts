/**
 * Preloaded into a node of either release, so that retention trims every few seconds. With the real limits,
 * the first trim would come after a quarter of an hour.
 */
import assert from 'node:assert';
import { createRequire } from 'node:module';

type Limits = Record<string, unknown>;

const load = createRequire(process.argv[1] ?? '') as (path: string) => Limits;

function lower(limits: Limits, name: string, value: number): void {
  assert(name in limits, `this release has no limit ${name}`);
  limits[name] = value;
}

lower(load('./limits/trims'), 'RETAIN_POLL_MS', 1000);
lower(load('./limits/log'), 'REMEMBERED_PUSHES_MAX', 2048);
lower(load('./storage/StoreLimits')['STORE_LIMITS'] as Limits, 'SEGMENT_BYTES', 256 * 1024);
