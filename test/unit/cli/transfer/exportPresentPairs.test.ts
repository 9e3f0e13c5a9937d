import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeInfo, Pair } from '../../../../src/api';
import type { ExportedLog } from '../../../../src/cli/transfer/exportPairs';
import {
  exportPresentPairs,
  type PairSource,
  EXPORT_PAIRS_TRIES_MAX,
} from '../../../../src/cli/transfer/exportPresentPairs';
import { PairSpool } from '../../../../src/cli/transfer/PairSpool';
import { RequestError, TrimmedError, type LogEntry } from '../../../../src/client';
import { PAGE_LOGS_MAX } from '../../../../src/shared/limits';
import { LIST_BYTES_MAX } from '../../../../src/limits/reads';
import { all } from '../../../support/all';
import { Random } from '../../../support/Random';
import { temporaryFolder } from '../../../support/temporaryFolder';

/** In UTF-16, U+FFFF sorts after those that follow it here. */
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', '\uffff', '🗝', '🗞', '🗟'];
const PAGE = 2;

/** Pairs and their logs, which may change before each page. */
class ChangingPairs implements PairSource {
  readonly entries: LogEntry[] = [];
  floor = 0;
  erasedTo = 0;
  beforePage: () => void = () => undefined;

  constructor() {
    for (const key of KEYS) this.write(key, 'put');
  }

  write(key: string, kv: 'put' | 'delete' | undefined, ttlMs?: number): void {
    const index = this.entries.length + 1;
    const log = { key, value: { value: `${index}`, nonce: 0 } };
    this.entries.push({ index, createdAt: index, log, kv, ...(ttlMs && { ttlMs }) } as LogEntry);
  }

  get puts(): LogEntry[] {
    const last = KEYS.map((key) =>
      this.entries.findLast(({ log, kv }) => log.key === key && kv !== undefined),
    );
    return last.flatMap((entry) => (entry?.kv === 'put' ? entry : []));
  }

  info = () => Promise.resolve({ erasedTo: this.erasedTo } as NodeInfo);

  read: PairSource['read'] = (after) => {
    this.beforePage();
    const rest = this.puts.filter(({ log }) => KEYS.indexOf(log.key) > KEYS.indexOf(after ?? ''));
    const pairs = rest
      .slice(0, PAGE)
      .map(
        ({ log, index, createdAt, ttlMs }) =>
          ({ key: log.key, value: log.value.value, index, createdAt, ttlMs }) as Pair,
      );
    const next = rest.length > PAGE ? (pairs.at(-1)?.key ?? null) : null;
    return Promise.resolve({ pairs, next, index: this.entries.length });
  };

  logs: PairSource['logs'] = {
    read: (from, to) => {
      if (from <= this.floor) return Promise.reject(new TrimmedError(this.floor, 'trimmed'));
      const logs = this.entries.slice(from - 1, Math.min(to, from + PAGE - 1));
      return Promise.resolve({ logs, next: from + logs.length, upToDate: false });
    },
  };
}

async function exported(source: PairSource, written: ExportedLog[] = []) {
  const notes: string[] = [];
  await exportPresentPairs(source, {
    write: (puts) => Promise.resolve(void written.push(...puts)),
    onProgress: () => undefined,
    note: (text) => notes.push(text),
  });
  return { rows: rowsOf(written), notes };
}

function rowsOf(puts: readonly ExportedLog[]): unknown[] {
  return puts.map(({ index, createdAt, log, kv, ttlMs }) => [
    index,
    createdAt,
    log.key,
    log.value.value,
    kv,
    ttlMs,
  ]);
}

test('an export of pairs that change between all pages is sorted, and as of the index that it reports', async () => {
  for (let seed = 1; seed <= 200; seed++) {
    const [source, random] = [new ChangingPairs(), new Random(seed, 'pairs')];
    source.beforePage = () => {
      for (let left = 4; left > 0; left--)
        source.write(
          random.pick(KEYS),
          (['put', 'put', 'delete', undefined] as const)[random.below(4)],
          random.pick([0, 5000]),
        );
    };
    const { rows, notes } = await exported(source);
    expect({ seed, rows }).toEqual({ seed, rows: rowsOf(source.puts) });
    expect(notes).toEqual([
      expect.stringMatching(`^${rows.length} pairs? exported, as of log ${source.entries.length}\\b`),
    ]);
  }
});

