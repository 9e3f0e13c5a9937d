import { codeOf, type AttemptOutcome, type PushRecord } from '../../../support/history/History';
import { Overthrow } from './overthrow';
import type { Pushed, Scenario } from '../Scenario';

/**
 * A leader that is cut off has appended what nobody else will ever hold. By where its log ends now, it must refuse no push:
 * the cluster's log does not end there.
 */
export function judgedByALostTail(it: Scenario): boolean {
  const leader = it.leader();
  it.push(leader);
  it.expectEqualLogs();
  it.cut([leader]);
  it.beginPush(leader);
  it.wait(5);
  it.beginPushBehind(leader, 0);
  it.wait(50);
  const leads = it.cluster.leaders.includes(leader);
  it.crash(leader);
  it.leader(it.nodes.filter((node) => node !== leader));
  it.heal();
  it.start(leader);
  it.expectEqualLogs();
  return leads;
}

/** A push behind a log that another leader has committed: the old one, whose log is shorter, must not say that it ends before. */
export function judgedByAnOldLeader(it: Scenario): boolean {
  it.push(0);
  it.expectEqualLogs();
  const [voter = 0, rival = 0] = it.followers();
  const leader = it.leader();
  const overthrow = new Overthrow(it, { leader, voter, rival });
  it.wait(500);
  if (!overthrow.happens()) return false;
  it.push(rival);
  // The clients know that the one came after the other.
  it.wait(1);
  const leads = it.cluster.leaders.includes(leader);
  it.beginPushBehind(leader, 0);
  it.wait(100);
  overthrow.end();
  it.expectEqualLogs();
  return leads;
}

/** How many other pushes come between a push and its retry: more than are remembered. */
const PUSHES_BETWEEN = 12;

/** A push is committed and its answer lost. It is tried again elsewhere with the same `since`, when no leader remembers it. */
export function retryWithSince(it: Scenario): boolean {
  const retry = lateRetry(it, () => undefined);
  return retry !== null && 'entry' in retry && retry.entry.index === 2;
}

/** The same, but the log of the first try is trimmed meanwhile. */
export function retryAfterTrim(it: Scenario): boolean {
  return codeOf(lateRetry(it, (leader) => it.trim(leader, 3))) === 'STALE_NONCE';
}

/**
 * A push is committed, trimmed and forgotten while its node is cut off. The node sends it again, and cannot know its outcome.
 * The caller repeats it at the same node, which knows that this call stores nothing.
 */
export function resentAfterTrim(it: Scenario): boolean {
  const leader = it.leader();
  const [pusher = 0] = it.followers();
  const record = beginUnansweredPush(it, leader, [pusher, pusher]);
  it.cut([pusher]);
  it.intercept(() => null);
  it.pushMany(leader, PUSHES_BETWEEN);
  it.trim(leader, 3);
  it.wait(1000);
  it.heal();
  it.until('it has ended', () => !record.attempts.includes(null), 20_000);
  it.expectEqualLogs();
  return record.attempts.map(codeOf).join() === 'UNKNOWN_OUTCOME,STALE_NONCE';
}

/** A trimmed push is repeated at a leader that had lost its disk. That leader can find the first try only in its receipts. */
export function retryAtWipedLeader(it: Scenario): boolean {
  const named = { session: '00000000000000aa', nonce: 1 };
  const [leader, followers] = [it.leader(), it.followers()];
  it.push(leader, named, 'once');
  it.pushMany(leader, 3);
  it.trim(leader, 2);
  for (const node of followers) {
    it.wipe(node);
    it.start(node);
    it.until(`node ${node} is a member again`, () => it.membership(node) === 'voter');
  }
  it.crash(leader);
  expect(it.push(it.leader(followers), named, 'once')).toBe(1);
  expect(it.logs.filter((value) => value === 'once')).toHaveLength(1);
  return true;
}

