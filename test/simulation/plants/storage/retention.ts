import type { LogAge, Retention } from '../../../../src/mokka/Retention';
import type { LogPart } from '../../../../src/storage/LogStore';
import { plantField, plantInLeaders } from '../inside';
import type { Plant } from '../../simulator/Plant';
import type { SimulatedMokka } from '../../simulator/SimulatedMokka';

/** Retention trims whole files. Stores in memory have none, so these bugs need no change of the store. */
const onStore = (): void => undefined;

/** Plants a bug in what trims by the cluster's settings, where there are any. */
function plantInRetention({ retention }: SimulatedMokka, plant: (retention: Retention) => void): void {
  if (retention !== undefined) plant(retention);
}

export const retainsFewerLogs: Plant = {
  name: 'retains-fewer-logs',
  story: 'Of the last logs, which a cluster is to keep, the leader trims the earlier half.',
  onStore,
  onStart(mokka) {
    plantInRetention(mokka, (retention) => {
      const retain = retention['retain'];
      if (retain.logs === undefined) return;
      plantField(retention, 'retain', retain, { ...retain, logs: Math.floor(retain.logs / 2) });
    });
  },
};

export const retainsFewerBytes: Plant = {
  name: 'retains-fewer-bytes',
  story: 'A leader trims one file more than is too much.',
  onStore,
  onStart(mokka) {
    plantInRetention(mokka, (retention) => {
      const retain = retention['retain'];
      if (retain.bytes === undefined) return;
      plantField(retention, 'retain', retain, { ...retain, bytes: Math.max(0, retain.bytes - 600) });
    });
  },
};

export const ageByOwnClock: Plant = {
  name: 'age-by-own-clock',
  story: 'A leader judges the age of logs by its own clock, which may be hours ahead.',
  onStore,
  onStart(mokka) {
    plantInRetention(mokka, (retention) => {
      const own = { now: () => Date.now() };
      plantField(retention, 'jumps', retention['jumps'], { trustedTime: own.now });
      plantField(retention['age'], 'clock', retention['age']['clock'], own);
    });
  },
};

export const datesByOwnClock: Plant = {
  name: 'dates-by-own-clock',
  story: 'A leader dates logs by its own clock, which may be hours behind, and they are too old at once.',
  onStore,
  onStart(mokka) {
    const wallClock = { now: () => Date.now() };
    plantInLeaders(mokka, (replication) =>
      plantField(replication, 'wallClock', replication['wallClock'], wallClock),
    );
  },
};

export const retainsMore: Plant = {
  name: 'retains-more',
  story: 'A leader looks once at what the cluster retains, and never again.',
  onStore,
  onStart(mokka) {
    plantInRetention(mokka, (retention) => {
      const tick = retention.tick.bind(retention);
      retention.tick = (now) => {
        if (retention['polledAt'] < 0) tick(now);
      };
    });
  },
};

export const earlierDateIsIgnored: Plant = {
  name: 'earlier-date-is-ignored',
  story: 'After a leader whose clock was seconds ahead, right dates do not count, and their logs stay.',
  scenario: 'clock-corrected',
  onStore,
  onStart(mokka) {
    plantInRetention(mokka, (retention) => {
      const age = retention['age'];
      const madeBefore = age.madeBefore.bind(age);
      age.madeBefore = (time, parts) => {
        const oldTo = madeBefore(time, parts);
        const oldParts = parts.filter(({ last }) => last <= oldTo);
        return lastInOrder(age, oldParts);
      };
    });
  },
};

/** The end of the last part whose date is not before any earlier date; 0 if there is none. */
function lastInOrder(age: LogAge, parts: readonly Pick<LogPart, 'last'>[]): number {
  const now = age['clock'].now();
  const counted = (date: number): number => (date > now ? 0 : date);
  let latest = counted(age['floorDate']);
  let first = age['log'].floor.index + 1;
  let found = 0;
  for (const { last } of parts) {
    const date = counted(age['dateOf'](last));
    latest = Math.max(latest, counted(age['dateOf'](first)), date);
    if (date === latest) found = last;
    first = last + 1;
  }
  return found;
}

export const jumpIsTrusted: Plant = {
  name: 'jump-is-trusted',
  story:
    'A leader measures the age of logs by the median of the clocks, right after most of them have jumped.',
  scenario: 'clocks-jump',
  onStore,
  onStart(mokka) {
    mokka['clockJumps'].trustedTime = () => mokka['clocks'].now();
  },
};

export const restartEndsPause: Plant = {
  name: 'restart-ends-pause',
  story: 'A node that restarts after a jump of the clocks does not learn the pause from the others.',
  scenario: 'clocks-jump',
  onStore,
  onStart(mokka) {
    mokka['clockJumps'].reported = () => undefined;
  },
};

export const pauseNotPassedOn: Plant = {
  name: 'pause-not-passed-on',
  story:
    'A node that restarts after a jump of the clocks learns the pause, and does not report it to the next one.',
  scenario: 'restarts-after-jump',
  onStore,
  onStart(mokka) {
    const jumps = mokka['clockJumps'];
    const hasRestarted = mokka.entryAt(1) !== null;
    if (hasRestarted) Object.defineProperty(jumps, 'report' satisfies keyof typeof jumps, { value: {} });
  },
};

export const echoProlongsPause: Plant = {
  name: 'echo-prolongs-pause',
  story: 'A node takes each report of a pause as new, also the echo of its own.',
  scenario: 'restarts-after-jump',
  onStore,
  onStart(mokka) {
    mokka['clockJumps']['knownIds'].includes = () => false;
  },
};

export const jumpSeenLate: Plant = {
  name: 'jump-seen-late',
  story:
    'A follower sees that the other followers’ clocks have jumped only when they restart, and begins the pause again.',
  scenario: 'restarts-after-jump',
  onStore,
  onStart(mokka) {
    mokka['greetAll'] = () => undefined;
  },
};

export const firstClocksDecide: Plant = {
  name: 'first-clocks-decide',
  story:
    'A node that starts takes the clocks that it knows for all, and sees a jump when it hears the others.',
  scenario: 'late-clock-at-each-start',
  onStore,
  onStart(mokka) {
    const clocks = mokka['clocks'];
    plantField(clocks, 'members', clocks['members'], { voters: [] });
  },
};

export const correctionUnreported: Plant = {
  name: 'correction-unreported',
  story: 'A follower does not report its corrected clock to the other follower.',
  scenario: 'late-clock-at-each-start',
  onStore,
  onStart(mokka) {
    mokka['clockJumps'].tick = () => undefined;
  },
};
