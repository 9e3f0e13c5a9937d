import {
  olderRegister,
  removalAfterUnseenWipe,
  replacementOfLateVoter,
  wipedDuringReplacement,
  wipedFounders,
} from '../changes';
import { QUIET_NETWORK, type NetworkSettings } from '../../simulator/SimulatedNetwork';
import type { Plant } from '../../simulator/Plant';
import {
  clockCorrected,
  lateClockAtEachStart,
  clocksJump,
  restartsAfterJump,
  RETAINING,
  RETAINING_SECONDS,
} from './clocks';
import { repeatedTrim, retentionOnFullDisks, trimsBesideConsumers, withConsumers } from './consumers';
import {
  judgedByALostTail,
  judgedByAnOldLeader,
  lateAnswerAfterDeadline,
  lateAnswerAfterOwnLog,
  lateAnswerAfterRestart,
  lateRefusal,
  lateTry,
  refusedAsTrimmed,
  refusedAsTrimmedAfterStart,
  resentAfterTrim,
  retryAfterStart,
  retryAfterTrim,
  retryAtWipedLeader,
  retryWithSince,
} from './conditions';
import { fullAfterNeeded, lateSaveOfReplaced } from './disks';
import {
  CALM,
  clocksJumpPastExpiry,
  expiryWithoutSpace,
  heldThroughElections,
  heldWithoutQuorum,
  leaderClockBehind,
  longTimeThroughElections,
  oldLeaderRenews,
  PATIENT,
  putBeforeExpiry,
  renewalAfterExpiry,
  stoppedWhileHeld,
} from './expiry';
import { lateName, nameAfterStart } from './names';
import { lockBehindManyTimers, namedPushAfterStart, SMALL_STEPS, trimAtLongHeartbeat } from './restarts';
import { formedOnAnswersOfDifferentMoments } from './forming';
import { userDoesNotComeBack } from './groups';
import { neededFollowerFreezes, pausesAreNoSilence, readAtLateFollower, VERY_LATE } from './idle';
import { DURABLE, syncOfLeaderHangs } from './lateSyncs';
import {
  deletedByNextLeader,
  floorBeforeCopies,
  morePairsThanRetained,
  putBeforeLevel,
  refusedBeforeDelete,
  writesDuringTrim,
} from './pairs';
import { refusedBeforeReached } from './transactions';
import { lateWords, standingFence, wipedVoter } from './readmissions';
import {
  askedFollowerFails,
  lateAnswers,
  lateConfirmation,
  lateRequest,
  learnerAsks,
  minorityReads,
  oldLeaderAsks,
  roundInFlight,
  staleMiss,
  wipedAsker,
} from './reads';
import { conflictsInSequence, lostForward, refusedInSequence, repeatedLoad } from './sequences';
import { getsOutOfFullDisks, oneSmallPair, otherFilesFillDisks, SMALL_DISKS } from './smallDisks';
import { story, type Scenario, type ScenarioOptions } from '../Scenario';
import {
  borderAwaitsMember,
  recordBeforeBorder,
  recordsAfterStart,
  recordsAtRandom,
  trimmedBeforeRecords,
} from './records';
import {
  copiedAndErased,
  erasedBeforeOrder,
  floorPassesOrder,
  killedAfterRewrite,
  ONE_FILE,
  trimPassesOrder,
} from './erasure';

/** A named story that planted bugs are played against. */
interface NamedStory extends ScenarioOptions {
  readonly size: number;
  /** Returns whether it came to what it is about; what happens before is left to chance. */
  readonly play: (scenario: Scenario) => boolean;
}

/**
 * Links that are made at once, so that who comes back with an empty disk is met while the old leader still
 * leads.
 */
const QUICK_LINKS: NetworkSettings = { ...QUIET_NETWORK, connectMax: 10_000, reorders: true };

