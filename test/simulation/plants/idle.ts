import type { Plant } from '../simulator/Plant';
import { plantInLeaders } from './inside';

export const pauseCountsAsSilence: Plant = {
  name: 'pause-counts-as-silence',
  story: 'A follower ignores the pause that an idle leader announces, and agrees to an election during it.',
  scenario: 'pauses-are-no-silence',
  onStart(mokka) {
    mokka['election']['timer'].leaderPauses = () => undefined;
  },
};

export const readsWaitForLateLogs: Plant = {
  name: 'reads-wait-for-late-logs',
  story: 'A leader holds logs back from a follower, though reads wait for them there.',
  scenario: 'read-at-late-follower',
  onStart(mokka) {
    plantInLeaders(mokka, (leader) => (leader.readsWait = () => undefined));
  },
};
