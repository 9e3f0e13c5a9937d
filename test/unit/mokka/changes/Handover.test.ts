import { FULL_LEADER_HANDOVER_MS } from '../../../../src/limits/election';
import { HANDOVER_MS_MAX, Handover, type HandoverParts } from '../../../../src/mokka/changes/Handover';
import { WriteTimes } from '../../../../src/mokka/election/WriteTimes';

const timing = { heartbeat: 50, electionTimeout: 200 };

/** A leader of the followers a, b and c. It heard b last, which is not linked, and a before that. */
function leader(upToDateVoters = ['c', 'a', 'b'], electionTimeout = timing.electionTimeout) {
  const log = {
    term: 1,
    leads: true,
    leader: null as string | null,
    fullness: null as 'leader' | 'quorum' | null,
    takesPushes: true,
    leading: { upToDateVoters },
    stopTakingPushes: () => (log.takesPushes = false),
    takePushesAgain: () => (log.takesPushes = true),
  };
  const logApi = { idle: true };
  const heardAt: Record<string, number> = { a: 20, b: 30, c: 10 };
  const linked = new Set(['a', 'c']);
  const loading = new Set<string>();
  const nodes = new Map(Object.entries(heardAt));
  const writeTimes = new WriteTimes(100);
  const requested: string[] = [];
  const info = jest.fn();
  const flush = jest.fn();
  let now = 0;
  const handover = new Handover({
    log: log as unknown as HandoverParts['log'],
    logApi,
    nodes,
    timing: { ...timing, electionTimeout },
    writeTimes,
    election: { followerHeardAt: (peer) => heardAt[peer] ?? 0, handOver: (peer) => requested.push(peer) },
    joined: { numberOf: (peer) => 'abc'.indexOf(peer) },
    links: { linkState: (peer) => ({ connected: linked.has(peer) }) },
    reports: { loadsPairs: (peer) => loading.has(peer) },
    clock: { now: () => now },
    logger: { info },
    flush,
  });
  const stepAt = (...times: number[]): void => {
    for (now of times) handover.step();
  };
  const tickAt = (...times: number[]): void => {
    for (now of times) handover.tick(now);
  };
  const choiceAt = (time: number): string | null => {
    now = time;
    return handover['chooseSuccessor']();
  };
  return {
    handover,
    log,
    logApi,
    heardAt,
    linked,
    loading,
    nodes,
    writeTimes,
    requested,
    info,
    flush,
    stepAt,
    tickAt,
    choiceAt,
  };
}

async function hasEnded(ended: Promise<void>): Promise<boolean> {
  return Promise.race([
    ended.then(() => true),
    new Promise<boolean>((resolve) => setImmediate(resolve, false)),
  ]);
}

describe('a leader that stops', () => {
  test('sends one request as soon as a follower has the whole log, and ends when another member leads', async () => {
    const { handover, log, requested, stepAt } = leader([]);
    const ended = handover.begin();
    stepAt(0);
    expect([requested, log.takesPushes]).toEqual([[], false]);
    log.leading.upToDateVoters = ['c'];
    stepAt(10, 20);
    expect(requested).toEqual(['c']);
    expect(await hasEnded(ended)).toBe(false);
    Object.assign(log, { leads: false, leader: 'c' });
    stepAt(30);
    expect(await hasEnded(ended)).toBe(true);
  });

  test('repeats a request without effect after two heartbeats, to the follower that is best then', () => {
    const { handover, linked, requested, stepAt } = leader();
    void handover.begin();
    stepAt(0);
    linked.delete('a');
    stepAt(99);
    expect(requested).toEqual(['a']);
    stepAt(100);
    expect(requested).toEqual(['a', 'c']);
  });

  test('sends no request once it no longer leads', () => {
    const { handover, log, requested, stepAt } = leader();
    void handover.begin();
    log.leads = false;
    stepAt(0);
    expect(requested).toEqual([]);
  });

  test('ends after an election timeout if no other member leads', async () => {
    const { handover, stepAt } = leader();
    const ended = handover.begin();
    stepAt(timing.electionTimeout - 1);
    expect(await hasEnded(ended)).toBe(false);
    stepAt(timing.electionTimeout);
    expect(await hasEnded(ended)).toBe(true);
  });

  test.each([
    ['keeps waiting while nobody leads', null, true, false],
    ['keeps waiting while pushes of its users have no answer', 'a', false, false],
    ['ends when another member leads and its pushes are answered', 'a', true, true],
  ])('%s', async (_, next, idle, ends) => {
    const { handover, log, logApi, stepAt } = leader();
    const ended = handover.begin();
    Object.assign(log, { leads: false, leader: next });
    logApi.idle = idle;
    stepAt(0);
    expect(await hasEnded(ended)).toBe(ends);
  });

  test('logs the number of the follower that is to lead', () => {
    const { handover, info, stepAt } = leader(['c']);
    void handover.begin();
    stepAt(0);
    expect(info.mock.calls).toEqual([[{ event: 'handover' }, 'asking node 2 to lead']]);
  });

  test('ends after HANDOVER_MS_MAX if the election timeout is longer', async () => {
    const { handover, stepAt } = leader([], 2 * HANDOVER_MS_MAX);
    const ended = handover.begin();
    stepAt(HANDOVER_MS_MAX);
    expect(await hasEnded(ended)).toBe(true);
  });

  test('flushes once when it is stopped twice, and both calls return when the handover is ended', async () => {
    const { handover, flush } = leader();
    const calls = [handover.begin(), handover.begin()];
    expect(flush).toHaveBeenCalledTimes(1);
    handover.end();
    expect(await Promise.all(calls.map(hasEnded))).toEqual([true, true]);
  });

  test('takes no pushes again if it is also to leave', async () => {
    const { handover, log, stepAt } = leader();
    const calls = [handover.begin(), handover.tryOnce()];
    stepAt(timing.electionTimeout);
    await Promise.all(calls);
    expect(log.takesPushes).toBe(false);
  });

  test('ends at once if it has no peers', async () => {
    const { handover, nodes } = leader();
    nodes.clear();
    expect(await hasEnded(handover.begin())).toBe(true);
  });
});

