/**
 * Ordinary calls and shell lines. `sameResults.long.test.ts` runs them with each release and with today's code.
 *
 * To add one, add a row. The rows run in order on one node, which begins with five logs of the key `7`. A row has no expected
 * result: the releases supply it.
 */
import type * as Client from '../../src/client';
import { all } from '../support/all';
import { refusalOf } from '../support/refusalOf';
import type { Version } from './samples';

/** The releases that a row does not hold for. */
export interface Exceptions {
  /** The first release that has the feature. */
  readonly since?: Version;
  /** A release that broke it. Today's result must differ from that release's. */
  readonly brokenIn?: Version;
}

/** The environment of a call. */
export interface Program {
  readonly client: typeof Client;
  readonly options: Client.ConnectOptions;
  readonly log: Client.LogClient;
}

const NEW_IN_030: Exceptions = { since: '0.3.0' };
const NEW_IN_040: Exceptions = { since: '0.4.0' };
const NEW_IN_050: Exceptions = { since: '0.5.0' };
const NEW_IN_060: Exceptions = { since: '0.6.0' };
const NEW_IN_070: Exceptions = { since: '0.7.0' };
const BROKEN_IN_040: Exceptions = { brokenIn: '0.4.0' };

/** An argument that only plain JavaScript can pass. */
const untyped = (value: unknown): never => value as never;

async function first(logs: AsyncIterable<Client.LogEntry>): Promise<Client.LogEntry | null> {
  for await (const entry of logs) return entry;
  return null;
}