/** Returns the outcome of the retry; null if the first try was not committed. */
function lateRetry(it: Scenario, meanwhile: (leader: number) => void): AttemptOutcome {
  const leader = it.leader();
  const [lonely = 0, other = 0] = it.followers();
  const record = beginUnansweredPush(it, leader, [lonely, other]);
  const isCommitted = it.logs.includes(record.value);
  it.crash(lonely);
  it.intercept(() => null);
  it.start(lonely);
  it.pushMany(leader, PUSHES_BETWEEN);
  meanwhile(leader);
  expect(record.attempts).toEqual([null]);
  it.until('it was tried again', () => (record.attempts[1] ?? null) !== null, 12_000);
  it.expectEqualLogs();
  return isCommitted ? (record.attempts[1] ?? null) : null;
}

/** Begins the log's second push at the first of these nodes, which gets nothing from the leader. It is retried at the others. */
function beginUnansweredPush(it: Scenario, leader: number, nodes: readonly number[]): PushRecord {
  it.push(leader);
  it.expectEqualLogs();
  it.intercept((from, to) => (from === leader && to === nodes[0] ? [] : null));
  const record = it.beginRetriedPush(nodes, { session: '00000000000000aa', nonce: 1 }, 8000);
  it.wait(100);
  return record;
}

/** More pushes than a node reads back, one a tick, from its start until it leads. */
const PUSHES_TO_READ_BACK = 200;

/** All nodes start again, and a push is tried again before the next leader has read back that it made an entry. */
export function retryAfterStart(it: Scenario): boolean {
  const leader = it.leader();
  it.push(leader);
  const name = { session: '00000000000000aa', nonce: 1 };
  const index = it.push(leader, name, 'again');
  it.pushMany(leader, PUSHES_TO_READ_BACK);
  it.expectEqualLogs();
  it.crash(...it.nodes);
  it.start(...it.nodes);
  const next = it.leader();
  const remembersAll = it.cluster.processAt(next)?.mokka['replicatedLog'].localLog.readBack.remembersAll;
  expect(it.push(next, name, 'again')).toBe(index);
  return remembersAll === false;
}

/** A conditional push ends without an answer, and is repeated when its condition holds. Then the first try's refusal arrives. */
export function lateRefusal(it: Scenario): boolean {
  const leader = it.leader();
  const [pusher = 0] = it.followers();
  it.push(leader);
  it.expectEqualLogs();
  it.intercept((_from, _to, words) => (words.startsWith('answers') ? [400] : null));
  const record = it.beginRepeatedPushBehind(pusher, 1, 200);
  it.wait(50);
  it.push(leader);
  it.intercept((_from, _to, words) => (words.startsWith('forward') ? [300] : null));
  it.wait(2000);
  expect(record.failedConditions).toEqual([]);
  return it.logs.includes(record.value);
}

/** The same, but the repeat is refused. Then the condition holds, and the first try arrives. */
export function lateTry(it: Scenario): boolean {
  const leader = it.leader();
  const [pusher = 0] = it.followers();
  it.push(leader);
  it.expectEqualLogs();
  it.intercept((_from, _to, words) => (words.startsWith('forward') ? [800] : null));
  const record = it.beginRepeatedPushBehind(pusher, 1, 200);
  it.wait(50);
  it.intercept(() => null);
  it.wait(500);
  it.push(leader);
  it.wait(2000);
  expect(record.failedConditions).toEqual([]);
  return it.logs.includes(record.value);
}

/** A follower finds a repeated push in its own log. The leader's answer arrives when another value with that name waits there. */
export function lateAnswerAfterOwnLog(it: Scenario): boolean {
  const leader = it.leader();
  const [pusher = 0] = it.followers();
  const name = { session: '00000000000000aa', nonce: 1 };
  it.push(leader);
  it.expectEqualLogs();
  it.intercept((from, to, words) =>
    from === leader && to === pusher ? [words.startsWith('answers') ? 400 : 60] : null,
  );
  it.push(leader, name, 'first');
  const isBehind = it.cluster.processAt(pusher)?.mokka.commitIndex !== it.committed;
  it.push(pusher, name, 'first');
  expectRefused(it, it.beginPush(pusher, name, 'another'));
  return isBehind;
}

