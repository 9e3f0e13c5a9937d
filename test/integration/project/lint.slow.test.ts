import { cpSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runToEnd } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** `npm run lint` with its real settings, in a clone whose files each break one rule. */

const importOf = (path: string) => `import { one } from '${path}';\nexport const two = one;`;
const functionOf = (line: string, count: number) =>
  `export function run(at: number): number {\n${`${line}\n`.repeat(count)}return at;\n}`;

/** A file, its text, and the rule that it breaks. */
type Case = readonly [file: string, text: string, rule: string | null];

const ONE = 'export const one = 1;';
const PATHS = 'layers';
const CORE = ['log', 'pairs', 'expiry', 'replication', 'pushes', 'election'];

const STRUCTURE: Case[] = [
  ...['src/text', 'src/http', 'src/client/locks', 'test/unit', 'test/integration', 'test/released'].map(
    (folder): Case => [`${folder}/one.ts`, ONE, null],
  ),
  ['src/http/downward.ts', importOf('../text/one'), null],
  ['src/system/platform.ts', 'export const { platform } = process;', null],
  ['src/text/ping.ts', `${importOf('./pong')}\nexport const three = 3;`, 'no-cycle'],
  ['src/text/pong.ts', "import { three } from './ping';\nexport const one = three;", 'no-cycle'],
  ['src/text/upward.ts', importOf('../http/one'), PATHS],
  ['src/client/calls/upward.ts', importOf('../locks/one'), PATHS],
  ['src/client/locks/Moment.ts', importOf('./one'), PATHS],
  ['src/storage/sideways.ts', importOf('../http/one'), PATHS],
  ['src/mokka/onClient.ts', importOf('../client/locks/one'), PATHS],
  ['src/client/index.ts', importOf('../text/one'), PATHS],
  ['test/support/released.ts', importOf('../released/one'), PATHS],
  ['test/integration/unit.ts', importOf('../unit/one'), PATHS],
  ['test/unit/integration.ts', importOf('../integration/one'), PATHS],
  ['src/text/readline.ts', "import 'readline';", 'no-restricted-imports'],
  ['src/text/platform.ts', 'export const { platform } = process;', 'no-restricted-properties'],
  ['src/text/Hidden.ts', 'export class Hidden { #one = 1; two = this.#one; }', 'no-hash-members'],
  ...['src/text/pair.ts', 'src/http/page/pair.js', 'scripts/pair.ts'].map((file): Case => [
    file,
    'export const [one, two] = [1, 2];',
    'no-parallel-declaration',
  ]),
  ['src/text/comment.ts', `// ${'word '.repeat(25)}\n${ONE}`, 'comment-length'],
  ['src/text/longFunction.ts', functionOf('at++;', 70), 'max-lines-per-function'],
  ['src/text/branches.ts', functionOf('if (at > 1) at++;', 20), 'complexity'],
  ['src/text/longFile.ts', `export const list = [\n${'1,\n'.repeat(700)}];`, 'max-lines'],
  ['src/text/any.ts', 'export type Any = any;', 'no-explicit-any'],
  ['src/text/sure.ts', 'export const one = [1].at(0)!;', 'no-non-null-assertion'],
  ['src/http/page/long.js', `export const list = [\n${'1,\n'.repeat(400)}];`, 'max-lines'],
  ['src/http/page/node.js', 'export const { pid } = process;', 'no-undef'],
  ['src/new/one.ts', ONE, PATHS],
  ['src/text/lazy.ts', "export const lazy = import('../http/one');", PATHS],
  ['src/text/again.ts', "export { one } from '../http/one';", PATHS],
  [
    'src/client/using.ts',
    'export function run(file: Disposable): unknown {\nusing own = file;\nreturn own;\n}',
    'no-using',
  ],
  ['src/client/time.ts', 'export const now = Temporal.Now.instant();', 'no-restricted-globals'],
  ...['src/text', 'scripts', 'test/unit'].map((folder): Case => [
    `${folder}/floating.ts`,
    "import { rm } from 'node:fs/promises';\nrm('a');",
    'no-floating-promises',
  ]),
  [
    'test/unit/property.ts',
    "import * as fc from 'fast-check';\nfc.assert(fc.property(fc.nat(), () => true));",
    'no-floating-promises',
  ],
  ['src/client/package.ts', "import 'zod';", 'no-restricted-imports'],
  ['src/client/buffer.ts', 'export const bytes = Buffer.alloc(1);', 'no-restricted-globals'],
  ...CORE.flatMap((folder): Case[] => [
    [`src/mokka/${folder}/timer.ts`, 'setTimeout(() => 1);', 'no-restricted-globals'],
    [`src/mokka/${folder}/time.ts`, 'export const now = Date.now();', 'no-restricted-properties'],
    [`src/mokka/${folder}/random.ts`, 'export const share = Math.random();', 'no-restricted-properties'],
    [`src/mokka/${folder}/disk.ts`, "import 'node:fs/promises';", 'no-restricted-imports'],
  ]),
];

function cloneWith(cases: readonly Case[]): string {
  const clone = temporaryFolder();
  for (const name of ['package.json', 'tsconfig.json', 'scripts/lint', '.oxlintrc.json', '.gitignore'])
    cpSync(join(REPOSITORY, name), join(clone, name), { recursive: true });
  symlinkSync(join(REPOSITORY, 'node_modules'), join(clone, 'node_modules'));
  const others = ['scripts/build/install.js', 'scripts/empty.ts', 'src/text/empty.ts'].map((file): Case => [
    file,
    '',
    null,
  ]);
  for (const [file, text] of [...cases, ...others]) {
    mkdirSync(dirname(join(clone, file)), { recursive: true });
    writeFileSync(join(clone, file), `${text}\n`);
  }
  return realpathSync(clone);
}

test('the lint reports each file that breaks a rule, by that rule alone', async () => {
  const { status, stdout } = await runToEnd(['npm', 'run', '--silent', 'lint', '--', '--format=json'], {
    cwd: cloneWith(STRUCTURE),
  });
  const { diagnostics } = JSON.parse(stdout) as { diagnostics: { filename: string; code: string }[] };
  const reported = diagnostics.map(({ filename, code }) => `${filename} ${code.replace(/.*\((.*)\)/, '$1')}`);
  const expected = STRUCTURE.flatMap(([file, , rule]) => (rule === null ? [] : `${file} ${rule}`));
  expect([...new Set(reported)].sort()).toEqual(expected.sort());
  expect(status).toBe(1);
});
