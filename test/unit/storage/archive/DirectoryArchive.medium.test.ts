import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { rename } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StartError } from '../../../../src/shared/errors';
import { DirectoryArchive, type ArchiveOptions } from '../../../../src/storage/archive/DirectoryArchive';
import type { Rename } from '../../../../src/storage/archive/moveFile';
import { unless } from '../../../support/processes/disturbances';
import { until } from '../../../support/until';
import { temporaryFolder } from '../../../support/temporaryFolder';

const IDENTITY = '5a'.repeat(16);
const NAME = '00000000000000000001.seg';
const WITHIN_MS = 20_000;

let home: string;
let archive: string;
let folder: string;
let file: string;
beforeEach(() => {
  home = temporaryFolder();
  archive = join(home, 'new', 'archive');
  folder = join(archive, `cluster-${IDENTITY}`, 'node-2');
  mkdirSync(join(home, 'log'));
  file = join(home, 'log', NAME);
  writeFileSync(file, 'entries', { mode: 0o600 });
});

/** As between two file systems. */
const elsewhere: Rename = () =>
  Promise.reject(Object.assign(new Error('EXDEV: cross-device link not permitted'), { code: 'EXDEV' }));

function taken(by: DirectoryArchive, path = file): Promise<void> {
  return new Promise((done) => by.take(path, IDENTITY, done));
}

function contentOf(...path: string[]): string {
  return readFileSync(join(...path), 'utf8');
}

/** The refusal of a directory, in one line that names it. */
function refusalOf(directory: string): StartError {
  try {
    DirectoryArchive.open(directory, 2);
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    expect(error.code).toBe('BAD_CONFIG');
    expect(error.message).toMatch(/^cluster file: settings\.archive names .*; name a directory in which/);
    expect(error.message).toContain(directory);
    return error;
  }
  throw new Error('not refused');
}

test.each([
  ['the same file system', {}],
  ['another one', { rename: elsewhere }],
])(
  'on %s a file is moved into the folder of its cluster and node, readable only by its owner',
  async (_, options) => {
    const to = DirectoryArchive.open(archive, 2, options);
    await taken(to);
    expect([existsSync(file), contentOf(folder, NAME), to.problem]).toEqual([false, 'entries', null]);
    expect(readdirSync(folder)).toEqual([NAME]);
    for (const at of [archive, folder]) expect((statSync(at).mode & 0o777).toString(8)).toBe('700');
    expect((statSync(join(folder, NAME)).mode & 0o777).toString(8)).toBe('600');
  },
);

const OTHER = '/dev/shm';
const hasOther = existsSync(OTHER) && statSync(OTHER).dev !== statSync(tmpdir()).dev;
const withOther = unless(hasOther ? null : `an archive on another file system, since ${OTHER} is none`);
withOther('a file is archived on a real second file system', async () => {
  const target = mkdtempSync(join(OTHER, 'archive-'));
  try {
    await expect(rename(file, join(target, NAME))).rejects.toThrow('EXDEV');
    const to = DirectoryArchive.open(target, 2);
    await taken(to);
    expect(existsSync(file)).toBe(false);
    expect(contentOf(target, `cluster-${IDENTITY}`, 'node-2', NAME)).toBe('entries');
  } finally {
    rmSync(target, { recursive: true });
  }
});

test('after a crash during a move, the file is archived once and the partial copy is removed', async () => {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, NAME), 'entries');
  writeFileSync(join(folder, `${NAME}.0badcafe.part`), 'entr');
  await taken(DirectoryArchive.open(archive, 2, { rename: elsewhere }));
  expect(existsSync(file)).toBe(false);
  expect(readdirSync(folder)).toEqual([NAME]);
});

test('files of others in the folder are left alone, even with names like that of a partial copy', async () => {
  mkdirSync(folder, { recursive: true });
  const others = ['download.part', `${NAME}.part`, `${NAME}.0badcafe.part.bak`, 'notes.seg'];
  for (const name of others) writeFileSync(join(folder, name), 'mine');
  await taken(DirectoryArchive.open(archive, 2, { rename: elsewhere }));
  expect(readdirSync(folder).sort()).toEqual([...others, NAME].sort());
});

test('a file that no longer exists counts as archived', async () => {
  renameSync(file, join(home, NAME));
  const to = DirectoryArchive.open(archive, 2);
  await taken(to);
  expect(to.problem).toBeNull();
});

test('another file of the same name is never overwritten, even if it has the same length', async () => {
  const to = DirectoryArchive.open(archive, 2);
  for (const content of ['entries', 'ENTRIES', 'others', 'ENTRIES']) {
    writeFileSync(file, content);
    await taken(to);
  }
  const found = readdirSync(folder).sort();
  expect(found).toEqual(['00000000000000000001-2.seg', '00000000000000000001-3.seg', NAME]);
  expect(found.map((name) => contentOf(folder, name))).toEqual(['ENTRIES', 'others', 'entries']);
});

test('a failed move is reported and retried; meanwhile the file stays, and no partial copy appears', async () => {
  let isFull = true;
  const full: Rename = (from, to) =>
    isFull
      ? Promise.reject(Object.assign(new Error('ENOSPC: no space left'), { code: 'ENOSPC' }))
      : rename(from, to);
  const to = DirectoryArchive.open(archive, 2, { rename: full, retryMs: 20 });
  const done = taken(to);
  const problem = await until(WITHIN_MS, 'a problem', () => Promise.resolve(to.problem ?? undefined));
  expect(problem).toContain(
    `cannot be archived in ${archive}: ENOSPC: no space left. They wait in ${join(home, 'log')}`,
  );
  expect([contentOf(file), readdirSync(folder)]).toEqual(['entries', []]);
  isFull = false;
  await done;
  expect([to.problem, contentOf(folder, NAME)]).toEqual([null, 'entries']);
});

