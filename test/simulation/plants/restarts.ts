import type { Plant } from '../simulator/Plant';
import { localLogOf, plantField, plantInLeaders } from './inside';

export const readBackByTicks: Plant = {
  name: 'read-back-by-ticks',
  story: 'A leader reads its log back by one step a tick, although a push waits for that.',
  scenario: 'named-push-after-start',
  onStart: (mokka) => void (localLogOf(mokka).readBack.hurry = () => undefined),
};

export const timersByTicks: Plant = {
  name: 'timers-by-ticks',
  story: 'A new leader starts its timers by one step a tick.',
  scenario: 'lock-behind-many-timers',
  onStart(mokka) {
    plantInLeaders(mokka, ({ expiry, pairs }) => {
      Object.defineProperty(expiry, 'isStarting' satisfies keyof typeof expiry, { value: false });
      const tick = expiry.tick.bind(expiry);
      expiry.tick = (now) => {
        if (pairs.isKnown) expiry.startEarlierPairs();
        return tick(now);
      };
    });
  },
};

export const ticksByHeartbeat: Plant = {
  name: 'ticks-by-heartbeat',
  story: 'A node ticks only five times a heartbeat, however long that is.',
  scenario: 'trim-at-long-heartbeat',
  onStart(mokka) {
    const ticks = mokka['nodeTicks'];
    plantField(ticks, 'tickMs', ticks['tickMs'], mokka['timing'].heartbeat / 5);
  },
};
