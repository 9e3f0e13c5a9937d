import { statSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SEGMENT_WRITE_BYTES } from '../../../../src/storage/StoreLimits';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { newDirectory, open } from './directories';

/** On a real disk, committed entries are written to a segment after the turn in which they are appended. */

const LOG = buildLog(logs(8, 1, SEGMENT_WRITE_BYTES / 4));

async function appended() {
  const directory = newDirectory();
  const store = await open(directory);
  store.setMembership('voter');
  store.append(LOG, LOG.length);
  return { directory, store };
}

test('an append returns before its committed entries are written to a segment', async () => {
  const { directory, store } = await appended();
  const segment = join(directory, 'log', '00000000000000000001.seg');
  expect(statSync(segment, { throwIfNoEntry: false })?.size ?? 0).toBe(0);
  await nextTurn();
  expect(statSync(segment).size).toBeGreaterThan(SEGMENT_WRITE_BYTES);
  store.close();
});

test('a store that is closed before the segment is written keeps all entries', async () => {
  const { directory, store } = await appended();
  store.close();
  await nextTurn();
  const again = await open(directory);
  expect([again.last?.index, again.commitIndex]).toEqual([LOG.length, LOG.length]);
  again.close();
});
