import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Retain } from '../../../src/api';
import { RETAIN_POLL_MS } from '../../../src/limits/trims';
import { REMEMBERED_PUSHES_MAX, VALUE_BYTES_MAX } from '../../../src/limits/log';
import { SEGMENT_BYTES } from '../../../src/storage/StoreLimits';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import type { Answer } from '../../support/cluster/NodeProcess';
import { until } from '../../support/until';
import { HttpCluster } from '../../support/cluster/HttpCluster';

/** `settings.retain` on three real nodes: nobody trims, and what is too much goes from every disk. */

const MEMBERS = [0, 1, 2];
/** The leader may have polled just before. */
const TRIMS_WITHIN_MS = 2 * RETAIN_POLL_MS + SERVES_WITHIN_MS;
/** How many of the largest values fill a file. */
const LARGE_IN_FILE = SEGMENT_BYTES / VALUE_BYTES_MAX;
const IN_FLIGHT = 8;
const LINES_A_REQUEST = 256;

test('retention by bytes removes old files until the rest fits', async () => {
  const bytes = 4 * SEGMENT_BYTES;
  await onRetaining({ bytes }, async (http) => {
    const logs = 6 * LARGE_IN_FILE;
    await addLarge(http, logs);
    const floor = await sameFloor(http);
    expect(floor).toBeGreaterThanOrEqual(LARGE_IN_FILE - 1);
    expect((logs - floor) * VALUE_BYTES_MAX).toBeGreaterThan(bytes / 2);
  });
});

test('retention by logs removes a file once its pushes have left the deduplication window', async () => {
  await onRetaining({ logs: 1 }, async (http) => {
    await addLarge(http, LARGE_IN_FILE + 1);
    await addSmall(http, REMEMBERED_PUSHES_MAX);
    const floor = await sameFloor(http);
    expect(floor).toBeGreaterThanOrEqual(LARGE_IN_FILE - 1);
    expect(floor).toBeLessThanOrEqual(LARGE_IN_FILE + 1);
  });
});

test('retention by bytes keeps adds going when storeBytesMax is barely above it', async () => {
  const bytes = 4 * SEGMENT_BYTES;
  const http = await HttpCluster.calm({ retain: { bytes }, storeBytesMax: bytes + 1 });
  try {
    const value = 'v'.repeat(VALUE_BYTES_MAX);
    await eachOf(8 * LARGE_IN_FILE, async () => {
      await until(SERVES_WITHIN_MS, 'there is room again', async () => {
        const answer = await http.push(0, 'large', value);
        if (answer.status === 201) return true;
        // Many at once may be faster than a trim. After a handover, that refusal is UNKNOWN_OUTCOME.
        expect(await answer.text()).toContain('no space for more logs');
        return undefined;
      });
    });
    expect(await floorOf(http, 0)).toBeGreaterThan(0);
  } finally {
    await http.cluster.end();
  }
});

/**
 * Runs a case on a cluster with these settings, and checks whether logs are taken after it, over restarts
 * too.
 */
async function onRetaining(retain: Retain, run: (http: HttpCluster) => Promise<void>): Promise<void> {
  const http = await HttpCluster.calm({ retain });
  try {
    await run(http);
    const before = await floorOf(http, 0);
    await http.cluster.node(0).kill();
    http.cluster.start(0, { HTTP_PORT: String(http.portOf(0)) });
    await http.cluster.leader();
    expect((await http.push(0, 'after', 'the trim')).status).toBe(201);
    expect(await floorOf(http, 0)).toBeGreaterThanOrEqual(before);
    await http.cluster.converged();
  } finally {
    await http.cluster.end();
  }
}

/** The floor once it is the same at each node, and the files before it are gone at each. */
async function sameFloor(http: HttpCluster): Promise<number> {
  let seen: unknown;
  return until(
    TRIMS_WITHIN_MS,
    'all nodes have trimmed as much, and removed the files',
    async () => {
      const floors = await Promise.all(MEMBERS.map((index) => floorOf(http, index)));
      const files = MEMBERS.map((index) => firstFile(http, index));
      seen = { floors, files };
      const [floor = 0] = floors;
      if (floor === 0 || floors.some((other) => other !== floor)) return undefined;
      // The leader's first entry is no log.
      return files.every((first) => first === floor + 2) ? floor : undefined;
    },
    () => JSON.stringify(seen),
  );
}

/**
 * The number of the last log that is trimmed at a node, as a read of the first one reports it; 0: it is
 * there.
 */
async function floorOf(http: HttpCluster, index: number, earlier = 0): Promise<number> {
  const answer = await http.fetch(index, '/v1/log/1');
  const body = (await answer.json()) as { code?: string; floor?: number };
  if (answer.status === 200) return 0;
  expect({ status: answer.status, code: body.code }).toEqual({ status: 410, code: 'TRIMMED' });
  const floor = body.floor ?? 0;
  expect(floor).toBeGreaterThan(earlier);
  expect((await http.fetch(index, `/v1/log/${floor}`)).status).toBe(410);
  const { status } = await http.fetch(index, `/v1/log/${floor + 1}`);
  if (status === 200) return floor;
  expect(status).toBe(410);
  // Only a further trim since the first read explains that.
  return floorOf(http, index, floor);
}

/** The index of the first entry in the first file of a node. */
function firstFile(http: HttpCluster, index: number): number {
  const [first = ''] = readdirSync(join(http.cluster.directoryOf(index), 'log')).sort();
  return Number.parseInt(first, 10);
}

/** Adds so many of the largest values at node 0. */
async function addLarge(http: HttpCluster, count: number): Promise<void> {
  const value = 'v'.repeat(VALUE_BYTES_MAX);
  await eachOf(count, async () => expect((await http.push(0, 'large', value)).status).toBe(201));
}

async function addSmall(http: HttpCluster, count: number): Promise<void> {
  const body = `${JSON.stringify({ key: 'small', value: '' })}\n`.repeat(LINES_A_REQUEST);
  await eachOf(Math.ceil(count / LINES_A_REQUEST), async () => {
    const headers = { 'content-type': 'application/x-ndjson' };
    const answer = await http.fetch(0, '/v1/log', { method: 'POST', headers, body });
    const lines = (await answer.text()).split('\n').filter((line) => line !== '');
    expect(lines).toHaveLength(LINES_A_REQUEST);
    expect(lines.find((line) => !(JSON.parse(line) as Answer).ok)).toBeUndefined();
  });
}

/** Runs so many steps, some at a time. */
async function eachOf(count: number, step: () => Promise<void>): Promise<void> {
  let left = count;
  const run = async (): Promise<void> => {
    while (left-- > 0) await step();
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, run));
}
