import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import {
  AppendManyError,
  RequestError,
  TrimmedError,
  type LogEntry,
  type NewLog,
} from '../../../../src/client';
import { CheckedFile } from '../../../../src/cli/transfer/CheckedFile';
import {
  FileImport,
  type ImportClient,
  IMPORT_PART_LOGS_MAX,
  IMPORT_PART_LENGTH_MAX,
  IMPORT_REPEAT_LOGS_MAX,
} from '../../../../src/cli/transfer/FileImport';
import { ProgressFile, type Progress } from '../../../../src/cli/transfer/ProgressFile';
import { temporaryFolder } from '../../../support/temporaryFolder';

const LINES = 2 * IMPORT_PART_LOGS_MAX + 100;

/** A cluster that remembers nothing: it finds a repeated log only after the `since` of the repeat. */
class ForgetfulCluster {
  readonly values: string[] = [];
  /** It fails when it has this many logs. */
  failsAt = Infinity;
  failure = new RequestError('UNKNOWN_OUTCOME', 'no answer came');
  beforeAppend: () => void = () => undefined;
  /** The error of `get`, if it fails. */
  readFailure: Error | null = null;
  sinceFailure: Error | null = null;
  repeats = 0;
  /** Logs that came with a `since` below this index. */
  searches = 0;
  searchesBelow = 0;
  private readonly indexes = new Map<string, number>();

  constructor(public identity = 'a'.repeat(32)) {}

  connect(session: string): ImportClient {
    return {
      since: () =>
        this.sinceFailure === null
          ? Promise.resolve(`${this.identity}-${this.values.length}`)
          : Promise.reject(this.sinceFailure),
      get: () =>
        this.readFailure === null
          ? Promise.resolve(this.values.length === 0 ? null : ({} as LogEntry))
          : Promise.reject(this.readFailure),
      appendMany: async (logs, options) => {
        await new Promise(setImmediate);
        this.beforeAppend();
        let [count, index] = [0, 0];
        for (const log of logs as NewLog[]) {
          index = this.store(
            `${session} ${log.nonce ?? ''}`,
            log.value,
            Number(options?.since?.split('-')[1]),
          );
          if (this.values.length >= this.failsAt)
            throw new AppendManyError(
              this.failure.code,
              '',
              { stored: count, uncertain: 1, last: null },
              this.failure,
            );
          count++;
        }
        return { count, last: { index } as LogEntry };
      },
    };
  }

  private store(name: string, value: string, since: number): number {
    if (since < this.searchesBelow) this.searches++;
    if ((this.indexes.get(name) ?? 0) > since) this.repeats++;
    else this.indexes.set(name, this.values.push(value));
    return this.indexes.get(name) ?? 0;
  }
}

let directory: string;
let input: string;
let progress: string;
let cluster: ForgetfulCluster;

const textOf = (count: number): string =>
  Array.from({ length: count }, (_, at) => `{"key":"k","value":${at}}\n${at % 1000 === 0 ? '\n' : ''}`).join(
    '',
  );
const isWholeFile = ({ values }: ForgetfulCluster, count = LINES): boolean =>
  values.length === count && values.every((value, at) => value === String(at));

beforeEach(() => {
  directory = temporaryFolder();
  [input, progress] = [join(directory, 'logs'), join(directory, 'progress')];
  writeFileSync(input, textOf(LINES));
  cluster = new ForgetfulCluster();
});

async function run(into = cluster, isChangeAllowed = false): Promise<number> {
  const file = await CheckedFile.check(input, () => undefined);
  try {
    return await new FileImport(file, new ProgressFile(progress), {
      connect: (session) => into.connect(session),
      signal: new AbortController().signal,
      isChangeAllowed,
      onProgress: () => undefined,
      note: () => undefined,
    }).run();
  } finally {
    await file.close();
  }
}

async function interruptAt(logs: number): Promise<void> {
  cluster.failsAt = logs;
  await expect(run()).rejects.toThrow('the same command continues');
  cluster.failsAt = Infinity;
}

const refusal = (code: string, words: string): object => ({
  code,
  message: expect.stringContaining(words) as unknown,
});

test('an import that is interrupted anywhere stores each line once and in order, and repeats one part at most', async () => {
  const edges = fc.constantFrom(1, IMPORT_PART_LOGS_MAX, IMPORT_PART_LOGS_MAX + 1, LINES);
  const stops = fc.array(fc.oneof(edges, fc.integer({ min: 1, max: LINES })), { minLength: 1, maxLength: 3 });
  const property = fc.property(stops, async (all) => {
    rmSync(progress, { force: true });
    cluster = new ForgetfulCluster();
    for (const stop of all.toSorted((one, other) => one - other)) await interruptAt(stop);
    cluster.repeats = 0;
    await run();
    expect(isWholeFile(cluster)).toBe(true);
    expect(cluster.repeats).toBeLessThanOrEqual(IMPORT_PART_LOGS_MAX);
  });
  await fc.assert(property, { seed: 20_261_226, numRuns: 5, examples: [[[IMPORT_PART_LOGS_MAX, LINES]]] });
});

