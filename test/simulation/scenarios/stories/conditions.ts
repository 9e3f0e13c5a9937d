import { codeOf, type AttemptOutcome, type PushRecord } from '../../../support/history/History';
import { Overthrow } from './overthrow';
import type { Pushed, Scenario } from '../Scenario';

/**
 * A leader that is cut off has appended what nobody else will ever hold. By where its log ends now, it must
 * refuse no push: the cluster's log does not end there.
 */
export function judgedByALostTail(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.push(leader);
  scenario.expectEqualLogs();
  scenario.cut([leader]);
  scenario.beginPush(leader);
  scenario.wait(5);
  scenario.beginPushBehind(leader, 0);
  scenario.wait(50);
  const leads = scenario.cluster.leaders.includes(leader);
  scenario.crash(leader);
  scenario.leader(scenario.nodes.filter((node) => node !== leader));
  scenario.heal();
  scenario.start(leader);
  scenario.expectEqualLogs();
  return leads;
}

/**
 * A push behind a log that another leader has committed: the old one, whose log is shorter, must not say that
 * it ends before.
 */
export function judgedByAnOldLeader(scenario: Scenario): boolean {
  scenario.push(0);
  scenario.expectEqualLogs();
  const [voter = 0, rival = 0] = scenario.followers();
  const leader = scenario.leader();
  const overthrow = new Overthrow(scenario, { leader, voter, rival });
  scenario.wait(500);
  if (!overthrow.happens()) return false;
  scenario.push(rival);
  // The clients know that the one came after the other.
  scenario.wait(1);
  const leads = scenario.cluster.leaders.includes(leader);
  scenario.beginPushBehind(leader, 0);
  scenario.wait(100);
  overthrow.end();
  scenario.expectEqualLogs();
  return leads;
}

/** How many other pushes come between a push and its retry: more than are remembered. */
const PUSHES_BETWEEN = 12;

/**
 * A push is committed and its answer lost. It is tried again elsewhere with the same `since`, when no leader
 * remembers it.
 */
export function retryWithSince(scenario: Scenario): boolean {
  const retry = lateRetry(scenario, () => undefined);
  return retry !== null && 'entry' in retry && retry.entry.index === 2;
}

/** The same, but the log of the first try is trimmed meanwhile. */
export function retryAfterTrim(scenario: Scenario): boolean {
  return codeOf(lateRetry(scenario, (leader) => scenario.trim(leader, 3))) === 'STALE_NONCE';
}

/**
 * A push is committed, trimmed and forgotten while its node is cut off. The node sends it again, and cannot
 * know its outcome. The caller repeats it at the same node, which knows that this call stores nothing.
 */
export function resentAfterTrim(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [pusher = 0] = scenario.followers();
  const record = beginUnansweredPush(scenario, leader, [pusher, pusher]);
  scenario.cut([pusher]);
  scenario.intercept(() => null);
  scenario.pushMany(leader, PUSHES_BETWEEN);
  scenario.trim(leader, 3);
  scenario.wait(1000);
  scenario.heal();
  scenario.until('it has ended', () => !record.attempts.includes(null), 20_000);
  scenario.expectEqualLogs();
  return record.attempts.map(codeOf).join() === 'UNKNOWN_OUTCOME,STALE_NONCE';
}

/**
 * A trimmed push is repeated at a leader that had lost its disk. That leader can find the first try only in
 * its receipts.
 */
export function retryAtWipedLeader(scenario: Scenario, nonce: number): boolean {
  const named = { session: '00000000000000aa', nonce };
  const [leader, followers] = [scenario.leader(), scenario.followers()];
  scenario.push(leader, named, 'once');
  scenario.pushMany(leader, 3);
  scenario.trim(leader, 2);
  for (const node of followers) {
    scenario.wipe(node);
    scenario.start(node);
    scenario.until(`node ${node} is a member again`, () => scenario.membership(node) === 'voter');
  }
  scenario.crash(leader);
  expect(scenario.push(scenario.leader(followers), named, 'once')).toBe(1);
  expect(scenario.logs.filter((value) => value === 'once')).toHaveLength(1);
  return true;
}

