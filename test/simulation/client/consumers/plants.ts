import { Backlog } from '../../../../src/client/consumers/Backlog';
import { Batches } from '../../../../src/client/consumers/Batches';
import { BehindKey } from '../../../../src/client/consumers/BehindKey';
import { Blocking } from '../../../../src/client/consumers/Blocking';
import { ConsumerStore } from '../../../../src/client/consumers/ConsumerStore';
import { DueTimes } from '../../../../src/client/consumers/DueTimes';
import { HandlerCall } from '../../../../src/client/consumers/HandlerCall';
import { PausedKeys } from '../../../../src/client/consumers/PausedKeys';
import { Recovery } from '../../../../src/client/consumers/Recovery';
import { Retries } from '../../../../src/client/consumers/Retries';
import { Saves } from '../../../../src/client/consumers/Saves';
import { SharedCommits } from '../../../../src/client/consumers/SharedCommits';
import { StoppedKeys } from '../../../../src/client/consumers/StoppedKeys';
import { redefine, undoAll, wrap, type ClientPlant, type Undo } from '../wrap';

/** Known mistakes in consumers. */
export const CONSUMER_PLANTS: readonly ClientPlant[] = [
  {
    name: 'retry-keeps-slot',
    story: 'A retry that has ended still counts among the retries that may run at once.',
    rule: 'Every event',
    plant: () => wrap(Retries.prototype, 'endTurn', () => undefined),
  },
  {
    name: 'crashes-go-unnoticed',
    story: 'An instance saves no call before it starts, however often the process has crashed.',
    rule: 'Other keys',
    plant: () => redefine(Recovery.prototype, 'needsRounds', false),
  },
  {
    name: 'bad-event-has-company',
    story: 'An event that has run at a crash runs beside others again.',
    rule: 'Other keys',
    plant: () => wrap(Recovery.prototype, 'runsAlone', () => false),
  },
  {
    name: 'block-counts-as-outage',
    story: 'An instance that outlives its lock never suspects its own handler.',
    rule: 'Other keys',
    plant: () => wrap(Blocking.prototype, 'close', (close) => (close(), 0)),
  },
  {
    name: 'mark-covers-unfinished',
    story: 'A mark that replaces a save also lists the first events of the keys that are behind.',
    rule: 'Every event',
    plant: () =>
      wrap(Saves.prototype, 'eventDone', (eventDone, saves, key) => {
        eventDone(key);
        for (const { hash, first } of saves['parts'].backlog.behind.values())
          saves['unmarked'].set(hash, first);
      }),
  },
  {
    name: 'stopped-key-stays',
    story: 'A key that a trim has stopped does not go on when an operator accepts the loss.',
    rule: 'Every event',
    plant: () => wrap(StoppedKeys.prototype, 'resume', () => Promise.resolve()),
  },
  {
    name: 'resumed-key-drops-events',
    story: 'A stopped key goes on at the main reader, without its events between the trim and there.',
    rule: 'Every event',
    plant: () => wrap(Backlog.prototype, 'resume', (resume, _, key) => resume(key, Infinity)),
  },
  {
    name: 'loss-by-old-control',
    story: 'An instance takes a trim for a loss, because it has not yet heard of an earlier reset.',
    rule: 'Every event',
    plant: () =>
      wrap(ConsumerStore.prototype, 'acceptsTrim', (_, store, floor) =>
        Promise.resolve(floor <= store.skippedTo),
      ),
  },
  {
    name: 'event-jumps-queue',
    story: 'A new event waits in memory, although earlier ones of its key must still be read.',
    rule: "Key's order",
    plant: () =>
      wrap(BehindKey.prototype, 'add', (add, key, event, budget) => {
        if (key.event !== undefined && key['unread'] < Infinity)
          key['events'].push({ event, index: event.index, length: 0 });
        else add(event, budget);
      }),
  },
  {
    name: 'catch-up-misses-event',
    story: 'A key has caught up after its read, although the main reader has passed an event meanwhile.',
    rule: "Key's order",
    plant: () =>
      wrap(BehindKey.prototype, 'endRead', (endRead, key, ...result) => {
        key.beginRead();
        endRead(...result);
      }),
  },
  {
    name: 'marks-unread',
    story: 'A successor trusts the progress, and reads no marks.',
    rule: 'Writes once',
    plant: () => wrap(ConsumerStore.prototype, 'readMarks', () => Promise.resolve(0)),
  },
  {
    name: 'old-mark-follows-commit',
    story: 'A mark that replaces a save lists an event whose key has committed a later one since.',
    rule: 'Writes once',
    plant: () => wrap(Saves.prototype, 'commitBegins', () => null),
  },
  {
    name: 'doubt-is-failure',
    story: 'After a commit with an unknown outcome, the event is tried again under the same lock.',
    rule: 'Writes once',
    plant: () =>
      wrap(HandlerCall.prototype as unknown as { mayBeStored: () => boolean }, 'mayBeStored', () => false),
  },
  {
    name: 'late-commit-is-stored',
    story: 'A commit lacks the lock as a condition, so it can arrive after a successor has read the marks.',
    rule: 'Writes once',
    plant: () =>
      wrap(ConsumerStore.prototype, 'transact', (transact, store, limit, write, prepare) => {
        const holding = store['holding'];
        if (prepare !== undefined) Reflect.set(store, 'holding', undefined);
        const committed = transact(limit, write, prepare);
        Reflect.set(store, 'holding', holding);
        return committed;
      }),
  },
  {
    name: 'save-passes-commit',
    story: 'The index from which marks count passes the mark of a commit in flight.',
    rule: 'Writes once',
    plant: () => saveWithout('commits'),
  },
  {
    name: 'save-passes-old-mark',
    story: 'The index from which marks count passes a predecessor’s mark whose event is not reached.',
    rule: 'Writes once',
    plant: () => saveWithout('inherited'),
  },
  {
    name: 'shared-commit-hides-conflict',
    story: 'Two handlers share a transaction, although the first writes a key that the second has read.',
    rule: 'Transactions',
    plant: () =>
      wrap(SharedCommits.prototype, 'add', (add, _, attempt, ...commit) =>
        add(Object.defineProperty(attempt, 'readKeys', { value: [] }), ...commit),
      ),
  },
  {
    name: 'stop-skips-save',
    story: 'A stop hands over without a last save.',
    rule: 'No repeat',
    plant: () =>
      wrap(Saves.prototype, 'run', (run, saves, ended) => {
        ended.addEventListener('abort', () => (saves['save'] = () => Promise.resolve()));
        return run(ended);
      }),
  },
  {
    name: 'catch-up-repeats-event',
    story: 'After its read, a key continues at an event that this read has covered.',
    rule: 'No repeat',
    plant: () => wrap(BehindKey.prototype, 'beginRead', () => undefined),
  },
  {
    name: 'starts-without-saves',
    story: 'Handlers start while the progress cannot be saved.',
    rule: 'Starts',
    plant: () => redefine(Saves.prototype, 'isStuck', false),
  },
  {
    name: 'read-means-handled',
    story: 'At the instance that works, `handled` overlooks the keys that are behind.',
    rule: 'Handled',
    plant: () =>
      undoAll([
        wrap(Backlog.prototype, 'add', (add, backlog, event) => {
          Object.defineProperty(backlog, 'needed', { value: event.index + 1, configurable: true });
          return add(event);
        }),
        wrap(Backlog.prototype, 'progress', (progress, backlog) => {
          Reflect.deleteProperty(backlog, 'needed');
          return progress();
        }),
      ]),
  },
  {
    name: 'reader-passes-young-event',
    story: 'The main reader waits for no event, so only the first one of a batch is checked.',
    rule: 'Due',
    plant: () => wrap(DueTimes.prototype, 'untilDue', () => Promise.resolve()),
  },
  {
    name: 'raised-age-ignored',
    story: 'The events from before its lock count as due, although a new instance has a higher `minAgeMs`.',
    rule: 'Due',
    plant: () =>
      wrap(DueTimes.prototype, 'begin', (begin, dueTimes, lock) => {
        begin(lock);
        dueTimes['dueTo'] = lock.index;
      }),
  },
  {
    name: 'pause-spares-other-keys',
    story: 'After a RetryLater with `allKeys`, other keys go on.',
    rule: 'Due',
    plant: () => redefine(PausedKeys.prototype, 'pausesAll', false),
  },
  {
    name: 'save-passes-batch',
    story: 'While a batch runs, the progress passes each event that the main reader brings.',
    rule: 'Every event',
    plant: () =>
      wrap(Batches.prototype, 'take', (take, batches, entry) => {
        const { backlog } = batches['parts'];
        if (backlog.behind.size > 0) backlog.passTo(entry.index + 1);
        return take(entry);
      }),
  },
  {
    name: 'batch-keeps-size',
    story: 'A batch that has failed runs again as it was, so its bad event never fails alone.',
    rule: 'Every event',
    plant: () => wrap(Batches.prototype, 'failed', (_, batches) => batches['outcome'].count > 1),
  },
  {
    name: 'crashed-batch-stays-whole',
    story: 'The events of a batch that was listed at a crash run as one batch again.',
    rule: 'Other keys',
    plant: () => wrap(Recovery.prototype, 'mayJoinBatch', () => true),
  },
];

/** The saved progress is computed as if these marks did not exist. */
function saveWithout(marks: 'commits' | 'inherited'): Undo {
  return wrap(Backlog.prototype, 'progress', (progress, backlog) => {
    const hidden = backlog[marks];
    Reflect.set(backlog, marks, new Map());
    const saved = progress();
    Reflect.set(backlog, marks, hidden);
    return saved;
  });
}
