import {
  RequestError,
  TrimmedError,
  type EntriesOptions,
  type LogEntry,
  type LogPage,
  type NodeInfo,
} from '../../../../src/client';
import { exportPages, type ExportClient, type Selection } from '../../../../src/cli/transfer/exportPages';
import { exportPairs, type ReadPairs } from '../../../../src/cli/transfer/exportPairs';

const PAGE = 10;

const pairAt = (index: number) => ({ key: String(index), value: '', index, createdAt: 1 });

/** A log whose node may lag, and which may change with each request. */
class ChangingLog implements ExportClient {
  floor = 0;
  lag = 0;
  /** `erasedTo` in the next answers to `info`. */
  erasures: number[] = [];
  /** The indexes of the pairs, which are their keys too; null: the node's release has none. */
  puts: number[] | null = [];
  /** The indexes of the consumers' control pairs. */
  controls: number[] = [];
  identity = 'a';
  pages = 0;
  onRequest: () => void = () => undefined;

  constructor(public last: number) {}

  info: ExportClient['info'] = () =>
    Promise.resolve({
      committedIndex: this.last - this.lag,
      identity: this.identity,
      erasedTo: this.erasures.shift(),
    } as NodeInfo);

  get: ExportClient['get'] = async (index) => {
    await this.check(index);
    return index > this.last ? null : ({ index } as LogEntry);
  };

  entries = async ({ from: start = 1, identity }: EntriesOptions = {}): Promise<LogPage> => {
    const from = Number(start);
    this.pages++;
    await this.check(from);
    if (identity !== this.identity) throw new RequestError('POSITION_FOREIGN', 'another cluster');
    const next = Math.min(from + PAGE, this.last + 1);
    const logs = Array.from({ length: next - from }, (_, at) => ({ index: from + at }) as LogEntry);
    return { logs, next, upToDate: next > this.last };
  };

  pairs: ReadPairs = (after) => {
    if (this.puts === null) return Promise.reject(new RequestError('BAD_COMMAND', 'no pairs'));
    const rest = this.puts.filter((index) => index > Number(after));
    const pairs = rest.slice(0, 1).map(pairAt);
    return Promise.resolve({
      pairs,
      next: rest.length > 1 ? String(rest[0]) : null,
      index: this.last,
      identity: this.identity,
    });
  };

  private check(index: number): Promise<void> {
    this.onRequest();
    return index <= this.floor ? Promise.reject(new TrimmedError(this.floor, 'trimmed')) : Promise.resolve();
  }
}

async function exported(
  log: ChangingLog,
  selection: Partial<Selection> = {},
  afterWrite = (): Promise<void> | void => undefined,
): Promise<{ indexes: number[]; notes: string[] }> {
  const result = { indexes: [] as number[], notes: [] as string[] };
  await exportPages(
    log,
    { read: log.pairs, controls: () => Promise.resolve(log.controls.map(pairAt)) },
    { from: undefined, to: undefined, key: undefined, ...selection },
    {
      write: async (logs) => {
        result.indexes.push(...logs.map(({ index }) => index));
        await afterWrite();
      },
      onProgress: () => undefined,
      note: (text) => result.notes.push(text),
    },
  );
  return result;
}

const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, at) => from + at);

test.each<[Partial<Selection>, number[]]>([
  [{}, range(1, 35)],
  [{ from: 7, to: 22 }, range(7, 22)],
  [{ from: 35, to: 99 }, [35]],
  [{ from: 99 }, []],
])('an export of %j from a node that lags has all those logs', async (selection, indexes) => {
  expect(await exported(Object.assign(new ChangingLog(35), { lag: 30 }), selection)).toEqual({
    indexes,
    notes: [],
  });
});

test('an export ends while logs come faster than it reads them', async () => {
  const log = new ChangingLog(35);
  log.onRequest = () => (log.last += 2 * PAGE);
  const { indexes } = await exported(log);
  expect(indexes.length).toBeGreaterThanOrEqual(35);
  expect(indexes).toEqual(range(1, indexes.length));
});

test.each<[Partial<Selection>, number[]]>([
  [{}, range(1, 52)],
  [{ to: 38 }, range(1, 38)],
  [{ from: 7, to: 22 }, range(7, 22)],
])('an export of %j goes on to each erasure that overtakes it', async (selection, indexes) => {
  const log = new ChangingLog(35);
  log.erasures = [0, 44, 52, 52, 60];
  expect((await exported(log, selection, () => void (log.last = 60))).indexes).toEqual(indexes);
});