test('a move that hangs is reported, and can still finish', async () => {
  const hung: (() => void)[] = [];
  const hanging: Rename = async (from, target) => {
    await new Promise<void>((goOn) => hung.push(goOn));
    await rename(from, target);
  };
  const to = DirectoryArchive.open(archive, 2, { rename: hanging, slowMs: 20 });
  const done = taken(to);
  const problem = await until(WITHIN_MS, 'a problem', () => Promise.resolve(to.problem ?? undefined));
  expect(problem).toContain(
    `cannot be archived in ${archive}: a file takes longer than 0.02 s. They wait in`,
  );
  const goOn = await until(WITHIN_MS, 'the try', () => Promise.resolve(hung[0]));
  goOn();
  await done;
  expect([to.problem, contentOf(folder, NAME)]).toEqual([null, 'entries']);
});

test('a removed archive directory is made again', async () => {
  const to = DirectoryArchive.open(archive, 2, { retryMs: 20 });
  await taken(to);
  rmSync(archive, { recursive: true });
  writeFileSync(file, 'more');
  await taken(to);
  expect(contentOf(folder, NAME)).toBe('more');
});

describe('an archive that a node knows', () => {
  const markOf = (): string => {
    const [name = ''] = readdirSync(archive).filter((each) => each.startsWith('mokka-archive-'));
    return name;
  };
  const opened = (options: ArchiveOptions = {}): DirectoryArchive => {
    const by = DirectoryArchive.open(archive, 2, { home, retryMs: 20, ...options });
    by.watch();
    return by;
  };

  /** In place of the disk there is the empty directory below it. */
  function unmount(): () => void {
    renameSync(archive, join(home, 'disk'));
    mkdirSync(archive);
    return () => {
      rmSync(archive, { recursive: true });
      renameSync(join(home, 'disk'), archive);
    };
  }

  async function problemOf(by: DirectoryArchive): Promise<string> {
    return until(WITHIN_MS, 'a problem', () => Promise.resolve(by.problem ?? undefined));
  }

  test.each(['while the node runs', 'before its next start'])(
    'is unmounted %s: that is reported, nothing is written below it, and archiving resumes when it is back',
    async (when) => {
      let by = opened();
      await taken(by);
      if (when !== 'while the node runs') by.close();
      const mount = unmount();
      if (when !== 'while the node runs') by = opened();
      const problem = await problemOf(by);
      expect(problem).toContain(`cannot be archived in ${archive}: its disk is not mounted`);
      writeFileSync(file, 'more');
      const done = taken(by);
      await new Promise((resolve) => setTimeout(resolve, 100));
      expect([readdirSync(archive), contentOf(file)]).toEqual([[], 'more']);
      mount();
      await done;
      await until(WITHIN_MS, 'no problem', () => Promise.resolve(by.problem === null || undefined));
      expect(contentOf(folder, `${NAME.slice(0, -4)}-2.seg`)).toBe('more');
      by.close();
    },
  );

  test('can be replaced by a new one with the command that the problem names', async () => {
    archive = join(home, "new's", 'archive');
    const by = opened();
    await until(WITHIN_MS, 'a mark', () =>
      Promise.resolve(existsSync(archive) && markOf() !== '' ? true : undefined),
    );
    rmSync(archive, { recursive: true });
    const [, command = ''] = /run (mkdir .*? && touch .*?)\. Meanwhile/.exec(await problemOf(by)) ?? [];
    execFileSync('sh', ['-c', command]);
    await taken(by);
    expect(existsSync(file)).toBe(false);
    by.close();
  });

  test('gets a mark if an earlier release made it; nodes share the mark, and another path gets its own', async () => {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, NAME), 'old');
    const by = opened();
    await taken(by);
    const mark = markOf();
    const other = mkdtempSync(join(home, 'other-'));
    const sharing = opened({ home: other });
    await until(WITHIN_MS, 'it is known', () =>
      Promise.resolve(existsSync(join(other, 'archive.json')) || undefined),
    );
    expect(readdirSync(archive).sort()).toEqual([`cluster-${IDENTITY}`, mark]);
    by.close();
    archive = join(home, 'next');
    writeFileSync(file, 'more');
    const next = opened();
    await taken(next);
    expect([next.problem, markOf() === '']).toEqual([null, false]);
    for (const each of [sharing, next]) each.close();
  });
});

test('a closed archive reports neither the end nor the failure of a pending move', async () => {
  const tries: ((error: Error) => void)[] = [];
  const to = DirectoryArchive.open(archive, 2, { rename: () => new Promise((_, fail) => tries.push(fail)) });
  const done = jest.fn();
  to.take(file, IDENTITY, done);
  const fail = await until(WITHIN_MS, 'the try', () => Promise.resolve(tries[0]));
  to.close();
  fail(new Error('EIO'));
  await new Promise(setImmediate);
  expect([to.problem, existsSync(file), done.mock.calls.length]).toEqual([null, true, 0]);
});

test('a directory that cannot hold files is refused at the start, by name', () => {
  expect(refusalOf(file).message).toContain('it is not a directory');
  expect(refusalOf(join(file, 'below')).message).toContain('ENOTDIR');
  const readOnly = join(home, 'read-only');
  mkdirSync(readOnly, { mode: 0o500 });
  if (process.getuid?.() !== 0) expect(refusalOf(readOnly).message).toContain('EACCES');
  chmodSync(readOnly, 0o700);
});
