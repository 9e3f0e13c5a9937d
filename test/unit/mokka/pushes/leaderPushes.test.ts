import { AddCounts } from '../../../../src/mokka/pushes/AddCounts';
import { buildEntry, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { GENESIS } from '../../../../src/entry/LogPoint';
import { PUSH_RETRY_MS } from '../../../../src/limits/pushes';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import type { Proposal, ProposalResult } from '../../../../src/mokka/replication/Proposal';
import { LeaderAnswers } from '../../../../src/mokka/pushes/LeaderAnswers';
import { PushIntake } from '../../../../src/mokka/pushes/PushIntake';
import { LogApi } from '../../../../src/mokka/pushes/LogApi';
import { contextWith } from '../contextWith';
import { NO_NAMES } from './follower';

const SESSION = '00000000000000aa';
const CALLERS = { session: '00000000000000bb' };
const IDENTITY = 'ab'.repeat(16);
/** What the own log has committed, and what the cluster has as far as this node has heard. */
const COMMITTED = 44;
const CLUSTER_COMMITTED = 46;

/** The pushes of a node that leads, whose log takes them as a test says. */
class Leader {
  /** What the log makes of the next push. */
  result: ProposalResult = 'NO_LEADER';
  readonly proposed: Pick<Proposal, 'since' | 'condition'>[] = [];
  readonly counts = new AddCounts();
  /** Who waits for a quorum to confirm that this node leads. */
  readonly confirmations: ((leads: boolean) => void)[] = [];
  readonly log = {
    term: 3,
    leads: true,
    hasCapacity: true,
    leading: { sends: { wasSent: () => false } },
    takesPushes: true,
    agreedLeader: null,
    agreesWithLeader: true,
    clusterCommitIndex: CLUSTER_COMMITTED,
    /** Of what is asked of a key. */
    isKnown: true,
    prepareProposal: ({ condition }: Proposal): boolean =>
      condition?.kind !== 'ifKeyLast' || this.log.isKnown,
    propose: ({ since, condition }: Proposal): ProposalResult => {
      this.proposed.push({ since, condition });
      return this.result;
    },
    localLog: {
      identity: IDENTITY as string | null,
      commitIndex: COMMITTED,
      floor: GENESIS,
      entryAt: (index: number): Entry => buildEntry({ index, ...HEADER }, null, null),
      lastOfKey: () => 1,
      names: NO_NAMES,
      pushEntries: { answerTo: () => null, rememberedEntry: () => null },
    },
  };
  private now = 0;
  readonly api = new LogApi(SESSION, {
    features: { obstacleTo: () => null },
    ...contextWith({ clock: { now: () => this.now } }),
    log: this.log,
    gate: { isNotYetOpen: false, refusal: () => null },
    answered: { answered: () => undefined },
    counts: this.counts,
    wallClock: { now: () => 1 },
  });

  private readonly answers = new LeaderAnswers(
    contextWith(),
    this.log,
    { confirmLeadership: (done) => this.confirmations.push(done) },
    this.api,
  );
  private readonly intake = new PushIntake(this.log, this.api, this.answers, LOG_LIMITS);

  /** Pushes and has the log take it; resolves with the index or the code of the answer. */
  push(options: object = {}): Promise<string> {
    const answer = this.api.push('key', { value: 'value', nonce: 7 }, options).then(
      ({ index }) => String(index),
      (thrown: unknown) => String(Reflect.get(Object(thrown), 'code')),
    );
    this.proposeAll();
    return answer;
  }

  proposeAll(): void {
    while (this.api.isSearching) this.api.search(1);
    this.intake.step(this.now);
    this.answers.send();
  }

  /** A quorum confirms, or denies, that this node leads. */
  confirm(leads: boolean): void {
    this.confirmations.splice(0).forEach((done) => done(leads));
    this.answers.send();
  }

  /** Another term begins, in which this node leads again. */
  leadAgain(): void {
    this.answers.clear();
    this.api.leaderChanged();
  }

  commitTo(commitIndex: number): void {
    this.log.localLog.commitIndex = commitIndex;
    this.answers.committed();
    this.api.findCommitted();
    this.answers.send();
  }

  pass(ms: number): void {
    this.now += ms;
    this.api.tick(this.now);
    this.proposeAll();
  }
}

const HEADER = { term: 3, logNumber: 8, createdAt: 5 };

let leader: Leader;
beforeEach(() => (leader = new Leader()));
afterEach(() => leader.api.close());

describe('a condition that failed', () => {
  test('is answered at once if the entry at which it was checked is committed', async () => {
    leader.result = { lastLogNumber: 45, checkedAtIndex: COMMITTED };
    const result = leader.push({ ifLast: 41 });
    expect(leader.api.idle).toBe(true);
    expect(await result).toBe('CONDITION_FAILED');
  });

  test('is answered only once that entry is committed, since another leader may not have it', async () => {
    leader.result = { lastLogNumber: 45, checkedAtIndex: COMMITTED + 2 };
    const result = leader.push({ ifLast: 41 });
    leader.commitTo(COMMITTED + 1);
    expect(leader.api.idle).toBe(false);
    leader.commitTo(COMMITTED + 2);
    expect(leader.api.idle).toBe(true);
    expect(await result).toBe('CONDITION_FAILED');
  });

  test('is not answered by an earlier leader’s check: the push is tried with the next leader', async () => {
    leader.result = { lastLogNumber: 45, checkedAtIndex: COMMITTED + 2 };
    const result = leader.push({ ifLast: 41 });
    leader.leadAgain();
    leader.result = buildEntry(
      { index: COMMITTED, ...HEADER },
      encodePayload({ id: { session: SESSION, nonce: 7 }, key: 'key', value: 'value' }),
      null,
    );
    leader.commitTo(COMMITTED + 2);
    expect(leader.api.idle).toBe(false);
    leader.proposeAll();
    expect(await result).toBe('8');
  });

  test('on a log beyond the end is answered once a quorum confirms, after the commit, that this node leads', async () => {
    leader.result = { lastLogNumber: 40, checkedAtIndex: COMMITTED + 2, needsQuorum: true };
    const result = leader.push({ ifLast: 41 });
    expect(leader.confirmations).toHaveLength(0);
    leader.commitTo(COMMITTED + 2);
    expect([leader.confirmations.length, leader.api.idle]).toEqual([1, false]);
    leader.confirm(true);
    expect(await result).toBe('CONDITION_FAILED');
  });

  test('is not answered by a leader that was replaced meanwhile', async () => {
    leader.result = { lastLogNumber: 40, checkedAtIndex: COMMITTED, needsQuorum: true };
    const result = leader.push({ ifLast: 41 });
    leader.confirm(false);
    expect(leader.api.idle).toBe(false);
    leader.api.close();
    expect(await result).toBe('UNKNOWN_OUTCOME');
  });

  test('is not reported to a caller whose deadline has passed', async () => {
    leader.result = { lastLogNumber: 45, checkedAtIndex: COMMITTED + 2 };
    const result = leader.push({ ifLast: 41, deadline: 10 });
    leader.pass(PUSH_RETRY_MS);
    expect(await result).toBe('UNKNOWN_OUTCOME');
    leader.commitTo(COMMITTED + 2);
    expect(leader.api.waitingCount).toBe(0);
    expect(leader.counts.refusedWith('CONDITION_FAILED')).toBe(0);
  });
});

describe('since', () => {
  test('of a node is the cluster’s commitIndex as far as it has heard', async () => {
    expect(leader.api.since).toBe(`${IDENTITY}-${CLUSTER_COMMITTED}`);
    void leader.push();
    expect(leader.proposed).toEqual([{ since: CLUSTER_COMMITTED, condition: null }]);
    leader.log.localLog.identity = null;
    expect(leader.api.since).toBeNull();
    expect(await leader.push({ ...CALLERS, since: `${IDENTITY}-3` })).toBe('NO_LEADER');
  });

  test('of a push with its caller’s session is the caller’s, or null', () => {
    void leader.push(CALLERS);
    void leader.push({ session: '00000000000000cc', since: `${IDENTITY}-3` });
    expect(leader.proposed.map(({ since }) => since)).toEqual([null, 3]);
  });

  test('of another cluster is refused, whatever its index', async () => {
    expect(await leader.push({ ...CALLERS, since: `${'cd'.repeat(16)}-3` })).toBe('STALE_NONCE');
    expect(leader.proposed).toEqual([]);
  });
});

test('a leader that cannot say yet whether a push is in its log is asked again', async () => {
  const result = leader.push();
  expect(leader.api.idle).toBe(false);
  leader.result = { lastLogNumber: 45, checkedAtIndex: COMMITTED };
  leader.pass(PUSH_RETRY_MS);
  expect(leader.proposed).toHaveLength(2);
  leader.api.close();
  expect(await result).toBe('UNKNOWN_OUTCOME');
});

test('a retried push that is refused as stale is not reported as not stored, since an earlier try may be', async () => {
  const result = leader.push();
  leader.result = 'STALE_NONCE';
  leader.log.clusterCommitIndex += 5;
  leader.pass(PUSH_RETRY_MS);
  expect(leader.proposed.map(({ since }) => since)).toEqual([CLUSTER_COMMITTED, CLUSTER_COMMITTED]);
  expect(leader.api.idle).toBe(false);
  leader.api.close();
  expect(await result).toBe('UNKNOWN_OUTCOME');
});

test('a first try that is refused as stale is sent again with the leader’s commitIndex as its since', () => {
  leader.result = 'STALE_NONCE';
  void leader.push({ deadline: 1e6 });
  expect(leader.api.idle).toBe(false);
  leader.log.localLog.commitIndex = leader.log.clusterCommitIndex += 5;
  leader.pass(PUSH_RETRY_MS);
  leader.proposeAll();
  expect(leader.proposed.map(({ since }) => since).slice(0, 3)).toEqual([
    CLUSTER_COMMITTED,
    CLUSTER_COMMITTED,
    CLUSTER_COMMITTED + 5,
  ]);
});