test('an export reads one page ahead of a slow output', async () => {
  const log = new ChangingLog(35);
  const pages: number[] = [];
  await exported(log, {}, async () => {
    await new Promise(setImmediate);
    pages.push(log.pages);
  });
  expect(pages).toEqual([2, 3, 4, 4]);
});

test.each([
  [{}, 'the later logs, and any pairs that were put before'],
  [{ to: 35 }, 'only later logs'],
])(
  'an export of %j in a trimmed log begins after the floor, and says that it has %s',
  async (selection, content) => {
    expect(await exported(Object.assign(new ChangingLog(35), { floor: 30 }), selection)).toEqual({
      indexes: range(31, 35),
      notes: [`the logs up to 30 are trimmed: the export has ${content}`],
    });
  },
);

test.each([{ from: 30 }, { to: 30 }])('an export of %j in trimmed logs is TRIMMED', async (selection) => {
  await expect(exported(Object.assign(new ChangingLog(35), { floor: 30 }), selection)).rejects.toMatchObject({
    code: 'TRIMMED',
    floor: 30,
  });
});

test.each([
  ['TRIMMED', { floor: 30 }],
  ['POSITION_FOREIGN', { identity: 'b' }],
])(
  'an export that has begun ends with %s after the change %j, and says how far it came',
  async (code, change) => {
    const log = new ChangingLog(35);
    await expect(exported(log, {}, () => void Object.assign(log, change))).rejects.toMatchObject({
      code,
      message: expect.stringMatching(/incomplete: it has the logs up to [12]0$/) as unknown,
    });
  },
);

test('an export of a key asks for that key in each page', async () => {
  const log = new ChangingLog(2 * PAGE);
  const entries = jest.spyOn(log, 'entries');
  await exported(log, { key: 'a' });
  expect(entries.mock.calls.map(([options]) => options?.key)).toEqual(['a', 'a']);
});

test('an export from a node that has just started reads the cluster that the node learns meanwhile', async () => {
  const log = new ChangingLog(5);
  jest.spyOn(log, 'info').mockResolvedValueOnce({ committedIndex: 0, identity: null } as NodeInfo);
  expect((await exported(log)).indexes).toEqual(range(1, 5));
});

describe('an export of a trimmed log with pairs', () => {
  const withPairs = (floor = 20): ChangingLog =>
    Object.assign(new ChangingLog(22), { floor, puts: [3, 20, 21] });

  test.each<[Partial<Selection>, number[]]>([
    [{}, [3, 20, 21, 22]],
    [{ from: 21 }, [21, 22]],
    [{ to: 21 }, [21]],
  ])('with %j has the indexes %j', async (selection, indexes) => {
    expect(await exported(withPairs(), selection)).toMatchObject({ indexes });
  });

  test.each<[Partial<Selection>, number[]]>([
    [{}, [2, 22, 3, 20, 21, 22]],
    [{ from: 22 }, [22, 22]],
  ])('with %j has the control pairs first, but none before from: %j', async (selection, indexes) => {
    const log = Object.assign(withPairs(), { controls: [2, 22] });
    expect(await exported(log, selection)).toMatchObject({ indexes });
  });

  test.each([
    [20, [3, 21, 22, 23]],
    [22, [3, 21, 23]],
  ])(
    'with the floor %i has the put that replaced a pair before its page was read',
    async (floor, indexes) => {
      const log = withPairs(floor);
      const replace = (): void => void Object.assign(log, { last: 23, puts: [3, 21, 23] });
      expect(await exported(log, {}, replace)).toMatchObject({ indexes });
    },
  );

  test.each([
    ['TRIMMED', { last: 23, floor: 23, puts: [20, 21] }, 'it has the logs up to 22'],
    ['POSITION_FOREIGN', { identity: 'b' }, 'it has only some pairs'],
  ])('fails with %s if %j happens among the pairs', async (code, change, ending) => {
    const log = withPairs();
    const result = exported(log, {}, () => void Object.assign(log, change));
    await expect(result).rejects.toMatchObject({ code });
    await expect(result).rejects.toThrow(ending);
  });

  test('has the time of a trimmed put', async () => {
    const pairs = [{ key: 'k', value: '', index: 1, createdAt: 1, ttlMs: 1000 }];
    const write = jest.fn(() => Promise.resolve());
    const read: ReadPairs = () => Promise.resolve({ pairs, next: null, index: 1, identity: null });
    await exportPairs(read, { floor: 1, identity: null }, write);
    expect(write).toHaveBeenCalledWith([expect.objectContaining({ kv: 'put', ttlMs: 1000 })]);
  });

  test('fails at a node that cannot read them', async () => {
    await expect(exported(Object.assign(withPairs(), { puts: null }))).rejects.toThrow(
      'nothing was exported',
    );
  });
});
