import { join } from 'node:path';
import { takeBackup } from '../../src/backup/takeBackup';
import { runToEnd } from '../support/processes/StartedProgram';
import { GrowingLog } from '../support/storage/GrowingLog';
import { logs } from '../support/storage/logFixture';
import { temporaryFolder } from '../support/temporaryFolder';
import { RELEASED } from './Release';

const verify = (path: string) => runToEnd([process.execPath, ...RELEASED.mokkaCluster, 'verify', path]);

test('the last release reads a series until its first erasure, and then names the release that it needs', async () => {
  const log = new GrowingLog();
  await log.add(logs(1)).backUp();
  await log.add(logs(1)).backUp();
  expect(await verify(log.folder)).toMatchObject({ status: 0 });
  await log.erase('key').backUp();
  const file = join(temporaryFolder(), 'backup');
  await takeBackup(log, file);
  for (const path of [log.folder, file])
    expect((await verify(path)).stderr).toMatch(/^BACKUP_FOREIGN: .* run version 0\.9\.0/);
});
