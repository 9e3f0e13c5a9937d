import { add, change, replace, startWithPresentFile, votersOn } from './changes';
import { story, type Scenario } from './Scenario';

/** The founders; the spare machines follow. */
const [A, B, C, D, E] = [0, 1, 2, 3, 4] as const;

describe('members that change', () => {
  test('a replacement is two changes: the new member votes before the old one leaves', () =>
    story(
      3,
      (scenario) => {
        const leader = scenario.leader([A, B, C]);
        const seen = new Set<string>();
        scenario.cluster.onStep = () => void seen.add(votersOn(scenario, leader));
        const old = leader === C ? B : C;
        replace(scenario, A, old, D);
        const all = [A, B, C, D].join(' ');
        const after = [A, B, C, D].filter((node) => node !== old).join(' ');
        expect([...seen].filter((voters) => voters !== '')).toEqual([[A, B, C].join(' '), all, after]);
        scenario.push(D);
      },
      { spares: 1 },
    ));

  test('a cluster of one node gets a second and a third member, and survives the first', () =>
    story(
      1,
      (scenario) => {
        scenario.push(0);
        add(scenario, 0, 1);
        add(scenario, 0, 2);
        scenario.push(2);
        scenario.crash(0);
        expect(scenario.push(1)).toBe(3);
      },
      { spares: 2 },
    ));

  test('a first put commits although the only follower is removed before it reports the new level', () =>
    story(
      1,
      (scenario) => {
        scenario.push(A);
        add(scenario, A, B);
        scenario.wait(500);
        const { disk } = scenario.cluster.machine(B);
        scenario.cluster.operators.ask(A, { type: 'remove', node: B });
        let hasConfirmed = false;
        scenario.until(
          'the follower is leaving',
          () => disk.memberRegister?.members.at(B)?.role === 'leaving',
        );
        scenario.intercept((from, _to, words) => {
          hasConfirmed ||= from === B && words.startsWith('HEARD');
          return null;
        });
        scenario.until('the follower confirms that', () => hasConfirmed);
        // That confirmation is its last packet.
        scenario.freeze(B);
        const put = scenario.beginPut(A, 'a');
        scenario.until('the follower is removed', () => votersOn(scenario, A) === String(A));
        scenario.expectAnswered(put);
        expect(put.index).toBe(2);
      },
      { spares: 1 },
    ));

  test('a lone leader stays in office when it promotes a second member', () =>
    story(
      1,
      (scenario) => {
        scenario.push(A);
        // A new leader would not step down yet.
        scenario.wait(1000);
        const term = scenario.term(A);
        add(scenario, A, B);
        scenario.wait(1000);
        expect([scenario.leader(), scenario.term(A)]).toEqual([A, term]);
      },
      { spares: 1 },
    ));

  test('a new member whose disk reports late copies 350 logs within a few of its syncs', () =>
    story(
      1,
      (scenario) => {
        scenario.pushMany(A, 350);
        scenario.reportLate(400, [B]);
        scenario.cluster.operators.ask(A, { type: 'add', address: scenario.cluster.addressOf(B) });
        const copied = (): number => scenario.cluster.machine(B).disk.last?.logNumber ?? 0;
        scenario.until('the copy begins', () => copied() > 0);
        scenario.until('it votes', () => copied() === 350 && votersOn(scenario, A) === '0 1', 4 * 400);
      },
      { spares: 1 },
    ));

  test('a removed member that no cluster.json lists learns that it is removed, and its leader goes on', () =>
    story(
      3,
      (scenario) => {
        scenario.leader([A, B, C]);
        add(scenario, A, D);
        change(scenario, A, { type: 'remove', node: 3 });
        scenario.until('it knows', () => votersOn(scenario, D) === [A, B, C].join(' '));
        scenario.push(A);
      },
      { spares: 1 },
    ));

  test('a member that was down while both others were replaced is a member again with a current cluster.json', () =>
    story(
      3,
      (scenario) => {
        scenario.push(A);
        scenario.crash(C);
        replace(scenario, A, A, D);
        replace(scenario, B, B, E);
        scenario.crash(A, B);
        startWithPresentFile(scenario, C);
        scenario.until('it has the register', () => votersOn(scenario, C) === [C, D, E].join(' '));
        scenario.crash(D);
        scenario.leader([C, E]);
        scenario.push(C);
        scenario.expectEqualLogs([C, E]);
      },
      { spares: 2 },
    ));
});

