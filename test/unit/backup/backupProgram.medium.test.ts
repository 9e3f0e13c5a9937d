import { join } from 'node:path';
import type { CommittedLog } from '../../../src/api';
import type { Entry } from '../../../src/entry/Entry';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { CALM_INFO } from '../../support/fakes/calmInfo';
import { FakeHttpNode } from '../../support/fakes/FakeHttpNode';
import { openRoutes } from '../../support/fakes/openRoutes';
import { buildLog, empty, logs } from '../../support/storage/logFixture';
import { CLUSTER_ID, IDENTITY, pointOf } from '../../support/storage/backupFixture';
import { temporaryFolder } from '../../support/temporaryFolder';

/** `mokka-cluster backup` at a node that has the logs 3 to 5, and no leader. */

const entries = buildLog([empty(1), ...logs(5)]);
const floor = pointOf(entries, 3);

function logOf(held: readonly Entry[], hasPairs: boolean): CommittedLog {
  const last = held.at(-1);
  return {
    head: () =>
      Promise.resolve(
        last === undefined ? null : { floor, last, identity: IDENTITY, ...(hasPairs && { hasPairs }) },
      ),
    receipts: () => Promise.resolve(null),
    read: (from) => Promise.resolve(held.slice(from - 1)),
  };
}

async function backup(option: string, committedIndex: number, hasPairs = false) {
  const data = temporaryFolder();
  const directory = join(data, 'node-0');
  const node = new FakeHttpNode();
  node.info = { ...CALM_INFO, index: 5, committedIndex };
  const log = { ...logOf(entries.slice(0, committedIndex + 1), hasPairs), whole: logOf(entries, hasPairs) };
  const socket = await openRoutes(directory, { backedUpLog: () => ({ log, clusterId: CLUSTER_ID }) }, node);
  try {
    const { status, stdout, stderr } = await runToEnd(
      [process.execPath, ...MOKKA_CLUSTER, 'backup', option, '--json', join(data, 'out')],
      { env: { DATA_DIR: data } },
    );
    return { ...(JSON.parse(stdout) as { result: unknown }), status, stderr };
  } finally {
    await socket.stop();
  }
}

test.each([
  ['--all', 3, { lastIndex: 5, uncertain: 2, leftOut: 0 }, /^$/],
  ['--unconfirmed', 3, { lastIndex: 3, uncertain: 0, leftOut: 2 }, /leaves out 2 of the node's logs/],
  ['--unconfirmed', 5, { lastIndex: 5, uncertain: 0, leftOut: 0 }, /^$/],
])(
  'backup %s of a trimmed log that is committed up to log %i reports %j',
  async (option, committed, fields, warning) => {
    const { result, stderr } = await backup(option, committed);
    expect(result).toMatchObject(fields);
    expect(stderr).toMatch(warning);
  },
);

test.each(['--all', '--unconfirmed'])(
  'backup %s ends with status 20 if pairs may be missing',
  async (option) =>
    expect(await backup(option, 5, true)).toMatchObject({ status: 20, result: { pairsMayBeMissing: true } }),
);
