import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { whyNpmTookOptions } from '../../src/cli/shell/npmOptions';
import { quote } from '../../src/config/input/faults';
import { escapeControls } from '../../src/text/escapeControls';
import { StartError } from '../../src/shared/errors';
import { KEY_BYTES_MAX } from '../../src/shared/limits';
import { READERS_MAX } from '../../src/limits/reads';
import { VALUE_BYTES_MAX } from '../../src/limits/log';
import { MEMBERS_MAX } from '../../src/limits/config';
import { MiB } from '../../src/limits/bytes';

/**
 * How the load reaches the node: by the shipped client over HTTP, as lines over pipes, or by `logApi.push`
 * inside it.
 */
export const MODES = ['client', 'pipe', 'library'] as const;
export type Mode = (typeof MODES)[number];

/** Which node the load reaches. */
export const ROLES = ['leader', 'follower'] as const;
export type Role = (typeof ROLES)[number];

/** The parts of --kv. */
const KV_ROWS = [
  'rates',
  'copies',
  'retention',
  'list',
  'start',
  'transactions',
  'killed',
  'handover',
  'holders',
  'expiry',
  'sessions',
] as const;
export type KvRow = (typeof KV_ROWS)[number];

/** The parts of --consumers. */
const CONSUMERS_ROWS = [
  'backlog',
  'batches',
  'read-model',
  'rate-limit',
  'latency',
  'failing',
  'tx',
  'pauses',
  'memory',
  'stopped',
  'waiting',
] as const;
export type ConsumersRow = (typeof CONSUMERS_ROWS)[number];

/** The parts of --against, in the order in which they run. The first needs nodes that have had no load. */
const AGAINST_ROWS = ['appends', 'gets', 'transactions', 'busy-key'] as const;
export type AgainstRow = (typeof AGAINST_ROWS)[number];

/** The options that --against takes, and those that it takes only with the rows appends or gets. */
const AGAINST_OPTIONS = [
  'against',
  'against-rows',
  'rounds',
  'seconds',
  'warmup',
  'size',
  'node',
  'dir',
  'json',
];
const AGAINST_LEVEL_OPTIONS = ['inflight', 'clients', 'key', 'value'];

/** The options of one run of the bench. */
export interface BenchOptions {
  /**
   * The levels of requests in flight, and those of clients with one append each. One of the lists may be
   * empty.
   */
  readonly inflight: readonly number[];
  readonly clients: readonly number[];
  /** Length of a measurement, and of what runs before it, s. */
  readonly seconds: number;
  readonly warmup: number;
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly size: number;
  readonly node: Role;
  readonly mode: Mode;
  readonly get: boolean;
  /** Entries that are there before gets are measured. */
  readonly entries: number;
  /** 0: not requested. The same holds for the eight below. */
  readonly failover: number;
  readonly catchUp: number;
  readonly restart: number;
  readonly readers: number;
  readonly watches: number;
  readonly slowDisk: number;
  readonly keys: number;
  readonly names: number;
  readonly import: number;
  readonly backup: number;
  readonly erase: number;
  readonly outbox: number;
  readonly grow: boolean;
  readonly growTo: number;
  readonly embedded: boolean;
  readonly kv: boolean;
  readonly kvRows: readonly KvRow[];
  /** The pairs that are written once, the other logs of a long log, and `retain.bytes`. */
  readonly kvPairs: number;
  readonly kvLogs: number;
  readonly kvRetainBytes: number;
  /** The locks of the row `holders`, and the clients that share them. */
  readonly kvHolders: number;
  readonly kvClients: number;
  readonly consumers: boolean;
  readonly consumersRows: readonly ConsumersRow[];
  /** The events of the row `backlog`. Other rows have a tenth of them, or up to ten times as many. */
  readonly consumersEvents: number;
  /** The commit that the working tree is compared with; undefined where none was named. */
  readonly against: string | undefined;
  readonly againstRows: readonly AgainstRow[];
  readonly http: boolean;
  readonly peers: boolean;
  /** The script that runs the peers; undefined where none was named. */
  readonly peersScript: string | undefined;
  /** Has the peers' npm clients in `node_modules`, and may have their servers in `bin`. An absolute path. */
  readonly peersDirectory: string;
  readonly rounds: number;
  readonly json: boolean;
  readonly plot: string | undefined;
  readonly directory: string | undefined;
}

/** A key is long enough for a number that distinguishes it from millions of others. */
const KEY_BYTES_MIN = 8;

