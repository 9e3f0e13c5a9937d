import { chmodSync, mkdirSync, promises, rmdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { diskUse } from '../../../src/metrics/NodeMetrics';
import { LIBRARY } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';

/** Root may read everything, so it becomes nobody first. */
const AS_PLAIN_USER = `
const { diskUse } = require(${JSON.stringify(join(dirname(LIBRARY), 'metrics', 'NodeMetrics.js'))});
if (process.getuid() === 0) process.setuid(65534);
diskUse('.').then(({ storeBytes }) => console.log(String(storeBytes)));`;

let directory: string;

beforeEach(() => {
  directory = temporaryFolder();
  writeFileSync(join(directory, 'journal-0'), 'x'.repeat(1000));
});

test('a lost+found that the user may not read counts as empty', async () => {
  chmodSync(directory, 0o755);
  mkdirSync(join(directory, 'lost+found'), 0o000);
  const ended = await runToEnd([process.execPath, '-e', AS_PLAIN_USER], { cwd: directory });
  rmdirSync(join(directory, 'lost+found'));
  expect(ended).toMatchObject({ stdout: '1000\n', stderr: '' });
});

test('dangling and circular links add nothing to the store’s size', async () => {
  symlinkSync('gone', join(directory, 'dangling'));
  symlinkSync('itself', join(directory, 'itself'));
  symlinkSync('.', join(directory, 'here'));
  expect((await diskUse(directory)).storeBytes).toBe(1000);
});

test('many files are all counted, and only a few at once', async () => {
  for (let count = 0; count < 100; count++) writeFileSync(join(directory, `file-${count}`), 'x');
  const { stat } = promises;
  let running = 0;
  let most = 0;
  const counted = jest.spyOn(promises, 'stat').mockImplementation((...given) => {
    most = Math.max(most, ++running);
    return stat(...given).finally(() => running--);
  });
  const { storeBytes } = await diskUse(directory);
  counted.mockRestore();
  expect([storeBytes, most]).toEqual([1100, 16]);
});
