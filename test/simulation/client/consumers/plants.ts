import { Batches } from '../../../../src/client/consumers/Batches';
import { ControlPair } from '../../../../src/client/consumers/ControlPair';
import { Exchange } from '../../../../src/client/consumers/Exchange';
import { HandlerCall } from '../../../../src/client/consumers/HandlerCall';
import { HeldEvents } from '../../../../src/client/consumers/HeldEvents';
import { Instance } from '../../../../src/client/consumers/Instance';
import { SharedCommits } from '../../../../src/client/consumers/SharedCommits';
import { UnsavedResults } from '../../../../src/client/consumers/UnsavedResults';
import { Backlog } from '../../../../src/consumers/backlog/Backlog';
import { BehindKey } from '../../../../src/consumers/backlog/BehindKey';
import { DueTimes } from '../../../../src/consumers/backlog/DueTimes';
import { Saves } from '../../../../src/consumers/backlog/Saves';
import { KeyQueue } from '../../../../src/consumers/keys/KeyQueue';
import { PausedKeys } from '../../../../src/consumers/keys/PausedKeys';
import { Retries } from '../../../../src/consumers/keys/Retries';
import { StoppedKeys } from '../../../../src/consumers/keys/StoppedKeys';
import { Suspects } from '../../../../src/consumers/keys/Suspects';
import { ConsumerWork } from '../../../../src/consumers/leader/ConsumerWork';
import { RecordStore } from '../../../../src/consumers/records/RecordStore';
import { Results } from '../../../../src/consumers/workers/Results';
import { Workers } from '../../../../src/consumers/workers/Workers';
import { redefine, wrap, type ClientPlant, type Undo } from '../wrap';
import { RECORD_PLANTS } from './recordPlants';

/** Known mistakes in the exchange between a leader and its workers. */
const WORKER_PLANTS: readonly ClientPlant[] = [
  {
    name: 'leader-awaits-no-report',
    story: 'A new leader hands out events before all workers have said which ones they run.',
    rule: 'No repeat',
    plant: () => redefine(Workers.prototype, 'haveReported', true),
  },
  {
    name: 'reported-keys-are-free',
    story: 'A new leader hands out the keys whose events a worker has reported as running.',
    rule: 'One worker',
    plant: () =>
      wrap(Results.prototype, 'takeReport', (takeReport, _, worker, request) =>
        takeReport(worker, { ...request, running: [] }),
      ),
  },
  {
    name: 'report-lacks-results',
    story: 'A worker forgets a result once it has sent it, although no save covers it.',
    rule: 'No repeat',
    plant: () => wrap(UnsavedResults.prototype, 'format', () => ''),
  },
  {
    name: 'old-request-is-report',
    story: 'A request of an earlier epoch counts as a report, although it lacks the unsaved results.',
    rule: 'No repeat',
    plant: () =>
      wrap(ConsumerWork.prototype, 'serve', (serve, work, request, signal) => {
        const epoch = Math.max(request.worker.epoch, work['opened'].epoch);
        return serve({ ...request, worker: { ...request.worker, epoch } }, signal);
      }),
  },
  {
    name: 'replaced-answer-counts',
    story: 'A worker takes the events in the answer to a request that a later one has replaced.',
    rule: 'No repeat',
    plant: takeReplacedAnswers,
  },
  {
    name: 'old-generation-counts',
    story: 'After a reset, the leader takes the results that a worker has from before it.',
    rule: 'Every event',
    plant: () =>
      wrap(Results.prototype, 'takeReport', (takeReport, results, worker, request) => {
        const { generation } = results['parts'].store;
        return takeReport(worker, { ...request, worker: { ...request.worker, generation } });
      }),
  },
  {
    name: 'run-outlasts-failure',
    story: 'After a failure, a worker goes on with the later events of that key which it has fetched.',
    rule: "Key's order",
    plant: () =>
      wrap(HeldEvents.prototype, 'ended', (ended, held, run, result) => {
        const events = run.entries.slice(run.at + 1);
        ended(run, result);
        held.add({ events, attempts: [] });
      }),
  },
  {
    name: 'standby-works',
    story: 'Each worker gets events, with or without `shared`.',
    rule: 'One worker',
    plant: () =>
      wrap(Workers.prototype, 'readPairs', (readPairs, workers) => {
        readPairs();
        for (const worker of workers.all.values()) worker.mayWork = true;
      }),
  },
  {
    name: 'crashes-go-unnoticed',
    story: 'The events of a lost worker are no suspects.',
    rule: 'Other keys',
    plant: () => wrap(Suspects.prototype, 'isSuspect', () => false),
  },
  {
    name: 'bad-event-has-company',
    story: 'A suspect of two ends runs beside others again.',
    rule: 'Other keys',
    plant: () => wrap(KeyQueue.prototype, 'runsAlone', () => false),
  },
  {
    name: 'hand-outs-stay-unsaved',
    story: 'No hand-out is saved after a crash that has taken the leader too.',
    rule: 'Other keys',
    plant: () => redefine(Suspects.prototype, 'isGuarded', false),
  },
  {
    name: 'block-counts-as-outage',
    story: 'A worker that outlives its pair never suspects its own handler.',
    rule: 'Other keys',
    plant: () => redefine(Instance.prototype as unknown as { blockedMs: number }, 'blockedMs', 0),
  },
];