const stories = {
  'wiped-voter': { size: 3, play: wipedVoter },
  'late-words': { size: 3, play: lateWords },
  'standing-fence': { size: 3, play: standingFence },
  'stale-miss': { size: 3, play: staleMiss },
  'late-answers': { size: 3, play: lateAnswers },
  'round-under-way': { size: 3, play: roundInFlight },
  'wiped-asker': { size: 3, play: wipedAsker },
  'learner-asks': { size: 3, spares: 1, play: learnerAsks },
  'minority-reads': { size: 5, play: minorityReads },
  'late-confirmation': { size: 3, play: lateConfirmation },
  'late-request': { size: 3, play: lateRequest },
  'old-leader-asks': { size: 3, play: oldLeaderAsks },
  'asked-follower-fails': { size: 3, play: askedFollowerFails },
  'judged-by-a-lost-tail': { size: 3, play: judgedByALostTail },
  'judged-by-an-old-leader': { size: 3, play: judgedByAnOldLeader },
  'late-answer-after-own-log': { size: 3, play: lateAnswerAfterOwnLog },
  'late-answer-after-deadline': { size: 3, play: lateAnswerAfterDeadline },
  'late-answer-after-restart': { size: 3, play: lateAnswerAfterRestart },
  'late-refusal': { size: 3, play: lateRefusal },
  'late-try': { size: 3, play: lateTry },
  'refused-as-trimmed': { size: 3, play: refusedAsTrimmed },
  'refused-as-trimmed-after-start': {
    size: 3,
    limits: { REMEMBERED_PUSHES_MAX: 4 },
    play: refusedAsTrimmedAfterStart,
  },
  'retry-with-since': { size: 3, limits: { REMEMBERED_PUSHES_MAX: 4 }, play: retryWithSince },
  'retry-after-trim': { size: 3, limits: { REMEMBERED_PUSHES_MAX: 4 }, play: retryAfterTrim },
  'resent-after-trim': { size: 3, limits: { REMEMBERED_PUSHES_MAX: 4 }, play: resentAfterTrim },
  'retry-at-wiped-leader': { size: 3, play: (scenario: Scenario) => retryAtWipedLeader(scenario, 1) },
  'late-name': { size: 3, limits: { REMEMBERED_PUSHES_MAX: 4 }, play: lateName },
  'name-after-start': {
    size: 3,
    limits: { REMEMBERED_PUSHES_MAX: 300, REMEMBER_STEP_ENTRIES: 1 },
    play: nameAfterStart,
  },
  'name-at-wiped-leader': { size: 3, play: (scenario: Scenario) => retryAtWipedLeader(scenario, 0) },
  'record-before-border': { size: 3, play: recordBeforeBorder },
  'records-after-start': { size: 3, play: recordsAfterStart },
  'trimmed-before-records': { size: 3, play: trimmedBeforeRecords },
  'border-awaits-member': { size: 3, play: borderAwaitsMember },
  'records-at-random': { size: 3, play: recordsAtRandom },
  'lost-forward': { size: 3, limits: { FORWARD_PUSHES_MAX: 2 }, play: lostForward },
  'refused-in-sequence': { size: 3, play: refusedInSequence },
  'conflicts-in-sequence': { size: 3, play: conflictsInSequence },
  'repeated-load': { size: 3, limits: { REMEMBERED_PUSHES_MAX: 4 }, play: repeatedLoad },
  'retry-after-start': { size: 3, limits: { REMEMBER_STEP_ENTRIES: 1 }, play: retryAfterStart },
  'named-push-after-start': { size: 3, ...SMALL_STEPS, play: namedPushAfterStart },
  'lock-behind-many-timers': { size: 3, ...SMALL_STEPS, play: lockBehindManyTimers },
  'trim-at-long-heartbeat': { size: 3, ...SMALL_STEPS, play: trimAtLongHeartbeat },
  'told-of-replaced': { size: 3, play: lateSaveOfReplaced },
  'sync-of-leader-hangs': { size: 3, ...DURABLE, play: syncOfLeaderHangs },
  'older-register': { size: 5, play: olderRegister },
  'wiped-during-replacement': { size: 3, spares: 1, play: wipedDuringReplacement },
  'removal-after-unseen-wipe': { size: 3, spares: 1, play: removalAfterUnseenWipe },
  'replacement-of-late-voter': { size: 3, spares: 1, play: replacementOfLateVoter },
  'wiped-founders': { size: 3, spares: 2, play: wipedFounders },
  'clocks-jump': { size: 3, ...RETAINING, play: clocksJump },
  'restarts-after-jump': { size: 5, ...RETAINING, play: restartsAfterJump },
  'late-clock-at-each-start': { size: 3, ...RETAINING, play: lateClockAtEachStart },
  'clock-corrected': { size: 3, ...RETAINING_SECONDS, play: clockCorrected },
  'full-after-needed': { size: 3, play: fullAfterNeeded },
  'gets-out-of-full-disks': { size: 3, ...SMALL_DISKS, play: getsOutOfFullDisks },
  'other-files-fill-disks': { size: 3, ...SMALL_DISKS, play: otherFilesFillDisks },
  'one-small-pair': { size: 3, ...SMALL_DISKS, play: oneSmallPair },
  'user-does-not-come-back': { size: 3, play: userDoesNotComeBack },
  'pauses-are-no-silence': { size: 3, play: pausesAreNoSilence },
  'read-at-late-follower': { size: 3, ...VERY_LATE, play: readAtLateFollower },
  'needed-follower-freezes': { size: 3, ...VERY_LATE, play: neededFollowerFreezes },
  'floor-before-copies': { size: 3, limits: { APPEND_ENTRIES_MAX: 1 }, play: floorBeforeCopies },
  'refused-before-delete': { size: 3, play: refusedBeforeDelete },
  'deleted-by-next-leader': { size: 3, play: deletedByNextLeader },
  'more-pairs-than-retained': {
    size: 3,
    limits: { COPY_BYTES_MAX: 500 },
    settings: { ...RETAINING.settings, retain: { bytes: 1000 } },
    play: morePairsThanRetained,
  },
  'put-before-level': { size: 3, play: putBeforeLevel },
  'refused-before-reached': { size: 3, play: refusedBeforeReached },
  'writes-during-trim': { size: 3, play: writesDuringTrim },
  'stopped-while-held': { size: 1, play: stoppedWhileHeld },
  'all-stopped-while-held': { size: 3, play: stoppedWhileHeld },
  'held-without-quorum': { size: 3, ...PATIENT, play: heldWithoutQuorum },
  'held-through-elections': { size: 3, play: heldThroughElections },
  'old-leader-renews': { size: 3, play: oldLeaderRenews },
  'renewal-after-expiry': { size: 3, play: renewalAfterExpiry },
  'put-before-expiry': { size: 3, play: putBeforeExpiry },
  'long-time-through-elections': { size: 3, ...CALM, play: longTimeThroughElections },
  'clocks-jump-past-expiry': { size: 3, play: clocksJumpPastExpiry },
  'leader-clock-behind': { size: 3, play: leaderClockBehind },
  'expiry-without-space': { size: 3, play: expiryWithoutSpace },
  'consumers-hold-logs': { size: 3, ...withConsumers({ logs: 3 }), play: trimsBesideConsumers },
  'consumers-hold-days': { size: 3, ...withConsumers({ days: 0.5 / 86_400 }), play: trimsBesideConsumers },
  'consumers-refuse-trims': { size: 3, ...withConsumers(null), play: trimsBesideConsumers },
  'repeated-trim': { size: 3, ...withConsumers(null), play: repeatedTrim },
  'retention-on-full-disks': {
    size: 3,
    ...withConsumers({ logs: 3 }),
    // All pushes are remembered, so only full disks cause a trim.
    limits: { REMEMBERED_PUSHES_MAX: 1000 },
    play: retentionOnFullDisks,
  },
  'erased-before-order': { size: 3, limits: { APPEND_ENTRIES_MAX: 1 }, play: erasedBeforeOrder },
  'copied-and-erased': { size: 3, ...ONE_FILE, play: copiedAndErased },
  'trim-passes-order': { size: 3, ...ONE_FILE, play: trimPassesOrder },
  'floor-passes-order': { size: 3, ...ONE_FILE, play: floorPassesOrder },
  'killed-after-rewrite': { size: 3, ...ONE_FILE, play: killedAfterRewrite },
  forming: { size: 5, play: formedOnAnswersOfDifferentMoments },
} satisfies Record<string, NamedStory>;

/** Their names, for tests and plants. */
export const storyNames = Object.keys(stories) as readonly (keyof typeof stories)[];

/**
 * Plays a named story; rejects with what must not have been.
 *
 * @returns whether it came to what it is about.
 */
export async function playStory(name: string, seed: number, plant?: Plant): Promise<boolean> {
  const named = storyNames.find((known) => known === name);
  if (named === undefined) throw new Error(`there is no story '${name}'`);
  const { size, play, ...own }: NamedStory = stories[named];
  let came = false;
  const options = { ...own, seed, network: QUICK_LINKS, ...(plant === undefined ? {} : { plant }) };
  await story(size, (scenario) => (came = play(scenario)), options);
  return came;
}
