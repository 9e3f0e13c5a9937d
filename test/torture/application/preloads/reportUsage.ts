/**
 * Preloaded into each node and program. At SIGUSR2, it appends what the process uses to USAGE_FILE. It first
 * collects the garbage, which would hide a leak of many megabytes.
 */
import assert from 'node:assert';
import { appendFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { getHeapCodeStatistics } from 'node:v8';
import type { Usage } from '../growth';

const MB = 1_000_000;
const { USAGE_FILE = '', USAGE_DIRECTORY } = process.env;

/** Leaves out the file `reserve`, which a node fills slowly up to a fixed size. */
function bytesIn(directory: string): number {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => name !== 'reserve')
    .reduce((sum, name) => sum + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0), 0);
}

process.on('SIGUSR2', () => {
  assert(globalThis.gc, 'this needs --expose-gc');
  globalThis.gc();
  // V8 compiles megabytes of code in a node's first minutes, and more when the node first leads.
  const code = getHeapCodeStatistics();
  const codeBytes = code.code_and_metadata_size + code.bytecode_and_metadata_size;
  const { heapUsed, external, rss } = process.memoryUsage();
  const usage: Usage = {
    'live MB': (heapUsed + external - codeBytes) / MB,
    'resident MB': rss / MB,
    descriptors: readdirSync('/dev/fd').length,
    'disk MB': USAGE_DIRECTORY === undefined ? 0 : bytesIn(USAGE_DIRECTORY) / MB,
  };
  appendFileSync(USAGE_FILE, `${JSON.stringify(usage)}\n`);
});
