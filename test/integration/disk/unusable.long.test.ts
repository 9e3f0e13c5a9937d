import { spawnSync } from 'node:child_process';
import {
  accessSync,
  chmodSync,
  chownSync,
  constants,
  mkdirSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { takeBackup } from '../../../src/backup/takeBackup';
import { clusterFingerprint } from '../../../src/config/members/clusterFingerprint';
import { demoKeys } from '../../../src/config/members/demoCluster';
import { DurableLogStore } from '../../../src/storage/durable/DurableLogStore';
import { sourceOf } from '../../support/storage/backupFixture';
import { buildLog, logs } from '../../support/storage/logFixture';
import { fillUp, mountSmall, unless, unmount, whyNoMount } from '../../support/processes/disturbances';
import { freeStartPort } from '../../support/ports';
import { linesWithoutRecords } from '../../support/cluster/notices';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd, type Ending } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** Directories, disks and files that cannot be used: each program says in one line what it is. */
jest.setTimeout(180_000);

const NOBODY = 65_534;
/** Any program here says what it cannot do within this; a busy machine included. */
const ENDS_WITHIN_MS = 60_000;

const mounts: string[] = [];
let home: string;
let data: string;
let directory: string;
beforeEach(() => {
  home = temporaryFolder();
  chmodSync(home, 0o755);
  data = join(home, 'data');
  directory = join(data, 'node-0');
});
afterEach(() => {
  for (const mounted of mounts.splice(0)) unmount(mounted);
});

/** Runs `mokka-cluster` with these words, below `prefix`, to its end. */
async function run(
  words: readonly string[],
  { prefix = [] as readonly string[], dataDirectory = data } = {},
): Promise<Ending> {
  const env = {
    ...process.env,
    INDEX: '0',
    DATA_DIR: dataDirectory,
    START_PORT: String(await freeStartPort()),
  };
  const command = [...prefix, process.execPath, ...MOKKA_CLUSTER, ...words];
  return runToEnd(command, { env, timeout: ENDS_WITHIN_MS });
}

/** A node ends with STORE_FAILED, which says this, in one line after the records of its log. */
async function expectNodeRefuses(words: RegExp, options: Parameters<typeof run>[1] = {}): Promise<void> {
  const { status, signal, stderr } = await run(['node'], options);
  const said = linesWithoutRecords(stderr);
  expect({ status, signal, lines: said.length }).toEqual({ status: 1, signal: null, lines: 1 });
  expect(said[0]).toMatch(/^STORE_FAILED: /);
  expect(said[0]).toMatch(words);
}

/** The demo cluster's node 0 has a store with so many logs. */
async function stored(count: number): Promise<void> {
  const publicKey = demoKeys()[0]?.publicKey ?? '';
  const clusterId = clusterFingerprint(demoKeys().map((keys) => keys.publicKey));
  const store = await DurableLogStore.open({ directory, clusterId, publicKey });
  store.setMembership('voter');
  store.append(buildLog(logs(count)), count);
  store.close();
}

async function backedUp(): Promise<string> {
  const file = join(home, 'log.backup');
  await takeBackup(sourceOf(buildLog(logs(20))), file);
  return file;
}

function mountTmpfs(at: string, options: string): void {
  mkdirSync(at, { recursive: true });
  expect(spawnSync('mount', ['-t', 'tmpfs', '-o', `${options},mode=700`, 'tmpfs', at]).status).toBe(0);
  mounts.push(at);
}

/** Why no program of this project can be run as another user here; null when one can. */
function whyNoOtherUser(): string | null {
  if (process.getuid?.() !== 0) return 'to run as another user needs root';
  if (spawnSync('setpriv', ['--version']).status !== 0) return 'setpriv is not installed';
  const args = ['--reuid', String(NOBODY), '--clear-groups', 'cat', join(REPOSITORY, 'package.json')];
  return spawnSync('setpriv', args).status === 0 ? null : 'another user may not read this project';
}

