import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { writeCluster } from '../../../src/config/writeCluster';
import { temporaryFolder } from '../../support/temporaryFolder';

test('a directory whose parent is missing is refused, naming the directory to create', () => {
  const directory = temporaryFolder();
  const member = { host: '127.0.0.1', port: 2000, keys: generateKeyPair() };
  const parent = join(directory, 'a');
  expect(() => writeCluster(join(parent, 'cluster'), [member])).toThrow(
    `nothing was written: create the directory "${parent}" first`,
  );
  expect(existsSync(parent)).toBe(false);
  expect(writeCluster(parent, [member])).toHaveLength(2);
});
