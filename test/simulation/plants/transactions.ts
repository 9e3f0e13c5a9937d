import { ConditionSearch } from '../../../src/mokka/log/ConditionSearch';
import type { PushedTransaction } from '../../../src/mokka/messages/shapes';
import type { Plant } from '../simulator/Plant';
import { localLogOf, plantInLeaders } from './inside';

export const runCommittedInPart: Plant = {
  name: 'run-committed-in-part',
  story: 'A follower commits only the first entry of a transaction, because its user waits for that one.',
  needsTransactions: true,
  onStart(mokka) {
    const log = localLogOf(mokka);
    const commitTo = log.commitTo.bind(log);
    log.commitTo = (index) => {
      if (!commitTo(index)) return false;
      log.commitIndex = index;
      log.committedLogNumber = log.logNumberAt(index);
      return true;
    };
  },
};

export const runSentInPart: Plant = {
  name: 'run-sent-in-part',
  story: 'A leader cuts its appends by count, also inside a transaction.',
  needsTransactions: true,
  onStart(mokka) {
    plantInLeaders(mokka, (leader) => {
      const sendAppend = leader.sends['sendAppend'].bind(leader.sends);
      leader.sends['sendAppend'] = (progress, entries, now) =>
        sendAppend(progress, entries.slice(0, localLogOf(mokka).limits.APPEND_ENTRIES_MAX), now);
    });
  },
};

export const readInsideRun: Plant = {
  name: 'read-inside-run',
  story: 'A step of the index of pairs ends inside a transaction, and a read sees that.',
  needsTransactions: true,
  onStart(mokka) {
    const { pairs, localLog } = mokka['replicatedLog'];
    const readEntries = pairs['readEntries'].bind(pairs);
    pairs['readEntries'] = () => {
      localLog.readRuns = localLog.read.bind(localLog);
      readEntries();
      Reflect.deleteProperty(localLog, 'readRuns');
    };
  },
};

export const missingKeyUnchecked: Plant = {
  name: 'missing-key-unchecked',
  story: 'A leader checks only the pairs that a transaction has found.',
  needsTransactions: true,
  onStart(mokka) {
    plantInLeaders(mokka, ({ checks }) => {
      const conditions = checks['conditions'];
      conditions['searchOf'] = ({ conditions: all }: PushedTransaction) => {
        const search = new ConditionSearch(all, localLogOf(mokka));
        search['searches'].clear();
        return search;
      };
    });
  },
};

export const conditionBeforeStaged: Plant = {
  name: 'condition-before-staged',
  story: 'A leader checks a missing key without the entries of the same flush.',
  needsTransactions: true,
  onStart(mokka) {
    plantInLeaders(mokka, ({ checks }) => (checks.lastLogs.stagedOf = () => 0));
  },
};

export const unreachedIsFinal: Plant = {
  name: 'unreached-is-final',
  story:
    'A refusal counts as final before the log has reached its conditions. The move runs again, and both are stored.',
  scenario: 'refused-before-reached',
  onStart(mokka) {
    plantInLeaders(mokka, ({ checks }) => {
      const conditions = checks['conditions'];
      const failedBy = conditions.failedBy.bind(conditions);
      conditions.failedBy = (transaction) => {
        const failed = failedBy(transaction);
        return failed?.unmet ? { ...failed, unmet: { ...failed.unmet, reason: 'changed' } } : failed;
      };
    });
  },
};

export const checkUnconfirmed: Plant = {
  name: 'check-unconfirmed',
  story: 'A node passes a transaction without writes by its own log, and asks no quorum.',
  needsTransactions: true,
  onStart(mokka) {
    const reads = mokka['nodeReads'];
    const { ofTransactions, pairs } = reads;
    const check = ofTransactions.check.bind(ofTransactions);
    ofTransactions.check = (conditions) => {
      pairs.whenComplete = (read) => Promise.resolve().then(read);
      const checked = check(conditions);
      Reflect.deleteProperty(pairs, 'whenComplete');
      return checked;
    };
  },
};

export const runBeforeLevel: Plant = {
  name: 'run-before-level',
  story: 'A leader stores the first transaction at the level of pairs. Release 0.5.0 would open its store.',
  needsTransactions: true,
  onStart(mokka) {
    plantInLeaders(mokka, ({ level }) => {
      const allows = level.allows.bind(level);
      level.allows = (feature) => allows({ ...feature, level: Math.min(feature.level, 2) });
    });
  },
};
