import { SLOW_WRITE_MS_MAX } from '../../../src/limits/disk';
import { story } from './Scenario';
import { DURABLE, hang, HANG_MS, syncLate } from './stories/lateSyncs';

/**
 * The store that users run, when its journal syncs beside the thread: heartbeat 50 ms, electionTimeout 200
 * ms.
 */

test.each([5, 250, 900])('a leader keeps the lead under load when all syncs take %i ms', (ms) =>
  story(
    3,
    (scenario) => {
      const leader = syncLate(scenario, ms);
      const term = scenario.term(leader);
      for (let count = 0; count < 12; count++) scenario.pushMany(count % 3, 3);
      expect([scenario.leader(), scenario.term(leader)]).toEqual([leader, term]);
    },
    DURABLE,
  ),
);

test.each([250, 900])('a killed leader is replaced when all syncs take %i ms', (ms) =>
  story(
    3,
    (scenario) => {
      const old = syncLate(scenario, ms);
      const rest = scenario.followers();
      scenario.beginPush(old);
      scenario.wait(ms / 2);
      scenario.crash(old);
      scenario.until('another leader', () => scenario.cluster.leader !== null, 30 * ms);
      scenario.push(scenario.leader(rest));
      scenario.start(old);
      scenario.expectEqualLogs();
    },
    DURABLE,
  ),
);

test('a read is answered before the syncs of an earlier push have ended', () =>
  story(
    3,
    (scenario) => {
      const leader = syncLate(scenario, 100);
      scenario.wait(2000);
      const pushed = scenario.beginPush(leader);
      scenario.wait(10);
      expect(scenario.get(leader, 100)).toBeNull();
      expect(pushed.index).toBeNull();
      scenario.expectAnswered(pushed);
    },
    DURABLE,
  ));

test('a node measures a write until the end of its sync', () =>
  story(
    1,
    (scenario) => {
      syncLate(scenario, 900);
      const totalMs = (): number => scenario.cluster.processAt(0)?.mokka.vitals().writes.totalMs ?? NaN;
      const before = totalMs();
      scenario.push(0);
      expect(totalMs() - before).toBeGreaterThanOrEqual(900);
    },
    DURABLE,
  ));

test('a follower whose sync hangs causes no election, and catches up afterwards', () =>
  story(
    3,
    (scenario) => {
      const leader = syncLate(scenario, 5);
      const term = scenario.term(leader);
      const [follower = 0] = scenario.followers();
      hang(scenario, follower);
      for (let waited = 0; waited < HANG_MS; waited += 1000) {
        scenario.push(leader);
        scenario.wait(1000);
      }
      scenario.expectEqualLogs();
      expect([scenario.leader(), scenario.term(leader)]).toEqual([leader, term]);
    },
    DURABLE,
  ));

test('a lone node acknowledges no push while its sync hangs, and does so afterwards', () =>
  story(
    1,
    (scenario) => {
      syncLate(scenario, 5);
      const before = scenario.committed;
      hang(scenario, 0);
      scenario.beginPush(0);
      scenario.wait(HANG_MS - 100);
      expect(scenario.committed).toBe(before);
      scenario.push(0);
    },
    DURABLE,
  ));

test('a leader that is held up while its sync ends does not take that time for a hanging disk', () =>
  story(
    3,
    (scenario) => {
      const leader = syncLate(scenario, 20);
      const term = scenario.term(leader);
      const pushed = scenario.beginPush(leader);
      scenario.wait(10);
      scenario.holdUp(2 * SLOW_WRITE_MS_MAX, scenario.nodes);
      scenario.expectAnswered(pushed);
      scenario.wait(1000);
      expect([scenario.leader(), scenario.term(leader)]).toEqual([leader, term]);
    },
    DURABLE,
  ));
