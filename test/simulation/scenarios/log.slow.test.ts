import { story } from './Scenario';

// Simulated minutes take seconds on a busy machine.
describe('the log', () => {
  test('ten pushes on any node become the logs 1 to 10, also if leaders change between them', () =>
    story(3, (scenario) => {
      const indexes = Array.from({ length: 10 }, (_, number) => {
        const index = scenario.push(number % 3);
        const leader = scenario.leader();
        scenario.crash(leader);
        scenario.wait(50);
        scenario.start(leader);
        scenario.leader();
        return index;
      });
      expect(indexes).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    }));

  test('a leader that was cut off loses its extra entries, and its pushes are stored once (Raft 5.3, figure 7)', () =>
    story(5, (scenario) => {
      const first = scenario.leader();
      const [second = 0, ...rest] = scenario.followers();
      scenario.pushMany(first, 3);
      scenario.cut([first, second], rest);
      const lost = [scenario.beginPush(first), scenario.beginPush(first)];
      scenario.wait(200);
      scenario.pushMany(scenario.leader(rest), 3);
      scenario.heal();
      for (const pushed of lost) scenario.expectAnswered(pushed);
      scenario.expectEqualLogs();
      expect(new Set(scenario.logs).size).toBe(8);
    }));

  test('an entry of an earlier term is not committed by counting (Raft 5.4.2, figure 8)', () =>
    story(
      5,
      (scenario) => {
        const first = scenario.leader();
        const [second = 0, third = 0, fourth = 0, fifth = 0] = scenario.followers();
        // (a) the entry reaches one follower, then its leader dies
        scenario.cut([first], [third, fourth, fifth]);
        scenario.beginPush(first);
        scenario.wait(100);
        scenario.crash(first);
        scenario.heal();
        // (b) another leads, with votes of those that lack the entry, and dies with an entry of its own
        scenario.cut([second]);
        const rival = scenario.leader([third, fourth, fifth]);
        scenario.cut([rival]);
        scenario.beginPush(rival);
        scenario.wait(100);
        scenario.crash(rival);
        // (c) the first one is back and brings the old entry to a majority, one entry at a time
        scenario.start(first);
        scenario.heal();
        const alive = scenario.nodes.filter((node) => node !== rival);
        scenario.leader(alive);
        // (d) and (e): whoever leads then, all agree
        scenario.crash(scenario.leader(alive));
        scenario.start(...scenario.nodes);
        scenario.push(scenario.leader());
        scenario.expectEqualLogs();
      },
      { limits: { APPEND_ENTRIES_MAX: 1, APPENDS_IN_FLIGHT_MAX: 1 } },
    ));

  test('only a node with all committed entries can lead (Leader Completeness, Raft 5.4.1)', () =>
    story(3, (scenario) => {
      scenario.push(0);
      const [behind = 0] = scenario.followers();
      scenario.crash(behind);
      scenario.pushMany(scenario.leader(scenario.nodes.filter((node) => node !== behind)), 3);
      const [one = 0, other = 0] = scenario.nodes.filter((node) => node !== behind);
      scenario.crash(one, other);
      scenario.start(behind);
      scenario.expectNoLeader();
      scenario.start(other);
      expect(scenario.leader([behind, other])).toBe(other);
      expect(scenario.get(behind, 4)).toBe('v4');
    }));

  test('a stale leader that resumes stores its pushes once, in the new term, and returns no stale miss', () =>
    story(3, (scenario) => {
      const stale = scenario.leader();
      const rest = scenario.followers();
      scenario.pushMany(stale, 3);
      scenario.freeze(stale);
      const late = [scenario.beginPush(stale), scenario.beginPush(stale)];
      scenario.pushMany(scenario.leader(rest), 5);
      scenario.thaw(stale);
      expect(scenario.get(stale, 6)).toBe('v8');
      for (const pushed of late) scenario.expectAnswered(pushed);
      expect([...scenario.logs].sort()).toEqual([
        'v1',
        'v10',
        'v2',
        'v3',
        'v4',
        'v5',
        'v6',
        'v7',
        'v8',
        'v9',
      ]);
    }));

  test('an entry without a quorum ends committed on all nodes or on none, without a new push', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const [one = 0, other = 0] = scenario.followers();
      scenario.crash(one, other);
      const orphan = scenario.beginPush(leader);
      scenario.wait(100);
      expect(orphan.index).toBeNull();
      scenario.crash(leader);
      scenario.start(leader, one);
      scenario.expectEqualLogs([leader, one]);
      scenario.start(other);
      scenario.expectEqualLogs();
      expect(scenario.logs).toEqual([orphan.value]);
    }));

  test('all committed entries survive when all nodes are killed at once under load', () =>
    story(3, (scenario) => {
      for (let round = 0; round < 20; round++) {
        const pushes = Array.from({ length: 64 }, (_, number) => scenario.beginPush(number % 3));
        scenario.until('some are committed', () => pushes.some(({ index }) => index !== null));
        scenario.crash(0, 1, 2);
        scenario.start(0, 1, 2);
        scenario.leader();
      }
      scenario.expectEqualLogs();
    }));

  test('a follower that was frozen under load catches up, with no leader change', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const term = scenario.term(leader);
      const [frozen = 0] = scenario.followers();
      scenario.freeze(frozen);
      scenario.wait(20_000);
      scenario.pushMany(leader, 500);
      scenario.thaw(frozen);
      scenario.expectEqualLogs();
      expect(scenario.term(leader)).toBe(term);
    }));

  test('a leader whose disk hangs is replaced, and follows when its disk is back', () =>
    story(3, (scenario) => {
      const slow = scenario.leader();
      const rest = scenario.followers();
      scenario.cluster.machine(slow).diskHangsUntil = scenario.cluster.now + 30_000_000;
      scenario.beginPush(slow);
      scenario.push(scenario.leader(rest));
      scenario.wait(31_000);
      scenario.expectEqualLogs();
    }));

  test('a node whose write fails ends; the others go on, and it catches up when it is back', () =>
    story(3, (scenario) => {
      const broken = scenario.leader();
      scenario.push(broken);
      scenario.cluster.machine(broken).failsNextWrite = true;
      scenario.beginPush(broken);
      scenario.until('the node ends', () => scenario.cluster.processAt(broken) === null);
      scenario.push(scenario.leader(scenario.nodes.filter((node) => node !== broken)));
      scenario.start(broken);
      scenario.expectEqualLogs();
    }));

  test('a lost commit message is sent again, in an idle cluster too (simulator, seed 75)', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const [follower = 0] = scenario.followers();
      scenario.push(leader);
      scenario.expectEqualLogs();
      const notice = /^append in term \d+ epoch \d+ after \d+@\d+: \[\]/;
      let lost = 0;
      scenario.intercept((from, to, words) => {
        if (from !== leader || to !== follower || !words.startsWith('append')) return null;
        // The append comes twice, so the answer to the second one stands where that to the lost notice is due.
        if (!notice.test(words)) return [1, 8];
        return lost++ === 0 ? [] : null;
      });
      scenario.push(leader);
      scenario.until('the notice is lost', () => lost > 0);
      scenario.expectEqualLogs();
    }));
});
