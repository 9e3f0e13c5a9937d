import { SLOW_WRITE_MS_MAX } from '../../../src/limits';
import { story } from './Scenario';
import { DURABLE, hang, HANG_MS, syncLate } from './stories/lateSyncs';

/** The store that users run, when its journal syncs beside the thread: heartbeat 50 ms, electionTimeout 200 ms. */

test.each([5, 250, 900])('a leader keeps the lead under load when all syncs take %i ms', (ms) =>
  story(
    3,
    (it) => {
      const leader = syncLate(it, ms);
      const term = it.term(leader);
      for (let count = 0; count < 12; count++) it.pushMany(count % 3, 3);
      expect([it.leader(), it.term(leader)]).toEqual([leader, term]);
    },
    DURABLE,
  ),
);

test.each([250, 900])('a killed leader is replaced when all syncs take %i ms', (ms) =>
  story(
    3,
    (it) => {
      const old = syncLate(it, ms);
      const rest = it.followers();
      it.beginPush(old);
      it.wait(ms / 2);
      it.crash(old);
      it.until('another leader', () => it.cluster.leader !== null, 30 * ms);
      it.push(it.leader(rest));
      it.start(old);
      it.expectEqualLogs();
    },
    DURABLE,
  ),
);

test('a read is answered before the syncs of an earlier push have ended', () =>
  story(
    3,
    (it) => {
      const leader = syncLate(it, 100);
      it.wait(2000);
      const pushed = it.beginPush(leader);
      it.wait(10);
      expect(it.get(leader, 100)).toBeNull();
      expect(pushed.index).toBeNull();
      it.expectAnswered(pushed);
    },
    DURABLE,
  ));

test('a node measures a write until the end of its sync', () =>
  story(
    1,
    (it) => {
      syncLate(it, 900);
      const totalMs = (): number => it.cluster.processAt(0)?.mokka.vitals().writes.totalMs ?? NaN;
      const before = totalMs();
      it.push(0);
      expect(totalMs() - before).toBeGreaterThanOrEqual(900);
    },
    DURABLE,
  ));

test('a follower whose sync hangs causes no election, and catches up afterwards', () =>
  story(
    3,
    (it) => {
      const leader = syncLate(it, 5);
      const term = it.term(leader);
      const [follower = 0] = it.followers();
      hang(it, follower);
      for (let waited = 0; waited < HANG_MS; waited += 1000) {
        it.push(leader);
        it.wait(1000);
      }
      it.expectEqualLogs();
      expect([it.leader(), it.term(leader)]).toEqual([leader, term]);
    },
    DURABLE,
  ));

test('a lone node acknowledges no push while its sync hangs, and does so afterwards', () =>
  story(
    1,
    (it) => {
      syncLate(it, 5);
      const before = it.committed;
      hang(it, 0);
      it.beginPush(0);
      it.wait(HANG_MS - 100);
      expect(it.committed).toBe(before);
      it.push(0);
    },
    DURABLE,
  ));

test('a leader that is held up while its sync ends does not take that time for a hanging disk', () =>
  story(
    3,
    (it) => {
      const leader = syncLate(it, 20);
      const term = it.term(leader);
      const pushed = it.beginPush(leader);
      it.wait(10);
      it.holdUp(2 * SLOW_WRITE_MS_MAX, it.nodes);
      it.expectAnswered(pushed);
      it.wait(1000);
      expect([it.leader(), it.term(leader)]).toEqual([leader, term]);
    },
    DURABLE,
  ));