export const CALLS: readonly [
  name: string,
  call: (program: Program) => Promise<unknown>,
  exceptions?: Exceptions,
][] = [
  ['get', ({ log }) => Promise.all([log.get(2), log.get(99)])],
  ['latest', ({ log }) => Promise.all([log.latest('7'), log.latest('a/b c')])],
  [
    'history',
    ({ log }) =>
      Promise.all([log.history('7'), log.history('7', { limit: 2, before: 4 }), log.history('none')]),
  ],
  [
    'entries',
    ({ log }) => Promise.all([log.entries(), log.entries({ from: 2, limit: 2 }), log.entries({ from: 99 })]),
  ],
  ['follow', ({ log }) => first(log.follow({ from: 3 }))],
  ['info', ({ log }) => log.info()],
  [
    'reads of a key',
    ({ log }) => Promise.all([first(log.scan({ key: '7' })), log.entries({ keyPrefix: 'x' })]),
    NEW_IN_040,
  ],
  [
    'numbers as texts and bigints',
    ({ log }) =>
      Promise.all([log.get(untyped('2')), log.history(untyped(7), untyped({ limit: '2', before: 4n }))]),
  ],
  ['get as the function of map', ({ log }) => Promise.all([1, 2].map(untyped(log.get.bind(log))))],
  ['a key with only toString', ({ log }) => log.latest(untyped({ toString: () => '7' })), BROKEN_IN_040],
  ['an index with only toString', ({ log }) => log.get(untyped({ toString: () => '2' })), BROKEN_IN_040],
  [
    'the options of entries for follow',
    ({ log }) => first(log.follow(untyped({ from: 2, limit: 2 }))),
    BROKEN_IN_040,
  ],
  [
    'a saved position for get',
    async ({ log }) => log.get(2, untyped({ from: 2, identity: (await log.info()).identity })),
    BROKEN_IN_040,
  ],
  ['a program’s own keys', ({ log }) => first(log.follow(untyped({ keys: ['7'] }))), BROKEN_IN_040],
  ['a program’s own prefix', ({ log }) => first(log.follow(untyped({ prefix: 'x' })))],
  [
    'a program’s own sessions',
    ({ client, options }) => client.connect(untyped({ ...options, sessions: { ttl: 60 } })).get(1),
    BROKEN_IN_040,
  ],
  [
    'URLs, and a token from a file',
    ({ client, options: { endpoints, token = '' } }) =>
      client
        .connect(
          untyped({ endpoints: endpoints.map((url) => new URL(url)), token: Buffer.from(`${token}\n`) }),
        )
        .get(1),
  ],
  [
    'a subclass with a method request',
    ({ client, options }) => {
      class Shop extends client.LogClient {
        request(): string {
          return 'tea';
        }
      }
      return new Shop(options).get(1);
    },
    BROKEN_IN_040,
  ],
  [
    'a program’s own to, ts and top',
    ({ log }) => log.entries(untyped({ limit: 2, to: 'alice', ts: 1, top: 1 })),
  ],
  ['a client in a Proxy', ({ log }) => new Proxy(log, {}).get(1)],
  [
    'a sparse mock of fetch',
    ({ client, options }) => {
      const answer = { index: 1, hash: '', log: {}, committedIndex: 1, logs: [{ index: 1 }], next: 1 };
      const log = client.connect({ ...options, fetch: () => Promise.resolve(Response.json(answer)) });
      return Promise.all([log.get(3), log.info(), log.entries({ from: 3 }), log.history('k', { before: 1 })]);
    },
  ],
  [
    'wrong arguments',
    ({ log }) =>
      Promise.allSettled([
        log.append('', 'v'),
        log.append('k', untyped(5)),
        log.get(0),
        log.get(NaN),
        log.trim(99),
        log.entries({ limit: 5000 }),
      ]),
  ],
  [
    'a wrong token',
    ({ client, options }) => Promise.allSettled([client.connect({ ...options, token: 'wrong' }).get(1)]),
  ],
  [
    'an aborted signal',
    ({ log }) => {
      const signal = AbortSignal.abort('why');
      return Promise.allSettled([
        log.append('k', 'v', { signal }),
        log.get(1, { signal }),
        first(log.follow({ signal })),
      ]);
    },
  ],
  [
    'append',
    async ({ log }) => [await log.append('é k', ' a\n👍'), await log.append('k', untyped(new Date(0)))],
  ],
  [
    'conditions',
    async ({ log }) => [
      await log.append('k', '', { ifKeyLast: 7 }),
      await Promise.allSettled([log.append('k', 'v', { ifLast: 0 })]),
    ],
  ],
  [
    'a trim, and reads after it',
    async ({ log }) => [
      await log.trim(2),
      await Promise.allSettled([
        log.get(1),
        log.entries(),
        log.history('7'),
        log.latest('none'),
        first(log.follow()),
      ]),
    ],
  ],
  // From here on the releases have different numbers of logs, so a result has an index only if its releases ran all rows above it.
  [
    'a saved append as its options',
    async ({ client, options, log }) => {
      const saved = { key: 'k', value: 'v', session: 'billing', nonce: 1, since: await log.since() };
      const append = () =>
        client.connect({ ...options, session: saved.session }).append(saved.key, saved.value, saved);
      return (await append()).index === (await append()).index;
    },
    BROKEN_IN_040,
  ],
  [
    'a program’s own session',
    async ({ log }) => (await log.append('k', 'v', untyped({ session: { user: 'ann' } }))).log,
    BROKEN_IN_040,
  ],
  [
    'appendMany',
    async ({ log }) => (await log.appendMany([{ key: 'k', value: 'v', idempotencyKey: 'a' }])).count,
    NEW_IN_040,
  ],
  [
    'put and get',
    async ({ log }) => {
      const pairs = log.kv('config/');
      const puts = [await pairs.put('é k', ' a\n👍'), await pairs.put('..', '')];
      return [puts, await Promise.all([pairs.get('é k'), log.kv().get('config/..'), pairs.get('none')])];
    },
    NEW_IN_050,
  ],
  [
    'conditions of pairs',
    async ({ log }) => {
      const pairs = log.kv();
      const { index } = await pairs.put('claim', 'a', { ifIndex: 0 });
      return [
        await refusalOf(pairs.put('claim', 'b', { ifIndex: 0 })),
        await pairs.put('claim', 'c', { ifIndex: index }),
        await Promise.allSettled([pairs.delete('claim', { ifIndex: index })]),
      ];
    },
    NEW_IN_050,
  ],
  [
    'delete',
    async ({ log }) => [
      await log.kv().delete('claim'),
      await log.kv().delete('none'),
      await log.kv().get('claim'),
    ],
    NEW_IN_050,
  ],
  [
    'pairs with a codec',
    async ({ log }) => {
      const pairs = log.kv<object>('config/', JSON);
      await pairs.put('flags', { dark: true });
      return Promise.allSettled([pairs.get('flags'), pairs.get('é k')]);
    },
    NEW_IN_050,
  ],
  [
    'wrong arguments for pairs',
    ({ log }) =>
      Promise.allSettled([
        log.kv().put('', 'v'),
        log.kv().put('k', untyped(5)),
        log.kv().put('k'.repeat(1025), 'v'),
        log.kv().delete('k', { ifIndex: -1 }),
      ]),
    NEW_IN_050,
  ],
  [
    'puts and deletes in appendMany',
    ({ log }) =>
      log.appendMany([
        { key: 'many/a', value: '1', kv: 'put', ifIndex: 0 },
        { key: 'config/..', value: '', kv: 'delete' },
      ]),
    NEW_IN_050,
  ],
  [
    'list after a trim',
    async ({ log }) => {
      await log.trim((await log.append('config/flags', 'plain')).index);
      return Promise.all([all(log.kv().list()), all(log.kv('config/').list()), all(log.kv('none/').list())]);
    },
    NEW_IN_050,
  ],
  [
    'watch',
    async ({ log }) => {
      const pairs = log.kv('many/');
      const changes: Client.PairChange[] = [];
      for await (const change of pairs.watch()) {
        changes.push(change);
        if (change.type === 'ready') await Promise.all([pairs.put('b', '2'), pairs.delete('a')]);
        if (change.type === 'delete') break;
      }
      return changes;
    },
    NEW_IN_050,
  ],
  ['clusterIdentity', ({ log }) => log.clusterIdentity(), NEW_IN_060],
  [
    'a transaction that reads its own writes',
    ({ log }) =>
      log.transaction(async (tx) => {
        const pairs = tx.kv<number>('many/', JSON);
        pairs.put('c', 3, { ttlMs: 3_600_000 });
        pairs.delete('none');
        tx.append('event', 'v');
        return [await pairs.get('b'), await pairs.get('c'), await tx.latest('event')];
      }),
    NEW_IN_060,
  ],
  [
    'transactions that store nothing',
    ({ log }) =>
      Promise.allSettled([
        log.transaction((tx) => tx.kv().get('many/c')),
        log.transaction(() => Promise.reject(new RangeError('sold out'))),
        log.transaction((tx) => tx.append('', 'v')),
      ]),
    NEW_IN_060,
  ],
  [
    'a pair with a TTL',
    async ({ log }) => [
      await log.kv().put('session', 'ann', { ttlMs: 3_600_000 }),
      await Promise.allSettled([log.kv().get('session'), log.kv().put('session', '', { ttlMs: 5 })]),
    ],
    NEW_IN_060,
  ],
  [
    'a lock',
    async ({ log }) => {
      const hold = () => log.kv('locks/').hold('job', 'a', { ttlMs: 300_000, deadline: 0 });
      const lock = await hold();
      const write = () => log.transaction((tx) => tx.append('event', 'v'), { holding: lock });
      const whileHeld = await Promise.allSettled([write(), hold()]);
      await lock.release();
      return [lock.key, lock.index, whileHeld, lock.signal.aborted, await Promise.allSettled([write()])];
    },
    NEW_IN_060,
  ],
  [
    'list with after, limit and onInvalid',
    async ({ log }) => {
      const invalid: string[] = [];
      const options = { after: 'config/flags', limit: 1, onInvalid: (key: string) => invalid.push(key) };
      return [await all(log.kv('', JSON).list(options)), invalid];
    },
    NEW_IN_060,
  ],
  [
    'keepHolding',
    async ({ client, log }) => {
      const locks = log.kv('locks/');
      let held: Client.Pair | null = null;
      await client.keepHolding(
        locks,
        'job',
        'a',
        { ttlMs: 300_000 },
        async () => (held = await locks.get('job')),
      );
      return [held, await locks.get('job')];
    },
    NEW_IN_070,
  ],
  // The number of a consumer's saves varies, and so do all later indexes. So this row is the last.
  [
    'a consumer, its operations, and a trim past it',
    async ({ client, log }) => {
      const { index } = await log.append('mail/1', '{"to":"ann"}');
      const results: unknown[] = [];
      const mailer = client.consume(
        log,
        'mailer',
        { keyPrefix: 'mail/', codec: JSON },
        (event, { attempt }) => {
          results.push(event, attempt);
        },
      );
      await mailer.handled(index);
      await mailer.stop();
      return [
        results,
        await client.resetConsumer(log, 'mailer', { from: index }),
        await client.retryConsumer(log, 'mailer'),
        await client.skipFailingEvents(log, 'mailer'),
        await client.skipEvent(log, 'mailer', index),
        await Promise.allSettled([log.trim(index)]),
        await log.trim(index, { force: true }),
        await client.skipTrimmedEvents(log, 'mailer'),
        await client.removeConsumer(log, 'mailer'),
        await client.listConsumers(log),
      ];
    },
    NEW_IN_070,
  ],
];

