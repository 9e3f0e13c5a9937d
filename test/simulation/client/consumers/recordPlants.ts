import type { TransactionLog } from '../../../../src/api';
import { HandlerCall } from '../../../../src/client/consumers/HandlerCall';
import { SharedCommits } from '../../../../src/client/consumers/SharedCommits';
import { TransactionAttempt } from '../../../../src/client/transactions/TransactionAttempt';
import { RecordWrites } from '../../../../src/consumers/backlog/RecordWrites';
import { KeyQueue } from '../../../../src/consumers/keys/KeyQueue';
import { ConsumerWork } from '../../../../src/consumers/leader/ConsumerWork';
import { LeaderConsumers } from '../../../../src/consumers/leader/LeaderConsumers';
import { EventRecords } from '../../../../src/consumers/records/EventRecords';
import { RecordStore } from '../../../../src/consumers/records/RecordStore';
import { HandOuts } from '../../../../src/consumers/workers/HandOuts';
import { REVIVED } from '../../../../src/shared/consumers/eventRecords';
import { EVENTS_PREFIX } from '../../../../src/shared/consumers/records';
import { SavedConsumer } from '../../../../src/shared/consumers/SavedConsumer';
import { undoAll, wrap, wrapGetter, type ClientPlant, type Undo } from '../wrap';
import { RECORDS } from './plan';

/** Known mistakes with the records of waiting and dead events, and with pauses. */
export const RECORD_PLANTS: readonly ClientPlant[] = [
  {
    name: 'progress-before-records',
    story: 'A save writes the progress first, which leaves out keys whose records may never follow.',
    rule: 'Every event',
    plant: writeRecordsLast,
  },
  {
    name: 'death-lacks-mark',
    story: 'A death is stored without a mark, so a new leader does not know that its key has gone on.',
    rule: 'Dead',
    plant: () => storeOfDeaths((logs) => logs.slice(1)),
  },
  {
    name: 'death-lacks-record',
    story: 'A death is stored as a mark alone.',
    rule: 'Every event',
    plant: () => storeOfDeaths((logs) => logs.slice(0, 1)),
  },
  {
    name: 'key-outruns-death',
    story: 'A key goes on before the death of its event is stored.',
    rule: "Key's order",
    plant: () =>
      wrap(KeyQueue.prototype, 'die', (die, keys, ...parameters) => {
        die(...parameters);
        [...keys['parts'].writes.dying].at(-1)?.onDead();
      }),
  },
  {
    name: 'dies-an-attempt-early',
    story: 'An event dies at the attempt before its last one.',
    rule: 'Dead',
    plant: () =>
      wrap(KeyQueue.prototype, 'failed', (failed, _, key, error, calledAt, maxAttempts = Infinity) =>
        failed(key, error, calledAt, maxAttempts - 1),
      ),
  },
  {
    name: 'crash-never-kills',
    story: 'An event that ends its process outlives its last attempt.',
    rule: 'Dead',
    plant: () => wrap(KeyQueue.prototype, 'diesOfCrash', () => false),
  },
  {
    name: 'revival-lacks-condition',
    story: 'The commit of a revived event is stored although its dead record is gone.',
    rule: 'Writes once',
    plant: commitWithoutRecord,
  },
  {
    name: 'revival-marks-real-key',
    story: 'The commit of a revived event has the mark of its key, which tells a leader nothing new.',
    rule: 'Writes once',
    plant: () =>
      wrap(SharedCommits.prototype, 'add', (add, _, attempt, mark, writes) => {
        const done = mark.done.map(({ keyHash, index }) => ({
          keyHash: keyHash.replace(REVIVED, ''),
          index,
        }));
        return add(attempt, { ...mark, done }, writes);
      }),
  },
  {
    name: 'revival-beside-key',
    story: 'A revived event and the other events of its key do not exclude each other.',
    rule: 'One worker',
    plant: () => wrap(HandOuts.prototype as unknown as { unblock: () => void }, 'unblock', () => undefined),
  },
  {
    name: 'revival-goes-unheard',
    story: 'A leader at work does not take the events that an operator revives.',
    rule: 'Every event',
    plant: () => wrap(KeyQueue.prototype, 'revive', () => undefined),
  },
  {
    name: 'trim-ignores-dead',
    story: 'A trim keeps only the unfinished events.',
    rule: 'Dead',
    plant: () => wrapGetter(SavedConsumer.prototype, 'needed', (_, consumer) => consumer.unfinishedFrom),
  },
  {
    name: 'pauses-not-inherited',
    story: 'A new leader takes each saved pause as ended.',
    rule: 'Paused',
    plant: () =>
      wrap(EventRecords.prototype, 'eachWaiting', (eachWaiting, _, take, hash) =>
        eachWaiting((record, ...rest) => take({ ...record, dueAt: 0 }, ...rest), hash),
      ),
  },
  {
    name: 'operators-pause-ignored',
    story: 'The leader hands out events while an operator has paused the consumer.',
    rule: 'Paused',
    plant: () => wrapGetter(KeyQueue.prototype, 'pausesAll', (_, keys) => keys.paused.pausesAll),
  },
  {
    name: 'old-records-stay',
    story: 'No leader deletes the records that a reset has left.',
    rule: 'Nothing left',
    plant: () =>
      wrap(LeaderConsumers.prototype as unknown as { sweep: () => Promise<void> }, 'sweep', () =>
        Promise.resolve(),
      ),
  },
  {
    name: 'done-record-stays',
    story: 'A key that has caught up keeps its waiting record.',
    rule: 'Nothing left',
    plant: () =>
      wrap(RecordWrites.prototype, 'prepare', (prepare, writes) => {
        const { changed } = writes['backlog'];
        for (const key of changed) if (key.first === Infinity) changed.delete(key);
        return prepare();
      }),
  },
];

