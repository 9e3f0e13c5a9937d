import { runs } from '../../support/runs';
import { add, votersOn } from './changes';
import { story, type Scenario } from './Scenario';

/** Disks whose every write takes longer than an election timeout: heartbeat 50 ms, electionTimeout 200 ms. */

/** A candidacy is two writes, and the first entry of a leader one; some are lost until the writes are measured. */
const ELECTED_WITHIN_WRITES = 30;
const LOAD_MS = runs(20_000, 5_000);

function elect(scenario: Scenario, ms: number, among = scenario.nodes): number {
  scenario.until('a leader', () => scenario.cluster.leader !== null, ELECTED_WITHIN_WRITES * ms);
  return scenario.leader(among);
}

/** Pushes one after the other for a while: none may take an election, so the leader stays. */
function pushForLong(scenario: Scenario, among = scenario.nodes): void {
  const leader = scenario.leader(among);
  const term = scenario.term(leader);
  const end = scenario.cluster.now + LOAD_MS * 1000;
  for (let at = 0; scenario.cluster.now < end; at++) scenario.push(among[at % among.length] ?? 0);
  expect([scenario.leader(among), scenario.term(leader)]).toEqual([leader, term]);
}

const SIZES = [3, 5];
const WRITES = [250, 400, 900];

describe.each(SIZES)('%i members', (size) => {
  test.each(WRITES)(
    'with writes of %i ms on all disks elect a leader that commits, and keep it under load',
    (ms) =>
      story(
        size,
        (scenario) => {
          scenario.slowDisks(ms);
          scenario.start(...scenario.nodes);
          elect(scenario, ms);
          pushForLong(scenario);
          expect(scenario.term(0)).toBeLessThan(10);
        },
        { notStarted: [0, 1, 2, 3, 4] },
      ),
  );

  test.each(WRITES)('with writes of %i ms on all disks replace a killed leader', (ms) =>
    story(size, (scenario) => {
      const first = scenario.leader();
      scenario.push(first);
      scenario.slowDisks(ms);
      scenario.push(first);
      scenario.crash(first);
      const rest = scenario.nodes.filter((node) => node !== first);
      scenario.until('another leader', () => scenario.cluster.leader !== null, ELECTED_WITHIN_WRITES * ms);
      pushForLong(scenario, rest);
      scenario.start(first);
      scenario.expectEqualLogs();
    }),
  );
});

describe.each([3, 4, 5])('%i members after a change of members', (size) => {
  const SEEDS = Array.from({ length: runs(5, 1) }, (_, seed) => seed);
  const CASES = [60, 90, 99, 150, ...WRITES].flatMap((ms) => SEEDS.map((seed) => [ms, seed] as const));

  /** Returns the leader, once all have measured their slow writes. */
  function changeAndSlowDown(scenario: Scenario, ms: number): number {
    add(scenario, scenario.leader(scenario.nodes.slice(0, -1)), size - 1);
    scenario.slowDisks(ms);
    scenario.push(scenario.leader());
    scenario.wait(ELECTED_WITHIN_WRITES * ms);
    scenario.push(scenario.leader());
    scenario.expectEqualLogs();
    return scenario.leader();
  }

  test.each(CASES)('with writes of %i ms let a leader leave by a single election (seed %i)', (ms, seed) =>
    story(
      size - 1,
      (scenario) => {
        const old = changeAndSlowDown(scenario, ms);
        const term = scenario.term(old);
        const rest = scenario.nodes.filter((node) => node !== old);
        scenario.cluster.operators.ask(old, { type: 'remove', node: old });
        const hasLeft = (): boolean => rest.every((node) => votersOn(scenario, node) === rest.join(' '));
        scenario.until('it has left', hasLeft, ELECTED_WITHIN_WRITES * ms);
        scenario.push(scenario.leader(rest));
        expect(scenario.term(scenario.leader(rest))).toBe(term + 1);
      },
      { spares: 1, seed },
    ),
  );

  test.each(CASES)(
    'with writes of %i ms keep the first winner after a crash as leader (seed %i)',
    (ms, seed) =>
      story(
        size - 1,
        (scenario) => {
          const old = changeAndSlowDown(scenario, ms);
          const rest = scenario.nodes.filter((node) => node !== old);
          scenario.crash(old);
          scenario.until(
            'another leader',
            () => scenario.cluster.leader !== null,
            ELECTED_WITHIN_WRITES * ms,
          );
          const term = scenario.term(scenario.cluster.leader ?? old);
          pushForLong(scenario, rest);
          expect(scenario.term(scenario.leader(rest))).toBe(term);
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
      (scenario) => {
        scenario.slowDisks(ms, [0, 1]);
        scenario.start(...scenario.nodes);
        elect(scenario, ms);
        pushForLong(scenario);
        const leader = scenario.leader();
        scenario.crash(leader);
        const rest = scenario.nodes.filter((node) => node !== leader);
        scenario.until('another leader', () => scenario.cluster.leader !== null, ELECTED_WITHIN_WRITES * ms);
        pushForLong(scenario, rest);
      },
      { notStarted: [0, 1, 2] },
    ),
);

test('a disk that was slow for a time changes no timeout later', () =>
  story(3, (scenario) => {
    scenario.slowDisks(400);
    scenario.pushMany(scenario.leader(), 3);
    scenario.slowDisks(0);
    for (let count = 0; count < 10; count++) scenario.push(scenario.leader());
    // Heartbeats report it.
    scenario.wait(200);
    const old = scenario.leader();
    scenario.freeze(old);
    const rest = scenario.nodes.filter((node) => node !== old);
    scenario.until('another leader', () => scenario.cluster.leaders.some((node) => rest.includes(node)), 600);
  }));

test.each([1, 2, 3, 4, 5])(
  'a member that is gone, and had a slow disk, makes no election of the others slow (seed %i)',
  (seed) =>
    story(
      5,
      (scenario) => {
        const [slow = 0] = scenario.followers();
        scenario.slowDisks(1900, [slow]);
        scenario.pushMany(scenario.leader(), 3);
        scenario.wait(5000);
        // All others hear of it, since it asks them for their votes.
        scenario.cut([slow]);
        scenario.wait(5000);
        scenario.heal();
        scenario.wait(3000);
        scenario.crash(slow);
        scenario.wait(500);
        const rest = scenario.nodes.filter((node) => node !== slow);
        const leader = scenario.leader(rest);
        scenario.crash(leader);
        scenario.until('another leader', () => scenario.cluster.leader !== null, 1500);
      },
      { seed },
    ),
);