test('a follower that stops has nothing to hand over, and ends at once', async () => {
  const { handover, log } = leader();
  log.leads = false;
  expect(await hasEnded(handover.begin())).toBe(true);
});

test('a leader that is to leave takes pushes again if no other member takes over, and can try again', async () => {
  const { handover, log, stepAt } = leader();
  const ended = handover.tryOnce();
  expect(log.takesPushes).toBe(false);
  stepAt(timing.electionTimeout);
  await ended;
  expect(log.takesPushes).toBe(true);
  void handover.tryOnce();
  expect(log.takesPushes).toBe(false);
});

describe('a leader with a full disk', () => {
  const waits = (...counts: number[]): number[] => counts.map((count) => count * FULL_LEADER_HANDOVER_MS);

  test.each([
    [null, []],
    ['quorum', []],
    ['leader', ['a']],
  ] as const)('with the fullness %s requests %j to lead, after a wait', (fullness, expected) => {
    const { log, requested, tickAt } = leader();
    log.fullness = fullness;
    tickAt(0, FULL_LEADER_HANDOVER_MS - 1);
    expect(requested).toEqual([]);
    tickAt(FULL_LEADER_HANDOVER_MS);
    expect(requested).toEqual(expected);
  });

  test.each([
    ['repeats its request after each wait', ['a'], ['a', 'a', 'a']],
    ['sends no request while no follower can lead', [], []],
  ])('%s', (_, upToDateVoters, expected) => {
    const { log, requested, tickAt } = leader(upToDateVoters);
    log.fullness = 'leader';
    tickAt(...waits(0, 1, 1.5, 1.9, 2, 2.9, 3));
    expect(requested).toEqual(expected);
  });

  test('sends its request as soon as a follower can lead, if it has waited already', () => {
    const { log, requested, tickAt } = leader([]);
    log.fullness = 'leader';
    tickAt(...waits(0, 1));
    log.leading.upToDateVoters = ['c'];
    tickAt(FULL_LEADER_HANDOVER_MS + 1);
    expect(requested).toEqual(['c']);
  });

  test('waits again from the start if the disk had room in between', () => {
    const { log, requested, tickAt } = leader();
    for (const [at, fullness] of (['leader', null, 'leader'] as const).entries()) {
      log.fullness = fullness;
      tickAt(...waits(at / 2));
    }
    expect(requested).toEqual([]);
  });
});

describe('the chosen successor', () => {
  /** The leader has chosen a, and has heard c since. */
  function afterChoice(writeMs = 0) {
    const node = leader();
    node.writeTimes.reported('a', writeMs);
    expect(node.choiceAt(0)).toBe('a');
    node.heardAt['c'] = 25;
    return node;
  }

  test.each([
    [0, 1000],
    [400, 2200],
  ])('that writes in %i ms stays chosen for %i ms', (writeMs, patience) => {
    const { choiceAt } = afterChoice(writeMs);
    expect([choiceAt(patience - 1), choiceAt(patience)]).toEqual(['a', 'c']);
  });

  test('is not replaced, and gets no request, while it lacks entries', () => {
    const { log, choiceAt } = afterChoice();
    log.leading.upToDateVoters = ['c'];
    expect(choiceAt(0)).toBeNull();
  });

  test('is replaced at once when it loses its link', () => {
    const { linked, choiceAt } = afterChoice();
    linked.delete('a');
    expect(choiceAt(0)).toBe('c');
    linked.delete('c');
    expect(choiceAt(0)).toBeNull();
  });

  test('is chosen again in the next term', () => {
    const { log, choiceAt } = afterChoice();
    log.term++;
    expect(choiceAt(0)).toBe('c');
  });
});

test.each([
  [['a'], 'c'],
  [['a', 'c'], 'a'],
])('while %j load their pairs, the successor is %s', (peers, successor) => {
  const { loading, choiceAt } = leader();
  for (const peer of peers) loading.add(peer);
  expect(choiceAt(0)).toBe(successor);
});