test('an export of pairs goes on to an erasure that has taken a put between two pages', async () => {
  const source = new ChangingPairs();
  let pages = 0;
  // An erased put has no kv.
  source.beforePage = () => {
    if (++pages === Math.ceil(KEYS.length / PAGE)) source.write('a', undefined);
  };
  jest.spyOn(source.logs, 'read').mockImplementationOnce((...given) => {
    source.write('a', 'put');
    source.write('🗟', 'delete');
    source.erasedTo = source.entries.length;
    return source.logs.read(...given);
  });
  const { rows, notes } = await exported(source);
  expect([rows, notes]).toEqual([rowsOf(source.puts), [expect.stringContaining(`log ${source.erasedTo}`)]]);
});

test('an export of pairs has the control pairs in the order of the keys, also after the last page', async () => {
  const pairOf = (key: string): Pair => ({ key, value: '', index: 1, createdAt: 1 });
  const source = Object.assign(new ChangingPairs(), { controls: ['b', 'd', 'e'].map(pairOf) });
  source.read = () => Promise.resolve({ pairs: ['a', 'c'].map(pairOf), next: null, index: 1 });
  const written: ExportedLog[] = [];
  await exported(source, written);
  expect(written.map(({ log }) => log.key)).toEqual(['a', 'b', 'c', 'd', 'e']);
});

test('an export of pairs begins again when the logs between two pages are trimmed', async () => {
  const source = new ChangingPairs();
  let pages = 0;
  source.beforePage = () => {
    if (++pages !== 3) return;
    source.write('a', 'delete');
    source.floor = source.entries.length;
  };
  const { rows, notes } = await exported(source);
  expect([rows, notes[0]]).toEqual([rowsOf(source.puts), expect.stringContaining('reading the pairs again')]);
});

test('an export of pairs that trims always overtake ends with TRIMMED, and writes nothing', async () => {
  const [source, written] = [new ChangingPairs(), []];
  source.beforePage = () => {
    source.write('a', 'put');
    source.floor = source.entries.length;
  };
  await expect(exported(source, written)).rejects.toMatchObject({
    code: 'TRIMMED',
    message: expect.stringMatching(/; nothing was exported$/) as string,
  });
  expect([written, source.entries.length]).toEqual([[], KEYS.length + 2 * EXPORT_PAIRS_TRIES_MAX]);
});

test('an export of pairs whose index goes back ends with POSITION_FOREIGN', async () => {
  const source = new ChangingPairs();
  source.beforePage = () => void source.entries.pop();
  await expect(exported(source)).rejects.toMatchObject({ code: 'POSITION_FOREIGN' });
});

test('an export of pairs ends with POSITION_FOREIGN if the logs between two pages are gone', async () => {
  const source = new ChangingPairs();
  source.beforePage = () => source.write('a', 'put');
  const read = jest.fn().mockResolvedValueOnce({ logs: [], next: KEYS.length + 2 });
  source.logs = { read };
  await expect(exported(source)).rejects.toMatchObject({ code: 'POSITION_FOREIGN' });
});

test.each([
  ['many', PAGE_LOGS_MAX, ''],
  ['large', 2, 'v'.repeat(LIST_BYTES_MAX / 2)],
])(
  '%s pairs are written in parts, and a failure then calls the export incomplete',
  async (_, count, value) => {
    const pairs = Array<Pair>(count + 1).fill({ key: 'k', value, index: 1, createdAt: 1 });
    const source = new ChangingPairs();
    source.read = () => Promise.resolve({ pairs, next: null, index: 1 });
    const lengths: number[] = [];
    const write = ({ length }: readonly ExportedLog[]): Promise<void> =>
      lengths.push(length) === 1 ? Promise.resolve() : Promise.reject(new RequestError('BUSY', 'it failed'));
    const exporting = exportPresentPairs(source, { write, onProgress: jest.fn(), note: jest.fn() });
    await expect(exporting).rejects.toThrow('the export is incomplete');
    expect(lengths).toEqual([count, 1]);
  },
);

describe('a spool', () => {
  const pages = ['a', 'ä'.repeat(200), '\n', 'd'].map((value) => [
    { key: 'k', value, index: 1, createdAt: 1 },
  ]);

  test('gives back pages from memory and from its file in order, and has no visible file', async () => {
    const directory = temporaryFolder();
    const spool = new PairSpool(directory, 120);
    for (const page of pages) await spool.add(page);
    expect([await all(spool.read()), readdirSync(directory)]).toEqual([pages, []]);
    await spool.close();
  });

  test('needs its directory only beyond its memory, and then names TMPDIR', async () => {
    const spool = new PairSpool(join(temporaryFolder(), 'missing'), 120);
    await spool.add(pages[0] ?? []);
    await spool.add(pages[0] ?? []);
    await expect(spool.add(pages[0] ?? [])).rejects.toThrow(/set TMPDIR/);
  });
});
