import { story } from './Scenario';

test('one disk without room, one node down, and the leader starts again: reads and trims go on', () =>
  story(3, (scenario) => {
    const leader = scenario.leader();
    scenario.pushMany(leader, 20);
    scenario.expectEqualLogs();
    const [full = 0, down = 0] = scenario.followers();
    scenario.cluster.machine(full).disk.room = 'none';
    scenario.wait(2000);
    // The two others take more logs meanwhile.
    scenario.pushMany(leader, 5);
    scenario.crash(down);
    scenario.crash(leader);
    scenario.start(leader);
    scenario.leader([leader, full]);
    scenario.wait(5000);
    expect(scenario.get(leader, 99)).toBeNull();
    scenario.cluster.processAt(leader)?.handle(() => void scenario.cluster.processAt(leader)?.mokka.trim(10));
    scenario.until('a trim', () => scenario.cluster.machine(full).disk.floor.logNumber === 10, 10_000);
  }));
