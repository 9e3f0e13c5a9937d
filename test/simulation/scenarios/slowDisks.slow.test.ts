import { runs } from '../../support/runs';
import { add, votersOn } from './changes';
import { story, type Scenario } from './Scenario';

/** Disks whose every write takes longer than an election timeout: heartbeat 50 ms, electionTimeout 200 ms. */

/** A candidacy is two writes, and the first entry of a leader one; some are lost until the writes are measured. */
const ELECTED_WITHIN_WRITES = 30;
const LOAD_MS = runs(20_000, 5_000);

function elect(it: Scenario, ms: number, among = it.nodes): number {
  it.until('a leader', () => it.cluster.leader !== null, ELECTED_WITHIN_WRITES * ms);
  return it.leader(among);
}

/** Pushes one after the other for a while: none may take an election, so the leader stays. */
function pushForLong(it: Scenario, among = it.nodes): void {
  const leader = it.leader(among);
  const term = it.term(leader);
  const end = it.cluster.now + LOAD_MS * 1000;
  for (let at = 0; it.cluster.now < end; at++) it.push(among[at % among.length] ?? 0);
  expect([it.leader(among), it.term(leader)]).toEqual([leader, term]);
}

const SIZES = [3, 5];
const WRITES = [250, 400, 900];

describe.each(SIZES)('%i members', (size) => {
  test.each(WRITES)(
    'with writes of %i ms on all disks elect a leader that commits, and keep it under load',
    (ms) =>
      story(
        size,
        (it) => {
          it.slowDisks(ms);
          it.start(...it.nodes);
          elect(it, ms);
          pushForLong(it);
          expect(it.term(0)).toBeLessThan(10);
        },
        { notStarted: [0, 1, 2, 3, 4] },
      ),
  );

  test.each(WRITES)('with writes of %i ms on all disks replace a killed leader', (ms) =>
    story(size, (it) => {
      const first = it.leader();
      it.push(first);
      it.slowDisks(ms);
      it.push(first);
      it.crash(first);
      const rest = it.nodes.filter((node) => node !== first);
      it.until('another leader', () => it.cluster.leader !== null, ELECTED_WITHIN_WRITES * ms);
      pushForLong(it, rest);
      it.start(first);
      it.expectEqualLogs();
    }),
  );
});

describe.each([3, 4, 5])('%i members after a change of members', (size) => {
  const SEEDS = Array.from({ length: runs(5, 1) }, (_, seed) => seed);
  const CASES = [60, 90, 99, 150, ...WRITES].flatMap((ms) => SEEDS.map((seed) => [ms, seed] as const));

  /** Returns the leader, once all have measured their slow writes. */
  function changeAndSlowDown(it: Scenario, ms: number): number {
    add(it, it.leader(it.nodes.slice(0, -1)), size - 1);
    it.slowDisks(ms);
    it.push(it.leader());
    it.wait(ELECTED_WITHIN_WRITES * ms);
    it.push(it.leader());
    it.expectEqualLogs();
    return it.leader();
  }

  test.each(CASES)('with writes of %i ms let a leader leave by a single election (seed %i)', (ms, seed) =>
    story(
      size - 1,
      (it) => {
        const old = changeAndSlowDown(it, ms);
        const term = it.term(old);
        const rest = it.nodes.filter((node) => node !== old);
        it.cluster.operators.ask(old, { type: 'remove', node: old });
        const hasLeft = (): boolean => rest.every((node) => votersOn(it, node) === rest.join(' '));
        it.until('it has left', hasLeft, ELECTED_WITHIN_WRITES * ms);
        it.push(it.leader(rest));
        expect(it.term(it.leader(rest))).toBe(term + 1);
      },
      { spares: 1, seed },
    ),
  );

  test.each(CASES)(
    'with writes of %i ms keep the first winner after a crash as leader (seed %i)',
    (ms, seed) =>
      story(
        size - 1,
        (it) => {
          const old = changeAndSlowDown(it, ms);
          const rest = it.nodes.filter((node) => node !== old);
          it.crash(old);
          it.until('another leader', () => it.cluster.leader !== null, ELECTED_WITHIN_WRITES * ms);
          const term = it.term(it.cluster.leader ?? old);
          pushForLong(it, rest);
          expect(it.term(it.leader(rest))).toBe(term);
        },
        { spares: 1, seed },
      ),
  );
});

test.each(WRITES)(
  'three members of which two write in %i ms elect a leader that commits, and keep it under load',
  (ms) =>
    story(
      3,
      (it) => {
        it.slowDisks(ms, [0, 1]);
        it.start(...it.nodes);
        elect(it, ms);
        pushForLong(it);
        const leader = it.leader();
        it.crash(leader);
        const rest = it.nodes.filter((node) => node !== leader);
        it.until('another leader', () => it.cluster.leader !== null, ELECTED_WITHIN_WRITES * ms);
        pushForLong(it, rest);
      },
      { notStarted: [0, 1, 2] },
    ),
);

test('a disk that was slow for a time changes no timeout later', () =>
  story(3, (it) => {
    it.slowDisks(400);
    it.pushMany(it.leader(), 3);
    it.slowDisks(0);
    for (let count = 0; count < 10; count++) it.push(it.leader());
    // Heartbeats report it.
    it.wait(200);
    const old = it.leader();
    it.freeze(old);
    const rest = it.nodes.filter((node) => node !== old);
    it.until('another leader', () => it.cluster.leaders.some((node) => rest.includes(node)), 600);
  }));

test.each([1, 2, 3, 4, 5])(
  'a member that is gone, and had a slow disk, makes no election of the others slow (seed %i)',
  (seed) =>
    story(
      5,
      (it) => {
        const [slow = 0] = it.followers();
        it.slowDisks(1900, [slow]);
        it.pushMany(it.leader(), 3);
        it.wait(5000);
        // All others hear of it, since it asks them for their votes.
        it.cut([slow]);
        it.wait(5000);
        it.heal();
        it.wait(3000);
        it.crash(slow);
        it.wait(500);
        const rest = it.nodes.filter((node) => node !== slow);
        const leader = it.leader(rest);
        it.crash(leader);
        it.until('another leader', () => it.cluster.leader !== null, 1500);
      },
      { seed },
    ),
);
