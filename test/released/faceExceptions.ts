import type { Version } from './samples';

/** Types that a released signature names, and their names today. */
export const RENAMED: ReadonlyMap<string, string> = new Map([
  ['DbFace', 'Db'],
  ['LmdbLogStore', 'DurableLogStore'],
  ['LmdbLogStoreOptions', 'DurableLogStoreOptions'],
  ['Told', 'OnDurable'],
]);

const NODE_TRIM_OF_060 = '.trim: (index: number) => Promise<Trimmed>';
const NODE_TRIM =
  '.trim: (index: number, options?: { readonly force?: boolean | undefined; } & Record<never, never>) => Promise<Trimmed>';
const CLIENT_TRIM =
  '.trim: { (index: number, options?: RequestOptions | TrimOptions): Promise<Trimmed>; (index: number, options?: TrimOptions): Promise<Trimmed>; }';

/**
 * Members whose types differ between 0.6.0 and 0.7.0, each with the type that serves programs of both. typedPrograms.ts has
 * those programs. Unlike an exception, such a member is held to its new type.
 */
export const RETYPED: readonly (readonly [released: string, today: string])[] = [
  [NODE_TRIM_OF_060, NODE_TRIM],
  [NODE_TRIM_OF_060, ".trim: (index: number, options?: Parameters<TrimApi['trim']>[1]) => Promise<Trimmed>"],
  [
    '.trim: (index: number, options?: { readonly force?: boolean | undefined; }) => Promise<Trimmed>',
    NODE_TRIM,
  ],
  ['.trim: (index: number, options?: RequestOptions) => Promise<Trimmed>', CLIENT_TRIM],
  ['.trim: (index: number, options?: RequestOptions | TrimOptions) => Promise<Trimmed>', CLIENT_TRIM],
  [
    ".refusedTransactions?: Pick<AddCounts, 'codes' | 'refusedWith'>",
    '.refusedTransactions?: { readonly codes: RequestErrorCode[]; refusedWith(code: RequestErrorCode): number; }',
  ],
];

/** Listed as optional, and read as before (src/index.ts). library.long.test.ts compiles such reads. */
const MAY_BE_LEFT_OUT = ['NodeInfo.floor', 'TCPMokkaSettings.members'];

/** They accept as much or more: `endpoints` may be one text, and ErrorOptions is written out for targets before ES2022. */
const ACCEPT_MORE = [
  'library ./client new RequestError(code: RequestErrorCode, message: string, options?: ErrorOptions): RequestError',
  'library ./client new LogClient({ endpoints, token, session, deadline, idle, underWay, fetch: fetcher, }: ConnectOptions): LogClient',
  'library ./client value connect: (options: ConnectOptions) => LogClient',
];

/** They also accept an object with an `identity` of its own, as before. library.long.test.ts compiles such calls. */
const APPEND_MANY =
  'library ./client LogClient#.appendMany: (logs: Iterable<NewLog> | AsyncIterable<NewLog>, options?: AppendManyOptions) => Promise<Appended>';
const WRITES = [
  APPEND_MANY,
  'LogClient#.appendMany',
  'Pairs.put',
  'Pairs.delete',
  'library ./client Pairs.put: (key: string, value: Value, options?: PutOptions) => Promise<LogEntry>',
  'library ./client Pairs.delete: (key: string, options?: PutOptions) => Promise<LogEntry>',
];

/** Released lines that are not held, and lines of today that ask for more. docs/upgrading.md lists those that break a program. */
export const EXCEPTIONS: Readonly<Record<Version, readonly string[]>> = {
  '0.1.0': [
    // The same type, written in other words.
    'DbFace.getEntry',
    // As MAY_BE_LEFT_OUT.
    'TCPMokkaSettings.index',
    // A store of one's own for a later release lacks it.
    'LogStore.positionOfIndex',
    // A store of one's own has to do more.
    ...'archiveProblem beginAt fill floor identity indexOfLog lastOfKey place room seal setIdentity trimTo trimmable'
      .split(' ')
      .map((name) => `LogStore.${name}`),
    // The `index` of a stored entry has another meaning.
    'TCPMokka#.getCommittedLog',
    // Only the node's own parts called these.
    'LogApi#.committed',
    'LogApi#.followed',
    'LogApi#.refused',
    'LogApi#.flush',
    // It does not name the follower's process, so the report of a lost disk could count.
    'TCPMokka#.followerSpoke',
  ],
  '0.2.0': [
    ...MAY_BE_LEFT_OUT,
    ...ACCEPT_MORE,
    // Only the node's own parts called it.
    'LogApi#.proposeNext',
  ],
  '0.3.0': [
    ...MAY_BE_LEFT_OUT,
    ...ACCEPT_MORE,
    // The same type, written in other words.
    'DbFace.getState',
  ],
  '0.4.0': [APPEND_MANY],
  '0.5.0': WRITES,
  '0.6.0': [],
  '0.7.0': [],
};