/** A shorter log has no room for the keys that --keys reads. */
const KEYS_LOGS_MIN = 400;

/** A shorter log has no put for some of the keys that --kv puts again and again. */
const KV_LOGS_MIN = 1000;

/** It leaves room below PAIRS_MAX for the other pairs of --kv. */
const KV_PAIRS_MAX = 1_000_000;

/** A tenth of these still has an event for each key of --consumers. */
const CONSUMERS_EVENTS_MIN = 1000;

/** cluster.json takes no less. */
const RETAIN_MIB_MIN = 64;

const COUNT_MAX = 10_000_000;
const INFLIGHT_MAX = 65_536;
const SECONDS_MAX = 3600;
const ROUNDS_MAX = 100;

/**
 * A timer of 1 ms cannot tell a shorter pause from its own gaps. With longer syncs a cluster needs longer
 * timeouts.
 */
const SLOW_DISK_MS_MIN = 2;
const SLOW_DISK_MS_MAX = 100;

/** With longer values, a thousand clients would only wait for a node's memory. */
const FLEET_VALUE_BYTES_MAX = 4096;

/** Each reader or client takes a port of this machine, and Linux has 28,000 for outgoing connections. */
const CLIENTS_MAX = 20_000;

/** A failover or a catch-up needs a majority without the node that is away. */
const SIZE_THAT_LOSES_ONE = 3;

/** In the directory that git ignores, so that the peers' clients stay out of the package. */
const PEERS_DIRECTORY = 'data/peers';

/** The measures that talk to a node's stdin, or to its library: the client is not for them. */
const WITHOUT_CLIENT = ['get', 'failover', 'catch-up', 'restart', 'grow', 'http', 'peers'] as const;

/** The measures that need the client. */
const WITH_CLIENT = [
  'readers',
  'watches',
  'slow-disk',
  'keys',
  'names',
  'import',
  'backup',
  'erase',
  'outbox',
  'embedded',
  'kv',
  'consumers',
] as const;

