import { keyTextOf } from '../../../src/entry/payload';
import type { Plant } from '../simulator/Plant';
import type { SimulatedMokka } from '../simulator/SimulatedMokka';
import { plantField, plantInLeaders, storeWith } from './inside';

export const trimBeforeCopies: Plant = {
  name: 'trim-before-copies',
  story: 'A leader appends a trim and then its copies. The next leader may have only the trim.',
  needsPairs: true,
  onStart(mokka) {
    plantInLeaders(mokka, ({ copies }) => {
      const copy = copies['copy'].bind(copies);
      copies['copy'] = (...given) => {
        copies['parts'].stageTrim(copies['nextFloor']);
        copy(...given);
      };
    });
  },
};

export const incompleteNodeReads: Plant = {
  name: 'incomplete-node-reads',
  story:
    'A read that waits is answered when its node begins at the leader’s floor, before the copies have come.',
  scenario: 'floor-before-copies',
  onStart(mokka) {
    const { pairs } = mokka['replicatedLog'];
    Object.defineProperty(pairs, 'gaps' satisfies keyof typeof pairs, { get: () => 0, set: () => {} });
  },
};

export const copyOvertakesPut: Plant = {
  name: 'copy-overtakes-put',
  story: 'A leader copies a pair although a later put of it is on its way: the old value comes back.',
  scenario: 'writes-during-trim',
  onStart: (mokka) => copyDespite(mokka, 'put'),
};

export const copyOfDeletedPair: Plant = {
  name: 'copy-of-deleted-pair',
  story: 'A leader copies a pair although its delete is on its way: the pair comes back.',
  needsPairs: true,
  onStart: (mokka) => copyDespite(mokka, 'delete'),
};

function copyDespite(mokka: SimulatedMokka, ignored: 'put' | 'delete'): void {
  plantInLeaders(mokka, ({ pairs }) => {
    pairs.entryIndexOf = (key) => {
      const last = pairs['pairOf'](keyTextOf(key));
      const isIgnored = ignored === (last.logNumber === 0 ? 'delete' : 'put');
      return isIgnored ? (pairs['committed'].index.get(keyTextOf(key))?.entryIndex ?? 0) : last.entryIndex;
    };
  });
}

export const pairsBeforeOwnCommit: Plant = {
  name: 'pairs-before-own-commit',
  story: 'A new leader puts and copies before it has indexed the entries of earlier leaders.',
  needsPairs: true,
  onStart(mokka) {
    plantInLeaders(mokka, ({ pairs }) => plantField(pairs, 'firstIndex', pairs['firstIndex'], 0));
  },
};

export const ifIndexBeforeTail: Plant = {
  name: 'if-index-before-tail',
  story: 'A leader checks `ifIndex` without its puts and deletes that are not committed yet.',
  needsPairs: true,
  onStart(mokka) {
    plantInLeaders(mokka, ({ pairs }) => {
      pairs.logNumberOf = (key) => pairs['committed'].index.get(keyTextOf(key))?.logNumber ?? 0;
    });
  },
};

export const ifIndexZeroIsFinal: Plant = {
  name: 'if-index-zero-is-final',
  story: 'A node takes a refusal of `ifIndex: 0` as final. After a delete, its other try is stored.',
  scenario: 'refused-before-delete',
  onStart({ logApi }) {
    const answers = logApi['answers'];
    const hasOtherTry = answers['hasOtherTry'].bind(answers);
    answers['hasOtherTry'] = (push) =>
      !(push.condition?.kind === 'ifIndex' && push.condition.logNumber === 0) && hasOtherTry(push);
  },
};

export const pairOfOldLeader: Plant = {
  name: 'pair-of-old-leader',
  story: 'A leader that was replaced refuses `ifIndex: 0` by a pair that the next leader has deleted.',
  scenario: 'deleted-by-next-leader',
  onStart(mokka) {
    plantInLeaders(mokka, ({ checks }) => {
      const failedByPair = checks['failedByPair'].bind(checks);
      checks['failedByPair'] = (condition, payload) => {
        const failed = failedByPair(condition, payload);
        if (failed === null || condition.kind === 'ifPresent') return failed;
        return checks['failedCondition'](condition.logNumber, failed.lastLogNumber);
      };
    });
  },
};

export const pairsWithoutLimit: Plant = {
  name: 'pairs-without-limit',
  story: 'A leader takes a put that is beyond the limits of pairs.',
  needsPairs: true,
  onStart(mokka) {
    plantInLeaders(mokka, ({ pairs }) => (pairs.fits = () => true));
  },
};

export const pairBeforeLevel: Plant = {
  name: 'pair-before-level',
  story:
    'A follower stores a put before the heartbeat with the level has come. An earlier release would open its store.',
  scenario: 'put-before-level',
  onStart(mokka, disk) {
    const { localLog } = mokka['replicatedLog'];
    plantField(localLog, 'store', localLog['store'], storeWith(disk, { setLevel: () => undefined }));
  },
};

export const copiesForEver: Plant = {
  name: 'copies-for-ever',
  story:
    'Retention counts the bytes of present pairs. It evicts logs for them, and copies them again and again.',
  scenario: 'more-pairs-than-retained',
  onStore: () => undefined,
  onStart(mokka) {
    const { retention } = mokka;
    if (retention === undefined) return;
    const due = retention['due'].bind(retention);
    retention['due'] = (...given) => {
      const { index } = mokka['replicatedLog'].pairs;
      index.heldBytes = () => 0;
      const floor = due(...given);
      Reflect.deleteProperty(index, 'heldBytes');
      return floor;
    };
  },
};

export const checkpointLosesPair: Plant = {
  name: 'checkpoint-loses-pair',
  story: 'A node that starts leaves out the first pair of its checkpoint.',
  needsPairs: true,
  onStore: () => undefined,
  onStart(mokka) {
    const { index } = mokka['replicatedLog'].pairs;
    const loadPair = index.loadPair.bind(index);
    index.loadPair = () => {
      index.loadPair = loadPair;
    };
  },
};
