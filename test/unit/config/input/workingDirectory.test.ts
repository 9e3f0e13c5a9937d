import { readConfig } from '../../../../src/config/ClusterConfig';
import { requireWorkingDirectory } from '../../../../src/config/input/workingDirectory';

afterEach(() => jest.restoreAllMocks());

test('a removed working directory is reported only where a relative path needs it', () => {
  expect(() => requireWorkingDirectory('data')).not.toThrow();
  jest.spyOn(process, 'cwd').mockImplementation(() => {
    throw Object.assign(new Error('ENOENT: no such file or directory, uv_cwd'), { code: 'ENOENT' });
  });
  const gone = /^cannot find "data", because the working directory no longer exists/;
  expect(() => requireWorkingDirectory('data')).toThrow(gone);
  expect(() => readConfig({ INDEX: '0' })).toThrow(gone);
  expect(readConfig({ INDEX: '0', DATA_DIR: '/data' }).dataDirectory).toBe('/data/node-0');
});
