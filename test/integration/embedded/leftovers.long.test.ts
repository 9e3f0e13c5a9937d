import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freeStartPort } from '../../support/ports';
import { withLinuxFile } from '../../support/processes/linuxOnly';
import { LIBRARY } from '../../support/processes/programs';
import { temporaryFolder } from '../../support/temporaryFolder';

const HOST = join(__dirname, '../../support/embedded/hostProgram.cjs');
const WITHIN_MS = 120_000;

jest.setTimeout(2 * WITHIN_MS);

withLinuxFile('/proc/self/fd', 'leftovers of a node').each([
  ['a stop and an immediate restart', 'restart', 2],
  ['HTTP found its port taken', 'takenPort', 'PORT_TAKEN'],
  ['HTTP refused its token file', 'badTokens', 'BAD_KEY'],
  ['HTTP refused its certificate', 'badCertificate', 'BAD_CONFIG'],
  ['a stop during a TLS handshake', 'handshake', 'ok'],
  ['a stop with command clients that neither read nor close', 'idleClients', 'ok'],
  ['a stop that cannot remove its sockets', 'readOnly', 'ok'],
  ['a stop in a removed directory', 'removed', 'ok'],
  ['the stop of a candidate', 'candidate', 'candidate'],
  ['a failed write with waiting calls', 'failedWrite', 'STORE_FAILED'],
  ['a failed background sync of an idle node', 'failedWhileIdle', 'STORE_FAILED'],
  ['a failure at any step of opening a store', 'failedCalls', 'STORE_FAILED,ok'],
  ['a lookup that fails after the stop', 'lateLookup', 'ok'],
  ['a failed claim of a taken port', 'failedClaim', 'PORT_TAKEN'],
  ['a run in a worker of node:cluster', 'clusterWorker', 'status 0, 0 servers'],
  ['a run in a worker thread', 'thread', 'status 0'],
])('a program has no uncaught error, timer or descriptor of its node after %s', async (_, story, result) => {
  const folder = temporaryFolder();
  const args = [HOST, LIBRARY, folder, String(await freeStartPort()), story];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: folder, timeout: WITHIN_MS });
  expect(JSON.parse(stdout)).toEqual({ result, timers: [], descriptors: 0 });
});
