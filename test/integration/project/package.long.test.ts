import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
  symlinkSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { readmeProgram } from '../../support/pages';
import { freeStartPort } from '../../support/ports';
import { TSC } from '../../support/processes/programs';
import { runToEnd, StartedProgram } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';
import { example, install, manifest, pack, PACKAGE } from './packedPackage';

/**
 * These tests install the package, compile its examples with strict types, and run its nodes and its command.
 * They need no network, because the package's dependencies are copied from this clone.
 */
jest.setTimeout(900_000);

const MEMBERS = [0, 1, 2];

/** All pages with their pictures. */
const DOCS = readdirSync(join(REPOSITORY, 'docs'), { recursive: true, encoding: 'utf8' })
  .map((name) => `docs/${name}`)
  .filter((name) => /\.\w+$/.test(name))
  .sort();

let home: string;
let packed: string;
const running: StartedProgram[] = [];
beforeAll(() => {
  home = temporaryFolder();
  packed = pack(home);
});
afterAll(() => {
  for (const program of running) program.child.kill('SIGKILL');
});

/**
 * A project of a user's with the package installed, and the programs of the library and client pages in it.
 */
function project(type: 'module' | 'commonjs'): string {
  const directory = join(home, type);
  install(packed, directory, type);
  const compilerOptions = {
    target: 'ES2022',
    module: 'NodeNext',
    strict: true,
    skipLibCheck: false,
    skipDefaultLibCheck: true,
    exactOptionalPropertyTypes: true,
    noUncheckedIndexedAccess: true,
  };
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  writeFileSync(join(directory, 'program.ts'), example('docs/library.md', 'TCPMokka', 'ts'));
  writeFileSync(join(directory, 'client.ts'), example('docs/client.md', 'Example', 'ts'));
  // Only a module can await at its top level.
  if (type === 'module')
    writeFileSync(join(directory, 'startNode.ts'), example('docs/library.md', 'Run a node', 'ts'));
  return directory;
}

test('the package holds the build, its sources, the pages, the deployment files and the examples, and nothing else', () => {
  const names = execFileSync('tar', ['-tzf', packed], { encoding: 'utf8' }).trim().split('\n');
  const files = names.map((name) => name.replace(/^package\//, ''));
  const compiled = files.filter((name) => name.startsWith('dist/'));
  // The AGPL requires the source, with all that builds it.
  const source = ['src', 'scripts/build', 'scripts/exec.sh', 'tsconfig.json', 'tsconfig.build.json'];
  const sources = execFileSync('find', [...source, '-type', 'f'], { cwd: REPOSITORY, encoding: 'utf8' })
    .trim()
    .split('\n');
  expect(files).toEqual(expect.arrayContaining(sources));
  expect(files.filter((name) => !compiled.includes(name) && !sources.includes(name)).sort()).toEqual([
    'CHANGELOG.md',
    'LICENSE',
    'README.md',
    ...DOCS,
    'package.json',
    'scripts/deploy/Caddyfile',
    'scripts/deploy/Dockerfile',
    'scripts/deploy/Dockerfile.dockerignore',
    'scripts/deploy/alerts.yaml',
    'scripts/deploy/compose.yaml',
    'scripts/deploy/kubernetes-backup.yaml',
    'scripts/deploy/kubernetes-restore.yaml',
    'scripts/deploy/kubernetes.yaml',
    'scripts/deploy/mokka-cluster-backup@.service',
    'scripts/deploy/mokka-cluster-backup@.timer',
    'scripts/deploy/mokka-cluster@.service',
    'scripts/deploy/nginx.conf',
    ...[
      'config.mts',
      'consumer.mts',
      'database.mts',
      'instances.mts',
      'job.mts',
      'outbox.sql',
      'reconcile.sql',
      'relay.mts',
      'shop.mts',
      'wallet.mts',
    ].map((name) => `scripts/examples/${name}`),
  ]);
  const isOfSource = (name: string): boolean =>
    existsSync(join(REPOSITORY, name.replace(/^dist/, 'src').replace(/(?:\.d\.ts|\.js)$/, '.ts')));
  // What an earlier build left is in no package: `prepare` removes it first.
  expect(compiled.filter(isOfSource).length).toBeGreaterThan(200);
  const page = ['icon.svg', 'index.html', 'page.css'].map((name) => `dist/http/page/${name}`);
  expect(compiled.filter((name) => !/\.(?:js|d\.ts)$/.test(name)).sort()).toEqual([
    'dist/AGPL-3.0.txt',
    ...page,
  ]);
});

test('the package holds the text of the licence that mokka ships', () => {
  const text = execFileSync('tar', ['-xzOf', packed, 'package/dist/AGPL-3.0.txt'], { encoding: 'utf8' });
  expect(text).toContain('GNU AFFERO GENERAL PUBLIC LICENSE');
  expect(text).toBe(readFileSync(join(REPOSITORY, 'node_modules', 'mokka', 'LICENSE'), 'utf8'));
});

test('every relative link in the packaged pages leads to a packaged file and heading', () => {
  const unpacked = join(home, 'pages');
  mkdirSync(unpacked);
  execFileSync('tar', ['-xzf', packed, '-C', unpacked, '--strip-components=1']);
  const pages = execFileSync('find', [unpacked, '-name', '*.md'], { encoding: 'utf8' }).trim().split('\n');
  const broken: string[] = [];
  for (const page of pages)
    for (const [, link = ''] of readFileSync(page, 'utf8').matchAll(/\]\((?!\w+:)([^)\s]+)\)/g)) {
      const [file = '', chapter] = link.split('#');
      const target = file === '' ? page : join(dirname(page), file);
      if (!existsSync(target) || (chapter !== undefined && !chaptersOf(target).includes(chapter)))
        broken.push(`${page.slice(unpacked.length + 1)}: ${link}`);
    }
  expect(pages).toContain(join(unpacked, 'README.md'));
  expect(broken).toEqual([]);
});

