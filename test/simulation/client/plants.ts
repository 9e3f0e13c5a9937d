import type { Append } from '../../../src/client/appends/Append';
import { AppendQueue } from '../../../src/client/appends/AppendQueue';
import { AppendSender } from '../../../src/client/appends/AppendSender';
import { randomSession } from '../../../src/client/arguments/sessions';
import { ClientCalls } from '../../../src/client/calls/ClientCalls';
import { RequestError, TransactionRefusedError } from '../../../src/shared/requestErrors';
import { BusyNodes } from '../../../src/client/nodes/BusyNodes';
import { NodeRequests } from '../../../src/client/nodes/NodeRequests';
import { NodeSearch } from '../../../src/client/nodes/NodeSearch';
import { GetQueue } from '../../../src/client/pairs/GetQueue';
import { PairWatch } from '../../../src/client/pairs/PairWatch';
import { LogStream } from '../../../src/client/reads/LogStream';
import { WRITER_PLAN } from '../../../src/client/transactions/ReadPlan';
import { TransactionAttempt } from '../../../src/client/transactions/TransactionAttempt';
import { TransactionReads } from '../../../src/client/transactions/TransactionReads';
import { Transactions } from '../../../src/client/transactions/Transactions';
import { HttpRequest } from '../../../src/client/transports/HttpRequest';
import { KeepAlives } from '../../../src/http/answers/KeepAlives';
import { FilterIndex } from '../../../src/mokka/requests/FilterIndex';
import { Subscriptions } from '../../../src/mokka/requests/Subscriptions';
import { plantField } from '../plants/inside';
import { CONSUMER_PLANTS } from './consumers/plants';
import { LOCK_PLANTS } from './lockPlants';
import { undoAll, wrap, type ClientPlant, type Undo } from './wrap';
import { KeyTurns } from '../../../src/client/transactions/KeyTurns';
import type { PairRead } from '../../../src/client/transactions/Read';

export type { ClientPlant };

/**
 * The rules of the client, as a failure names them. Each has at least one planted bug. Times count from the
 * last fault, and not during a storm, a pause, answers of 429, or while all stores are full.
 *
 * - Once: an append is stored at most once, at the index that its caller gets.
 * - Order: the appends of a client that succeed are in the order of their calls.
 * - Refusal: an append is never stored after a definite refusal.
 * - Every log: a reader gets each selected log once, in order.
 * - In time: a call ends within 2 s, and a waiting reader gets a log within 3 s. Behind the balancer, both
 *   have 5 s.
 * - No end: no call fails, and no stream ends, without a reason.
 * - Slow is not dead: without faults, few bodies are sent twice, and none more often unless slow disks stall.
 * - Nothing left: soon after the last call, there is no listener, timer or open request; without `close`, a
 *   second later. A consumer keeps no record of an old generation, and no waiting record of a done event.
 * - Pairs: a read of pairs is never stale. A watch never goes back, and at each mark has the pairs of that
 *   index.
 * - Transactions: one attempt at most is stored, under its own name, and its reads are current then. Results
 *   and watches show only states that existed. A function that loops on another state is stopped. A first run
 *   waits for no turn. An error of the first three runs comes from no pair that was old at its get.
 * - Holding: a write under a lock is stored only while the pair is that lock's, and its function runs once.
 * - One holder: no two signals of a lock are live at once, unless a program is paused.
 * - Lock is live: a pair exists while its signal is live, with the same exception. `hold` returns no aborted
 *   lock.
 * - Lock's index: it rises from holder to holder.
 * - Lock is kept: a lock of 5 s outlasts the failure of one node.
 * - Waiter: a lock with a waiter soon has a holder.
 * - Takeover: an outage of the cluster deletes no pair whose program holds it again. The new pair may expire
 *   while its put has no answer, if its TTL is under 5 s.
 * - Taken: a hold fails with CONDITION_FAILED only if it has seen a pair of its key.
 * - Work ends first: `keepHolding` releases no lock while its work runs.
 * - Every event: a consumer's handler succeeds for each event, unless a trim is reported, an operator skips
 *   it, or it is dead. No progress or mark passes an event before that. Stopped keys go on when their loss is
 *   accepted. A revived event runs in the end.
 * - Key's order: an event runs only after the previous one of its key has succeeded, or its death is committed.
 *   A revived one runs beside no other of its key.
 * - Dead: an event dies only by GiveUp, or at its last attempt. It runs again only when it is revived, and keeps
 *   its record until it succeeds or is skipped. Only `force` or full disks let a trim pass it.
 * - Paused: a saved pause of RetryLater holds for later leaders and workers, until an operator ends it. So does an
 *   operator's pause. Without faults, all workers soon obey that.
 * - Writes once: an event's writes through `tx` are stored once. Then neither it nor an earlier event of its
 *   key runs again. None are stored after its skip, or for the generation before a reset. The commit of a
 *   revived event also deletes its dead record.
 * - One worker: no key runs at two workers, also across a reset. Without `shared`, only one instance has calls.
 *   Aborted calls do not count, nor those of a worker that has lost its pair and cannot know that yet.
 * - No repeat: an event runs after its success only if that worker's pair has ended, after a crash or reported
 *   trouble. So a change of the leader repeats nothing, apart from the events of a plain loop over HTTP.
 * - Other keys: events that crash or block their process get a rising `attempt`, and all others get done, also
 *   if each crash takes the leader. Without faults, none of those is blamed, runs under more than five pairs
 *   for each bad event, or runs beside its retry.
 * - Starts: no event is handed out while a save is overdue. No handler starts after a stop, or beyond
 *   `concurrency`.
 * - Handled: `handled` resolves at each instance, and only when the events have succeeded. A batch's
 *   `finishedBefore` follows an event that has succeeded.
 * - Due: no event runs before it has the `minAgeMs` of its worker, or of a newer one. None runs within a pause of
 *   RetryLater, while that leader and that worker last. Without faults, other workers soon obey `allKeys`.
 */
