import { PUSH_BYTES_OWN } from '../../../src/mokka/pushes/WaitingCallers';
import { PUSHES_WAITING_BYTES_MAX } from '../../../src/mokka/context';
import { EmbeddedCluster } from '../../support/embedded/EmbeddedCluster';

jest.setTimeout(900_000);

const TIMING = { heartbeat: 200, electionTimeout: 5_000 };
const ROWS = 200_000;
/** More than the memory limit allows: the key and value of each have over a hundred bytes. */
const TOO_MANY = 300_000;
const HELD_MAX = PUSHES_WAITING_BYTES_MAX / (PUSH_BYTES_OWN + 100);

let cluster: EmbeddedCluster;

beforeAll(async () => {
  cluster = await EmbeddedCluster.start([TIMING, TIMING, TIMING]);
});

afterAll(() => cluster.end());

describe.each(['leader', 'follower'] as const)('a program that embeds the %s', (role) => {
  const pusher = (leader: number): number => (role === 'leader' ? leader : (leader + 1) % 3);

  test('pushes all rows of a table at once: they are stored in their order, without an election', async () => {
    const before = await cluster.agreed();
    const { inOrder, ...results } = await cluster.push(pusher(before.leader), 'import', ROWS);
    expect(results).toEqual({ codes: { ok: ROWS }, wasLate: false });
    await cluster.expectAdded(before, { added: ROWS, inOrder }, TIMING.electionTimeout);
  });

  test('gets BUSY for pushes over the memory limit before any is committed, and those are not stored', async () => {
    const before = await cluster.agreed();
    const { codes, wasLate, inOrder } = await cluster.push(pusher(before.leader), 'import', TOO_MANY);
    const { ok = 0, BUSY: refused = 0 } = codes;
    expect({ answered: ok + refused, wasLate }).toEqual({ answered: TOO_MANY, wasLate: false });
    expect(ok).toBeGreaterThan(ROWS);
    expect(ok).toBeLessThan(HELD_MAX);
    await cluster.expectAdded(before, { added: ok, inOrder }, TIMING.electionTimeout);
  });
});
