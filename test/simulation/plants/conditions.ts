import { isFailedCondition } from '../../../src/mokka/replication/Proposal';
import type { Plant } from '../simulator/Plant';
import { localLogOf, plantInLeaders } from './inside';

export const conditionBeforeCommit: Plant = {
  name: 'condition-before-commit',
  story:
    'A leader refuses a push by where its own log ends, before that is committed: the next leader may have another.',
  scenario: 'judged-by-a-lost-tail',
  onStart(mokka) {
    const log = mokka['replicatedLog'];
    const propose = log.propose.bind(log);
    log.propose = (push, pusher) => {
      const result = propose(push, pusher);
      return typeof result !== 'string' && isFailedCondition(result)
        ? { ...result, checkedAtIndex: 0 }
        : result;
    };
  },
};

export const conditionOfOldLeader: Plant = {
  name: 'condition-of-old-leader',
  story: 'A leader that was replaced says that its log is not as long yet as a push wants it.',
  scenario: 'judged-by-an-old-leader',
  onStart(mokka) {
    plantInLeaders(mokka, (replication) => {
      replication.checks['failedCondition'] = () => {
        const { lastLogNumber, commitIndex } = localLogOf(mokka);
        return { lastLogNumber, checkedAtIndex: commitIndex };
      };
    });
  },
};

export const conditionBeforeRetry: Plant = {
  name: 'condition-before-retry',
  story: 'The retry of a push that was appended is refused, since the log now ends with that push itself.',
  onStart(mokka) {
    plantInLeaders(mokka, (replication) => {
      const propose = replication.propose.bind(replication);
      replication.propose = (push, pusher) =>
        push.condition?.kind !== 'ifLast' || push.condition.logNumber === localLogOf(mokka).lastLogNumber
          ? propose(push, pusher)
          : replication.checks['failedCondition'](push.condition.logNumber, localLogOf(mokka).lastLogNumber);
    });
  },
};

export const keyBeforeTail: Plant = {
  name: 'key-before-tail',
  story:
    'A push that names the last log of its key is judged by the store alone, without the entries of the same flush.',
  onStart(mokka) {
    plantInLeaders(mokka, ({ checks }) => (checks.lastLogs.stagedOf = () => 0));
  },
};

export const conditionByOwnFloor: Plant = {
  name: 'condition-by-own-floor',
  story: 'A leader checks the condition on a key without the trims that it has not carried out yet.',
  scenario: 'refused-as-trimmed',
  onStart(mokka) {
    const log = localLogOf(mokka);
    Object.defineProperty(log, 'comingFloor' satisfies keyof typeof log, { get: () => log.floor.logNumber });
  },
};

export const restartHidesTrim: Plant = {
  name: 'restart-hides-trim',
  story: 'A leader checks the condition on a key without the trims from before its start.',
  scenario: 'refused-as-trimmed-after-start',
  onStart(mokka) {
    localLogOf(mokka).readBack.findOlderTrims = () => true;
  },
};

export const borderIgnored: Plant = {
  name: 'border-ignored',
  story: '`ifLast` also ignores the records before the border, for which a leader has refused it for good.',
  scenario: 'record-before-border',
  onStart(mokka) {
    plantInLeaders(mokka, ({ checks }) => {
      const counted = checks['counted'];
      Object.defineProperty(counted, 'last', { get: () => counted['found'].logNumber });
    });
  },
};

export const trimmedIsHidden: Plant = {
  name: 'trimmed-is-hidden',
  story: '`ifLast` takes a trimmed log for a record.',
  scenario: 'trimmed-before-records',
  onStart(mokka) {
    Object.defineProperty(localLogOf(mokka), 'comingFloor', { get: () => 0 });
  },
};

export const sinceRises: Plant = {
  name: 'since-rises',
  story:
    'A node that was refused a push as too old tries it with a later `since`, though its caller named one.',
  scenario: 'retry-with-since',
  onStart(mokka) {
    const answers = mokka.logApi['answers'];
    const refuse = answers['refuse'].bind(answers);
    answers['refuse'] = (push, refusal, leaderCommitIndex) => {
      const { named } = push;
      Object.assign(push, { named: false });
      refuse(push, refusal, leaderCommitIndex);
      Object.assign(push, { named });
    };
  },
};

export const repeatIsFirstTry: Plant = {
  name: 'repeat-is-first-try',
  story:
    'The repeat of a push that ended without an answer takes its refusal as final, although the earlier try is under way.',
  scenario: 'late-try',
  onStart(mokka) {
    mokka.logApi['unanswered'].has = () => false;
  },
};

export const serialsBeginAgain: Plant = {
  name: 'serials-begin-again',
  story:
    'Each process counts its calls from 1. So it takes the answer to another value of an earlier process for its own.',
  scenario: 'late-answer-after-restart',
  onStart(mokka) {
    mokka.logApi['lastSerial'] = 0;
  },
};

export const repeatHasSameValue: Plant = {
  name: 'repeat-has-same-value',
  story: 'A node acknowledges a push by the late answer to an earlier call with its name and another value.',
  scenario: 'late-answer-after-deadline',
  onStart({ logApi }) {
    logApi['answers']['pushOf'] = (answer) => logApi['pending'].find(answer);
  },
};
