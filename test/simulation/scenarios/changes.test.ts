import { add, change, replace, startWithPresentFile, votersOn } from './changes';
import { story, type Scenario } from './Scenario';

/** The founders; the spare machines follow. */
const [A, B, C, D, E] = [0, 1, 2, 3, 4] as const;

describe('members that change', () => {
  test('a replacement is two changes: the new member votes before the old one leaves', () =>
    story(
      3,
      (it) => {
        const leader = it.leader([A, B, C]);
        const seen = new Set<string>();
        it.cluster.onStep = () => void seen.add(votersOn(it, leader));
        const old = leader === C ? B : C;
        replace(it, A, old, D);
        const all = [A, B, C, D].join(' ');
        const after = [A, B, C, D].filter((node) => node !== old).join(' ');
        expect([...seen].filter((voters) => voters !== '')).toEqual([[A, B, C].join(' '), all, after]);
        it.push(D);
      },
      { spares: 1 },
    ));

  test('a cluster of one node gets a second and a third member, and survives the first', () =>
    story(
      1,
      (it) => {
        it.push(0);
        add(it, 0, 1);
        add(it, 0, 2);
        it.push(2);
        it.crash(0);
        expect(it.push(1)).toBe(3);
      },
      { spares: 2 },
    ));

  test('a lone leader stays in office when it promotes a second member', () =>
    story(
      1,
      (it) => {
        it.push(A);
        // A new leader would not step down yet.
        it.wait(1000);
        const term = it.term(A);
        add(it, A, B);
        it.wait(1000);
        expect([it.leader(), it.term(A)]).toEqual([A, term]);
      },
      { spares: 1 },
    ));

  test('a new member whose disk reports late copies 350 logs within a few of its syncs', () =>
    story(
      1,
      (it) => {
        it.pushMany(A, 350);
        it.reportLate(400, [B]);
        it.cluster.operators.ask(A, { type: 'add', address: it.cluster.addressOf(B) });
        const copied = (): number => it.cluster.machine(B).disk.last?.logNumber ?? 0;
        it.until('the copy begins', () => copied() > 0);
        it.until('it votes', () => copied() === 350 && votersOn(it, A) === '0 1', 4 * 400);
      },
      { spares: 1 },
    ));

  test('a removed member that no cluster.json lists learns that it is removed, and its leader goes on', () =>
    story(
      3,
      (it) => {
        it.leader([A, B, C]);
        add(it, A, D);
        change(it, A, { type: 'remove', node: 3 });
        it.until('it knows', () => votersOn(it, D) === [A, B, C].join(' '));
        it.push(A);
      },
      { spares: 1 },
    ));

  test('a member that was down while both others were replaced is a member again with a current cluster.json', () =>
    story(
      3,
      (it) => {
        it.push(A);
        it.crash(C);
        replace(it, A, A, D);
        replace(it, B, B, E);
        it.crash(A, B);
        startWithPresentFile(it, C);
        it.until('it has the register', () => votersOn(it, C) === [C, D, E].join(' '));
        it.crash(D);
        it.leader([C, E]);
        it.push(C);
        it.expectEqualLogs([C, E]);
      },
      { spares: 2 },
    ));
});

describe('a second cluster', () => {
  test('it is not elected by a member with the old register and one that lost its disk', () =>
    story(
      3,
      (it) => {
        it.push(A);
        const leader = it.leader([A, B, C]);
        const [wiped = B, old = C] = [A, B, C].filter((node) => node !== leader);
        it.cut([old]);
        add(it, leader, D);
        const five = [A, B, C, D, E].join(' ');
        // Of the register of five the one that loses its disk hears nothing before that.
        it.intercept((from, to, words) =>
          to === wiped && words.startsWith('MEMBERS') && votersOn(it, from) === five ? [] : null,
        );
        it.cluster.operators.ask(leader, { type: 'add', address: it.cluster.addressOf(E) });
        const replicas = [leader, D, E];
        it.until('three have the register of five', () =>
          replicas.every((node) => votersOn(it, node) === five),
        );
        expect(votersOn(it, wiped)).not.toBe(five);
        it.wipe(wiped);
        it.intercept(() => null);
        it.start(wiped);
        it.until('it votes again', () => it.membership(wiped) === 'voter');
        it.heal();
        it.cut([wiped, old], replicas);
        it.wait(5000);
        expect(it.cluster.leaders).toEqual([leader]);
        it.heal();
        it.push(old);
        it.expectEqualLogs();
      },
      { spares: 2 },
    ));

  test('it is not formed by former members without data, while the one that stayed loses its disk', () =>
    story(
      3,
      (it) => {
        it.push(A);
        replace(it, A, A, D);
        replace(it, B, B, E);
        it.wipe(A, B, C);
        it.start(A, B);
        startWithPresentFile(it, C);
        it.until('it votes again', () => it.membership(C) === 'voter');
        it.wait(5000);
        expect([it.membership(A), it.membership(B)]).toEqual(['none', 'none']);
        it.leader([C, D, E]);
        it.push(C);
        it.expectEqualLogs([C, D, E]);
      },
      { spares: 2 },
    ));
});

/** Only the leader saves a removal. The other two commit a second log, and then one of them loses its disk. */
function loseDiskAfterRemoval(it: Scenario) {
  it.push(A);
  it.expectEqualLogs();
  const leader = it.leader();
  const [removed = 0, wiped = 0] = it.followers();
  const isSaved = (): boolean => votersOn(it, leader).split(' ').length === 2;
  it.intercept((from, _to, words) =>
    (from === leader ? isSaved() : from === wiped && words.startsWith('PRE_VOTE ')) ? [] : null,
  );
  it.cluster.operators.ask(leader, { type: 'remove', node: removed });
  it.until('the leader has saved the removal', isSaved);
  it.cut([leader]);
  it.intercept((from, _to, words) => (from === wiped && words.startsWith('PRE_VOTE ') ? [] : null));
  it.push(it.leader([removed, wiped]));
  it.wipe(wiped);
  it.heal();
  it.expectLinked(leader, removed);
  return { leader, removed, wiped };
}

test('after a removal that only its leader saved, a wiped member that hears the later members first lets the cluster recover', () =>
  story(3, (it) => {
    const { leader, removed, wiped } = loseDiskAfterRemoval(it);
    it.cut([wiped], [leader]);
    it.start(wiped);
    it.until('it has the later members', () => votersOn(it, wiped) === '0 1 2');
    it.heal();
    it.wait(10_000);
    expect(it.get(leader, 2)).toBe('v2');
    expect(it.push(leader)).toBe(3);
    it.expectEqualLogs([leader, wiped]);
    expect(it.cluster.leaders).not.toContain(removed);
  }));

test('after a removal that only its leader saved, and a lost disk, info names the way out, and the steps keep the last log', () =>
  story(3, (it) => {
    const { leader, removed, wiped } = loseDiskAfterRemoval(it);
    it.cut([wiped], [removed]);
    it.start(wiped);
    it.until('it has saved the removal', () => votersOn(it, wiped) === votersOn(it, leader));
    it.heal();
    it.wait(10_000);
    expect(it.cluster.leaders).toEqual([]);
    expect(it.info(removed).problem).toContain('Keep this node’s data directory');
    for (const node of [leader, removed])
      expect(it.info(node).problem).toMatch(/backup --all .* also on removed members/);

    // docs/recovery.md, "A removal and a lost disk"
    it.crash(leader);
    it.wipe(wiped);
    it.start(wiped);
    it.until('it has the later members', () => votersOn(it, wiped) === '0 1 2');
    it.start(leader);
    expect(it.push(leader)).toBe(3);
  }));