export const CLIENT_PLANTS: readonly ClientPlant[] = [
  {
    name: 'retry-renamed',
    story: 'Each try of an append has a session of its own.',
    rule: 'Once',
    plant: () =>
      wrap(NodeRequests.prototype, 'begin', (begin, _, request, content, ...rest) => {
        const renamed = content.headers?.['mokka-session'] !== undefined && {
          'mokka-session': randomSession(),
        };
        return begin(request, { ...content, headers: { ...content.headers, ...renamed } }, ...rest);
      }),
  },
  {
    name: 'batch-reversed',
    story: 'A batch without conditions is sent last log first.',
    rule: 'Order',
    plant: () =>
      wrap(AppendSender.prototype, 'send', async (send, _, logs, ...rest) => {
        if (logs.every((log) => log.logs === undefined && (log.ifLast ?? log.ifKeyLast) === undefined))
          await send(logs.toReversed(), ...rest);
        return send(logs, ...rest);
      }),
  },
  {
    name: 'first-try-not-in-doubt',
    story: 'The refusal of a second try counts as certain.',
    rule: 'Refusal',
    plant: () =>
      wrap(NodeRequests.prototype, 'failOver', (failOver, _, first, work) =>
        failOver(first, { ...work, onDoubt: () => undefined }),
      ),
  },
  {
    name: 'stream-skips-log',
    story: 'A stream goes on one log too late at its next node.',
    rule: 'Every log',
    plant: () =>
      wrap(LogStream.prototype, 'close', (close, stream) => {
        if (stream['connection'] !== null) stream['next']++;
        close();
      }),
  },
  {
    name: 'match-forgotten',
    story: 'A reader that a log of its key has woken skips that log too.',
    rule: 'In time',
    plant: () =>
      wrap(FilterIndex.prototype, 'skip', (_skip, index, _matches, from) => Math.max(from, index['next'])),
  },
  {
    name: 'stays-at-late-node',
    story: 'The search for a node that can serve returns the current one.',
    rule: 'In time',
    plant: () =>
      wrap(NodeSearch.prototype, 'find', (find, search, ...parameters) =>
        find(...parameters).then(() => search['endpoints'].current),
      ),
  },
  {
    name: 'node-stays-busy',
    story: 'A node that has once answered late counts as busy for ever.',
    rule: 'In time',
    plant: () =>
      wrap(BusyNodes.prototype, 'leftMs', (_, busy, node) => (busy['answeredAt'].has(node) ? Infinity : 0)),
  },
  {
    name: 'cut-node-keeps-streams',
    story: 'A node that gets no logs goes on with its keep-alives.',
    rule: 'In time',
    plant: () => claimServing(true),
  },
  {
    name: 'quiet-stream-ended',
    story: 'A healthy node ends a stream that has no new logs.',
    rule: 'No end',
    plant: () => claimServing(false),
  },
  {
    name: 'quiet-reader-stays-behind',
    story: 'A reader that no log wakes keeps its old position, and reads from there after a trim.',
    rule: 'No end',
    plant: () => {
      const undos = [
        wrap(FilterIndex.prototype, 'skip', (_skip, _index, _matches, from) => from),
        wrap(Subscriptions.prototype, 'trimmedTo', (trimmedTo, subscriptions, floor) => {
          if (floor !== subscriptions['floor']) subscriptions.readAgain();
          trimmedTo(floor);
        }),
      ];
      return () => undos.forEach((undo) => undo());
    },
  },
  {
    name: 'long-body-is-late',
    story: 'A long body gets no more time than a short one.',
    rule: 'Slow is not dead',
    plant: () =>
      wrap(NodeRequests.prototype, 'failOver', (failOver, _, first, work) =>
        failOver(first, { ...work, length: 0 }),
      ),
  },
  {
    name: 'listener-stays',
    story: 'A request that has ended still listens to its signal.',
    rule: 'Nothing left',
    plant: () =>
      wrap(HttpRequest.prototype, 'close', (close, request) => {
        plantField(request, 'unlisten', request['unlisten'], () => undefined);
        close();
      }),
  },
  {
    name: 'request-stays-open',
    story: 'A request that is given up keeps its connection.',
    rule: 'Nothing left',
    plant: () =>
      wrap(HttpRequest.prototype, 'close', (close, request) => {
        request['whole'] = true;
        close();
      }),
  },
  {
    name: 'reread-drops-deletions',
    story: 'A watch that reads the pairs again reports only those that are present.',
    rule: 'Pairs',
    plant: () => wrap(PairWatch.prototype, 'missingIn', () => []),
  },
  {
    name: 'get-joins-sent-batch',
    story: 'A get takes its result from a batch with its key that is already in flight.',
    rule: 'Pairs',
    plant: () =>
      wrap(GetQueue.prototype, 'get', (get, queue, key, options) => {
        const result = get(key, options);
        const [first, ...later] = queue['waiting'].list().filter((each) => each.key === key);
        const own = later.at(-1);
        if (own !== undefined && first?.batch?.isSent === true && queue['unsent'].delete(own)) {
          own.batch = first.batch;
          own.batch.gets.push(own);
          own.batch.waiting++;
        }
        return result;
      }),
  },
  {
    name: 'rerun-in-doubt',
    story: 'A transaction runs again while a try of its commit is in doubt, without a final refusal.',
    rule: 'Transactions',
    plant: () =>
      wrap(AppendQueue.prototype, 'add', (add, _, append) => {
        const refusal = new TransactionRefusedError({ condition: 0, key: '', final: true }, 0, 'in doubt');
        const planted: Append = {
          ...append,
          resolve: (stored) => (planted.isInDoubt ? append.reject(refusal) : append.resolve(stored)),
        };
        add(append.logs === undefined ? append : planted);
      }),
  },
  {
    name: 'rerun-keeps-name',
    story: 'The next attempt of a transaction has the name of the refused one.',
    rule: 'Transactions',
    plant: () => {
      // The attempts of one call have the same end of their deadline.
      const refused: { queue: AppendQueue; endsAt: number; nonce: number }[] = [];
      return wrap(AppendQueue.prototype, 'add', (add, queue, append) => {
        const { logs, endsAt } = append;
        const { nonce } = refused.find((run) => run.queue === queue && run.endsAt === endsAt) ?? append;
        const reject = (reason: unknown): void => {
          if (reason instanceof TransactionRefusedError) refused.push({ queue, endsAt, nonce });
          append.reject(reason);
        };
        add(logs === undefined ? append : { ...append, nonce, reject });
      });
    },
  },
  {
    name: 'missing-pair-unchecked',
    story: 'A pair that was missing has no condition.',
    rule: 'Transactions',
    plant: () =>
      wrap(TransactionReads.prototype, 'pair', async (pair, _, key) => {
        const read = await pair(key);
        return read.found === null ? { ...read, condition: { ...read.condition, key: 'unused' } } : read;
      }),
  },
  {
    name: 'reads-unchecked',
    story: 'The reads of a transaction without writes are not checked.',
    rule: 'Transactions',
    plant: () => wrap(TransactionReads.prototype, 'check', () => Promise.resolve()),
  },
  {
    name: 'last-commit-unchecked',
    story:
      "The pair of the last turn's commit counts as a read, so an attempt without writes sends no check.",
    rule: 'Transactions',
    plant: () =>
      wrap(TransactionReads.prototype, 'pair', async (pair, _, key) => {
        const { found, condition, asOf, from } = await pair(key);
        return { found, condition, asOf, from };
      }),
  },
  {
    name: 'bystander-gets-last-commit',
    story: 'A get out of turn is answered by the commit before its call, and not by the next one.',
    rule: 'Transactions',
    plant: () => {
      const lastPairs = new WeakMap<KeyTurns, PairRead | null>();
      return undoAll([
        wrap(KeyTurns.prototype, 'committed', (committed, turns, pair, ms) => {
          lastPairs.set(turns, pair);
          committed(pair, ms);
        }),
        wrap(KeyTurns.prototype, 'nextPair', (_, turns) => Promise.resolve(lastPairs.get(turns) ?? null)),
      ]);
    },
  },
  {
    name: 'read-ahead-unchecked',
    story: 'A function throws, and the pairs that were read ahead for it are not checked.',
    rule: 'Transactions',
    plant: () =>
      wrap(TransactionAttempt.prototype, 'conditionsToCheck', (conditionsToCheck, _, plan) =>
        conditionsToCheck({ ...plan, readConflicts: Infinity }),
      ),
  },
  {
    name: 'reader-waits-for-turn',
    story: 'The first run of a function waits behind the writers of a busy key.',
    rule: 'Transactions',
    plant: () =>
      wrap(Transactions.prototype, 'runWith', (runWith, _, work, limit, holding) =>
        runWith(work, limit, holding, WRITER_PLAN),
      ),
  },
  {
    name: 'loop-unchecked',
    story: 'The reads of a function that loops are not checked before it ends.',
    rule: 'Transactions',
    plant: () => wrap(TransactionAttempt.prototype, 'checkEarly', () => Promise.resolve()),
  },
  {
    name: 'later-read-shares-index',
    story: 'In an attempt that has read its expected keys together, each other read counts as one of them.',
    rule: 'Transactions',
    plant: () =>
      wrap(TransactionReads.prototype, 'pair', async (pair, reads, key) => {
        const read = await pair(key);
        return reads['together'] === null
          ? read
          : { ...read, from: 0, asOf: { ...read.asOf, index: Infinity } };
      }),
  },
  {
    name: 'foreign-sent-again',
    story: 'A commit that another cluster has refused is sent again without its identity.',
    rule: 'Transactions',
    plant: () =>
      wrap(ClientCalls.prototype, 'commit', (commit, _, logs, conditions, limit) =>
        commit(logs, conditions, limit).catch((thrown: unknown) => {
          if (!(thrown instanceof RequestError) || thrown.code !== 'POSITION_FOREIGN') throw thrown;
          return commit(logs, { ...conditions, identity: undefined }, limit);
        }),
      ),
  },
  {
    name: 'more-forgotten',
    story: 'A watch yields the changes of a transaction without `more`.',
    rule: 'Transactions',
    plant: () =>
      wrap(LogStream.prototype, 'takeTogether', async (_, stream) => {
        const entry = await stream.take();
        return entry && [entry];
      }),
  },
  ...LOCK_PLANTS,
  ...CONSUMER_PLANTS,
];

function claimServing(isServing: boolean): Undo {
  return wrap(KeepAlives.prototype, 'start', (start, _, exchange, due) =>
    start(exchange, () => due(isServing)),
  );
}
