import { ConditionFailedError } from '../../../src/shared/requestErrors';
import { ContinuingSequence } from '../../../src/mokka/pushes/ContinuingSequence';
import type { Plant } from '../simulator/Plant';
import type { SimulatedMokka } from '../simulator/SimulatedMokka';

export const searchFindsNothing: Plant = {
  name: 'search-finds-nothing',
  story: 'A node raises the `since` of an old push without reading the logs of its key.',
  scenario: 'retry-with-since',
  onStart(mokka) {
    mokka.logApi['searches']['results'].found = (push) =>
      mokka.logApi['notInLog'](push, mokka['replicatedLog'].localLog.commitIndex);
  },
};

export const searchIgnoresTrim: Plant = {
  name: 'search-ignores-trim',
  story:
    'A push that is not among the remaining logs counts as new, though logs after its `since` are trimmed.',
  scenario: 'retry-after-trim',
  onStart(mokka) {
    const { logApi } = mokka;
    const notInLog = logApi['notInLog'].bind(logApi);
    logApi['notInLog'] = (push) => notInLog(push, mokka['replicatedLog'].localLog.commitIndex);
  },
};

export const indexReachesTooFar: Plant = {
  name: 'index-reaches-too-far',
  story: 'The index of old pushes counts entries as covered that it has not read yet.',
  scenario: 'repeated-load',
  onStart(mokka) {
    mokka.logApi['searches']['index'].reach = () => mokka['replicatedLog'].localLog.commitIndex;
  },
};

export const nameLeavesWindow: Plant = {
  name: 'name-leaves-window',
  story: 'A leader finds a name only among the entries whose pushes it remembers.',
  scenario: 'late-name',
  onStart(mokka) {
    const { names, pushes } = mokka['replicatedLog'].localLog;
    const find = names.find.bind(names);
    names.find = (session) => [find(session)].find((index = 0) => index >= pushes.firstIndex);
  },
};

export const namesNotLoaded: Plant = {
  name: 'names-not-loaded',
  story: 'After a start, a leader takes a name before it has loaded the names of its log.',
  scenario: 'name-after-start',
  onStart(mokka) {
    mokka['replicatedLog'].localLog.names.load(0);
  },
};

export const storedPushIsStale: Plant = {
  name: 'stored-push-is-stale',
  story: 'A push gets STALE_NONCE when its last try is too old, although its first try was stored.',
  scenario: 'resent-after-trim',
  onStart(mokka) {
    const unsent = mokka.logApi['unsent'];
    const sent = unsent.sent.bind(unsent);
    unsent.sent = (push, now, commitIndex) => {
      push.sentInTime = () => undefined;
      sent(push, now, commitIndex);
    };
  },
};

export const leaderIgnoresOrder: Plant = {
  name: 'leader-ignores-order',
  story: 'A leader appends a push of a sequence although an earlier one was lost on its way.',
  scenario: 'lost-forward',
  onStart(mokka) {
    mokka['intake']['positions'].allows = () => true;
  },
};

export const refusalKeepsOrder: Plant = {
  name: 'refusal-counts-as-appended',
  story: 'A leader goes on with a sequence after it has refused one of its pushes.',
  scenario: 'refused-in-sequence',
  onStart(mokka) {
    const positions = mokka['intake']['positions'];
    const allows = positions.allows.bind(positions);
    positions.allows = (order) => {
      if (allows(order)) positions.appended(order);
      return allows(order);
    };
  },
};

export const unreachedIsSkipped: Plant = {
  name: 'unreached-condition-is-skipped',
  story:
    'A sequence goes on after a condition that the log has not reached, and that another try may still meet.',
  scenario: 'conflicts-in-sequence',
  onStart: (mokka) =>
    plantInContinuing(mokka, (sequence) => {
      sequence['goesOnAfter'] = (error) => error instanceof ConditionFailedError;
    }),
};

export const conflictEndsOrder: Plant = {
  name: 'conflict-ends-order',
  story: 'After a conflict, later pushes are sent without their order although they can still be appended.',
  scenario: 'conflicts-in-sequence',
  onStart: (mokka) =>
    plantInContinuing(mokka, (sequence) => {
      sequence['isPassedToo'] = () => true;
    }),
};

function plantInContinuing({ logApi }: SimulatedMokka, plant: (sequence: ContinuingSequence) => void): void {
  const begin = logApi.sequence.bind(logApi);
  logApi.sequence = (skipsConflicts) => {
    const sequence = begin(skipsConflicts);
    if (sequence instanceof ContinuingSequence) plant(sequence);
    return sequence;
  };
}
