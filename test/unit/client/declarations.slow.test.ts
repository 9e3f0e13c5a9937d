import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import ts from 'typescript';
import { runToEnd } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

const CLIENT = JSON.stringify(resolve(REPOSITORY, 'dist/client'));
const directory = temporaryFolder();

/** Compiles a program to program.js, and returns the errors in it and in the client's declarations. */
function compile(source: string, ...libraries: string[]): string[] {
  const file = join(directory, 'program.ts');
  writeFileSync(file, source);
  const program = ts.createProgram([file], {
    strict: true,
    target: ts.ScriptTarget.ES2022,
    module: ts.ModuleKind.CommonJS,
    lib: ['es2022', 'dom', ...libraries].map((name) => `lib.${name}.d.ts`),
    types: [],
    skipDefaultLibCheck: true,
  });
  program.emit();
  return ts
    .getPreEmitDiagnostics(program)
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n'));
}

test('the declarations compile with the library of ES2022, and without the types of Node.js', () => {
  expect(compile(`export { connect } from ${CLIENT};`)).toEqual([]);
});

test('await using compiles, and closes the client', async () => {
  const source = `import { connect } from ${CLIENT};
    async function used() { await using log = connect({ endpoints: 'http://a.test' }); return log; }
    used().then((log) => log.entries({ to: 0 })).catch((error) => console.log(error.code));`;
  expect(compile(source, 'esnext.disposable')).toEqual([]);
  expect((await runToEnd([process.execPath, 'program.js'], { cwd: directory })).stdout).toBe('BAD_COMMAND\n');
});