describe('a second cluster', () => {
  test('it is not elected by a member with the old register and one that lost its disk', () =>
    story(
      3,
      (scenario) => {
        scenario.push(A);
        const leader = scenario.leader([A, B, C]);
        const [wiped = B, old = C] = [A, B, C].filter((node) => node !== leader);
        scenario.cut([old]);
        add(scenario, leader, D);
        const five = [A, B, C, D, E].join(' ');
        // Of the register of five the one that loses its disk hears nothing before that.
        scenario.intercept((from, to, words) =>
          to === wiped && words.startsWith('MEMBERS') && votersOn(scenario, from) === five ? [] : null,
        );
        scenario.cluster.operators.ask(leader, { type: 'add', address: scenario.cluster.addressOf(E) });
        const replicas = [leader, D, E];
        scenario.until('three have the register of five', () =>
          replicas.every((node) => votersOn(scenario, node) === five),
        );
        expect(votersOn(scenario, wiped)).not.toBe(five);
        scenario.wipe(wiped);
        scenario.intercept(() => null);
        scenario.start(wiped);
        scenario.until('it votes again', () => scenario.membership(wiped) === 'voter');
        scenario.heal();
        scenario.cut([wiped, old], replicas);
        scenario.wait(5000);
        expect(scenario.cluster.leaders).toEqual([leader]);
        scenario.heal();
        scenario.push(old);
        scenario.expectEqualLogs();
      },
      { spares: 2 },
    ));

  test('it is not formed by former members without data, while the one that stayed loses its disk', () =>
    story(
      3,
      (scenario) => {
        scenario.push(A);
        replace(scenario, A, A, D);
        replace(scenario, B, B, E);
        scenario.wipe(A, B, C);
        scenario.start(A, B);
        startWithPresentFile(scenario, C);
        scenario.until('it votes again', () => scenario.membership(C) === 'voter');
        scenario.wait(5000);
        expect([scenario.membership(A), scenario.membership(B)]).toEqual(['none', 'none']);
        scenario.leader([C, D, E]);
        scenario.push(C);
        scenario.expectEqualLogs([C, D, E]);
      },
      { spares: 2 },
    ));
});

/** Only the leader saves a removal. The other two commit a second log, and then one of them loses its disk. */
function loseDiskAfterRemoval(scenario: Scenario) {
  scenario.push(A);
  scenario.expectEqualLogs();
  const leader = scenario.leader();
  const [removed = 0, wiped = 0] = scenario.followers();
  const isSaved = (): boolean => votersOn(scenario, leader).split(' ').length === 2;
  scenario.intercept((from, _to, words) =>
    (from === leader ? isSaved() : from === wiped && words.startsWith('PRE_VOTE ')) ? [] : null,
  );
  scenario.cluster.operators.ask(leader, { type: 'remove', node: removed });
  scenario.until('the leader has saved the removal', isSaved);
  scenario.cut([leader]);
  scenario.intercept((from, _to, words) => (from === wiped && words.startsWith('PRE_VOTE ') ? [] : null));
  scenario.push(scenario.leader([removed, wiped]));
  scenario.wipe(wiped);
  scenario.heal();
  scenario.expectLinked(leader, removed);
  return { leader, removed, wiped };
}

test('after a removal that only its leader saved, a wiped member that hears the later members first lets the cluster recover', () =>
  story(3, (scenario) => {
    const { leader, removed, wiped } = loseDiskAfterRemoval(scenario);
    scenario.cut([wiped], [leader]);
    scenario.start(wiped);
    scenario.until('it has the later members', () => votersOn(scenario, wiped) === '0 1 2');
    scenario.heal();
    scenario.wait(10_000);
    expect(scenario.get(leader, 2)).toBe('v2');
    expect(scenario.push(leader)).toBe(3);
    scenario.expectEqualLogs([leader, wiped]);
    expect(scenario.cluster.leaders).not.toContain(removed);
  }));

test('after a removal that only its leader saved, and a lost disk, info names the way out, and the steps keep the last log', () =>
  story(3, (scenario) => {
    const { leader, removed, wiped } = loseDiskAfterRemoval(scenario);
    scenario.cut([wiped], [removed]);
    scenario.start(wiped);
    scenario.until(
      'it has saved the removal',
      () => votersOn(scenario, wiped) === votersOn(scenario, leader),
    );
    scenario.heal();
    scenario.wait(10_000);
    expect(scenario.cluster.leaders).toEqual([]);
    expect(scenario.info(removed).problem).toContain('Keep this node’s data directory');
    for (const node of [leader, removed])
      expect(scenario.info(node).problem).toMatch(/backup --all .* also on removed members/);

    // docs/recovery.md, "A removal and a lost disk"
    scenario.crash(leader);
    scenario.wipe(wiped);
    scenario.start(wiped);
    scenario.until('it has the later members', () => votersOn(scenario, wiped) === '0 1 2');
    scenario.start(leader);
    expect(scenario.push(leader)).toBe(3);
  }));
