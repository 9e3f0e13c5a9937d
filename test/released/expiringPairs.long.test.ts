import { join } from 'node:path';
import { Operator } from '../support/cluster/Operator';
import { runToEnd } from '../support/processes/StartedProgram';
import { temporaryFolder } from '../support/temporaryFolder';
import { unpackRelease } from './Release';

const RELEASED = unpackRelease('0.5.0');

test('release 0.5.0 refuses a store and a backup with a pair with a TTL and no transaction, and names 0.6.0', async () => {
  const operator = await Operator.ofFounders(1);
  const { cluster } = operator;
  const file = join(temporaryFolder(), 'backup');
  try {
    cluster.start(0);
    await cluster.leader();
    await operator.type(0, 'kv', 'put', '--ttl', '3600s', 'session', 'alice');
    await operator.see(/"ok":true/, 0, 'backup', file);
    await operator.kill(0);

    const refused = cluster.start(0, {}, RELEASED.node);
    await refused.exited;
    expect(refused.lastWords).toMatch(/DATA_FOREIGN.*run version 0\.6\.0/);
    for (const program of ['restore', 'verify']) {
      const env = { ...cluster.environmentOf(0), DATA_DIR: temporaryFolder() };
      const { stderr } = await runToEnd([process.execPath, ...RELEASED.mokkaCluster, program, file], { env });
      expect(stderr).toMatch(/BACKUP_FOREIGN: .* run version 0\.6\.0/);
    }

    cluster.start(0);
    await operator.see(/"ttlMs":3600000/, 0, 'kv', 'get', 'session');
  } finally {
    await cluster.end();
  }
});