export const USAGE = `npm run bench -- [options]

Starts a cluster of real nodes with keys, ports and data of its own, loads it, and removes it.
Unless another measure is named, it measures append of mokka-cluster/client. Beside it, alternating in --rounds N
(default 3), stands each peer that is installed, through its usual npm client: etcd, NATS JetStream with a sync before
each answer and without, and PostgreSQL with two standbys. A note says how to install a peer that is missing.
Other measures:
  --against COMMIT  the working tree's figures divided by those of a commit. Two clusters run at once, and are loaded in
                    turns of 0.2 or 1 s. Each of --rounds N (default 4) has new clusters in swapped order. It skips what
                    the commit lacks. By default with --clients 8,64 --warmup 2. --against-rows A,B selects some of these:
                      appends       single appends on new nodes, then the levels of --inflight and --clients
                      gets          of pairs, at the same levels
                      transactions  a get and a put: 1 caller, 64 on different keys, 32 on one key, 16 clients on one key
                      busy-key      only if named: p95 at 70 % of one caller's rate, also behind a queue;
                                    p95 of a second client; rates of slow and nested functions, and of two keys
  --readers N       ms from append at the leader until follow has the log: one reader at the leader and one at a
                    follower, alternating in --rounds N; then the last of N readers of one node, and its memory
  --watches N       the nodes' CPU for a put beside N idle watches of other prefixes, at the leader and at all nodes,
                    divided by that in a cluster without any. Idle CPU is subtracted. By default with --inflight 1,256
  --slow-disk MS    every sync takes MS longer, by strace: appends of node.log, and the share of the time in which its
                    program stands still for MS or more; then single gets, alone and while 8 clients append.
                    By default with --inflight 1,8,64
  --keys N          among N logs, such as 1000000: entries and history of a key with 10 logs; scan of keys with N/40, N/20
                    and N/10 logs; scan of a keyPrefix, and single appends without and with it; 1,000 appends with ifKeyLast 0
  --names N         among N logs with an idempotencyKey, such as 3000000: 256 such appends at once beside plain ones, on one
                    key and on new keys, in --rounds N; the first one after a restart, with and without the folder names
  --import N        the commands import and export with N lines, beside appendMany, in --rounds N: rates and peak memory
  --backup N        backup --into --url of N logs and of 1,000 more, verify and restore, in --rounds N: rates and peak memory
  --erase N         among N logs: erasures of one key and of every tenth log, a copy of the files, and appends meanwhile
  --outbox N        rows a second through the relay of docs/recipes.md, when N rows wait. It needs PostgreSQL
  --embedded        node.log of startNode at the leader and at a follower, beside the client of such members and of
                    ordinary nodes, alternating in --rounds N. By default with --inflight 1,256
  --kv              pairs, in clusters that have --kv-pairs N (default 100000). --kv-rows A,B selects some of these:
                      rates      put beside append, and put and get beside etcd's. By default with --inflight 1,256
                      copies     single appends while a trim copies all pairs, and without a trim
                      retention  --kv-logs N (default 5000000) puts to 1,000 other keys, with --kv-retain MIB (default 64)
                                 and without: the bytes written, and the peaks of disk and memory in each fifth
                      list       100 pairs that are scattered among those puts, and in an empty log
                      start      kill -9 until the first get after those puts, beside as many logs without pairs
                      transactions  a get and two writes beside etcd3's stm: --inflight on different keys, and 16 clients on one
                      killed     kill -9 of a holder until a watch sees that its pair is gone, --rounds N times
                      handover   release until the next of 10 waiters holds the lock, beside etcd3's lock
                      holders    --kv-holders N (default 1000) locks of 5 s, in --kv-clients N (default: one each), while
                                 the leader is killed and frozen --rounds N times each: lost locks, and written logs
                      expiry     all pairs expire together: the time until they are gone, and single appends meanwhile
                      sessions   the peak memory while all pairs are put with a TTL, put again, and replaced by new keys
  --consumers       consume in a process of its own, with --consumers-events N (default 200000), 20 for each key.
                    The sides of a row alternate in --rounds N. --consumers-rows A,B selects some of these:
                      backlog     N events and an empty handler, until the progress is saved. Beside it JetStream's
                                  consume with three replicas, until its acknowledgements are confirmed,
                                  and N/10 jobs of BullMQ and graphile-worker, each on one server that syncs
                      batches     the same with consumeBatches
                      read-model  N events through the recipe of a read model in PostgreSQL. Beside it a loop over pages
                                  of 1,000, with a statement for each page, and with one for each log
                      rate-limit  300 mails, or 3% of N if that is less, to a target that takes 14 a second and answers
                                  429 to the others: the time beside the least possible, and the highest attempt
                      latency     p50 from an append to its handler, beside follow and those peers
                      failing     N/10 events, and 64 handlers of 20 ms at once, while ten keys always fail
                      tx          N/10 events with a get and a put, beside plain transactions. By default with --inflight 16,64
                      pauses      ms without a handler at a deploy, and after kill -9
                      memory      the program's peak with N events, and with ten times as many. It runs once
                      stopped     100 stopped consumers on 5 N entries: the slowest scrape, the time until all are
                                  counted (null after 55 s), and the p99 of single appends meanwhile
                      waiting     N keys in a RetryLater: ms to pause all, for an event of another key, for one after
                                  kill -9 of the leader, and to run all; the leader's memory. It runs once
  --get             get_log of random committed entries, after a fill of --entries N (default 100000)
  --failover N      kill -9 of the leader, N times: ms to the next committed add. Then a client's
                    pause in appends, reads and follow, N times each: a killed and a frozen leader,
                    such a follower until it has caught up, and rolling restarts
  --catch-up N      a member that is N entries behind, while 1,000 adds a second go on
  --restart N       kill -9 and start of a member that holds N entries: ms to its first answers
  --grow            adds and memory by number of entries (up to --grow-to N, default 1000000), value and size
  --http            adds as lines of one request beside the pipe; adds and gets of a request each, beside etcd where it is
                    installed; 20 followers of 5,000 adds a second; a node's memory with HTTP and without
  --peers [SCRIPT]  adds through the pipe, alternating in --rounds N, beside etcd by plain gRPC, if it is installed, as
                    by Debian's package etcd-server, and beside one-disk: the same entries written and synced to one
                    store, without a cluster. SCRIPT has other peers: it prints one line of JSON a level
How:
  --inflight 1,64,256         requests that are unanswered at any time, one level each
  --clients 1,8,64,1000       clients with one append at a time each, one level each. It also measures one append about
                              every 20 ms, and idle servers: the CPU of all, and the memory of one.
                              --clients alone skips the levels of --inflight, and --inflight alone skips these
  --seconds 5  --warmup 1     of each level
  --key 16  --value 100       bytes
  --size 3                    nodes, 1 to ${MEMBERS_MAX}
  --node leader|follower      which node is loaded
  --mode client|pipe|library  the shipped client, JSON lines to a node's stdin, or logApi.push inside the node
                              (default client, and pipe for the measures that need it)
  --peers-dir DIR             has the peers' npm clients, as after npm install --prefix DIR (default ${PEERS_DIRECTORY});
                              their servers are looked for in DIR/bin, then in PATH
  --dir DIR                   where the data go: the disk that is measured (default data)
  --json                      one JSON object per row instead of the table
  --plot FILE.svg             also draws what was measured`;

