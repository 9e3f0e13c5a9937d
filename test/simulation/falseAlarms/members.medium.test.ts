/** The simulator must demand a leader only from nodes that can elect one. */
import type { MemberRegister, RegisteredMember } from '../../../src/storage/MemberRegister';
import { replace, startWithPresentFile } from '../scenarios/changes';
import { story } from '../scenarios/Scenario';
import { Trace } from '../simulator/checks/Trace';
import { QUIET_CLUSTER, SimulatedCluster } from '../simulator/SimulatedCluster';

interface Register extends Pick<MemberRegister, 'term' | 'version'> {
  readonly voters: readonly number[];
  readonly learner?: Pick<RegisteredMember, 'number' | 'replaces'>;
}

/** A stopped cluster with one machine for each register. */
function clusterWith(registers: readonly Register[]): SimulatedCluster {
  const cluster = new SimulatedCluster(
    { ...QUIET_CLUSTER, seed: 1, size: registers.length },
    new Trace(false),
  );
  for (const [node, { term, version, voters, learner }] of registers.entries()) {
    const members = [
      ...voters.map((number) => ({ number, role: 'voter' as const })),
      ...(learner === undefined ? [] : [{ ...learner, role: 'learner' as const }]),
    ].map((member) => ({ ...member, address: cluster.addressOf(member.number) }));
    const memberRegister = { term, version, members, nextNumber: registers.length, electors: [] };
    const { disk } = cluster.machine(node);
    disk.replace({ ...disk.snapshot(), membership: 'voter', level: 1, memberRegister });
  }
  return cluster;
}

const THREE: Register = { term: 2, version: 2, voters: [0, 1, 2] };

test('a disk may not be wiped while it alone knows of a third voter', () => {
  const two = { term: 2, version: 1, voters: [0, 1], learner: { number: 2 } };
  expect(clusterWith([THREE, two, two]).hasQuorumWithout(0)).toBe(false);
  expect(clusterWith([THREE, THREE, two]).hasQuorumWithout(0)).toBe(true);
});

describe('after an election has undone a removal that only the former leader saved', () => {
  const removal = { term: 1, version: 3, voters: [0, 2] };

  test('the only member that it listens to may not be wiped', () => {
    expect(clusterWith([removal, THREE, THREE]).hasQuorumWithout(2)).toBe(false);
    expect(clusterWith([THREE, THREE, THREE]).hasQuorumWithout(2)).toBe(true);
  });

  test('that leader and the removed member are not enough to heal the cluster', () => {
    const { electorates } = clusterWith([removal, THREE, THREE]);
    expect(electorates.areEnough([0, 1])).toBe(false);
    expect(electorates.areEnough([0, 2])).toBe(true);
  });
});

test('the replaced one of seven voters does not count towards a healed majority', () => {
  const seven = { ...THREE, voters: [0, 1, 2, 3, 4, 5, 6], learner: { number: 7, replaces: 0 } };
  const { electorates } = clusterWith(Array.from({ length: 8 }, () => seven));
  expect(electorates.areEnough([0, 1, 2, 3])).toBe(false);
  expect(electorates.areEnough([1, 2, 3, 4])).toBe(true);
});

test('a wiped founder whose file lists only removed members needs a restart with the present file', () =>
  story(
    2,
    (scenario) => {
      scenario.push(0);
      replace(scenario, 0, 1, 2);
      scenario.wait(500);
      scenario.wipe(0);
      scenario.start(0);
      expect(scenario.cluster.knowsNoneOf(0, scenario.nodes)).toBe(true);
      scenario.crash(0);
      startWithPresentFile(scenario, 0);
      expect(scenario.cluster.knowsNoneOf(0, scenario.nodes)).toBe(false);
    },
    { spares: 1 },
  ));
