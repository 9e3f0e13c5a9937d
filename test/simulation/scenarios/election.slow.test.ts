import { story } from './Scenario';

// Simulated minutes take seconds on a busy machine.
describe('an election', () => {
  test('a cluster of one elects itself, and so does it after a crash (Raft 5.2; docs/consensus.md, mokka 10)', () =>
    story(1, (scenario) => {
      scenario.push(0);
      scenario.crash(0);
      scenario.start(0);
      scenario.push(0);
      expect(scenario.logs).toEqual(['v1', 'v2']);
    }));

  test('a cluster of two works, and stops while one is away (Raft 5.1; docs/consensus.md, mokka 10)', () =>
    story(2, (scenario) => {
      const [follower = 0] = scenario.followers();
      scenario.push(follower);
      scenario.crash(scenario.leader());
      scenario.expectNoLeader();
      scenario.start(0, 1);
      scenario.push(0);
      scenario.expectEqualLogs();
    }));

  test.each([3, 4, 5, 6, 7])(
    'a killed leader of %i is replaced and nothing is lost (Raft 5.2, 5.4)',
    (size) =>
      story(size, (scenario) => {
        const first = scenario.leader();
        scenario.pushMany(first, 5);
        scenario.crash(first);
        const rest = scenario.nodes.filter((node) => node !== first);
        const second = scenario.leader(rest);
        expect(scenario.push(second)).toBe(6);
        scenario.start(first);
        scenario.expectEqualLogs();
      }),
  );

  test('two of four members elect nobody (Raft 5.1; docs/consensus.md, mokka 10)', () =>
    story(4, (scenario) => {
      scenario.leader();
      scenario.cut([0, 1], [2, 3]);
      scenario.wait(1000);
      scenario.expectNoLeader();
      scenario.heal();
      scenario.push(0);
    }));

  test('a past leader may lead again: the only one with the whole log (docs/consensus.md, mokka 5)', () =>
    story(3, (scenario) => {
      const first = scenario.leader();
      const [second = 0, third = 0] = scenario.followers();
      scenario.cut([third]);
      scenario.push(first);
      scenario.crash(second);
      scenario.heal();
      scenario.crash(first);
      scenario.start(first);
      expect(scenario.leader([first, third])).toBe(first);
    }));

  test('a restarted follower does not become the leader', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const term = scenario.term(leader);
      for (const follower of scenario.followers()) {
        scenario.crash(follower);
        scenario.wait(300);
        scenario.start(follower);
        scenario.push(follower);
      }
      scenario.wait(3000);
      expect([scenario.leader(), scenario.term(leader)]).toEqual([leader, term]);
    }));

  test('a follower that was cut off for a minute causes no election when it is back (dissertation 9.6)', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const term = scenario.term(leader);
      const [lonely = 0, other = 0] = scenario.followers();
      scenario.cut([lonely]);
      scenario.wait(60_000);
      scenario.push(other);
      scenario.heal();
      scenario.wait(3000);
      expect([scenario.leader(), scenario.term(leader), scenario.term(lonely)]).toEqual([leader, term, term]);
      scenario.expectEqualLogs();
    }));

  test('a node that is alone for a minute keeps its term, and a leader is elected when the others come', () =>
    story(3, (scenario) => {
      scenario.push(0);
      const terms = scenario.nodes.map((node) => scenario.term(node));
      scenario.crash(0, 1, 2);
      scenario.start(0);
      scenario.wait(60_000);
      expect(scenario.term(0)).toBe(terms[0]);
      scenario.start(1, 2);
      scenario.push(0);
    }));

  test('a leader without a quorum steps down (check-quorum; dissertation 6.2)', () =>
    story(3, (scenario) => {
      const old = scenario.leader();
      scenario.cut([old]);
      scenario.until(
        'the old leader steps down',
        () => scenario.cluster.processAt(old)?.mokka.leads === false,
        1000,
      );
      const rest = scenario.nodes.filter((node) => node !== old);
      scenario.push(scenario.leader(rest));
    }));

  test('two that cannot see each other, while a third sees both, do not take the lead in turns (partial cut)', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const term = scenario.term(leader);
      const [blind = 0, witness = 0] = scenario.followers();
      scenario.cut([blind], [leader]);
      scenario.wait(20_000);
      expect([scenario.leader([leader, witness]), scenario.term(leader)]).toEqual([leader, term]);
      scenario.push(witness);
      scenario.heal();
      scenario.expectEqualLogs();
    }));

  test('a leader that sends but receives nothing is replaced (one-way cut; dissertation 6.2)', () =>
    story(3, (scenario) => {
      const deaf = scenario.leader();
      const rest = scenario.followers();
      for (const node of rest) scenario.cutOneWay(node, [deaf]);
      scenario.until(
        'another leads',
        () => scenario.cluster.leader !== null && scenario.cluster.leader !== deaf,
      );
      scenario.push(scenario.leader(rest));
      scenario.heal();
      scenario.expectEqualLogs();
    }));

  test('a leader that receives but cannot send is replaced (one-way cut; dissertation 6.2)', () =>
    story(5, (scenario) => {
      const mute = scenario.leader();
      const rest = scenario.followers();
      scenario.cutOneWay(mute, rest);
      scenario.push(scenario.leader(rest));
      scenario.heal();
      scenario.expectEqualLogs();
    }));

  test('wall clocks that jump by hours cause no election (docs/consensus.md, mokka 6)', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const term = scenario.term(leader);
      for (const hours of [5, -9, 3]) {
        for (const node of scenario.nodes)
          scenario.cluster.machine(node).wallOffset += hours * 3_600_000 * (node - 1);
        scenario.wait(1000);
        scenario.push(1);
      }
      scenario.crash(leader);
      expect(scenario.term(scenario.leader(scenario.nodes.filter((node) => node !== leader)))).toBe(term + 1);
    }));

  test.each([190, 1000, 9000])('a follower that is stalled for %i ms begins no election', (ms) =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const [held = 0] = scenario.followers();
      const asked: number[] = [];
      scenario.intercept((from, _to, words) => {
        if (words.startsWith('PRE_VOTE ')) asked.push(from);
        return null;
      });
      // A timer or a heartbeat may be what waits first.
      for (let round = 0; round < 5; round++) {
        scenario.wait(133);
        scenario.holdUp(ms, [held]);
        scenario.wait(ms);
      }
      scenario.wait(1000);
      expect(asked).toEqual([]);
      scenario.crash(leader);
      scenario.until('another leader', () => scenario.cluster.leader !== null, 600);
    }),
  );

  test.each([250, 1000, 5000])('a cluster whose members are all stalled for %i ms keeps its leader', (ms) =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const term = scenario.term(leader);
      for (let round = 0; round < 5; round++) {
        scenario.wait(133);
        scenario.holdUp(ms, scenario.nodes);
        scenario.wait(ms);
      }
      scenario.wait(1000);
      expect([scenario.leader(), scenario.term(leader)]).toEqual([leader, term]);
    }),
  );

  test('voters that crash as soon as they have voted still vote once a term (Raft 5.2)', () =>
    story(5, (scenario) => {
      for (const node of scenario.nodes) scenario.cluster.dieAfterVotes(node, 2000);
      for (let round = 0; round < 20; round++) {
        const leader = scenario.leader();
        scenario.crash(leader);
        scenario.wait(100);
        scenario.start(leader);
      }
      scenario.push(scenario.leader());
    }));
});
