import { checkLogs } from '../fuzz/checkLogs';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { printedSeed } from '../support/cluster/checks/rounds';
import { until } from '../support/until';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { Random } from '../support/Random';
import { ALL_CASES, runs } from '../support/runs';
import { Appenders } from './Appenders';
import { PairWriter } from './PairWriter';
import { TODAY, unpackReleases, type Release } from './Release';
import { replaceLastMember } from './replaceLastMember';

/** A cluster is upgraded one machine at a time while programs append logs, and goes back in the same way. */

const MACHINES = [0, 1, 2];

/** The levels at which a release is upgraded, besides level 0. At level 1, node 3 runs on machine 2. Level 2 has pairs, and level 3 transactions and TTLs. */
const HIGHER_LEVELS: Readonly<Record<string, readonly number[]>> = {
  '0.3.0': [1],
  '0.5.0': [2],
  '0.6.0': [3],
  '0.7.0': [3],
};

const UPGRADES = unpackReleases().flatMap((released) =>
  [0, ...(HIGHER_LEVELS[released.version] ?? [])].map((level) => ({
    released,
    level,
    // How many entries one member lacks when it is upgraded.
    missed: released.version === '0.2.0' ? 200_000 : 20_000,
  })),
);

/** The appends of the programs wait behind these lines. */
const LINES_IN_REQUEST = 500;

/** The text of a node's log record when it refuses another node. */
const REFUSAL = /refused (?:the member|a connection)[^"]*/g;

/** More than the programs have in flight, so these appends show that the cluster takes new ones. */
const NEW_APPENDS = 20;

/** Adds logs at a node, one request after the other. */
async function fill(http: HttpCluster, node: number, count: number): Promise<void> {
  for (let first = 0; first < count; first += LINES_IN_REQUEST) {
    const lines = Array.from({ length: LINES_IN_REQUEST }, (_, n) => `{"key":"fill","value":"${first + n}"}`);
    const headers = { 'content-type': 'application/x-ndjson' };
    const answer = await http.fetch(node, '/v1/log', { method: 'POST', headers, body: lines.join('\n') });
    const answers = (await answer.text()).trimEnd().split('\n');
    const refused = answers.find((line) => !line.startsWith('{"command":"add_log","ok":true,'));
    if (refused !== undefined || answers.length !== LINES_IN_REQUEST)
      throw new Error(`${answers.length} answers, ${refused}`);
  }
}

test.each(UPGRADES)(
  'under load from $released.version to today at level $level, and back: no append is lost, doubled or refused',
  async ({ released, level, missed }) => {
    const numberOn = (machine: number): number => (level === 1 && machine === 2 ? 3 : machine);
    const random = new Random(printedSeed(), 'rolling');
    // Each member ends once by each signal.
    const signals = new Map(
      MACHINES.map((index) => [index, random.shuffle(['SIGTERM', 'SIGKILL'] as const)] as const),
    );
    const late = random.pick(MACHINES);
    const http = await HttpCluster.calm({}, released.node);
    const { cluster } = http;
    const refusals: string[] = [];
    const listen = (index: number): void => {
      const { stderr } = cluster.node(numberOn(index)).child;
      stderr?.on('data', (text: Buffer) => refusals.push(...(text.toString().match(REFUSAL) ?? [])));
    };
    /** How many replaced nodes led. */
    let led = 0;
    let newMemberEnv: NodeJS.ProcessEnv = {};

    async function replace(index: number, release: Release, appenders: Appenders): Promise<void> {
      const node = cluster.node(numberOn(index));
      const leads = (await cluster.leader()) === node;
      if (leads) led++;
      const signal = signals.get(index)?.pop() ?? 'SIGKILL';
      process.kill(node.pid, signal);
      await node.exited;
      // On the way back the node starts at once, so it may return before the others have a leader.
      if (release === TODAY) await appenders.store(NEW_APPENDS);
      appenders.isPaced = !ALL_CASES;
      if (index === late && release === TODAY) await fill(http, (index + 1) % MACHINES.length, missed);
      if (numberOn(index) === index) http.start(index, release.node);
      else cluster.start(numberOn(index), newMemberEnv, release.node);
      listen(index);
      await until(SERVES_WITHIN_MS, `node ${numberOn(index)} can serve`, async () =>
        (await http.fetch(index, '/readyz').catch(() => null))?.ok === true ? true : undefined,
      );
      appenders.isPaced = false;
      const failed = appenders.takeFailed();
      process.stdout.write(
        `node ${numberOn(index)}, ${leads ? 'the leader' : 'a follower'}, ${signal}, now ${release.version}: ` +
          `${failed.length} tries failed\n`,
      );
      // A node that runs takes each append, and answers it when the next leader has stored it.
      expect(failed.filter((attempt) => attempt.node !== index)).toEqual([]);
    }

    async function roll(release: Release, appenders: Appenders): Promise<void> {
      for (const index of random.shuffle(MACHINES)) {
        await appenders.store(random.between(50, runs(500, 200)));
        await replace(index, release, appenders);
      }
    }

    try {
      if (level === 1) newMemberEnv = await replaceLastMember(http, released);
      const writer = level >= 2 ? new PairWriter(http, level) : null;
      await writer?.change();
      MACHINES.forEach(listen);
      const appenders = await Appenders.start(http);
      for (const release of [TODAY, released]) {
        const rolled = roll(release, appenders);
        await (writer?.during(rolled, () => appenders.pace()) ?? rolled);
      }
      // Appends go on after the last restart too.
      await appenders.store(NEW_APPENDS);
      await appenders.stop();

      expect((await cluster.infos()).map((info) => info.level ?? 0)).toEqual([level, level, level]);
      expect(refusals).toEqual([]);
      const stored = [...appenders.stored, ...(writer?.stored ?? [])];
      // No leadership ended but those of replaced nodes.
      expect(new Set(stored.map(({ term }) => term)).size).toBe(1 + led);

      // If each answer names another log, and there are no more logs, then none is lost or doubled.
      expect(new Set(stored.map(({ index }) => index)).size).toBe(stored.length);
      expect((await cluster.converged()).index).toBe(stored.length + missed);
      // The leader is the last to end: so nobody writes the first entry of a new term.
      const leader = await cluster.leader();
      for (const node of cluster.running.filter((running) => running !== leader)) await node.kill();
      await leader.kill();
      const values = new Set(stored.map(({ log }) => log.value.value));
      const wasPushed = ({ log }: (typeof stored)[number]): boolean =>
        log.key === 'fill' || values.has(log.value.value);
      // A new member has the same last hash, and so the same log.
      const founders = MACHINES.filter((machine) => numberOn(machine) === machine);
      expect(await checkLogs(cluster, founders, stored, wasPushed)).toBeNull();
    } finally {
      await cluster.end();
    }
  },
);
