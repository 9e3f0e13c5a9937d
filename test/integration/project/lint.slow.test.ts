import { cpSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { unless } from '../../support/processes/disturbances';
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
const PATHS = 'import-x/no-restricted-paths';
const CORE = ['log', 'pairs', 'expiry', 'replication', 'pushes', 'election'];

const STRUCTURE: Case[] = [
  ...['src/text', 'src/http', 'src/client/locks', 'test/unit', 'test/integration', 'test/released'].map(
    (folder): Case => [`${folder}/one.ts`, ONE, null],
  ),
  ['src/http/downward.ts', importOf('../text/one'), null],
  ['src/system/platform.ts', 'export const { platform } = process;', null],
  ['src/text/ping.ts', `${importOf('./pong')}\nexport const three = 3;`, 'import-x/no-cycle'],
  ['src/text/pong.ts', "import { three } from './ping';\nexport const one = three;", 'import-x/no-cycle'],
  ['src/text/upward.ts', importOf('../http/one'), PATHS],
  ['src/client/calls/upward.ts', importOf('../locks/one'), PATHS],
  ['src/client/index.ts', importOf('../text/one'), PATHS],
  ['test/support/released.ts', importOf('../released/one'), PATHS],
  ['test/integration/unit.ts', importOf('../unit/one'), PATHS],
  ['test/unit/integration.ts', importOf('../integration/one'), PATHS],
  ['src/text/readline.ts', "import 'readline';", 'no-restricted-imports'],
  ['src/text/platform.ts', 'export const { platform } = process;', 'no-restricted-properties'],
  ['src/text/Hidden.ts', 'export class Hidden { #one = 1; two = this.#one; }', 'no-restricted-syntax'],
  ...['src/text/pair.ts', 'src/http/page/pair.js', 'scripts/pair.ts'].map((file): Case => [
    file,
    'export const [one, two] = [1, 2];',
    'no-restricted-syntax',
  ]),
  ['src/text/comment.ts', `// ${'word '.repeat(25)}\n${ONE}`, 'max-len'],
  ['src/text/longFunction.ts', functionOf('at++;', 70), 'max-lines-per-function'],
  ['src/text/branches.ts', functionOf('if (at > 1) at++;', 20), 'complexity'],
  ['src/text/longFile.ts', `export const list = [\n${'1,\n'.repeat(700)}];`, 'max-lines'],
  ['src/text/any.ts', 'export type Any = any;', '@typescript-eslint/no-explicit-any'],
  ['src/text/sure.ts', 'export const one = [1].at(0)!;', '@typescript-eslint/no-non-null-assertion'],
  ['src/http/page/long.js', `export const list = [\n${'1,\n'.repeat(400)}];`, 'max-lines'],
  ['src/http/page/node.js', 'export const { pid } = process;', 'no-undef'],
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
  for (const name of ['package.json', 'tsconfig.json', 'eslint.config.mjs', '.oxlintrc.json', '.gitignore'])
    cpSync(join(REPOSITORY, name), join(clone, name));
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

function lint(cwd: string) {
  const options = ['--format=json', `--cache-location=${temporaryFolder()}`];
  return runToEnd(['npm', 'run', '--silent', 'lint', '--', ...options], { cwd });
}

const withLinters = unless(
  process.versions.node.localeCompare('20.19', 'en', { numeric: true }) < 0
    ? 'the lint, which needs Node.js 20.19'
    : null,
);

withLinters('the lint reports each file that breaks a rule of structure, by that rule alone', async () => {
  const clone = cloneWith(STRUCTURE);
  const { status, stdout } = await lint(clone);
  expect(stdout).toContain('[{"filePath"');
  const results = JSON.parse(stdout.slice(stdout.indexOf('[{"filePath"'))) as {
    filePath: string;
    messages: { ruleId: string }[];
  }[];
  const reported = results.flatMap(({ filePath, messages }) =>
    messages.map(({ ruleId }) => `${relative(clone, filePath)} ${ruleId}`),
  );
  const expected = STRUCTURE.flatMap(([file, , rule]) => (rule === null ? [] : `${file} ${rule}`));
  expect([...new Set(reported)].sort()).toEqual(expected.sort());
  expect(status).toBe(1);
});

withLinters('the lint fails for a folder of src that is in no layer', async () => {
  const { status, stderr } = await lint(cloneWith([['src/new/one.ts', ONE, null]]));
  expect([status, stderr]).toEqual([2, expect.stringContaining('src/new/one.ts is in no layer')]);
});

withLinters.each(['src/text', 'scripts', 'test/unit'])(
  'the lint reports a floating promise in %s, which only types reveal',
  async (folder) => {
    const rule = 'no-floating-promises';
    const text = "import { rm } from 'node:fs/promises';\nrm('a');";
    const { status, stdout } = await lint(cloneWith([[`${folder}/floating.ts`, text, rule]]));
    expect([status, stdout]).toEqual([1, expect.stringContaining(rule)]);
  },
);