const AS_NOBODY = ['setpriv', '--reuid', String(NOBODY), '--regid', String(NOBODY), '--clear-groups'];
const mounting = unless(whyNoMount());
const asOther = unless(whyNoOtherUser());

describe('a node exits with STORE_FAILED', () => {
  test('when its directory cannot be created, below /proc', () =>
    expectNodeRefuses(/\/proc\/x.* name another directory$/, { dataDirectory: '/proc/x' }));

  test('when its directory is a dangling link', async () => {
    symlinkSync(join(home, 'nowhere'), data);
    await expectNodeRefuses(new RegExp(`${data}.*broken link`));
  });

  test.each([
    ['a directory', 'journal-0', /EISDIR.*start again$/],
    ['a link that leads nowhere', 'journal-0', /journal-0.*start again$|journal-0.*broken link/],
    ['a file', 'log', /ENOTDIR.*another directory$/],
    ['a directory', 'marker.json', /EISDIR.*start again$/],
  ])('when it finds %s in place of %s', async (what, name, words) => {
    mkdirSync(directory, { recursive: true });
    const at = join(directory, name);
    if (what === 'a directory') mkdirSync(at);
    else if (what === 'a file') writeFileSync(at, '');
    else symlinkSync(join(home, 'nowhere', 'file'), at);
    await expectNodeRefuses(words);
  });

  test('when its limit of open files is too low', async () => {
    // Versions of Node.js differ in their own descriptors. This limit loads the code, but opens no store.
    const count = `fs.promises.stat('.').then(() => process.stdout.write(String(fs.readdirSync('/dev/fd').length)))`;
    const { stdout } = await runToEnd([process.execPath, '-e', count]);
    await expectNodeRefuses(/EMFILE.*ulimit -n/, {
      prefix: ['sh', '-c', `ulimit -n ${Number(stdout) + 1} && exec "$0" "$@"`],
    });
  });

  mounting.each(['4k', '8k', '64k', '2m'])(
    'when its first start fills a disk of %s, where a store opens once the disk has grown',
    async (size) => {
      mountTmpfs(data, `size=${size}`);
      await expectNodeRefuses(/ENOSPC.*free disk space/);
      expect(spawnSync('mount', ['-o', 'remount,size=32m', data]).status).toBe(0);
      await stored(3);
      const { stdout } = await run(['verify', directory]);
      expect(stdout).toMatch(/^whole: 3 entries/);
    },
  );

  mounting('on a read-only disk', async () => {
    mountTmpfs(data, 'size=1m,ro');
    await expectNodeRefuses(/EROFS.*read-only: mount it for writing/);
  });

  asOther('in another user’s directory', async () => {
    mkdirSync(data, { mode: 0o755 });
    await expectNodeRefuses(new RegExp(`EACCES.*${directory}.*run it as the user`), { prefix: AS_NOBODY });
  });

  asOther.each(['journal-0', 'journal-1', 'journal-2', 'log', 'marker.json'])(
    'when its %s belongs to another user',
    async (name) => {
      await stored(3);
      for (const each of readdirSync(directory)) chownSync(join(directory, each), NOBODY, NOBODY);
      for (const each of [data, directory]) chownSync(each, NOBODY, NOBODY);
      const file = join(directory, name);
      chownSync(file, 0, 0);
      await expectNodeRefuses(new RegExp(`EACCES.*${file}.*run it as the user`), { prefix: AS_NOBODY });
    },
  );
});

describe('verify', () => {
  mounting('fails with EROFS and a remedy on a read-only disk', async () => {
    mountTmpfs(data, 'size=8m');
    await stored(3);
    spawnSync('mount', ['-o', 'remount,ro', data]);
    const { status, stderr } = await run(['verify', directory]);
    expect(status).toBe(1);
    expect(stderr).toMatch(/^STORE_FAILED: cannot check .*EROFS.*mount it for writing, or .*\n$/);
  });

  asOther('fails with EACCES on another user’s data', async () => {
    await stored(3);
    const { status, stderr } = await run(['verify', directory], { prefix: AS_NOBODY });
    expect(status).toBe(1);
    expect(stderr).toMatch(/^STORE_FAILED: cannot check .*EACCES.*\n$/);
  });
});

