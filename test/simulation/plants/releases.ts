import type { Plant } from '../simulator/Plant';

export const levelBeforeQuorum: Plant = {
  name: 'level-before-quorum',
  story: 'A feature is used before a quorum has saved its level: the next leader may not know of it.',
  onStart(mokka) {
    mokka['clusterLevel']['hasQuorum'] = () => true;
  },
};
