import { cpSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runToEnd } from '../support/processes/StartedProgram';
import { REPOSITORY } from '../support/repository';
import { newFolder } from './samples';
import { TYPED_PROGRAMS } from './typedPrograms';

const PACKAGES = join(REPOSITORY, 'node_modules');
const OPTIONS =
  '--strict --declaration --noEmit --skipLibCheck --target es2022 --module nodenext --types node,jest';

test.each([true, false])(
  'programs of 0.6.0 and 0.7.0 compile with today’s types, with exactOptionalPropertyTypes %s',
  async (isExact) => {
    const cwd = newFolder();
    // A copy, as npm installs it: declarations can then name only what the package exports.
    const installed = join(cwd, 'node_modules', 'mokka-cluster');
    const filter = (path: string): boolean => !/\.(js|map)$/.test(path);
    for (const name of ['dist', 'package.json'])
      cpSync(join(REPOSITORY, name), join(installed, name), { recursive: true, filter });
    symlinkSync(PACKAGES, join(installed, 'node_modules'));
    symlinkSync(join(PACKAGES, '@types'), join(cwd, 'node_modules', '@types'));
    for (const [name, text] of Object.entries(TYPED_PROGRAMS)) writeFileSync(join(cwd, name), text);

    const tsc = [process.execPath, join(PACKAGES, 'typescript', 'bin', 'tsc'), ...OPTIONS.split(' ')];
    const words = ['--exactOptionalPropertyTypes', String(isExact), ...Object.keys(TYPED_PROGRAMS)];
    expect(await runToEnd([...tsc, ...words], { cwd })).toMatchObject({ status: 0, stdout: '' });
  },
);