/** Returns the outcome of the retry; null if the first try was not committed. */
function lateRetry(scenario: Scenario, meanwhile: (leader: number) => void): AttemptOutcome {
  const leader = scenario.leader();
  const [lonely = 0, other = 0] = scenario.followers();
  const record = beginUnansweredPush(scenario, leader, [lonely, other]);
  const isCommitted = scenario.logs.includes(record.value);
  scenario.crash(lonely);
  scenario.intercept(() => null);
  scenario.start(lonely);
  scenario.pushMany(leader, PUSHES_BETWEEN);
  meanwhile(leader);
  expect(record.attempts).toEqual([null]);
  scenario.until('it was tried again', () => (record.attempts[1] ?? null) !== null, 12_000);
  scenario.expectEqualLogs();
  return isCommitted ? (record.attempts[1] ?? null) : null;
}

/**
 * Begins the log's second push at the first of these nodes, which gets nothing from the leader. It is retried
 * at the others.
 */
function beginUnansweredPush(scenario: Scenario, leader: number, nodes: readonly number[]): PushRecord {
  scenario.push(leader);
  scenario.expectEqualLogs();
  scenario.intercept((from, to) => (from === leader && to === nodes[0] ? [] : null));
  const record = scenario.beginRetriedPush(nodes, { session: '00000000000000aa', nonce: 1 }, 8000);
  scenario.wait(100);
  return record;
}

/** More pushes than a node reads back, one a tick, from its start until it leads. */
const PUSHES_TO_READ_BACK = 200;

/**
 * All nodes start again, and a push is tried again before the next leader has read back that it made an
 * entry.
 */
export function retryAfterStart(scenario: Scenario): boolean {
  const leader = scenario.leader();
  scenario.push(leader);
  const name = { session: '00000000000000aa', nonce: 1 };
  const index = scenario.push(leader, name, 'again');
  scenario.pushMany(leader, PUSHES_TO_READ_BACK);
  scenario.expectEqualLogs();
  scenario.crash(...scenario.nodes);
  scenario.start(...scenario.nodes);
  const next = scenario.leader();
  const remembersAll =
    scenario.cluster.processAt(next)?.mokka['replicatedLog'].localLog.readBack.remembersAll;
  expect(scenario.push(next, name, 'again')).toBe(index);
  return remembersAll === false;
}

/**
 * A conditional push ends without an answer, and is repeated when its condition holds. Then the first try's
 * refusal arrives.
 */
export function lateRefusal(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [pusher = 0] = scenario.followers();
  scenario.push(leader);
  scenario.expectEqualLogs();
  scenario.intercept((_from, _to, words) => (words.startsWith('answers') ? [400] : null));
  const record = scenario.beginRepeatedPushBehind(pusher, 1, 200);
  scenario.wait(50);
  scenario.push(leader);
  scenario.intercept((_from, _to, words) => (words.startsWith('forward') ? [300] : null));
  scenario.wait(2000);
  expect(record.failedConditions).toEqual([]);
  return scenario.logs.includes(record.value);
}

/** The same, but the repeat is refused. Then the condition holds, and the first try arrives. */
export function lateTry(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [pusher = 0] = scenario.followers();
  scenario.push(leader);
  scenario.expectEqualLogs();
  scenario.intercept((_from, _to, words) => (words.startsWith('forward') ? [800] : null));
  const record = scenario.beginRepeatedPushBehind(pusher, 1, 200);
  scenario.wait(50);
  scenario.intercept(() => null);
  scenario.wait(500);
  scenario.push(leader);
  scenario.wait(2000);
  expect(record.failedConditions).toEqual([]);
  return scenario.logs.includes(record.value);
}

/**
 * A follower finds a repeated push in its own log. The leader's answer arrives when another value with that
 * name waits there.
 */
export function lateAnswerAfterOwnLog(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [pusher = 0] = scenario.followers();
  const name = { session: '00000000000000aa', nonce: 1 };
  scenario.push(leader);
  scenario.expectEqualLogs();
  scenario.intercept((from, to, words) =>
    from === leader && to === pusher ? [words.startsWith('answers') ? 400 : 60] : null,
  );
  scenario.push(leader, name, 'first');
  const isBehind = scenario.cluster.processAt(pusher)?.mokka.commitIndex !== scenario.committed;
  scenario.push(pusher, name, 'first');
  expectRefused(scenario, scenario.beginPush(pusher, name, 'another'));
  return isBehind;
}