test('three imports of one file at once store each line once and in order', async () => {
  await Promise.all([run(), run(), run()]);
  expect(isWholeFile(cluster)).toBe(true);
});

describe('an import of a small file', () => {
  beforeEach(() => writeFileSync(input, textOf(3)));

  test('stores its only line once, although the answer to the first try was lost', async () => {
    writeFileSync(input, textOf(1));
    await interruptAt(1);
    await run();
    expect(cluster.values).toEqual(['0']);
  });

  test('counts no uncertain log as stored when it fails', async () => {
    cluster.failsAt = 3;
    await expect(run()).rejects.toThrow('at least the first 2 of 3 logs are stored');
  });

  test('ends with STALE_NONCE if that refusal follows a try without an answer', async () => {
    cluster.failsAt = 0;
    cluster.failure = Object.assign(new RequestError('UNKNOWN_OUTCOME', 'no answer came'), {
      cause: new RequestError('STALE_NONCE', 'too old'),
    });
    await expect(run()).rejects.toMatchObject({ code: 'STALE_NONCE' });
  });

  test('ends with FILE_FAILED if another import replaces its progress, which it keeps', async () => {
    const saved = (): object => JSON.parse(readFileSync(progress, 'utf8')) as object;
    cluster.beforeAppend = () => writeFileSync(progress, JSON.stringify({ ...saved(), session: 'other' }));
    await expect(run()).rejects.toMatchObject(refusal('FILE_FAILED', 'was removed or replaced'));
    expect(saved()).toMatchObject({ session: 'other', isComplete: false });
  });

  test('does not overwrite the progress that an import of another content saves while it begins', async () => {
    await run();
    const other = { ...(JSON.parse(readFileSync(progress, 'utf8')) as object), session: 'other' };
    writeFileSync(progress, JSON.stringify(other));
    const read = jest.spyOn(ProgressFile.prototype, 'read').mockReturnValueOnce(null);
    writeFileSync(input, textOf(2));
    await expect(run().finally(() => read.mockRestore())).rejects.toMatchObject({ code: 'FILE_FAILED' });
    expect([JSON.parse(readFileSync(progress, 'utf8')), cluster.values.length]).toEqual([other, 3]);
  });
});

describe('a file of long values', () => {
  const line = `{"key":"k","value":"${'v'.repeat(IMPORT_PART_LENGTH_MAX / 4)}"}\n`;
  beforeEach(() => writeFileSync(input, line.repeat(5)));

  test('is sent in parts of few lines, and a continued import skips the stored part', async () => {
    await interruptAt(5);
    expect([await run(), cluster.values.length, cluster.repeats]).toEqual([4, 5, 1]);
  });

  test('keeps how far it was sent when a slower import saves an earlier part', async () => {
    await interruptAt(5);
    const saved = JSON.parse(readFileSync(progress, 'utf8')) as Progress;
    const read = jest
      .spyOn(ProgressFile.prototype, 'read')
      .mockReturnValueOnce({ ...saved, storedTo: 0, sentTo: 0 });
    await run().finally(() => read.mockRestore());
    expect(cluster.values).toHaveLength(5);
  });
});

describe('after a complete import', () => {
  beforeEach(async () => {
    writeFileSync(input, textOf(3));
    expect(await run()).toBe(0);
  });

  test('the same file is skipped, until its progress is removed', async () => {
    expect([await run(), cluster.values.length, cluster.repeats]).toEqual([3, 3, 0]);
    rmSync(progress);
    expect([await run(), cluster.values.length]).toEqual([0, 6]);
  });

  test('--anew imports a changed file once, and continues it after an interruption', async () => {
    writeFileSync(input, '{"key":"k","value":3}\n{"key":"k","value":4}\n');
    cluster.failsAt = 4;
    await expect(run(cluster, true)).rejects.toThrow('the same command continues');
    cluster.failsAt = Infinity;
    expect([await run(cluster, true), await run(cluster, true)]).toEqual([0, 2]);
    expect(isWholeFile(cluster, 5)).toBe(true);
  });

  test.each([
    ['more lines', textOf(LINES)],
    ['a corrected first line', textOf(3).replace('0', '9')],
    ['fewer lines', textOf(2)],
    ['no last line end', textOf(3).trimEnd()],
    ['other line ends and a byte-order mark', `\uFEFF${textOf(3).replaceAll('\n', '\r\n')}`],
  ])('the same file with %s is refused', async (_, text) => {
    writeFileSync(input, text);
    await expect(run()).rejects.toMatchObject(refusal('BAD_ARGUMENT', 'has changed since its lines up to 4'));
  });

  test.each([new TrimmedError(5, 'trimmed'), new RequestError('FORBIDDEN', 'no scope')])(
    'another cluster refuses the file if its first log is $code',
    async (readFailure) => {
      const second = Object.assign(new ForgetfulCluster('b'.repeat(32)), { readFailure });
      await expect(run(second)).rejects.toMatchObject({ code: 'POSITION_FOREIGN' });
    },
  );

  test('an empty cluster takes the file, and another one with logs refuses it', async () => {
    const second = new ForgetfulCluster('b'.repeat(32));
    await run(second);
    expect(isWholeFile(second, 3)).toBe(true);
    await expect(run()).rejects.toMatchObject(
      refusal('POSITION_FOREIGN', `remove ${JSON.stringify(progress)}`),
    );
  });
});