function writeRecordsLast(): Undo {
  const postponed = new WeakMap<RecordStore, () => Promise<void>>();
  return undoAll([
    wrap(ConsumerWork.prototype, 'progressSaving', (progressSaving, work) => {
      postponed.set(work.parts.store, () => Promise.resolve());
      return progressSaving();
    }),
    wrap(RecordWrites.prototype, 'write', async (write, writes) => {
      if (postponed.has(writes['store'])) postponed.set(writes['store'], write);
      else await write();
    }),
    wrap(RecordStore.prototype, 'write', async (write, store, logs, more) => {
      await write(logs, more);
      if (logs[0]?.key !== RECORDS.progress) return;
      const writeRecords = postponed.get(store);
      postponed.delete(store);
      await writeRecords?.();
    }),
  ]);
}

function storeOfDeaths(select: (logs: readonly TransactionLog[]) => readonly TransactionLog[]): Undo {
  return wrap(RecordStore.prototype, 'write', (write, store, logs, more) => {
    const isDeath = logs[1]?.kv === 'put' && logs[1].key.startsWith(store.events.keys.dead);
    return write(isDeath ? select(logs) : logs, more);
  });
}

/** A skip also changes the control pair, so the call must overlook that too. */
function commitWithoutRecord(): Undo {
  const calls = HandlerCall.prototype as unknown as {
    reviveAgain: HandlerCall['reviveAgain'];
    runAgain: HandlerCall['runAgain'];
    throwIfSkipped: () => void;
    events: HandlerCall['events'];
  };
  return undoAll([
    wrap(TransactionAttempt.prototype, 'require', (require, _, condition) => {
      if (!condition.key.startsWith(EVENTS_PREFIX)) require(condition);
    }),
    wrap(calls, 'reviveAgain', (_, call, transaction) => call.runAgain(transaction)),
    wrap(calls, 'throwIfSkipped', (throwIfSkipped, { events }) => {
      if (events.deadRecord === undefined) throwIfSkipped();
    }),
  ]);
}