const OPTIONS = {
  inflight: { type: 'string' },
  clients: { type: 'string' },
  seconds: { type: 'string', default: '5' },
  warmup: { type: 'string' },
  key: { type: 'string', default: '16' },
  value: { type: 'string', default: '100' },
  size: { type: 'string', default: '3' },
  node: { type: 'string', default: 'leader' },
  mode: { type: 'string' },
  get: { type: 'boolean', default: false },
  entries: { type: 'string', default: '100000' },
  failover: { type: 'string' },
  'catch-up': { type: 'string' },
  restart: { type: 'string' },
  readers: { type: 'string' },
  watches: { type: 'string' },
  'slow-disk': { type: 'string' },
  keys: { type: 'string' },
  names: { type: 'string' },
  import: { type: 'string' },
  backup: { type: 'string' },
  erase: { type: 'string' },
  outbox: { type: 'string' },
  grow: { type: 'boolean', default: false },
  'grow-to': { type: 'string', default: '1000000' },
  embedded: { type: 'boolean', default: false },
  kv: { type: 'boolean', default: false },
  'kv-rows': { type: 'string', default: KV_ROWS.join() },
  'kv-pairs': { type: 'string', default: '100000' },
  'kv-logs': { type: 'string', default: '5000000' },
  'kv-retain': { type: 'string', default: '64' },
  'kv-holders': { type: 'string', default: '1000' },
  'kv-clients': { type: 'string' },
  consumers: { type: 'boolean', default: false },
  'consumers-rows': { type: 'string', default: CONSUMERS_ROWS.join() },
  'consumers-events': { type: 'string', default: '200000' },
  http: { type: 'boolean', default: false },
  peers: { type: 'boolean', default: false },
  'peers-dir': { type: 'string' },
  against: { type: 'string' },
  'against-rows': { type: 'string', default: 'appends,gets,transactions' },
  rounds: { type: 'string' },
  json: { type: 'boolean', default: false },
  plot: { type: 'string' },
  dir: { type: 'string' },
  help: { type: 'boolean', default: false },
} as const;

/**
 * Reads the options of a command line; 'help' when it requests the usage.
 *
 * @throws StartError BAD_CONFIG, in one line that says what is wrong and what is allowed.
 */
export function readOptions(args: readonly string[], env: NodeJS.ProcessEnv): BenchOptions | 'help' {
  const taken = env['npm_lifecycle_event'] === 'bench' ? whyNpmTookOptions(Object.keys(OPTIONS), env) : null;
  if (taken !== null) throw badOption(taken);
  const { values, script, given } = parse(args);
  if (values.help) return 'help';
  // With an even number of rounds, each side of --against is the first equally often.
  const defaults = values.against === undefined ? { warmup: '1', rounds: '3' } : { warmup: '2', rounds: '4' };
  const options: BenchOptions = {
    ...againstOptionsOf(values, given),
    ...levelsOf(values),
    seconds: secondsOf('seconds', values.seconds, 0.1),
    warmup: secondsOf('warmup', values.warmup ?? defaults.warmup, 0),
    keyBytes: wholeNumber('key', values.key, KEY_BYTES_MIN, KEY_BYTES_MAX),
    valueBytes: wholeNumber('value', values.value, 1, VALUE_BYTES_MAX),
    size: wholeNumber('size', values.size, 1, MEMBERS_MAX),
    node: oneOf('node', values.node, ROLES),
    mode: modeOf(values),
    get: values.get,
    entries: wholeNumber('entries', values.entries, 1, COUNT_MAX),
    failover: countOf('failover', values.failover, 1000),
    catchUp: countOf('catch-up', values['catch-up'], COUNT_MAX),
    restart: countOf('restart', values.restart, COUNT_MAX),
    readers: countOf('readers', values.readers, CLIENTS_MAX),
    watches: countOf('watches', values.watches, READERS_MAX),
    slowDisk: countOf('slow-disk', values['slow-disk'], SLOW_DISK_MS_MAX, SLOW_DISK_MS_MIN),
    keys: countOf('keys', values.keys, COUNT_MAX, KEYS_LOGS_MIN),
    names: countOf('names', values.names, COUNT_MAX),
    import: countOf('import', values.import, COUNT_MAX),
    backup: countOf('backup', values.backup, COUNT_MAX),
    erase: countOf('erase', values.erase, COUNT_MAX),
    outbox: countOf('outbox', values.outbox, COUNT_MAX),
    grow: values.grow,
    growTo: wholeNumber('grow-to', values['grow-to'], 1000, COUNT_MAX),
    embedded: values.embedded,
    kv: values.kv,
    ...kvOptionsOf(values),
    consumers: values.consumers,
    consumersRows: values['consumers-rows']
      .split(',')
      .map((text) => oneOf('consumers-rows', text, CONSUMERS_ROWS)),
    consumersEvents: wholeNumber(
      'consumers-events',
      values['consumers-events'],
      CONSUMERS_EVENTS_MIN,
      COUNT_MAX,
    ),
    http: values.http,
    peers: values.peers,
    peersScript: script,
    peersDirectory: resolve(pathOf('peers-dir', values['peers-dir']) ?? PEERS_DIRECTORY),
    rounds: wholeNumber('rounds', values.rounds ?? defaults.rounds, 1, ROUNDS_MAX),
    json: values.json,
    plot: pathOf('plot', values.plot),
    directory: pathOf('dir', values.dir),
  };
  checkTogether(options);
  return options;
}

