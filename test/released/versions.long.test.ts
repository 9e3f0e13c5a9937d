import type { MemberStatus } from '../../src/api';
import { packageVersion } from '../../src/system/packageVersion';
import { Cluster, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { until } from '../support/until';
import { TODAY, unpackRelease } from './Release';

/** A cluster is upgraded one machine at a time: each node of today's release shows which member runs which one. */

const RELEASED = unpackRelease('0.2.0');
const OWN = packageVersion();

test('the versions of all members are shown, of one that is down too, until all are upgraded', async () => {
  const cluster = await Cluster.create();
  const upgraded = [0, 1];

  /** Waits until each upgraded node shows these versions. */
  async function versionsAre(versions: readonly string[]): Promise<void> {
    let shown: unknown;
    const poll = async (): Promise<true | undefined> => {
      const results = await Promise.all(upgraded.map((index) => cluster.node(index).expectOk('status')));
      const statuses = results.map((result) => (result as { members: readonly MemberStatus[] }).members);
      shown = statuses.map((members) => members.map(({ version }) => version));
      return JSON.stringify(shown) === JSON.stringify(upgraded.map(() => versions)) ? true : undefined;
    };
    await until(SERVES_WITHIN_MS, `versions ${versions.join()}`, poll, () => JSON.stringify(shown));
  }

  try {
    for (const index of upgraded) cluster.start(index, {}, TODAY.node);
    cluster.start(2, {}, RELEASED.node);
    await cluster.leader();
    await versionsAre([OWN, OWN, RELEASED.version]);
    // Versions that differ are no problem: an upgrade goes on while they differ.
    await until(SERVES_WITHIN_MS, 'no problem', async () =>
      (await cluster.infos()).every(({ problem }) => problem === null) ? true : undefined,
    );

    await cluster.node(2).kill();
    await cluster.leader();
    await versionsAre([OWN, OWN, RELEASED.version]);

    // Its followers hear nothing of each other between elections.
    cluster.start(2, {}, TODAY.node);
    await cluster.leader();
    await versionsAre([OWN, OWN, OWN]);
  } finally {
    await cluster.end();
  }
});
