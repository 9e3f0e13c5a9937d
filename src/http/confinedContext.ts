/**
 * The one place that confines a token to its prefixes. The routes get a node that checks each call, and never
 * the real one. So a new route cannot forget the check, and a new call of the node is missing for such a
 * token until it is added here.
 *
 * A call beyond the prefixes throws at once, and returns no rejected promise. So an NDJSON request with
 * `Prefer: ordered` stops before its next line.
 */
import type {
  ConsumerApi,
  Db,
  NodePairs,
  NodeTransactions,
  PushApi,
  RenewalApi,
  ServedNode,
  StoredLogs,
  TransactionApi,
} from '../api';
import { recordKeysOf } from '../shared/consumers/records';
import { InvariantError } from '../shared/errors';
import { ConfinedKeys } from './access/ConfinedKeys';
import type { RouteContext } from './contract/Route';

export function confinedContext(context: RouteContext, prefixes: readonly string[]): RouteContext {
  const keys = new ConfinedKeys(prefixes);
  const { node, writtenLogs, bytes, readBytes, unread, keepAlives, metrics, memberUrls } = context;
  return {
    node: confinedNode(node, keys),
    writtenLogs: {
      page: async (options) => {
        const page = await writtenLogs.page(options);
        for (const entry of page.entries) keys.entry(entry);
        return page;
      },
    },
    bytes,
    readBytes,
    unread,
    keepAlives,
    metrics: metrics && {
      contentType: metrics.contentType,
      // These name the consumers of other tokens, and count their events.
      text: async () =>
        (await metrics.text())
          .split('\n')
          .filter((line) => !line.startsWith('mokka_consumer'))
          .join('\n'),
    },
    memberUrls,
  };
}

function confinedNode(node: ServedNode, keys: ConfinedKeys): ServedNode {
  const { logApi, storedLogs, pairs, transactions, renewals, orderedApi, consumers } = node;
  return {
    logApi: {
      ...confinedPushes(logApi, keys),
      get since() {
        return logApi.since;
      },
    },
    storedLogs: confinedLogs(storedLogs, keys),
    getDb: () => confinedDb(node.getDb(), keys),
    trim: unused,
    erasures: { erase: unused },
    memberApi: { getMembers: unused, changeMembers: unused },
    backedUpLog: () => {
      throw keys.refusal('a backup has all keys, and needs a token without prefixes');
    },
    pairs: confinedPairs(pairs, keys),
    transactions: confinedTransactions(transactions, keys),
    renewals: confinedRenewals(renewals, keys),
    orderedApi: confinedOrder(orderedApi, keys),
    consumers: confinedConsumers(consumers, keys),
  };
}

/**
 * Replaces the calls that no route makes for a token with prefixes. That token cannot have the scope admin,
 * and routes read through `storedLogs`.
 */
function unused(): never {
  throw new InvariantError('a route made a call that has no check of prefixes');
}

function confinedPushes(api: PushApi, keys: ConfinedKeys): PushApi {
  return { push: (key, value, options) => api.push(keys.key(key), value, options) };
}

function confinedTransact(api: TransactionApi, keys: ConfinedKeys): TransactionApi {
  return {
    transact: (transaction, options) => {
      keys.each(transaction.logs);
      keys.each(transaction.conditions);
      return api.transact(transaction, options);
    },
  };
}

type OrderedApi = ServedNode['orderedApi'];

function confinedOrder(api: OrderedApi, keys: ConfinedKeys): OrderedApi {
  return {
    sequence: (skipsConflicts) => {
      const sequence = api.sequence(skipsConflicts);
      return { ...confinedPushes(sequence, keys), ...confinedTransact(sequence, keys) };
    },
    get leads() {
      return api.leads;
    },
  };
}

function confinedTransactions(api: NodeTransactions, keys: ConfinedKeys): NodeTransactions {
  return {
    ...confinedTransact(api, keys),
    check: (conditions) => {
      keys.each(conditions.conditions);
      return api.check(conditions);
    },
    latest: (key) => api.latest(keys.key(key)),
  };
}

function confinedRenewals(api: RenewalApi, keys: ConfinedKeys): RenewalApi {
  return {
    renew: (renewal) => {
      keys.each(renewal.pairs);
      return api.renew(renewal);
    },
  };
}

/** The route checks the prefix of a worker's events, since a second token may allow them. */
function confinedConsumers(api: ConsumerApi, keys: ConfinedKeys): ConsumerApi {
  const { prefixes } = keys;
  return {
    list: (selection) => api.list({ ...selection, prefixes }),
    recent: () => api.recent({ prefixes }),
    change: (action, request) => {
      keys.key(recordKeysOf(request.name).control);
      return api.change(action, request, prefixes);
    },
    work: (call, signal) => {
      keys.key(recordKeysOf(call.name).control);
      for (const { logs = [], conditions = [] } of call.results) keys.each([...logs, ...conditions]);
      return api.work(call, signal);
    },
    reached: (name, signal) => {
      keys.key(recordKeysOf(name).progress);
      return api.reached(name, signal);
    },
  };
}

function confinedPairs(pairs: NodePairs, keys: ConfinedKeys): NodePairs {
  return {
    get: (key) => pairs.get(keys.key(key)),
    getMany: (asked) => pairs.getMany(asked.map((key) => keys.key(key))),
    page: (options) => pairs.page(keys.selection(options)),
  };
}

function confinedLogs(logs: StoredLogs, keys: ConfinedKeys): StoredLogs {
  return {
    get: async (index) => {
      const entry = await logs.get(index);
      if (entry !== null) keys.entry(entry);
      return entry;
    },
    page: (options) => logs.page(keys.selection(options)),
    follow: (options) => logs.follow(keys.selection(options)),
    history: (key, options) => logs.history(keys.key(key), options),
    takePlace: () => logs.takePlace(),
  };
}

function confinedDb(db: Db, keys: ConfinedKeys): Db {
  return {
    getEntry: unused,
    getState: () => ({
      getInfo: async () => ({ ...(await db.getState().getInfo()), prefixes: keys.prefixes }),
      getStatus: () => db.getState().getStatus(),
    }),
  };
}