/** Lines for `sh`, with the variables of the node. `mokka` is the command. $URL and $TOKEN are for the node's HTTP. */
export const LINES: readonly [line: string, exceptions?: Exceptions][] = [
  ['mokka add_log color dark blue'],
  [String.raw`printf ' a\n\302\233b' | mokka --json add_log 'my key' -`],
  ['mokka --json add_log_if 1 k late'],
  ['mokka get "my key"'],
  ['mokka get_log 99'],
  ['mokka list 2 3'],
  ['mokka list 99'],
  ['mokka tail 2 --json'],
  ['mokka history 7 2 --before 5'],
  ['mokka info --json'],
  ['mokka status', NEW_IN_030],
  ['mokka members', NEW_IN_030],
  ['mokka health'],
  ['mokka no_such_command'],
  ['MOKKA_URL=$URL mokka get_log 5', BROKEN_IN_040],
  ['MOKKA_TOKEN="Bearer of-a-program" mokka get_log 5'],
  ['MOKKA_TOKEN=$TOKEN mokka --url $URL tail --key 7', NEW_IN_040],
  ['MOKKA_URL=$URL MOKKA_TOKEN=$TOKEN mokka trim 2 --yes'],
  ['mokka get_log 1 --json'],
  ['mokka history 7', BROKEN_IN_040],
  ['mokka history 7 --json'],
  ['mokka backup a.backup'],
  ['mokka verify a.backup', NEW_IN_030],
  ['mokka backup --unconfirmed b.backup', BROKEN_IN_040],
  ['mokka backup --all c.backup', NEW_IN_040],
  ['DATA_DIR=restored mokka restore --same-cluster --json a.backup'],
  ['mokka token create --scope read --name a | wc -c && mokka token list'],
  ['export MOKKA_TOKEN=$TOKEN; mokka export | tee logs && mokka import --json logs', NEW_IN_040],
  ['mokka kv put ui/theme dark blue', NEW_IN_050],
  [String.raw`printf ' a\nb' | mokka --json kv put --if-index 0 'my key' -`, NEW_IN_050],
  ['mokka --json kv put --if-index 0 ui/theme late', NEW_IN_050],
  ['mokka kv put --empty ui/font', NEW_IN_050],
  ['mokka kv get ui/theme', NEW_IN_050],
  ['mokka kv get "my key" --json', NEW_IN_050],
  ['mokka kv get none', NEW_IN_050],
  ['mokka kv list', NEW_IN_050],
  ['mokka kv list ui/ --limit 1 --json', NEW_IN_050],
  ['MOKKA_TOKEN=$TOKEN mokka --url $URL kv list --after ui/font', NEW_IN_050],
  ['mokka kv delete --if-index 1 ui/theme', NEW_IN_050],
  ['mokka kv delete ui/theme && mokka history ui/theme', NEW_IN_050],
  ['mokka backup pairs.backup && mokka verify pairs.backup', NEW_IN_050],
  ['mokka kv put --ttl 2h ui/session ann && mokka kv list ui/', NEW_IN_060],
  ['mokka kv get --raw "my key"', NEW_IN_060],
  [
    `echo '{"logs":[{"key":"a","value":"1","kv":"put"},{"key":"e","value":"v"}]}' | mokka transaction -`,
    NEW_IN_060,
  ],
  [`echo '{"conditions":[{"key":"a","ifIndex":1}]}' | mokka --json transaction -`, NEW_IN_060],
  ['MOKKA_TOKEN=$TOKEN mokka hold --url $URL --ttl 5m job -- sh -c "echo held; exit 7"', NEW_IN_060],
  ['MOKKA_TOKEN=$TOKEN mokka export --pairs --prefix ui/', NEW_IN_060],
  ['mokka kv delete --prefix ui/ --yes --json', NEW_IN_060],
  ['mokka token create --scope read --name b --prefix ui/ | wc -c && mokka token list', NEW_IN_060],
  ['mokka backup transactions.backup && mokka verify transactions.backup', NEW_IN_060],
  ['mokka consumers', NEW_IN_070],
  [
    `mokka kv put '_mokka/consumers/c#control' '{"version":1,"generation":"g","keyPrefix":"7","order":"key"}'`,
    NEW_IN_070,
  ],
  ['MOKKA_TOKEN=$TOKEN mokka consumers reset c --from 4 --yes --json', NEW_IN_070],
  ['MOKKA_TOKEN=$TOKEN mokka consumers skip c 5 --json', NEW_IN_070],
  ['MOKKA_TOKEN=$TOKEN mokka consumers retry c --json', NEW_IN_070],
  ['mokka trim 4 --yes', NEW_IN_070],
  ['mokka trim 4 --yes --force', NEW_IN_070],
  ['MOKKA_TOKEN=$TOKEN mokka consumers skip c --trimmed --yes --json', NEW_IN_070],
  ['MOKKA_TOKEN=$TOKEN mokka consumers remove c --yes --json', NEW_IN_070],
];
