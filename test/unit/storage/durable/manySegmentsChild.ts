/** Usage: DIRECTORY COUNT BATCH. Stores each entry in its own segment, trims all but the last, and verifies those. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Entry } from '../../../../src/entry/Entry';
import { DirectoryDisk } from '../../../../src/storage/directory/DirectoryDisk';
import { verifyStore } from '../../../../src/storage/durable/verifyStore';
import { segmentName } from '../../../../src/storage/segments/Segment';
import { SEGMENTS_FOLDER } from '../../../../src/storage/segments/Segments';
import { KEEP_TRIMMED } from '../../../../src/storage/segments/TrimmedSegments';
import { STORE_LIMITS } from '../../../../src/storage/StoreLimits';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { openOn } from '../../../support/storage/openOn';

const LIMITS = { ...STORE_LIMITS, SEGMENT_BYTES: 1, SEGMENT_WRITE_BYTES: 1, SEGMENT_SYNC_BYTES: 1 };

async function main(directory: string, count: number, batch: number) {
  const entries = buildLog(logs(count, 1, 10));
  const store = openOn(new DirectoryDisk(directory), LIMITS, KEEP_TRIMMED);
  store.setMembership('voter');
  for (let from = 0; from < count; from += batch) {
    store.append(entries.slice(from, from + batch), from + batch);
    await nextTurn();
  }
  store.seal();
  store.trimTo(entries.at(-2) as Entry);
  store.close();
  const archive = join(directory, SEGMENTS_FOLDER);
  rmSync(join(archive, segmentName(count)));
  // Three nodes archive each log.
  console.log((await verifyStore([archive, archive, archive], () => undefined)).logs);
}

const [directory = '', count, batch] = process.argv.slice(2);
void main(directory, Number(count), Number(batch));
