import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ModuleKind, ScriptTarget, transpileModule } from 'typescript';
import { freePort } from '../support/ports';
import { MOKKA_CLUSTER } from '../support/processes/programs';
import { runToEnd } from '../support/processes/StartedProgram';
import { temporaryFolder } from '../support/temporaryFolder';
import { earlierProgram, linkPackages } from './earlierProgram';

/** A program that was written for 0.1.0 runs with today's package, in JavaScript. */

let directory: string;
beforeEach(() => {
  directory = temporaryFolder();
  linkPackages(directory);
});

test('the program of the README of 0.1.0 stores its log with today’s package, and exits', async () => {
  const compilerOptions = { module: ModuleKind.ESNext, target: ScriptTarget.ES2022 };
  const { outputText } = transpileModule(earlierProgram(await freePort()), { compilerOptions });
  writeFileSync(join(directory, 'program.mjs'), outputText);
  const run = await runToEnd([process.execPath, 'program.mjs'], { cwd: directory });
  expect(run).toMatchObject({ status: 0, stderr: '' });
  const verify = [process.execPath, ...MOKKA_CLUSTER, 'verify', join(directory, 'data', 'node-0')];
  expect(await runToEnd(verify)).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('1 of them logs') as string,
  });
});
