import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { SEGMENT_FILES_OPEN_MAX } from '../../../../src/storage/StoreLimits';
import { BY_SWC } from '../../../support/processes/programs';
import { temporaryFolder } from '../../../support/temporaryFolder';

/** A tenth of the usual stack. It holds 12,800 arguments, so a tenth of the files can overflow it. */
const SMALL_STACK = '--stack-size=100';

test.each([
  ['more unsynced segments than open files', 4 * SEGMENT_FILES_OPEN_MAX, 2 * SEGMENT_FILES_OPEN_MAX],
  ['more segments than fit on the stack', 7000, 10],
])('a store with %s is synced, trimmed and verified', async (_, count, batch) => {
  const child = [join(__dirname, 'manySegmentsChild.ts'), temporaryFolder(), `${count}`, `${batch}`];
  const { stdout } = await promisify(execFile)(process.execPath, [SMALL_STACK, ...BY_SWC, ...child]);
  expect(Number(stdout)).toBe(count - 1);
});
