import type { Plant } from '../simulator/Plant';

export const levelBeforeQuorum: Plant = {
  name: 'level-before-quorum',
  story: 'A feature is used before a quorum has saved its level: the next leader may not know of it.',
  onStart(mokka) {
    mokka['clusterLevel']['hasQuorum'] = () => true;
  },
};

export const messageOfLaterRelease: Plant = {
  name: 'message-of-later-release',
  story: 'A node sends a message to a member whose release does not know it.',
  onStart(mokka) {
    const outbox = mokka['outbox'];
    const supports = outbox.supports.bind(outbox);
    outbox.supports = (peer, type) => type !== 'forwardInOrder' || supports(peer, type);
  },
};