interface Parsed {
  readonly values: ReturnType<typeof parseStrictly>['values'];
  readonly script: string | undefined;
  /** The names of the options on the command line. */
  readonly given: readonly string[];
}

/** parseArgs, and the one optional value: the word right after --peers. */
function parse(args: readonly string[]): Parsed {
  const { values, tokens } = parseStrictly(args);
  let script: string | undefined;
  for (const [at, token] of tokens.entries()) {
    for (const measure of ['kv', 'consumers'] as const)
      if (token.kind === 'option' && token.name.startsWith(`${measure}-`) && !values[measure])
        throw badOption(`--${token.name} needs --${measure}`);
    if (token.kind !== 'positional') continue;
    const before = tokens[at - 1];
    if (before?.kind !== 'option' || before.name !== 'peers')
      throw badOption(`${quote(token.value)} belongs to no option`);
    script = token.value;
  }
  return { values, script, given: tokens.flatMap((token) => (token.kind === 'option' ? token.name : [])) };
}

/** @returns parseArgs' result; its errors as ours. */
function parseStrictly(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], options: OPTIONS, tokens: true, allowPositionals: true });
  } catch (thrown) {
    throw badOption(thrown instanceof Error ? thrown.message : String(thrown));
  }
}

function againstOptionsOf(
  values: Parsed['values'],
  given: Parsed['given'],
): Pick<BenchOptions, 'against' | 'againstRows'> {
  const { against } = values;
  if (against === undefined) {
    if (given.includes('against-rows')) throw badOption('--against-rows needs --against');
    return { against, againstRows: [] };
  }
  const rows = values['against-rows'].split(',').map((text) => oneOf('against-rows', text, AGAINST_ROWS));
  for (const name of given.filter((each) => !AGAINST_OPTIONS.includes(each))) {
    if (!AGAINST_LEVEL_OPTIONS.includes(name))
      throw badOption(`--against does not use --${name}: leave it out`);
    if (!rows.includes('appends') && !rows.includes('gets'))
      throw badOption(`--${name} needs appends or gets in --against-rows`);
  }
  return { against, againstRows: AGAINST_ROWS.filter((row) => rows.includes(row)) };
}

function kvOptionsOf(
  values: Parsed['values'],
): Pick<BenchOptions, Exclude<keyof BenchOptions & `kv${string}`, 'kv'>> {
  const kvHolders = wholeNumber('kv-holders', values['kv-holders'], 1, CLIENTS_MAX);
  return {
    kvRows: values['kv-rows'].split(',').map((text) => oneOf('kv-rows', text, KV_ROWS)),
    kvPairs: wholeNumber('kv-pairs', values['kv-pairs'], 1, KV_PAIRS_MAX),
    kvLogs: wholeNumber('kv-logs', values['kv-logs'], KV_LOGS_MIN, COUNT_MAX),
    kvRetainBytes: MiB * wholeNumber('kv-retain', values['kv-retain'], RETAIN_MIB_MIN, COUNT_MAX),
    kvHolders,
    kvClients: wholeNumber('kv-clients', values['kv-clients'] ?? String(kvHolders), 1, kvHolders),
  };
}