/** Known mistakes in consumers. */
export const CONSUMER_PLANTS: readonly ClientPlant[] = [
  ...WORKER_PLANTS,
  ...RECORD_PLANTS,
  {
    name: 'retry-keeps-slot',
    story: 'A retry that has ended still counts among the retries that may run at once.',
    rule: 'Every event',
    plant: () => wrap(Retries.prototype, 'endTurn', () => undefined),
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
    name: 'event-jumps-queue',
    story: 'A new event waits in memory, although earlier ones of its key must still be read.',
    rule: "Key's order",
    plant: () =>
      wrap(BehindKey.prototype, 'add', (add, key, event, budget) => {
        if (key.events.length > 0 && !key.isWhole) key.events.push(event);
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
    story: 'A new leader trusts the progress, and reads no marks.',
    rule: 'Writes once',
    plant: () => wrap(RecordStore.prototype, 'readMarks', () => Promise.resolve(0)),
  },
  {
    name: 'lost-workers-marks-unread',
    story: 'A leader learns of commits only from results, which a lost worker no longer sends.',
    rule: 'Writes once',
    plant: () => wrap(ConsumerWork.prototype, 'takeMark', () => undefined),
  },
  {
    name: 'doubt-is-failure',
    story: 'After a commit with an unknown outcome, the event is tried again under the same pair.',
    rule: 'Writes once',
    plant: () =>
      wrap(HandlerCall.prototype as unknown as { mayBeStored: () => boolean }, 'mayBeStored', () => false),
  },
  {
    name: 'late-commit-is-stored',
    story: 'A commit lacks the worker’s pair as a condition, so it can arrive after its event has moved.',
    rule: 'Writes once',
    plant: () =>
      wrap(ControlPair.prototype, 'transact', (transact, control, ...parameters) => {
        Reflect.set(control, 'holding', undefined);
        return transact(...parameters);
      }),
  },
  {
    name: 'save-passes-old-mark',
    story: 'The index from which marks count passes a mark whose event the progress does not show as done.',
    rule: 'Writes once',
    plant: () =>
      wrap(Backlog.prototype, 'progress', (progress, _, position) => ({
        ...progress(position),
        marksFrom: position + 1,
      })),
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
    name: 'stop-skips-results',
    story: 'A worker stops without its last request.',
    rule: 'No repeat',
    plant: () =>
      wrap(Exchange.prototype, 'stop', (stop, exchange) => {
        exchange['epoch'] = 0;
        return stop();
      }),
  },
  {
    name: 'catch-up-repeats-event',
    story: 'After its read, a key continues at an event that this read has covered.',
    rule: 'Every event',
    plant: () => wrap(BehindKey.prototype, 'beginRead', () => undefined),
  },
  {
    name: 'starts-without-saves',
    story: 'Events are handed out while the progress cannot be saved.',
    rule: 'Starts',
    plant: () => redefine(Saves.prototype, 'isStuck', false),
  },
  {
    name: 'read-means-handled',
    story: 'The leader’s answer for `handled` overlooks the keys that are behind.',
    rule: 'Handled',
    plant: () => redefine(ConsumerWork.prototype, 'reached', { needed: 2 ** 40, next: 2 ** 40 }),
  },
  {
    name: 'young-event-is-due',
    story: 'The leader ignores `minAgeMs`.',
    rule: 'Due',
    plant: () => wrap(DueTimes.prototype, 'msUntilDue', () => 0),
  },
  {
    name: 'raised-age-ignored',
    story: 'The events from before a new worker count as due, although that has a higher `minAgeMs`.',
    rule: 'Due',
    plant: () =>
      wrap(DueTimes.prototype, 'msUntilDue', (msUntilDue, dueTimes, event) => {
        dueTimes['dueTo'] ||= dueTimes['ends'][0]?.index ?? 0;
        return msUntilDue(event);
      }),
  },
  {
    name: 'pause-spares-other-keys',
    story: 'After a RetryLater with `allKeys`, other keys go on.',
    rule: 'Due',
    plant: () => redefine(PausedKeys.prototype, 'pausesAll', false),
  },
  {
    name: 'batch-keeps-size',
    story: 'A batch that has failed runs again as it was, so its bad event never fails alone.',
    rule: 'Every event',
    plant: () => wrap(Batches.prototype, 'failed', (_, batches) => batches.count > 1),
  },
];

function takeReplacedAnswers(): Undo {
  const exchanges = Exchange.prototype as unknown as {
    answerTo: Exchange['answerTo'];
    calls: Exchange['calls'];
    sent: Exchange['sent'];
  };
  const { answerTo } = exchanges;
  return wrap(exchanges, 'answerTo', async (_, exchange, sent) => {
    const asIfLatest: unknown = Object.create(exchange, {
      sent: { value: sent },
      update: { value: () => undefined },
    });
    const answer = await answerTo.call(asIfLatest, sent);
    if (exchange.sent === sent) return answer;
    if (answer !== null) exchange.calls.take(answer);
    return null;
  });
}
