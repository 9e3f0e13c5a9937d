import { PUSH_BYTES_OWN } from '../../../src/mokka/pushes/WaitingCallers';
import { story } from './Scenario';

// Simulated minutes take seconds on a busy machine.
const SESSION = '00000000000000aa';

describe('pushes and gets', () => {
  test('a push that is tried again on another node has the index that it got first (dissertation 6.3)', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const [one = 0, other = 0] = scenario.followers();
      const named = { session: SESSION, nonce: 1 };
      expect(scenario.push(one, named, 'same')).toBe(1);
      expect(scenario.push(other, named, 'same')).toBe(1);
      scenario.crash(leader);
      scenario.leader([one, other]);
      expect(scenario.push(one, named, 'same')).toBe(1);
      scenario.start(leader);
      scenario.crash(one, other);
      scenario.start(one, other);
      expect(scenario.push(other, named, 'same')).toBe(1);
      expect(scenario.logs).toEqual(['same']);
    }));

  test('a nonce that was used for another log is refused, and nothing is appended', () =>
    story(3, (scenario) => {
      scenario.push(0, { session: SESSION, nonce: 1 }, 'one');
      const again = scenario.beginPush(1, { session: SESSION, nonce: 1 }, 'another');
      scenario.until('it is refused', () => again.error !== null);
      expect(again.error).toMatchObject({ code: 'NONCE_REUSED' });
      expect(scenario.logs).toEqual(['one']);
    }));

  test('pushes of a session without a nonce, at one moment at all nodes, are each a log of their own', () =>
    story(3, (scenario) => {
      scenario.leader();
      const pushes = [0, 1, 2, 0, 1, 2].map((node) => scenario.beginPush(node, { session: SESSION }));
      for (const pushed of pushes) scenario.expectAnswered(pushed);
      expect(pushes.map(({ index }) => index).sort()).toEqual([1, 2, 3, 4, 5, 6]);
    }));

  test.each(['some', 'full'] as const)(
    'refused conditions make the log no longer, at whichever node they are (room on the disks: %s)',
    (room) =>
      story(3, (scenario) => {
        scenario.pushMany(scenario.leader(), 3);
        scenario.expectEqualLogs();
        for (const node of scenario.nodes) scenario.cluster.machine(node).disk.room = room;
        scenario.wait(1000);
        const before = scenario.committed;
        for (let count = 0; count < 30; count++) {
          const refused = scenario.beginPushBehind(count % 3, 1000);
          scenario.until('it is refused', () => refused.error !== null, 200);
          expect(refused.error).toMatchObject({ code: 'CONDITION_FAILED', lastIndex: 3 });
        }
        expect(scenario.committed).toBe(before);
      }),
  );

  test('a push whose leader fails is committed once, in each of ten rounds', () =>
    story(5, (scenario) => {
      for (let round = 0; round < 10; round++) {
        const [pusher = 0] = scenario.followers();
        const leader = scenario.leader();
        const pushed = scenario.beginPush(pusher);
        scenario.wait(1);
        scenario.crash(leader);
        scenario.expectAnswered(pushed);
        scenario.start(leader);
      }
      expect(scenario.logs).toHaveLength(10);
    }));

  test('a push on a node that reaches nobody is NO_LEADER, and is not in the log later', () =>
    story(3, (scenario) => {
      scenario.leader();
      const [lonely = 0] = scenario.followers();
      scenario.cut([lonely]);
      scenario.wait(1000);
      const pushed = scenario.beginPush(lonely);
      scenario.until('it fails', () => pushed.error !== null, 12_000);
      expect(pushed.error).toMatchObject({ code: 'NO_LEADER' });
      scenario.heal();
      scenario.push(lonely);
      expect(scenario.logs).not.toContain(pushed.value);
    }));

  test('a node that is cut off never answers that a log does not exist (ReadIndex; dissertation 6.4)', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      scenario.push(leader);
      scenario.cut([leader]);
      const rest = scenario.nodes.filter((node) => node !== leader);
      scenario.push(scenario.leader(rest));
      expect(scenario.get(leader, 2)).toBe('NO_LEADER');
      expect(scenario.get(leader, 1)).toBe('v1');
    }));

  test('a new leader answers no miss before it has committed in its term (Raft 8)', () =>
    story(3, (scenario) => {
      const first = scenario.leader();
      scenario.pushMany(first, 3);
      scenario.crash(first);
      const second = scenario.leader(scenario.nodes.filter((node) => node !== first));
      expect(scenario.get(second, 3)).toBe('v3');
      expect(scenario.get(second, 4)).toBeNull();
    }));

  test('a restarted node takes no confirmation that its earlier process asked for (dissertation 6.4)', () =>
    story(5, (scenario) => {
      const leader = scenario.leader();
      const [reader = 0] = scenario.followers();
      scenario.push(leader);
      scenario.expectEqualLogs();
      scenario.wait(1000);
      let slow = true;
      scenario.intercept((from, to, words) => {
        if (slow && to === leader && /^(HEARD|inTerm)/.test(words)) return [250];
        // The reader does not learn of the entry at position 3.
        return from === leader && to === reader && / 3@\d/.test(words) ? [] : null;
      });
      // The leader waits for a quorum's answers to confirm what the reader asks; the reader dies meanwhile.
      scenario.beginGet(reader, 2);
      scenario.wait(5);
      scenario.crash(reader);
      scenario.start(reader);
      scenario.expectLinked(reader, leader);
      expect(scenario.push(leader)).toBe(2);
      scenario.expectFollows(reader, leader);
      scenario.beginGet(reader, 2);
      slow = false;
      scenario.wait(1000);
      scenario.intercept(() => null);
      scenario.expectEqualLogs();
    }));

  test('a push on a node that is far behind is answered before that node holds it', () =>
    story(
      3,
      (scenario) => {
        const leader = scenario.leader();
        const [behind = 0] = scenario.followers();
        scenario.crash(behind);
        scenario.pushMany(leader, 40);
        scenario.intercept((from, to, words) =>
          from === leader && to === behind && words.startsWith('append') ? [100] : null,
        );
        scenario.start(behind);
        scenario.expectLinked(behind, leader);
        const pushed = scenario.beginPush(behind);
        scenario.until('an answer', () => pushed.index !== null, 1000);
        // Its info waits for its own log, but not for ever.
        const { committedIndex, problem } = scenario.info(behind);
        expect(committedIndex).toBeLessThan(20);
        expect(problem).toContain(
          `holds the logs up to ${committedIndex}, and has acknowledged log ${pushed.index}`,
        );
        scenario.expectEqualLogs();
        expect(scenario.info(behind)).toMatchObject({ committedIndex: pushed.index, problem: null });
      },
      { limits: { APPEND_ENTRIES_MAX: 1, APPENDS_IN_FLIGHT_MAX: 1 } },
    ));

  test('info on a node that answered a push before it held it shows that push', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const [behind = 0] = scenario.followers();
      scenario.crash(behind);
      scenario.pushMany(leader, 3);
      scenario.intercept((from, to, words) =>
        from === leader && to === behind && words.startsWith('append') ? [300] : null,
      );
      scenario.start(behind);
      scenario.expectLinked(behind, leader);
      expect(scenario.push(behind)).toBe(4);
      expect(scenario.info(behind)).toMatchObject({ index: 4, committedIndex: 4, problem: null });
    }));

  test.each(['leader', 'follower'])(
    'a burst beyond the limits at a %s: each push is answered once, the others go on, and the leader stays',
    (role) =>
      story(
        3,
        (scenario) => {
          const leader = scenario.leader();
          const term = scenario.term(leader);
          const [follower = 0, other = 0] = scenario.followers();
          const burst = Array.from({ length: 200 }, () =>
            scenario.beginPush(role === 'leader' ? leader : follower),
          );
          scenario.expectAnswered(scenario.beginPush(other));
          scenario.until('all are answered', () =>
            burst.every(({ index, error }) => index !== null || error !== null),
          );
          const refused = burst.filter(({ error }) => error !== null);
          expect(refused).toHaveLength(100);
          for (const { error, value } of refused) {
            expect(error).toMatchObject({ code: 'BUSY' });
            expect(scenario.logs).not.toContain(value);
          }
          expect(scenario.logs).toHaveLength(101);
          expect(new Set(scenario.logs).size).toBe(101);
          expect([scenario.leader(), scenario.term(leader)]).toEqual([leader, term]);
          scenario.push(follower);
        },
        {
          limits: {
            // A hundred of these small pushes.
            PUSHES_WAITING_BYTES_MAX: 100 * (PUSH_BYTES_OWN + 30),
            FORWARDS_IN_FLIGHT_MAX: 20,
            FORWARD_PUSHES_MAX: 7,
            FLUSH_ENTRIES_MAX: 5,
            UNCOMMITTED_ENTRIES_MAX: 11,
            ANSWER_STEP_ENTRIES: 3,
          },
        },
      ),
  );

  test.each([
    { UNCOMMITTED_ENTRIES_MAX: 4 },
    // An entry of these has 92 bytes.
    { UNCOMMITTED_BYTES_MAX: 3 * 92 + 1 },
  ])(
    'a push that the leader could not take before its deadline is BUSY, and is not stored later: %j',
    (limits) =>
      story(
        3,
        (scenario) => {
          const leader = scenario.leader();
          scenario.push(leader);
          scenario.intercept((from, _to, words) =>
            from !== leader && words.startsWith('appended') ? [] : null,
          );
          const taken = Array.from({ length: 4 }, () => scenario.beginPush(leader));
          const left = Array.from({ length: 6 }, () => scenario.beginPush(leader));
          scenario.until('all end', () => [...taken, ...left].every(({ error }) => error !== null), 12_000);
          for (const { error } of taken) expect(error).toMatchObject({ code: 'UNKNOWN_OUTCOME' });
          for (const { error } of left) expect(error).toMatchObject({ code: 'BUSY' });
          scenario.intercept(() => null);
          scenario.until(
            'those that were taken are committed',
            () => scenario.logs.length === 1 + taken.length,
          );
          scenario.push(leader);
          expect(scenario.logs).toHaveLength(1 + taken.length + 1);
        },
        { limits },
      ),
  );

  test('a follower that could not reach its leader for a while forwards pushes again, in an idle cluster (simulator, seed 7001194)', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const [follower = 0] = scenario.followers();
      scenario.push(leader);
      scenario.expectEqualLogs();
      const term = scenario.term(leader);
      let isMute = true;
      scenario.intercept((from, to) => (isMute && from === leader && to === follower ? [] : null));
      scenario.until(
        'it follows nobody',
        () => scenario.cluster.processAt(follower)?.mokka.leaderPublicKey === '',
      );
      isMute = false;
      scenario.expectFollows(follower, leader);
      expect(scenario.push(follower)).toBe(2);
      expect(scenario.term(leader)).toBe(term);
    }));

  test('a leader that was unreachable for a while does not get the same pushes again', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const [follower = 0] = scenario.followers();
      scenario.push(follower);
      let isMute = true;
      let sent = 0;
      scenario.intercept((from, to, words) => {
        if (from === follower && words.startsWith('forward')) sent += words.split(' since ').length - 1;
        return isMute && from === leader && to === follower ? [] : null;
      });
      const burst = Array.from({ length: 30 }, () => scenario.beginPush(follower));
      scenario.until(
        'it follows nobody',
        () => scenario.cluster.processAt(follower)?.mokka.leaderPublicKey === '',
      );
      isMute = false;
      scenario.expectFollows(follower, leader);
      for (const pushed of burst) scenario.expectAnswered(pushed);
      expect(sent).toBe(burst.length);
      expect(scenario.logs).toHaveLength(burst.length + 1);
    }));

  test('a late refusal does not make a push count as never sent (simulator, seed 859)', () =>
    story(
      3,
      (scenario) => {
        const leader = scenario.leader();
        const [behind = 0] = scenario.followers();
        let answers = 0;
        scenario.intercept((from, to, words) => {
          if (from !== leader || to !== behind) return null;
          if (words.startsWith('append')) return [];
          if (!words.startsWith('answers')) return null;
          // The refusal comes at once and again later; the answer that it is committed is lost.
          return [[1, 400], []][answers++] ?? null;
        });
        scenario.pushMany(leader, 20);
        const pushed = scenario.beginPush(behind, null, 'once');
        scenario.until('it is committed', () => scenario.logs.includes('once'));
        scenario.pushMany(leader, 10);
        scenario.until('an answer', () => pushed.index !== null || pushed.error !== null, 12_000);
        expect(scenario.logs.filter((value) => value === 'once')).toHaveLength(1);
      },
      { limits: { REMEMBERED_PUSHES_MAX: 5 } },
    ));
});
