import type { Plant } from '../simulator/Plant';

export const listUnconfirmed: Plant = {
  name: 'list-unconfirmed',
  story:
    'A node gives the last logs that it knows of, and asks no leader whether there are more (Raft dissertation, 6.4).',
  onStart(mokka) {
    mokka['nodeReads'].confirmed = () => Promise.resolve();
  },
};

export const listSkipsNeighbour: Plant = {
  name: 'list-skips-neighbour',
  story: 'Of two logs of a key that follow each other, a list of its last logs has the later one alone.',
  onStart(mokka) {
    const nodeReads = mokka['nodeReads'];
    const lastOfKey = nodeReads.lastOfKey.bind(nodeReads);
    nodeReads.lastOfKey = (key, below) => {
      const isGoingOn = below <= nodeReads['parts'].log.localLog.commitIndex;
      return lastOfKey(key, isGoingOn ? below - 1 : below);
    };
  },
};

export const positionSkipsLog: Plant = {
  name: 'position-skips-log',
  story: 'A read of a key moves its position over one log that it has not looked at.',
  onStart(mokka) {
    const nodeReads = mokka['nodeReads'];
    const readOfKey = nodeReads.readOfKey.bind(nodeReads);
    nodeReads.readOfKey = (key, from) => readOfKey(key, from + 1);
  },
};

export const historyHidesFloor: Plant = {
  name: 'history-hides-floor',
  story: 'The history of a key ends at the floor without reporting it, so it looks complete.',
  onStart(mokka) {
    const byKey = mokka['nodeReads']['byKey'];
    const history = byKey.history.bind(byKey);
    byKey.history = async (key, options) => {
      const { entries, next } = await history(key, options);
      return { entries, next };
    };
  },
};