/** The same, but the follower's log is behind, and the first push has ended at its deadline. */
export function lateAnswerAfterDeadline(it: Scenario): boolean {
  const leader = it.leader();
  const [pusher = 0] = it.followers();
  const name = { session: '00000000000000aa', nonce: 1 };
  it.push(leader);
  it.expectEqualLogs();
  it.intercept((_from, to, words) => {
    if (to === pusher && words.startsWith('append')) return [];
    if (words.startsWith('forward')) return [60];
    return words.startsWith('answers') ? [400] : null;
  });
  const first = it.beginRetriedPush([pusher], name, 100);
  it.push(leader, name, first.value);
  it.wait(300);
  const other = it.beginPush(pusher, name, 'another');
  it.wait(500);
  it.intercept(() => null);
  expectRefused(it, other);
  return codeOf(first.attempts[0] ?? null) === 'UNKNOWN_OUTCOME';
}

/** The same, but the first push was made by an earlier process of the follower. */
export function lateAnswerAfterRestart(it: Scenario): boolean {
  const leader = it.leader();
  const [pusher = 0] = it.followers();
  const name = { session: '00000000000000aa', nonce: 1 };
  it.push(leader);
  it.expectEqualLogs();
  it.intercept((_from, _to, words) => (words.startsWith('append ') ? [] : null));
  const first = it.beginPush(pusher, name);
  it.wait(50);
  it.crash(pusher);
  it.start(pusher);
  it.expectFollows(pusher, leader);
  let isAnswered = false;
  it.intercept((_from, to, words) => {
    // An empty append lets the follower agree with its leader.
    if (to === pusher && words.startsWith('append ')) return words.includes('[]') ? null : [];
    isAnswered ||= words.startsWith('answers');
    return words.startsWith('answers') ? [400] : null;
  });
  it.until('the first value is committed', () => it.logs.includes(first.value));
  it.wait(20);
  const isLate = isAnswered;
  const other = it.beginPush(pusher, name, 'another');
  it.wait(500);
  it.intercept(() => null);
  expectRefused(it, other);
  return isLate;
}

/** Plays a story with nodes of protocol 10, whose answers have no serial. */
export function withoutSerials(play: (it: Scenario) => boolean): (it: Scenario) => boolean {
  return (it) => {
    it.crash(...it.nodes);
    it.cluster.releases.atStart = () => 10;
    it.start(...it.nodes);
    return play(it);
  };
}

function expectRefused(it: Scenario, pushed: Pushed): void {
  it.until('it is answered', () => pushed.index !== null || pushed.error !== null);
  expect(pushed).toMatchObject({ index: null, error: { code: 'NONCE_REUSED' } });
}

/** A push waits at a follower that has not carried out a trim. The leader refuses its retry as TRIMMED. Then that follower leads. */
export function refusedAsTrimmed(it: Scenario): boolean {
  return refusedBeforeLateLeader(it, () => undefined);
}

/** The same, but the follower has restarted, and the trim is older than the entries that it reads back. */
export function refusedAsTrimmedAfterStart(it: Scenario): boolean {
  return refusedBeforeLateLeader(it, (leader, late) => {
    it.pushMany(leader, PUSHES_BETWEEN);
    it.expectEqualLogs();
    it.crash(late);
    it.start(late);
    it.expectFollows(late, leader);
  });
}

function refusedBeforeLateLeader(it: Scenario, afterTrim: (leader: number, late: number) => void): boolean {
  const leader = it.leader();
  const [late = 0, other = 0] = it.followers();
  it.pushMany(leader, 2);
  // A real store may need seconds to prepare a trim. This process never gets that far.
  const slowLog = it.cluster.processAt(late)?.mokka['replicatedLog'].localLog;
  if (slowLog !== undefined) slowLog.hasTrim = () => false;
  it.trim(leader, 2);
  it.expectEqualLogs();
  afterTrim(leader, late);
  it.intercept((from, _to, words) =>
    words.startsWith('forward') || (from === other && words.startsWith('PRE_VOTE ')) ? [] : null,
  );
  const record = it.beginFirstOfKey('new-key', [late, leader], 100);
  it.until('the retry is refused', () => codeOf(record.attempts[1] ?? null) === 'TRIMMED');
  const hasOldFloor = it.cluster.machine(late).disk.floor.index === 0;
  it.crash(leader);
  it.until('the first try has ended', () => record.attempts[0] !== null);
  return hasOldFloor && it.cluster.leaders.includes(late);
}
