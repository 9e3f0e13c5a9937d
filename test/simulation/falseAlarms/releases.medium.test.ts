/** A simulated earlier release must get nothing that the real one could not get. */
import { PAIRS } from '../../../src/mokka/members/ClusterLevel';
import { PROTOCOL_VERSION } from '../../../src/transport/hello';
import { story, type Scenario } from '../scenarios/Scenario';
import { Clients } from '../simulator/clients/Clients';

function restart(scenario: Scenario, node: number, version: number): void {
  scenario.crash(node);
  jest.spyOn(scenario.cluster.releases, 'atStart').mockReturnValueOnce(version);
  scenario.start(node);
}

test.each([
  ['is not retried at a node of 0.5.0', PAIRS.protocolVersion, 1],
  ['is retried at a node of this release', PROTOCOL_VERSION, 2],
])('a put with a TTL %s', (_, version, tries) =>
  story(3, (scenario) => {
    scenario.push(0);
    restart(scenario, 1, version);
    scenario.freeze(0);
    scenario.freeze(1);
    const named = { session: '00c0ffee00c0ffee', nonce: 1 };
    const put = { kv: 'put', value: 'v', ttlMs: 1000, named } as const;
    const { attempts } = new Clients(scenario.cluster).push({
      ...put,
      nodes: [0, 1],
      deadline: 10,
      patience: 10_000,
    });
    scenario.wait(100);
    expect(attempts).toHaveLength(tries);
  }),
);

test.each([
  ['is lost if its peer restarts with another release', PAIRS.protocolVersion, false],
  ['leaves if its peer restarts with the same release', PROTOCOL_VERSION, true],
])('a packet that waits for the end of a long event %s', (_, version, leaves) =>
  story(3, (scenario) => {
    const { cluster } = scenario;
    const leader = scenario.leader();
    const [follower = 0] = scenario.followers();
    scenario.expectEqualLogs();
    scenario.slowDisks(100, [leader]);
    scenario.beginPush(follower);
    const waiting = () => cluster.processAt(leader)?.['effects'].find((effect) => effect.kind === 'send');
    scenario.until('the leader has encoded a packet', () => waiting() !== undefined);
    const encoded = waiting()?.packet;
    const send = jest.spyOn(cluster.network, 'send');
    restart(scenario, follower, version);
    scenario.wait(150);
    expect(send.mock.calls.some(([, to, packet]) => to === follower && packet === encoded)).toBe(leaves);
  }),
);