/** The same, but the follower's log is behind, and the first push has ended at its deadline. */
export function lateAnswerAfterDeadline(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [pusher = 0] = scenario.followers();
  const name = { session: '00000000000000aa', nonce: 1 };
  scenario.push(leader);
  scenario.expectEqualLogs();
  scenario.intercept((_from, to, words) => {
    if (to === pusher && words.startsWith('append')) return [];
    if (words.startsWith('forward')) return [60];
    return words.startsWith('answers') ? [400] : null;
  });
  const first = scenario.beginRetriedPush([pusher], name, 100);
  scenario.push(leader, name, first.value);
  scenario.wait(300);
  const other = scenario.beginPush(pusher, name, 'another');
  scenario.wait(500);
  scenario.intercept(() => null);
  expectRefused(scenario, other);
  return codeOf(first.attempts[0] ?? null) === 'UNKNOWN_OUTCOME';
}

/** The same, but the first push was made by an earlier process of the follower. */
export function lateAnswerAfterRestart(scenario: Scenario): boolean {
  const leader = scenario.leader();
  const [pusher = 0] = scenario.followers();
  const name = { session: '00000000000000aa', nonce: 1 };
  scenario.push(leader);
  scenario.expectEqualLogs();
  scenario.intercept((_from, _to, words) => (words.startsWith('append ') ? [] : null));
  const first = scenario.beginPush(pusher, name);
  scenario.wait(50);
  scenario.crash(pusher);
  scenario.start(pusher);
  scenario.expectFollows(pusher, leader);
  let isAnswered = false;
  scenario.intercept((_from, to, words) => {
    // An empty append lets the follower agree with its leader.
    if (to === pusher && words.startsWith('append ')) return words.includes('[]') ? null : [];
    isAnswered ||= words.startsWith('answers');
    return words.startsWith('answers') ? [400] : null;
  });
  scenario.until('the first value is committed', () => scenario.logs.includes(first.value));
  scenario.wait(20);
  const isLate = isAnswered;
  const other = scenario.beginPush(pusher, name, 'another');
  scenario.wait(500);
  scenario.intercept(() => null);
  expectRefused(scenario, other);
  return isLate;
}

function expectRefused(scenario: Scenario, pushed: Pushed): void {
  scenario.until('it is answered', () => pushed.index !== null || pushed.error !== null);
  expect(pushed).toMatchObject({ index: null, error: { code: 'NONCE_REUSED' } });
}

/**
 * A push waits at a follower that has not carried out a trim. The leader refuses its retry as TRIMMED. Then
 * that follower leads.
 */
export function refusedAsTrimmed(scenario: Scenario): boolean {
  return refusedBeforeLateLeader(scenario, () => undefined);
}

/** The same, but the follower has restarted, and the trim is older than the entries that it reads back. */
export function refusedAsTrimmedAfterStart(scenario: Scenario): boolean {
  return refusedBeforeLateLeader(scenario, (leader, late) => {
    scenario.pushMany(leader, PUSHES_BETWEEN);
    scenario.expectEqualLogs();
    scenario.crash(late);
    scenario.start(late);
    scenario.expectFollows(late, leader);
  });
}

function refusedBeforeLateLeader(
  scenario: Scenario,
  afterTrim: (leader: number, late: number) => void,
): boolean {
  const leader = scenario.leader();
  const [late = 0, other = 0] = scenario.followers();
  scenario.pushMany(leader, 2);
  // A real store may need seconds to prepare a trim. This process never gets that far.
  const slowLog = scenario.cluster.processAt(late)?.mokka['replicatedLog'].localLog;
  if (slowLog !== undefined) slowLog.hasTrim = () => false;
  scenario.trim(leader, 2);
  scenario.expectEqualLogs();
  afterTrim(leader, late);
  scenario.intercept((from, _to, words) =>
    words.startsWith('forward') || (from === other && words.startsWith('PRE_VOTE ')) ? [] : null,
  );
  const record = scenario.beginFirstOfKey('new-key', [late, leader], 100);
  scenario.until('the retry is refused', () => codeOf(record.attempts[1] ?? null) === 'TRIMMED');
  const hasOldFloor = scenario.cluster.machine(late).disk.floor.index === 0;
  scenario.crash(leader);
  scenario.until('the first try has ended', () => record.attempts[0] !== null);
  return hasOldFloor && scenario.cluster.leaders.includes(late);
}
