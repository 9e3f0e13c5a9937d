import type { AgainstRow, BenchOptions } from '../options';

/** Short, so that the noise of a shared machine is about the same in two neighbouring turns, ms. */
const TURN_MS = 200;

/** For loads whose calls take so long that a short turn would be little more than its start and end, ms. */
const LONG_TURN_MS = 1000;

/**
 * A second client gets a busy key at the end of a turn at the latest, so a short turn would hide its wait,
 * ms.
 */
const SECOND_CLIENT_TURN_MS = 5000;

/** More clients make only a few calls each in a short turn. */
const SHORT_TURN_CLIENTS_MAX = 256;

/** After about this much load, V8 has compiled the path of an append, s. */
const NEW_NODE_SECONDS = 4;

/** One row of the comparison. */
export interface PairedLoad {
  readonly name: string;
  readonly call: 'append' | 'get' | 'ownKey' | 'oneKey' | 'slow' | 'oneSlow' | 'nested' | 'twoKeys';
  /** Each caller makes one call at a time. They are spread evenly over the clients. */
  readonly callers: number;
  readonly clients: number;
  /** The result of a turn: calls a second, or one of the p95s in ms. */
  readonly figure: 'rate' | 'steadyP95' | 'queuedP95' | 'secondClientP95';
  readonly turnMs: number;
  /** The time of all measured turns of one side, and that of the turns before them, s. */
  readonly seconds: number;
  readonly warmup: number;
}

type Entry = Pick<PairedLoad, 'name' | 'call'> & Partial<PairedLoad>;

const TRANSACTIONS: readonly Entry[] = [
  { name: '1 caller', call: 'oneKey' },
  { name: '64 callers, different keys', call: 'ownKey', callers: 64 },
  { name: '32 callers, one key', call: 'oneKey', callers: 32, turnMs: LONG_TURN_MS },
  { name: '16 clients, one key', call: 'oneKey', callers: 16, clients: 16, turnMs: LONG_TURN_MS },
];

const BUSY_KEY: readonly Entry[] = [
  { name: 'steady 70 %', call: 'oneKey', figure: 'steadyP95' },
  { name: 'steady 70 %, behind a queue', call: 'oneKey', figure: 'queuedP95' },
  {
    name: 'second client beside 32 callers',
    call: 'oneKey',
    callers: 32,
    figure: 'secondClientP95',
    turnMs: SECOND_CLIENT_TURN_MS,
  },
  { name: '8 slow callers', call: 'slow', callers: 8 },
  { name: '1 slow and 7 quick callers', call: 'oneSlow', callers: 8 },
  { name: '8 callers, nested read', call: 'nested', callers: 8 },
  { name: '8 callers, two keys in opposite order', call: 'twoKeys', callers: 8 },
];

export function loadsOf(row: AgainstRow, { inflight, clients, seconds, warmup }: BenchOptions): PairedLoad[] {
  const levels = (call: Entry['call']): Entry[] => [
    ...inflight.map((callers) => ({ name: `${callers} in flight`, call, callers })),
    ...clients.map((count) => ({
      name: `${count} clients`,
      call,
      callers: count,
      clients: count,
      turnMs: count > SHORT_TURN_CLIENTS_MAX ? LONG_TURN_MS : TURN_MS,
    })),
  ];
  const entries: Record<AgainstRow, readonly Entry[]> = {
    appends: [
      {
        name: '1 in flight, new nodes',
        call: 'append',
        warmup: 0,
        seconds: Math.min(seconds, NEW_NODE_SECONDS),
      },
      ...levels('append'),
    ],
    gets: levels('get'),
    transactions: TRANSACTIONS,
    'busy-key': BUSY_KEY.map((entry) => ({ turnMs: LONG_TURN_MS, ...entry })),
  };
  const usual = { callers: 1, clients: 1, figure: 'rate', turnMs: TURN_MS, seconds, warmup } as const;
  return entries[row].map((entry) => ({ ...usual, ...entry, name: `${row}: ${entry.name}` }));
}