describe('restore', () => {
  mounting('builds the store inside an empty mount point', async () => {
    mountTmpfs(directory, 'size=8m');
    const { status, stderr } = await run(['restore', await backedUp()]);
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    expect(readdirSync(data)).toEqual(['node-0']);
    expect(readdirSync(directory).sort()).toEqual([
      'journal-0',
      'journal-1',
      'journal-2',
      'log',
      'marker.json',
    ]);
    const { stdout } = await run(['verify', directory]);
    expect(stdout).toMatch(/^whole: 20 entries/);
  });

  mounting('fails and leaves nothing in a mount point that is too small', async () => {
    mountTmpfs(directory, 'size=256k');
    const { status, stderr } = await run(['restore', await backedUp()]);
    expect(status).toBe(1);
    expect(stderr).toMatch(/^STORE_FAILED: .*ENOSPC.*\n$/);
    expect(readdirSync(directory)).toEqual([]);
  });

  test('refuses a pipe at once', async () => {
    const pipe = join(home, 'pipe');
    expect(spawnSync('mkfifo', [pipe]).status).toBe(0);
    const { status, signal, stderr } = await run(['restore', pipe]);
    expect({ status, signal }).toEqual({ status: 11, signal: null });
    expect(stderr).toBe(`FILE_FAILED: ${pipe} is not a file: name one that mokka-cluster backup wrote\n`);
    expect(() => accessSync(data, constants.F_OK)).toThrow();
  });
});

describe('backup', () => {
  const unasked = { ...sourceOf([]), head: () => Promise.reject(new Error('the node was asked')) };

  test.each(['a pipe', 'a device'])('refuses %s as its target before it contacts a node', async (what) => {
    const out = what === 'a device' ? '/dev/null' : join(home, 'pipe');
    if (what === 'a pipe') spawnSync('mkfifo', [out]);
    await expect(takeBackup(unasked, out)).rejects.toMatchObject({
      code: 'TARGET_EXISTS',
      message: `${out} is a pipe or a device: name a file that does not exist yet`,
    });
    expect(readdirSync(dirname(out))).not.toContain(`${out}.partial`);
  });

  mounting('refuses a full disk, and leaves nothing', async () => {
    const full = join(home, 'full');
    mountSmall(full, 1);
    mounts.push(full);
    fillUp(join(full, 'filler'));
    await expect(takeBackup(sourceOf(buildLog(logs(3))), join(full, 'out'))).rejects.toMatchObject({
      code: 'FILE_FAILED',
      message: expect.stringMatching(/ENOSPC.*check that this user may write there/) as string,
    });
    expect(readdirSync(full)).toEqual(['filler']);
  });

  test('leaves no file when the request to the node fails', async () => {
    await expect(takeBackup(unasked, join(home, 'out'))).rejects.toThrow('the node was asked');
    expect(readdirSync(home)).toEqual([]);
  });
});

asOther.each([
  ['backup --url http://127.0.0.1:1 out', 11],
  ['backup --url http://127.0.0.1:1 --into out', 11],
  ['restore file', 11],
  ['verify file', 1],
  ['import --url http://127.0.0.1:1 file', 11],
  ['gen-keys --out keys', 2],
  ['token list --file tokens', 2],
])('%s names the working folder that its user may not enter', async (words, status) => {
  const cwd = join(home, 'closed');
  mkdirSync(cwd, 0o700);
  const command = [...AS_NOBODY, process.execPath, ...MOKKA_CLUSTER, ...words.split(' ')];
  const ending = await runToEnd(command, { cwd, env: { ...process.env, INDEX: '0' } });
  expect([ending.status, ending.stderr]).toEqual([
    status,
    expect.stringContaining(`may not enter the folder ${cwd}`),
  ]);
});
