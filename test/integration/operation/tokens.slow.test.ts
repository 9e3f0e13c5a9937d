import {
  chmodSync,
  chownSync,
  copyFileSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { changeText } from '../../../src/system/changeText';
import { PromptHistory, HISTORY_LINES_MAX } from '../../../src/prompt/terminal/PromptHistory';
import { hashToken, readTokenFile } from '../../../src/http/access/tokenFile';
import { MOKKA_CLUSTER, NODE } from '../../support/processes/programs';
import { runToEnd, StartedProgram, type Ending } from '../../support/processes/StartedProgram';
import { freePort, freeStartPort } from '../../support/ports';
import { Cluster } from '../../support/cluster/Cluster';
import { unless } from '../../support/processes/disturbances';
import { NodeProcess } from '../../support/cluster/NodeProcess';
import { until } from '../../support/until';
import { writeCluster } from '../../../src/config/writeCluster';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** The token file, and the routine that replaces it and other files, with real processes. */

const WITHIN_MS = 60_000;
const USER = 10_001;
const asRoot = unless(process.getuid?.() === 0 ? null : 'only root can give a file to another user');

let directory: string;
let file: string;

beforeEach(() => {
  directory = temporaryFolder();
  file = join(directory, 'tokens.json');
});

const token = (...args: string[]): Promise<Ending> =>
  runToEnd([process.execPath, ...MOKKA_CLUSTER, 'token', ...args, '--file', file]);
const create = (name: string): Promise<Ending> => token('create', '--scope', 'read', '--name', name);
const names = (): unknown[] => readTokenFile(file).map(({ name }) => name);

function accessOf(path: string): number[] {
  const { uid, gid, mode } = statSync(path);
  return [uid, gid, mode & 0o777];
}

/** Runs a script with `changeText` and `file` in a process of its own. */
function script(text: string): StartedProgram {
  const module = JSON.stringify(join(REPOSITORY, 'dist/system/changeText.js'));
  const head = `const fs = require('node:fs'), { changeText } = require(${module}), file = ${JSON.stringify(file)};`;
  return new StartedProgram([process.execPath, '-e', `${head} ${text}`], { input: true });
}

/** A process that has the lock and has read the file. It adds a space to it when its input ends. */
async function holder(): Promise<StartedProgram> {
  const program = script(`changeText(file, 0o600, () => {
    const text = fs.readFileSync(file, 'utf8');
    fs.writeSync(1, 'holds\\n');
    fs.readFileSync(0);
    return text + ' ';
  })`);
  await until(
    WITHIN_MS,
    'the lock is held',
    () => program.lines[0],
    () => program.printed,
  );
  return program;
}

describe('token create --prefix', () => {
  const confine = (...prefixes: string[]): Promise<Ending> =>
    token(
      'create',
      '--scope',
      'read',
      '--name',
      'billing',
      ...prefixes.map((prefix) => `--prefix=${prefix}`),
    );

  test('stores and lists each prefix once, and leaves other tokens as they were', async () => {
    expect(await create('plain')).toMatchObject({ stderr: '' });
    const [plain] = readTokenFile(file);
    const { stdout, stderr } = await confine('billing/', 'é \u202e', 'billing/');
    expect(stderr).toBe('');
    const sha256 = hashToken(stdout.trim()).toString('hex');
    expect(JSON.parse(readFileSync(file, 'utf8'))).toStrictEqual({
      tokens: [
        { sha256: plain?.sha256, scopes: ['read'], name: 'plain' },
        { sha256, scopes: ['read'], prefixes: ['billing/', 'é \u202e'], name: 'billing' },
      ],
    });
    expect((await token('list')).stdout).toBe('plain  read\nbilling  read  "billing/"  "é \\u202e"\n');
  });

  test('takes a prefix that ends in a letter with --open-ended', async () => {
    await token('create', '--scope', 'read', '--prefix', 'billing', '--open-ended');
    expect(readTokenFile(file)).toMatchObject([{ prefixes: ['billing'] }]);
  });

  test('refuses a token that makes the file too long together with the others', async () => {
    await create('a'.repeat(64_500));
    expect((await confine('/'.repeat(1024))).stderr).toContain('at most 65536 bytes');
    expect(readTokenFile(file)).toHaveLength(1);
  });

  test('warns of a prefix that looks like a pattern or a list, or has a stray line end', async () => {
    const { stderr } = await confine('a/*', 'b/,c/', 'd/', 'e/\r');
    expect(stderr.match(/"[^"]+"(?= is one prefix)/g)).toEqual(['"a/*"', '"b/,c/"', '"e/\\r"']);
  });

  test.each([
    [['create', '--scope', 'read,admin', '--prefix', 'a'], 'takes no prefix'],
    [['create', '--scope', 'read', '--prefix', 'a', '--prefix', ''], 'must not be empty'],
    [['create', '--scope', 'read', '--prefix', 'é'.repeat(513)], 'at most 1024 bytes'],
    [
      ['create', '--scope', 'read', '--prefix', 'a'.repeat(1024), '--prefix', 'b'.repeat(1024)],
      '2048 bytes together',
    ],
    [['create', '--scope', 'read', '--name', 'a'.repeat(65_536)], 'at most 65536 bytes'],
    [['create', '--scope', 'read', '--prefix', 'a/', '--prefix', 'café'], 'also allows "café2"'],
    [['create', '--scope', 'read', '--prefix', 'team7'], '--open-ended'],
    [['create', '--scope', 'read', '--prefix', 'a', 'b'], 'repeat --prefix'],
    [['remove', 'a', '--prefix', 'a'], 'create another token'],
  ])('refuses case %#, and writes no file', async (args, reason) => {
    expect(await token(...args)).toMatchObject({
      status: 2,
      stdout: '',
      stderr: expect.stringContaining(reason) as string,
    });
    expect(readdirSync(directory)).toEqual([]);
  });
});

describe('the lock of the token file', () => {
  test('keeps every token of six concurrent token create commands', async () => {
    const endings = await Promise.all(['a', 'b', 'c', 'd', 'e', 'f'].map(create));
    const printed = endings.map(({ stdout }) => hashToken(stdout.trim()).toString('hex'));
    expect(
      readTokenFile(file)
        .map(({ sha256 }) => sha256)
        .sort(),
    ).toEqual(printed.sort());
    expect(readdirSync(directory)).toEqual(['tokens.json']);
  });

  test('loses no update when four processes increment one file', async () => {
    writeFileSync(file, '0');
    const count = `(async () => { for (let step = 0; step < 25; step++)
      await changeText(file, 0o600, () => String(Number(fs.readFileSync(file, 'utf8')) + 1)); })()`;
    await Promise.all([0, 1, 2, 3].map(() => script(count).ended));
    expect(readFileSync(file, 'utf8')).toBe('100');
  });

  test('passes to waiting commands after kill -9 of its holder, and leaves no file behind', async () => {
    writeFileSync(file, '{"tokens":[]}', { mode: 0o600 });
    const killed = await holder();
    killed.child.kill('SIGKILL');
    await killed.ended;
    expect(readdirSync(directory)).toHaveLength(2);
    expect(await Promise.all(['a', 'b'].map(create))).toMatchObject([{ status: 0 }, { status: 0 }]);
    expect(names().sort()).toEqual(['a', 'b']);
    expect(readdirSync(directory)).toEqual(['tokens.json']);
  });

  test('makes a slow holder that lost it retry, so a removed token stays removed', async () => {
    await create('removed');
    const slow = await holder();
    const removal = await token('remove', 'removed');
    slow.child.stdin?.end();
    expect([removal, await slow.ended]).toMatchObject([
      { status: 0 },
      { status: 0, stdout: 'holds\nholds\n' },
    ]);
    expect(names()).toEqual([]);
    expect(readFileSync(file, 'utf8')).toMatch(/ $/);
  });

  test('is released when a change throws, and the file is unchanged', async () => {
    writeFileSync(file, 'old');
    const refuse = (): string => {
      throw new Error('refused');
    };
    await expect(changeText(file, 0o600, refuse)).rejects.toThrow(/^refused$/);
    expect([readdirSync(directory), readFileSync(file, 'utf8')]).toEqual([['tokens.json'], 'old']);
  });
});

describe('a replaced file', () => {
  asRoot.each([
    [USER, USER, 0o600],
    [0, USER, 0o440],
  ])('token remove by root keeps owner %i, group %i and the mode', async (uid, gid, mode) => {
    await create('a');
    chownSync(file, uid, gid);
    chmodSync(file, mode);
    expect(await token('remove', 'a')).toMatchObject({ status: 0, stderr: '' });
    expect([names(), accessOf(file)]).toEqual([[], [uid, gid, mode]]);
  });

  asRoot('the first token create by root gives the file to the owner of its directory', async () => {
    chownSync(directory, USER, USER);
    await create('a');
    expect(accessOf(file)).toEqual([USER, USER, 0o600]);
  });

  asRoot.each([
    ['the user’s own file is written if its group has no rights', USER, 0o600, 'new'],
    ['the user’s own file is refused if a foreign group may read it', USER, 0o640, 'old'],
    ['a file of root is refused', 0, 0o644, 'old'],
  ])('changed by a plain user: %s', async (_, uid, mode, text) => {
    writeFileSync(file, 'old');
    chownSync(file, uid, 0);
    chmodSync(file, mode);
    chownSync(directory, USER, USER);
    const { stdout } = await script(`process.setgroups([]); process.setgid(${USER}); process.setuid(${USER});
      changeText(file, 0o600, () => 'new').catch((error) => console.log(error.code, error.message))`).ended;
    expect([readdirSync(directory), readFileSync(file, 'utf8')]).toEqual([['tokens.json'], text]);
    expect(stdout).toMatch(text === 'new' ? /^$/ : /^FILE_FAILED .* run the command as root/);
  });

  test('token create through a link writes its target, missing or not, and keeps the link and the mode', async () => {
    const target = join(directory, 'elsewhere', 'real.json');
    mkdirSync(dirname(target));
    symlinkSync(join('elsewhere', 'real.json'), file);
    await create('a');
    chmodSync(target, 0o400);
    await create('b');
    expect([lstatSync(file).isSymbolicLink(), names(), accessOf(target)[2]]).toEqual([
      true,
      ['a', 'b'],
      0o400,
    ]);
  });

  test('a prompt history behind a link is shortened at the link’s target', () => {
    const link = join(directory, 'history');
    writeFileSync(file, 'line\n'.repeat(HISTORY_LINES_MAX + 1));
    symlinkSync(file, link);
    new PromptHistory(link, () => undefined).load();
    expect(readFileSync(file, 'utf8')).toBe('line\n'.repeat(HISTORY_LINES_MAX));
  });

  test('token list of a file that cannot be examined fails, instead of listing nothing', async () => {
    symlinkSync(file, file);
    expect(await token('list')).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('ELOOP') as string,
    });
  });
});

test('a token file that a running node cannot read is a problem in info, until it is corrected', async () => {
  const port = await freeStartPort();
  writeCluster(directory, [{ host: '127.0.0.1', port, keys: generateKeyPair() }]);
  const env = { CLUSTER_CONFIG: join(directory, 'cluster.json'), HTTP_PORT: String(port + 1) };
  const node = new NodeProcess({ index: 0, dataDirectory: directory, env, program: NODE });
  const problemIs = (wanted: RegExp): Promise<true> =>
    until(
      WITHIN_MS,
      `problem is ${wanted}`,
      async () => wanted.test(String((await node.info()).problem)) || undefined,
    );
  try {
    await problemIs(/^null$/);
    writeFileSync(`${file}.next`, '{"tokens":[]}');
    chmodSync(`${file}.next`, 0o644);
    renameSync(`${file}.next`, file);
    await problemIs(/takes no new or changed tokens.*tokens\.json" is open to other users/);
    chmodSync(file, 0o600);
    await problemIs(/^null$/);
  } finally {
    await node.kill();
  }
});

test('token with only the DATA_DIR of a cluster of one’s own finds the nodes’ file, or names CLUSTER_CONFIG', async () => {
  const cluster = await Cluster.createWithOwnKeys();
  const { dataDirectory, configDirectory } = cluster;
  const run = (line: string): Promise<Ending> =>
    runToEnd([process.execPath, ...MOKKA_CLUSTER, 'token', ...line.split(' ')], {
      env: { ...process.env, DATA_DIR: dataDirectory },
    });
  const refusal = { status: 2, stdout: '', stderr: expect.stringContaining('set CLUSTER_CONFIG') as string };
  try {
    // This node serves no HTTP, so it names no file.
    await cluster.start(0).info();
    expect(await run('create --scope read')).toMatchObject(refusal);
    const port = await freePort();
    cluster.start(1);
    cluster.start(2, { HTTP_PORT: String(port) });
    await cluster.leader();
    const headers = { authorization: `Bearer ${(await run('create --scope read')).stdout.trim()}` };
    await until(
      60_000,
      'the node accepts the token',
      async () => (await fetch(`http://127.0.0.1:${port}/v1/info`, { headers })).ok || undefined,
    );
    await Promise.all(cluster.running.map((node) => node.kill()));
    for (const line of ['create --scope read', 'list', 'remove a'])
      expect(await run(line)).toMatchObject(refusal);
    copyFileSync(join(configDirectory, 'cluster.json'), join(dataDirectory, 'cluster.json'));
    expect(await run('create --scope read')).toMatchObject({ status: 0 });
    rmSync(join(dataDirectory, 'cluster.json'));
    expect(await run('create --scope read')).toMatchObject(refusal);
    expect(readTokenFile(join(dataDirectory, 'tokens.json'))).toHaveLength(1);
  } finally {
    await cluster.end();
  }
});
