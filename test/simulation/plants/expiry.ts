import { keyTextOf, encodeExpiry } from '../../../src/entry/payload';
import type { PairExpiry } from '../../../src/mokka/expiry/PairExpiry';
import { EXPIRY, PAIRS } from '../../../src/mokka/members/ClusterLevel';
import type { Leader } from '../../../src/mokka/replication/Leader';
import type { Plant } from '../simulator/Plant';
import { localLogOf, plantInLeaders } from './inside';

function inExpiry(plant: (expiry: PairExpiry, leader: Leader) => void): NonNullable<Plant['onStart']> {
  return (mokka) => plantInLeaders(mokka, (leader) => plant(leader.expiry, leader));
}

/** Changes the parts that a leader's expiry works with. */
function withParts(changes: (parts: PairExpiry['parts'], leader: Leader) => Partial<PairExpiry['parts']>) {
  return inExpiry((expiry, leader) => Object.assign(expiry['parts'], changes(expiry['parts'], leader)));
}

export const renewalKeepsTimer: Plant = {
  name: 'renewal-keeps-timer',
  story: 'A leader confirms a renewal, and lets the timer run on.',
  needsExpiry: true,
  onStart: inExpiry((expiry) => {
    const renew = expiry.renew.bind(expiry);
    expiry.renew = (pairs) => {
      expiry['start'] = () => undefined;
      const results = renew(pairs);
      Reflect.deleteProperty(expiry, 'start');
      return results;
    };
  }),
};

export const timerFromPut: Plant = {
  name: 'timer-from-put',
  story: 'A new leader counts the time of a pair from its put, and knows nothing of its renewals.',
  scenario: 'held-through-elections',
  onStart: inExpiry((expiry) => {
    const startEarlierPairs = expiry.startEarlierPairs.bind(expiry);
    expiry.startEarlierPairs = () => {
      expiry['start'] = (slot, { logNumber, createdAt, ttlMs }) =>
        expiry['dated'].set({ slot, logNumber, dueAt: createdAt + ttlMs });
      startEarlierPairs();
      Reflect.deleteProperty(expiry, 'start');
    };
  }),
};

export const earlierPairsStay: Plant = {
  name: 'earlier-pairs-stay',
  story: 'A new leader starts no timers for the pairs of earlier terms.',
  needsExpiry: true,
  onStart: inExpiry((expiry) => (expiry['unstartedFrom'] = Infinity)),
};

export const renewalUnconfirmed: Plant = {
  name: 'renewal-unconfirmed',
  story: 'A leader answers a renewal without a quorum. The next leader lets the pair expire.',
  scenario: 'old-leader-renews',
  onStart(mokka) {
    mokka['renewalRequests']['restartTimers'] = (pairs, done) =>
      done(mokka['replicatedLog'].leading?.expiry.renew(pairs) ?? null);
  },
};

/** The committed pairs, without the leader's later writes. */
const withoutTail = withParts(({ pairs, committed }) => ({
  pairs: {
    get isKnown() {
      return pairs.isKnown;
    },
    logNumberOf: (key) => committed.index.get(keyTextOf(key))?.logNumber ?? 0,
  },
}));

export const renewalAfterExpiry: Plant = {
  name: 'renewal-after-expiry',
  story: 'A leader renews a pair whose expiry it has appended.',
  scenario: 'renewal-after-expiry',
  onStart: withoutTail,
};

export const expiryOvertakesPut: Plant = {
  name: 'expiry-overtakes-put',
  story: 'A leader appends an expiry although a later put is on its way. It deletes the new pair.',
  scenario: 'put-before-expiry',
  onStart: withoutTail,
};

export const stoppedTimeCounts: Plant = {
  name: 'stopped-time-counts',
  story: 'The time in which a leader was stopped counts for its timers.',
  scenario: 'stopped-while-held',
  onStart: inExpiry((expiry) => Reflect.set(expiry['time'], 'gapMsMax', 60_000)),
};

export const timeWithoutQuorumCounts: Plant = {
  name: 'time-without-quorum-counts',
  story: 'Timers run on while the leader hears no quorum, and so gets no renewals.',
  scenario: 'held-without-quorum',
  onStart: withParts(() => ({ quorumHeardAt: () => Infinity })),
};

export const longTimeBeginsAgain: Plant = {
  name: 'long-time-begins-again',
  story: 'Each leader gives a pair of more than 5 minutes its whole time again.',
  scenario: 'long-time-through-elections',
  onStart: inExpiry((expiry) => {
    expiry['start'] = (slot, { logNumber, ttlMs }) =>
      expiry['dated'].set({ slot, logNumber, dueAt: expiry['parts'].wallClock.now() + ttlMs });
  }),
};

export const expiresAfterJump: Plant = {
  name: 'expires-after-jump',
  story: 'Only a leader watches the clocks, so the next one misses their jump.',
  scenario: 'clocks-jump-past-expiry',
  onStart(mokka) {
    const jumps = mokka['clockJumps'];
    const trustedTime = jumps.trustedTime.bind(jumps);
    jumps.trustedTime = () => (mokka.leads ? trustedTime() : null);
  },
};

export const expiresByOtherClock: Plant = {
  name: 'expires-by-other-clock',
  story: "A leader dates a put by its own clock, and expires it by the cluster's time alone.",
  scenario: 'leader-clock-behind',
  onStart: withParts(() => ({ wallClock: { now: () => Infinity } })),
};

export const expiryIgnoresSpace: Plant = {
  name: 'expiry-ignores-space',
  story: 'A leader appends an expiry for which no disk has space.',
  scenario: 'expiry-without-space',
  onStart: withParts((_parts, leader) => ({
    stageExpiry: (key) => Boolean(leader['stageLog'](null, encodeExpiry(key))),
  })),
};

export const copyDropsTime: Plant = {
  name: 'copy-drops-time',
  story: 'A copy of a pair lacks its time.',
  needsExpiry: true,
  onStart(mokka) {
    const log = localLogOf(mokka);
    const stageCopy = log.stageCopy.bind(log);
    log.stageCopy = (term, createdAt, pairs) =>
      stageCopy(
        term,
        createdAt,
        pairs.map((pair) => ({ ...pair, ttlMs: null })),
      );
  },
};

export const checkpointDropsTime: Plant = {
  name: 'checkpoint-drops-time',
  story: 'A node that starts takes no TTLs from its checkpoint.',
  needsExpiry: true,
  onStore: () => undefined,
  onStart(mokka) {
    const { index } = mokka['replicatedLog'].pairs;
    const loadPair = index.loadPair.bind(index);
    index.loadPair = (keyText, location) => loadPair(keyText, location, null);
  },
};

export const timeBeforeLevel: Plant = {
  name: 'time-before-level',
  story:
    'A leader stores the first put with a TTL at the level of pairs. Release 0.5.0 would open its store.',
  needsExpiry: true,
  onStart(mokka) {
    plantInLeaders(mokka, ({ level }) => {
      const allows = level.allows.bind(level);
      level.allows = (feature) => allows(feature === EXPIRY ? PAIRS : feature);
    });
  },
};
