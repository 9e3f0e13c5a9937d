import { ClientCalls } from '../../../src/client/calls/ClientCalls';
import { HeldLock } from '../../../src/client/locks/HeldLock';
import { Hold } from '../../../src/client/locks/Hold';
import { Locks } from '../../../src/client/locks/Locks';
import { LockWrites } from '../../../src/client/locks/LockWrites';
import { Moment } from '../../../src/client/locks/Moment';
import { Renewals } from '../../../src/client/locks/Renewals';
import { wrap, type ClientPlant } from './wrap';

/** Known mistakes in locks. */
export const LOCK_PLANTS: readonly ClientPlant[] = [
  {
    name: 'holding-trusts-signal',
    story: 'A transaction under a lock has no condition, because the signal was live.',
    rule: 'Holding',
    plant: () =>
      wrap(ClientCalls.prototype, 'commit', (commit, _, logs, conditions, limit) =>
        commit(logs, { ...conditions, conditions: [] }, limit),
      ),
  },
  {
    name: 'signal-after-delete',
    story: 'A release aborts the signal only after its delete.',
    rule: 'One holder',
    plant: () =>
      wrap(HeldLock.prototype, 'release', async (release, lock) => {
        if (lock.end !== null) return release();
        lock.end = 'released';
        clearTimeout(lock['timer']);
        await lock['onEnd'](lock);
        lock['aborting'].abort();
      }),
  },
  {
    name: 'counts-from-answer',
    story: 'A lock counts its time from the answer to a renewal.',
    rule: 'Lock is live',
    plant: () => wrap(HeldLock.prototype, 'renewed', (renewed) => renewed(new Moment())),
  },
  {
    name: 'late-put-is-fresh',
    story: 'A lock counts its time from the answer to its put.',
    rule: 'Lock is live',
    plant: () =>
      wrap(
        Locks.prototype as unknown as { renewing: Locks['renewing'] },
        'renewing',
        (renewing, _, writes, put, index, identity) => renewing(writes, put, index, identity, new Moment()),
      ),
  },
  {
    name: 'takeover-keeps-index',
    story: 'A hold returns the index of the lost lock that it has taken over.',
    rule: "Lock's index",
    plant: () => {
      let lostIndex = 0;
      const undo = [
        wrap(LockWrites.prototype, 'put', async (put, _, log, claim, signal) => {
          const index = await put(log, claim, signal);
          lostIndex = 'ifIndex' in claim.condition ? claim.condition.ifIndex : 0;
          return index;
        }),
        wrap(HeldLock.prototype, 'forCaller', (forCaller, lock, key) =>
          Object.assign(forCaller(key), { index: lostIndex || lock.index }),
        ),
      ];
      return () => undo.forEach((step) => step());
    },
  },
  {
    name: 'renewals-stay-at-node',
    story: 'Renewals stay at a node that does not answer.',
    rule: 'Lock is kept',
    plant: () =>
      wrap(Renewals.prototype as unknown as { leave: Renewals['leave'] }, 'leave', () => undefined),
  },
  {
    name: 'turn-stays-taken',
    story: 'After the last hold of a key, its turn in the client stays taken.',
    rule: 'Waiter',
    plant: () =>
      wrap(Locks.prototype as unknown as { forget: Locks['forget'] }, 'forget', (_, locks, key) => {
        void (locks as unknown as Locks)['queues'].get(key)?.take(Infinity, undefined);
      }),
  },
  {
    name: 'plain-logs-block-hold',
    story: 'A hold keeps to transactions, although plain logs of its key refuse each.',
    rule: 'Waiter',
    plant: () =>
      wrap(Hold.prototype as unknown as { tryPut: Hold['tryPut'] }, 'tryPut', (tryPut, hold, claim) =>
        tryPut(claim).finally(() => ((hold as unknown as Hold)['refusals'] = 0)),
      ),
  },
  {
    name: 'no-takeover',
    story: 'A hold waits until the pair of its lost lock has expired.',
    rule: 'Takeover',
    plant: () => wrap(Hold.prototype, 'take', (take) => take(undefined)),
  },
  {
    name: 'queued-means-taken',
    story: 'A hold reports a taken lock, only because an earlier call of its client has the turn.',
    rule: 'Taken',
    plant: () =>
      wrap(Hold.prototype, 'readOutOfTurn', (_, hold) =>
        Promise.resolve().then(() => hold.blockedBy({ index: 0 })),
      ),
  },
  {
    name: 'close-skips-work',
    story: 'A close releases the lock of a keepHolding without waiting for its work.',
    rule: 'Work ends first',
    plant: () => wrap(Locks.prototype, 'afterLoops', (_, __, next) => next()),
  },
  {
    name: 'late-work-is-released',
    story: 'A stop releases the lock of work that has not ended in time.',
    rule: 'Work ends first',
    plant: () => wrap(HeldLock.prototype, 'abandon', (_, lock) => void lock.release()),
  },
];
