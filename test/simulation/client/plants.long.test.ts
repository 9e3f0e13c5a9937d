import { section } from '../../support/pages';
import { casesOfShare } from '../../support/share';
import { runClientSchedule } from './ClientSchedule';
import { CLIENT_PLANTS, type ClientPlant } from './plants';
import { CONSUMER_SEEDS, OPERATOR_SEEDS, PROFILES, usesBusyKey, usesLocks } from './profiles';

/** A simulator that needs more schedules than this to find a known bug would not find an unknown one. */
const SCHEDULES_MAX = 200;

/** Where to begin, so that a bug is found at once. The search stays in the profile of this seed. */
const FIRST_SEEDS: Readonly<Record<string, number>> = {
  'first-try-not-in-doubt': 71,
  'stream-skips-log': 30,
  'node-stays-busy': 490,
  'cut-node-keeps-streams': 40,
  'quiet-stream-ended': 6,
  'quiet-reader-stays-behind': 216,
  'long-body-is-late': 9,
  'reread-drops-deletions': 71,
  'get-joins-sent-batch': 198,
  'rerun-in-doubt': 155,
  'rerun-keeps-name': 30,
  'missing-pair-unchecked': 70,
  'reads-unchecked': 30,
  'last-commit-unchecked': 111,
  'loop-unchecked': 31,
  'later-read-shares-index': 73,
  'foreign-sent-again': 34,
  'more-forgotten': 30,
  'holding-trusts-signal': 5600,
  'signal-after-delete': 15612,
  'counts-from-answer': 29641,
  'late-put-is-fresh': 3625,
  'takeover-keeps-index': 600,
  'renewals-stay-at-node': 5651,
  'turn-stays-taken': 1606,
  'plain-logs-block-hold': 2600,
  'no-takeover': 610,
  'queued-means-taken': 600,
  'close-skips-work': 1600,
  'late-work-is-released': 2600,
  'retry-keeps-slot': CONSUMER_SEEDS,
  'stopped-key-stays': OPERATOR_SEEDS,
  'resumed-key-drops-events': OPERATOR_SEEDS,
  'loss-by-old-control': OPERATOR_SEEDS + 83,
  'event-jumps-queue': CONSUMER_SEEDS,
  'catch-up-misses-event': CONSUMER_SEEDS + 10,
  'marks-unread': CONSUMER_SEEDS,
  'doubt-is-failure': CONSUMER_SEEDS + 42,
  'late-commit-is-stored': CONSUMER_SEEDS + 3,
  'save-passes-commit': CONSUMER_SEEDS + 42,
  'save-passes-old-mark': CONSUMER_SEEDS,
  'shared-commit-hides-conflict': CONSUMER_SEEDS + 9,
  'stop-skips-save': CONSUMER_SEEDS + 6,
  'catch-up-repeats-event': CONSUMER_SEEDS + 4,
  'starts-without-saves': CONSUMER_SEEDS + 24,
  'read-means-handled': CONSUMER_SEEDS,
};

async function failureOf(seed: number, plant: ClientPlant | null = null): Promise<string | null> {
  return (await runClientSchedule({ seed, plant, words: false })).failure;
}

test.each(casesOfShare(CLIENT_PLANTS))('$name is caught by the rule $rule: $story', async (plant) => {
  let seed = FIRST_SEEDS[plant.name] ?? 0;
  // Only each fourth seed of a profile has transactions, and only some hundreds have locks.
  const rounds = usesBusyKey(seed) ? 16 : plant.rule === 'Transactions' ? 4 : 1;
  const step = usesLocks(seed) ? 1000 : PROFILES.length * rounds;
  const end = seed + SCHEDULES_MAX * step;
  while (seed < end && (await failureOf(seed, plant))?.includes(`${plant.rule}: `) !== true) seed += step;
  expect(seed).toBeLessThan(end);
  // It is the bug that is caught, not the schedule that is wrong.
  expect(await failureOf(seed)).toBeNull();
});

test('docs/developing.md names the rules of the planted bugs, and each of its rules has one', () => {
  const [, names = ''] =
    /these rules: (.*)/.exec(section('docs/developing.md', 'The client in the simulator')) ?? [];
  const listed = [...names.matchAll(/`(.+?)`/g)].map(([, rule]) => rule);
  expect(listed).toEqual([...new Set(CLIENT_PLANTS.map(({ rule }) => rule))]);
});
