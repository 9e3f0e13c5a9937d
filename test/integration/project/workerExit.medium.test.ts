import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runToEnd } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** Stands for a large heap, which a process frees after its last event. */
const SLOW_EXIT = `if (process.send) process.on('exit', () => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000);
});
module.exports = require(${JSON.stringify(require.resolve('jest-environment-node'))});`;

test('a worker of jest that needs a second to exit is not killed', async () => {
  const cwd = temporaryFolder();
  const ours = JSON.stringify(join(REPOSITORY, 'jest.config.js'));
  const files = {
    'jest.config.js': `const { workerGracefulExitTimeout = 500 } = require(${ours});
      module.exports = { workerGracefulExitTimeout, testEnvironment: './slowExit.js', transform: {} };`,
    'slowExit.js': SLOW_EXIT,
    'a.test.js': "test('a', () => expect(process.send).toBeDefined());",
    'b.test.js': "test('b', () => {});",
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const jest = join(REPOSITORY, 'node_modules', 'jest', 'bin', 'jest.js');
  const options = ['--maxWorkers=2', `--cacheDirectory=${join(cwd, 'cache')}`];

  const { status, stderr } = await runToEnd([process.execPath, jest, ...options], { cwd });

  expect(stderr).not.toContain('failed to exit');
  expect(status).toBe(0);
});