describe('after an interrupted import', () => {
  beforeEach(() => interruptAt(10));

  test('the old since is used only until a line turns out to be new', async () => {
    cluster.searchesBelow = 10;
    await run();
    expect([isWholeFile(cluster), cluster.searches]).toEqual([true, IMPORT_REPEAT_LOGS_MAX]);
  });

  test('a file with one other character is refused, and the first one continues', async () => {
    writeFileSync(input, textOf(LINES).replace('"value":30000', '"value":30001'));
    await expect(run()).rejects.toMatchObject(refusal('BAD_ARGUMENT', 'has changed since its import began'));
    writeFileSync(input, textOf(LINES));
    await run();
    expect(isWholeFile(cluster)).toBe(true);
  });

  test('--anew imports all lines of a changed file', async () => {
    writeFileSync(input, textOf(3));
    await run(cluster, true);
    expect(cluster.values.slice(10)).toEqual(['0', '1', '2']);
  });

  test('another cluster is refused, even if a changed file would be allowed', async () => {
    await expect(run(new ForgetfulCluster('b'.repeat(32)), true)).rejects.toMatchObject({
      code: 'POSITION_FOREIGN',
    });
  });

  test('another cluster is refused, even an empty one', async () => {
    await expect(run(new ForgetfulCluster('b'.repeat(32)))).rejects.toMatchObject(
      refusal('POSITION_FOREIGN', 'partly imported'),
    );
  });

  test('a log that cannot show what is stored ends the import with STALE_NONCE', async () => {
    cluster.failsAt = 0;
    cluster.failure = new RequestError('STALE_NONCE', 'too old');
    await expect(run()).rejects.toMatchObject(refusal('STALE_NONCE', 'cannot show whether they are stored'));
  });
});

describe('during an import', () => {
  test('a file that changes ends it before a changed line is stored', async () => {
    writeFileSync(input, textOf(2 * LINES));
    cluster.beforeAppend = () => appendFileSync(input, '{"key":"k","value":"late"}\n');
    await expect(run()).rejects.toMatchObject(refusal('BAD_ARGUMENT', 'has changed during the import'));
    cluster.beforeAppend = () => undefined;
    writeFileSync(input, textOf(2 * LINES));
    await run();
    expect(isWholeFile(cluster, 2 * LINES)).toBe(true);
  });

  test('a restore of the cluster ends it with POSITION_FOREIGN, and no advice to continue', async () => {
    cluster.beforeAppend = () => (cluster.identity = 'b'.repeat(32));
    const ended = run();
    await expect(ended).rejects.toMatchObject(refusal('POSITION_FOREIGN', 'during the import'));
    await expect(ended).rejects.not.toThrow('the same command continues');
  });

  test('a full store ends it with the advice to continue', async () => {
    cluster.failure = new RequestError('STORE_FULL', 'no room');
    await interruptAt(1);
  });

  test('a lack of a leader between two parts ends it with the advice to continue', async () => {
    cluster.beforeAppend = () => (cluster.sinceFailure = new RequestError('NO_LEADER', 'late'));
    await expect(run()).rejects.toMatchObject(refusal('NO_LEADER', 'the same command continues'));
  });

  test('a progress file that is removed ends it with FILE_FAILED', async () => {
    cluster.beforeAppend = () => rmSync(progress);
    await expect(run()).rejects.toMatchObject(refusal('FILE_FAILED', 'was removed or replaced'));
  });
});

test('a progress file with other content is kept, and nothing is stored', async () => {
  writeFileSync(progress, 'my notes');
  await expect(run()).rejects.toMatchObject(refusal('TARGET_EXISTS', '--progress'));
  expect([readFileSync(progress, 'utf8'), cluster.values]).toEqual(['my notes', []]);
});

test('progress that cannot be saved is FILE_FAILED, and nothing is stored', async () => {
  progress = join(directory, 'missing', 'progress');
  await expect(run()).rejects.toMatchObject(refusal('FILE_FAILED', 'with --progress FILE'));
  expect(cluster.values).toEqual([]);
});

test.each([
  ['a directory', '.', 'BAD_ARGUMENT'],
  ['does not exist', 'missing', 'FILE_FAILED'],
])('an input is refused with its cause: %s', async (words, name, code) => {
  input = join(directory, name);
  await expect(run()).rejects.toMatchObject(refusal(code, words));
});
