import { story } from './Scenario';

// Simulated minutes take seconds on a busy machine.
describe('a cluster that forms', () => {
  test('waits for all its members, reports the missing ones, and then works with any majority', () =>
    story(
      3,
      (scenario) => {
        scenario.expectNoLeader();
        expect(scenario.info(0).problem).toContain('node 2');
        scenario.start(2);
        scenario.leader();
        scenario.crash(1);
        scenario.push(0);
        scenario.crash(0, 2);
        scenario.start(0, 1);
        scenario.push(1);
      },
      { notStarted: [2] },
    ));

  test('forms despite crashes at any moment of the first start, and uses no index twice', async () => {
    for (let moment = 0; moment < 30; moment++)
      await story(3, (scenario) => {
        scenario.wait(moment * 15);
        const before = scenario.logs.length;
        scenario.crash(moment % 3);
        scenario.wait(moment);
        scenario.start(moment % 3);
        expect(scenario.push(0)).toBe(before + 1);
        scenario.expectEqualLogs();
      });
  });

  test('gives the whole log to a member that was away since its first push', () =>
    story(5, (scenario) => {
      scenario.push(0);
      scenario.crash(4);
      scenario.pushMany(scenario.leader([0, 1, 2, 3]), 10);
      scenario.start(4);
      scenario.expectEqualLogs();
    }));
});

describe('a member that lost its disk', () => {
  test('gets the whole log in an idle cluster, and then votes again', () =>
    story(3, (scenario) => {
      scenario.pushMany(0, 100);
      const [wiped = 0, other = 0] = scenario.followers();
      scenario.wipe(wiped);
      scenario.start(wiped);
      scenario.expectEqualLogs();
      scenario.until('it votes again', () => scenario.cluster.machine(wiped).disk.membership === 'voter');
      scenario.crash(other);
      expect(scenario.push(wiped)).toBe(101);
    }));

  test('elects nobody together with a member that lacks committed entries', () =>
    story(3, (scenario) => {
      const leader = scenario.leader();
      const [wiped = 0, behind = 0] = scenario.followers();
      scenario.cut([behind]);
      scenario.pushMany(leader, 3);
      scenario.wipe(wiped);
      scenario.crash(leader);
      scenario.heal();
      scenario.start(wiped);
      scenario.expectNoLeader();
      scenario.start(leader);
      scenario.push(behind);
      expect(scenario.logs).toEqual(['v1', 'v2', 'v3', 'v4']);
      scenario.expectEqualLogs();
    }));

  test('votes again after each of five losses in a row', () =>
    story(3, (scenario) => {
      const [wiped = 0] = scenario.followers();
      for (let round = 0; round < 5; round++) {
        scenario.push(scenario.leader());
        scenario.wipe(wiped);
        scenario.start(wiped);
        scenario.until('it votes again', () => scenario.cluster.machine(wiped).disk.membership === 'voter');
      }
      scenario.expectEqualLogs();
    }));

  test('becomes a follower if it was the leader', () =>
    story(3, (scenario) => {
      const wiped = scenario.leader();
      scenario.pushMany(wiped, 5);
      scenario.wipe(wiped);
      scenario.start(wiped);
      scenario.until(
        'another leads',
        () => scenario.cluster.leader !== null && scenario.cluster.leader !== wiped,
      );
      scenario.expectEqualLogs();
    }));

  test('a majority that lost its disks does not form a cluster over the survivor’s log', () =>
    story(3, (scenario) => {
      scenario.pushMany(0, 3);
      scenario.expectEqualLogs();
      // A leader would go on for a moment.
      const [survivor = 0] = scenario.followers();
      const lost = scenario.nodes.filter((node) => node !== survivor);
      scenario.wipe(...lost);
      scenario.start(...lost);
      scenario.expectNoLeader(10_000);
      expect(scenario.info(survivor).problem).not.toBeNull();
    }));
});