/** If only one of the two options is given, the other has no levels. */
function levelsOf(values: Parsed['values']): Pick<BenchOptions, 'inflight' | 'clients'> {
  const other = [...WITHOUT_CLIENT, ...WITH_CLIENT].find((name) => Boolean(values[name]));
  if (values.clients !== undefined && (other !== undefined || modeOf(values) !== 'client'))
    throw badOption(`--clients is only for the default measure: leave out --${other ?? 'mode'}`);
  const defaults = {
    inflight: defaultInflight(values),
    clients: defaultClients(values),
  };
  const given = (values.inflight ?? values.clients) === undefined ? defaults : values;
  const listOf = (name: keyof typeof defaults, max: number): number[] =>
    given[name]?.split(',').map((text) => wholeNumber(name, text, 1, max)) ?? [];
  return { inflight: listOf('inflight', INFLIGHT_MAX), clients: listOf('clients', CLIENTS_MAX) };
}

function defaultClients(values: Parsed['values']): string {
  if (values.against !== undefined) return '8,64';
  return Number(values.value) > FLEET_VALUE_BYTES_MAX ? '1,8,64' : '1,8,64,1000';
}

function defaultInflight(values: Parsed['values']): string {
  if (values['slow-disk'] !== undefined) return '1,8,64';
  if (values.consumers) return '16,64';
  return values.embedded || values.kv || values.watches !== undefined ? '1,256' : '1,64,256';
}

function modeOf(values: Parsed['values']): Mode {
  const measure = WITHOUT_CLIENT.find((name) => values[name] !== undefined && values[name] !== false);
  if (values.mode === undefined) return measure === undefined ? 'client' : 'pipe';
  const mode = oneOf('mode', values.mode, MODES);
  if (mode === 'client' && measure !== undefined)
    throw badOption(`--${measure} does not use the client: leave out --mode client`);
  return mode;
}

function checkTogether(options: BenchOptions): void {
  const { size, node, failover, catchUp, restart, readers, mode, get, http, peers, embedded } = options;
  if (node === 'follower' && size === 1)
    throw badOption('--node follower needs --size 2 or more: one node alone leads');
  if (size < SIZE_THAT_LOSES_ONE && failover + catchUp > 0)
    throw badOption(`--failover and --catch-up need --size 3 or more: ${size} cannot lose one`);
  if (size < 2 && restart > 0) throw badOption('--restart needs --size 2 or more');
  if (size < 2 && readers > 0) throw badOption('--readers needs --size 2 or more: one reads at a follower');
  if (size < 2 && embedded) throw badOption('--embedded needs --size 2 or more: a follower appends too');
  const measure = WITH_CLIENT.find((name) => Number(options[name === 'slow-disk' ? 'slowDisk' : name]) > 0);
  if (measure !== undefined && mode !== 'client')
    throw badOption(`--${measure} uses the client: leave out --mode and the other measures`);
  if (mode === 'library' && peers)
    throw badOption('--peers needs --mode pipe: peers are loaded from another process too');
  if (http && mode === 'library') throw badOption('--http is compared with --mode pipe');
  if (get && peers) throw badOption('--peers compares adds and failovers: leave out --get');
}

function wholeNumber(name: string, text: string, min: number, max: number): number {
  const number = /^(0|[1-9]\d*)$/.test(text) ? Number(text) : NaN;
  if (number >= min && number <= max) return number;
  throw badOption(`--${name} must be a whole number from ${min} to ${max} (it is ${quote(text)})`);
}

function countOf(name: string, text: string | undefined, max: number, min = 1): number {
  return text === undefined ? 0 : wholeNumber(name, text, min, max);
}

function secondsOf(name: string, text: string, min: number): number {
  const seconds = /^\d+(\.\d+)?$/.test(text) ? Number(text) : NaN;
  if (seconds >= min && seconds <= SECONDS_MAX) return seconds;
  throw badOption(`--${name} must be ${min} to ${SECONDS_MAX} seconds (it is ${quote(text)})`);
}

function oneOf<T extends string>(name: string, text: string, allowed: readonly T[]): T {
  const found = allowed.find((each) => each === text);
  if (found !== undefined) return found;
  throw badOption(`--${name} must be ${allowed.join(' or ')} (it is ${quote(text)})`);
}

function pathOf(name: string, text: string | undefined): string | undefined {
  if (text === '') throw badOption(`--${name} needs a path`);
  return text;
}

function badOption(message: string): StartError {
  return new StartError('BAD_CONFIG', escapeControls(message.replaceAll('\n', ' ')));
}
