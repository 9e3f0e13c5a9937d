import type { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import type { Journal } from '../../../../src/storage/journal/Journal';
import type { Plant } from '../../simulator/Plant';

/** Bugs of a store whose journal syncs beside the thread. */

export const reportedBeforeSync: Plant = {
  name: 'told-before-sync',
  story: 'A store reports an append when its sync has begun, before that has ended.',
  onStore(store) {
    store['unsynced'].reportWhenSynced = (onDurable) => onDurable(null);
  },
};

export const reportedOfQueued: Plant = {
  name: 'told-of-queued',
  story: 'At the end of a sync a store also reports the appends that came during it.',
  onStore(store) {
    const unsynced = store['unsynced'];
    const unreported = unsynced['unreported'];
    const push = unreported.push.bind(unreported);
    unreported.push = ({ onDurable }) => push({ count: 0, onDurable });
  },
};

export const reportedOutOfOrder: Plant = {
  name: 'told-out-of-order',
  story: 'An append that is synced in its call is reported at once, before an earlier one.',
  onStore(store) {
    const unsynced = store['unsynced'];
    const reportWhenSynced = unsynced.reportWhenSynced.bind(unsynced);
    unsynced.reportWhenSynced = (onDurable) =>
      unsynced['running'] === null ? onDurable(null) : reportWhenSynced(onDurable);
  },
};

export const reportedInOtherCall: Plant = {
  name: 'told-in-other-call',
  story: 'A write that has waited for earlier appends reports them, in the middle of its caller’s work.',
  onStore(store) {
    const unsynced = store['unsynced'];
    const finish = unsynced.finish.bind(unsynced);
    unsynced.finish = () => {
      finish();
      while (unsynced['unreported'].length > 0) unsynced['unreported'].shift()?.onDurable(null);
    };
  },
};

export const lateFailureIgnored: Plant = {
  name: 'late-failure-ignored',
  story: 'A sync beside the thread fails, and its appends are reported to be on disk.',
  onStore(store) {
    const unsynced = store['unsynced'];
    const syncEnded = unsynced['syncEnded'].bind(unsynced);
    unsynced['syncEnded'] = (batch) => syncEnded(batch, null);
  },
};

/** The journal asserts that it writes nothing during a sync. These bugs are for the simulator to find. */
function withoutAssertion(store: DurableLogStore): Journal {
  const { journal } = store['parts'];
  const currentFile = journal['currentFile'].bind(journal);
  journal['currentFile'] = () => journal['current'] ?? currentFile();
  return journal;
}

export const recordDuringSync: Plant = {
  name: 'record-during-sync',
  story: 'A store that must wait for its appends writes their record before the previous one is synced.',
  onStore(store) {
    withoutAssertion(store);
    const unsynced = store['unsynced'];
    const awaitSync = unsynced['awaitSync'].bind(unsynced);
    const finish = unsynced.finish.bind(unsynced);
    unsynced.finish = () => {
      unsynced['awaitSync'] = () => undefined;
      finish();
      unsynced['awaitSync'] = awaitSync;
      awaitSync();
    };
  },
};

export const sealDuringSync: Plant = {
  name: 'seal-during-sync',
  story: 'A record is sealed before it is synced. A crash can then leave what looks like damage.',
  onStore(store) {
    const journal = withoutAssertion(store);
    whenSyncRuns(journal, () => journal['currentFile']().seal(store['state']));
  },
};

export const closingDuringSync: Plant = {
  name: 'closing-during-sync',
  story: 'A generation of the journal names the next one before the first record of that is synced.',
  onStore(store) {
    const journal = withoutAssertion(store);
    whenSyncRuns(journal, () => journal['synced'](store['state']));
  },
};

function whenSyncRuns(journal: Journal, plant: () => void): void {
  const beginAppend = journal.beginAppend.bind(journal);
  journal.beginAppend = (entries, state, done) => {
    const running = beginAppend(entries, state, done);
    if (running !== null) plant();
    return running;
  };
}

/** One kind of write does not wait for earlier appends. */
function withoutWait<Value>(store: DurableLogStore, write: (value: Value) => void): (value: Value) => void {
  withoutAssertion(store);
  const finishAppends = store['finishAppends'].bind(store);
  return (value) => {
    store['finishAppends'] = () => store['checkUsable']();
    write(value);
    store['finishAppends'] = finishAppends;
  };
}

export const voteOvertakesAppends: Plant = {
  name: 'vote-overtakes-appends',
  story: 'Term and vote are written while earlier appends are not on disk.',
  onStore(store) {
    store.saveHardState = withoutWait(store, store.saveHardState.bind(store));
  },
};

export const trimOvertakesAppends: Plant = {
  name: 'trim-overtakes-appends',
  story: 'A floor is written while earlier appends are not on disk.',
  onStore(store) {
    store.trimTo = withoutWait(store, store.trimTo.bind(store));
  },
};

export const markerOvertakesAppends: Plant = {
  name: 'marker-overtakes-appends',
  story: 'The marker gets the cluster’s identity while earlier appends are not on disk.',
  onStore(store) {
    store.setIdentity = withoutWait(store, store.setIdentity.bind(store));
  },
};

export const segmentBeforeJournal: Plant = {
  name: 'segment-before-journal',
  story: 'Committed entries are written to a segment while their record waits for its sync.',
  onStore(store) {
    const remember = store['remember'].bind(store);
    store['remember'] = (entries, commitIndex) => {
      remember(entries, commitIndex);
      store['loaded'].tail.commitTo(commitIndex);
    };
  },
};

export const openingAheadOfDisk: Plant = {
  name: 'opening-ahead-of-disk',
  story: 'A generation of the journal begins with the commitIndex of appends that are not written yet.',
  onStore(store) {
    const { journal } = store['parts'];
    const rotate = journal.rotate.bind(journal);
    journal.rotate = (state) => rotate({ ...state, commitIndex: store.commitIndex });
  },
};

export const leadsWhileSyncHangs: Plant = {
  name: 'leads-while-sync-hangs',
  story: 'A leader whose sync hangs goes on with its heartbeats, and keeps the lead.',
  scenario: 'sync-of-leader-hangs',
  onStore: () => undefined,
  onStart(mokka) {
    mokka['lateAppends'].silentMs = () => 0;
  },
};
