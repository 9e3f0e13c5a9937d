import { EmbeddedCluster } from '../support/embedded/EmbeddedCluster';
import { BOTH_ORDERS } from './Release';

/**
 * Two programs, each with one member of a cluster in its process: one has the library of the last release,
 * the other today's. They are one cluster as long as both speak a common version of the protocol
 * (PROTOCOL_VERSION and PROTOCOL_VERSION_LOWEST in src/transport/hello.ts).
 */

const PAIRS = BOTH_ORDERS.map(([leader, follower]) => ({ leader, follower }));

/** The first stands for election at once, the second not while a test runs. */
const LEADS = { heartbeat: 50, electionTimeout: 500 };
const FOLLOWS = { heartbeat: 50, electionTimeout: 600_000 };

const PUSHES = 500;

test.each(PAIRS)(
  'a leader of $leader.version and a follower of $follower.version commit the pushes of both',
  async ({ leader, follower }) => {
    const cluster = await EmbeddedCluster.start([
      { ...LEADS, library: leader.library },
      { ...FOLLOWS, library: follower.library },
    ]);
    try {
      expect(await cluster.agreed()).toMatchObject({ leader: 0, index: 0 });
      for (const member of [0, 1])
        expect((await cluster.push(member, 'push', PUSHES)).codes).toEqual({ ok: PUSHES });
      expect(await cluster.agreed()).toMatchObject({ leader: 0, index: 2 * PUSHES });
    } finally {
      await cluster.end();
    }
  },
);
