import { environmentOf, parentOf, processFile } from '../../../src/system/processes';
import { withLinuxFile } from '../../support/processes/linuxOnly';

jest.mock('node:fs', () => {
  const files = jest.requireActual<typeof import('node:fs')>('node:fs');
  return {
    ...files,
    readFileSync: jest.fn(files.readFileSync),
    existsSync: jest.fn(files.existsSync),
  };
});

const NOBODY = 2 ** 22 + 1;
const withProc = withLinuxFile('/proc/self', 'reading the data of processes');

withProc('on Linux the parent and the environment of a process are read', () => {
  expect(parentOf(process.pid)).toBe(process.ppid);
  expect(parentOf(process.ppid)).toBeGreaterThanOrEqual(0);
  expect(environmentOf(process.pid)?.some((variable) => variable.startsWith('PATH='))).toBe(true);
  expect([parentOf(NOBODY), environmentOf(NOBODY)]).toEqual([0, null]);
});

test('without /proc, only the parent of this process is known', () => {
  const files = jest.requireMock<typeof import('node:fs')>('node:fs');
  jest.mocked(files.existsSync).mockReturnValue(false);
  jest.mocked(files.readFileSync).mockImplementation(() => {
    throw Object.assign(new Error('ENOENT'), { code: 'ENOENT' });
  });
  expect(parentOf(process.pid)).toBe(process.ppid);
  expect([parentOf(1), environmentOf(1), processFile(1, 'status')]).toEqual(new Array(3).fill(null));
});
