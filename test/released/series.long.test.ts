import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { BackupShell } from '../support/cluster/BackupShell';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { healthy } from '../support/cluster/onCluster';
import { clientOf, urlsOf } from '../support/cluster/transferShell';
import { runToEnd } from '../support/processes/StartedProgram';
import { GrowingLog } from '../support/storage/GrowingLog';
import { logs } from '../support/storage/logFixture';
import { temporaryFolder } from '../support/temporaryFolder';
import { TODAY, unpackRelease } from './Release';
import { VERSIONS } from './samples';

/** Series of backups, with the programs and nodes of earlier releases. */
jest.setTimeout(300_000);

// There is no package of 0.1.0, which refuses every format but its own.
test.each(VERSIONS.filter((version) => version !== '0.1.0'))(
  '%s refuses an increment, and restores the first file of its series',
  async (version) => {
    const log = new GrowingLog();
    await log.add(logs(2)).backUp();
    await log.add(logs(2)).backUp();
    const env = { INDEX: '0', DATA_DIR: join(temporaryFolder(), 'data') };
    const restore = [process.execPath, ...unpackRelease(version).mokkaCluster, 'restore'];
    expect(await runToEnd([...restore, log.file(1)], { env })).toMatchObject({ status: 9 });
    expect(existsSync(env.DATA_DIR)).toBe(false);
    expect(await runToEnd([...restore, log.file(0)], { env })).toMatchObject({ status: 0 });
  },
);

test('a series begins at a local node of 0.7.0, and continues over HTTP once one node is upgraded', async () => {
  const http = await HttpCluster.calm({}, unpackRelease('0.7.0').node);
  try {
    const shell = new BackupShell(http);
    const pairs = clientOf(http).kv();
    for (const newSeries of ['first', null]) {
      await pairs.put('key', 'value');
      expect(await shell.result('backup --into backups')).toMatchObject({ newSeries });
    }
    const remote = `backup --into backups --url ${urlsOf(http)}`;
    const { status, stderr } = await shell.start(remote).ended;
    expect([status, stderr]).toEqual([
      2,
      expect.stringContaining('before 0.8.0, which has no backup over HTTP'),
    ]);

    await http.cluster.node(2).kill();
    http.start(2, TODAY.node);
    await healthy(http.cluster);
    await pairs.put('key', 'value');
    expect(await shell.result(remote)).toMatchObject({ newSeries: null, lastIndex: 3 });
    expect(await shell.output('verify backups')).toContain('3 files');
  } finally {
    await http.cluster.end();
  }
});