test('the package’s types resolve in every module mode, according to @arethetypeswrong/cli', () => {
  const attw = join(REPOSITORY, 'node_modules', '.bin', 'attw');
  const { status, stdout } = spawnSync(attw, ['--no-definitely-typed', '--format', 'ascii', packed], {
    encoding: 'utf8',
  });
  expect({ status, stdout }).toEqual({
    status: 0,
    stdout: expect.stringContaining('No problems found') as string,
  });
});

/** A page's headings, as links name them. */
function chaptersOf(page: string): string[] {
  const headings = readFileSync(page, 'utf8').matchAll(/^#+ (.+)$/gm);
  return [...headings].map(([, text = '']) =>
    text
      .toLowerCase()
      .replace(/[^\w\- ]/g, '')
      .replaceAll(' ', '-'),
  );
}

describe.each(['module', 'commonjs'] as const)('in a project of type %s', (type) => {
  let directory: string;
  beforeAll(() => (directory = project(type)));

  test('the examples of the library and client pages compile, with the package’s types checked too', () => {
    const { status, stdout } = spawnSync(process.execPath, [TSC], { cwd: directory, encoding: 'utf8' });
    expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
  });

  test('each recipe, copied into the project, runs with plain node until it misses its variables', () => {
    const recipes = join(directory, 'recipes');
    cpSync(join(directory, 'node_modules', PACKAGE, 'scripts', 'examples'), recipes, { recursive: true });
    symlinkSync(join(REPOSITORY, 'node_modules', 'pg'), join(directory, 'node_modules', 'pg'));
    const programs = readdirSync(recipes).filter((name) => name.endsWith('.mts') && name !== 'database.mts');
    expect(programs).toHaveLength(7);
    for (const name of programs) {
      const { stderr } = spawnSync(process.execPath, [name], { cwd: recipes, env: {}, encoding: 'utf8' });
      expect(stderr).toMatch(/Error: (set MOKKA_URL|endpoints is empty|give a name)/);
      expect(stderr).not.toContain('Warning');
    }
  });

  test('the client loads by import and by require', () => {
    const load = (...code: string[]) =>
      spawnSync(process.execPath, code, { cwd: directory, encoding: 'utf8' });
    const print = `console.log(typeof connect, new RequestError('BUSY', '').code)`;
    const names = '{ connect, RequestError }';
    const from = `${PACKAGE}/client`;
    for (const run of [
      load('--input-type=module', '-e', `import ${names} from '${from}'; ${print}`),
      load('--input-type=commonjs', '-e', `const ${names} = require('${from}'); ${print}`),
    ])
      expect(run).toMatchObject({ status: 0, stdout: 'function BUSY\n', stderr: '' });
  });

  test('the TCPMokka example runs as three members, keeps its log across kill -9, and stops on SIGTERM', async () => {
    const startPort = await freeStartPort();
    const first = MEMBERS.map((index) => start(directory, index, startPort));
    for (const member of first) await serves(member);
    for (const member of first) member.child.kill('SIGKILL');
    for (const member of first) await member.ended;
    const second = MEMBERS.map((index) => start(directory, index, startPort));
    for (const member of second) await serves(member);
    const stored = second.map(({ printed }) => Number(/index: (\d+),/.exec(printed)?.[1]));
    expect(stored.sort()).toEqual([4, 5, 6]);
    for (const member of second) member.child.kill('SIGTERM');
    for (const member of second) expect(await member.ended).toMatchObject({ status: 0 });
  });

  test('npx mokka-cluster runs the installed command', () => {
    const npx = (...words: string[]) =>
      spawnSync('npx', ['--offline', PACKAGE, ...words], { cwd: directory, encoding: 'utf8' });
    const help = npx('--help');
    expect(help).toMatchObject({ status: 0, stderr: '' });
    for (const name of ['add_log', 'start', 'node', 'gen-keys', 'backup', 'restore', 'verify'])
      expect(help.stdout).toMatch(new RegExp(`^${name}\\b`, 'm'));
    expect(npx('--version')).toMatchObject({ status: 0, stdout: `${manifest.version}\n` });
    expect(npx('gen-keys', '--out', 'cluster')).toMatchObject({ status: 0, stderr: '' });
    expect(npx('--node', '2', 'info')).toMatchObject({
      ...{ status: 1, stdout: '' },
      stderr: expect.stringMatching(/^NODE_UNREACHABLE: /) as string,
    });
  });
});

test('the examples of the README run as one program, against the installed command', async () => {
  const directory = join(home, 'readme');
  install(packed, directory, 'module');
  const startPort = await freeStartPort();
  const command = join(directory, 'node_modules', '.bin', PACKAGE);
  const env = { ...process.env, START_PORT: String(startPort) };
  const cluster = new StartedProgram([command, 'start'], { cwd: directory, env, input: true });
  running.push(cluster);
  cluster.child.stdin?.write('add_log super test\n');
  await until(
    SERVES_WITHIN_MS,
    'the cluster stores a log',
    () => cluster.lines[0],
    () => cluster.printed,
  );

  const report = 'for await (const { log: { key } } of log.scan()) console.log(`stored ${key}`);';
  writeFileSync(join(directory, 'try.mjs'), readmeProgram(startPort) + report);
  const token = readFileSync(join(directory, 'data', 'token'), 'utf8').trim();
  const run = await runToEnd([process.execPath, 'try.mjs', token], { cwd: directory });
  cluster.child.stdin?.end();
  await cluster.ended;

  expect(run).toMatchObject({ status: 0, stderr: '' });
  expect(run.stdout).toContain("mail for order/16\n{ key: 'tea', value: 5, index: ");
  expect(run.stdout.match(/(?<=^stored )(?!_mokka\/).*/gm)?.join(' ')).toBe(
    'super order/16 stock/tea stock/tea order/17 locks/billing invoice/17 locks/billing',
  );
});

function start(directory: string, index: number, startPort: number): StartedProgram {
  const env = { ...process.env, INDEX: String(index), START_PORT: String(startPort) };
  const program = new StartedProgram([process.execPath, 'program.js'], { cwd: directory, env });
  running.push(program);
  return program;
}

/** It has added its log and printed it. */
async function serves(program: StartedProgram): Promise<void> {
  await until(
    SERVES_WITHIN_MS,
    'a member prints its info',
    () => /problem: /.exec(program.printed) ?? undefined,
    () => program.printed,
  );
}
