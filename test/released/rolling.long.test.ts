import { checkLogs } from '../fuzz/checkLogs';
import { CALM, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { printedSeed } from '../support/cluster/checks/rounds';
import { until } from '../support/until';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { Random } from '../support/Random';
import { Appenders } from './Appenders';
import { ControlCluster } from './ControlCluster';
import { TODAY, unpackRelease, type Release } from './Release';
import { replaceLastMember } from './replaceLastMember';

/** A cluster is upgraded one machine at a time while programs append logs, and goes back in the same way. */

const MACHINES = [0, 1, 2];

/** `missed`: how many entries one member lacks when it is upgraded. At level 1, node 3 runs on machine 2. */
const UPGRADES = [
  { version: '0.2.0', level: 0, missed: 200_000 },
  { version: '0.3.0', level: 0, missed: 20_000 },
  { version: '0.3.0', level: 1, missed: 20_000 },
  { version: '0.4.0', level: 0, missed: 20_000 },
] as const;

/** The measured appends wait behind these lines. Thousands at once would make the pause depend on the speed of the machine. */
const LINES_IN_REQUEST = 500;

/** The text of a node's log record when it refuses another node. */
const REFUSAL = /refused (?:the member|a connection)[^"]*/g;

/** How long no append may be stored, ms, beyond what the machine takes. */
const PAUSE_MS_MAX = 2000;
/** After kill -9 of a leader its followers may wait for this time before they elect another, ms. */
const ELECTION_MS_MAX = 2 * CALM.electionTimeout;
/** How much longer than the cluster of one node the machine may hold up three nodes, which wait for each other. */
const HELD_UP_FACTOR = 5;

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
  'under load from $version to today at level $level, and back: no append is lost, doubled or refused',
  async ({ version, level, missed }) => {
    const released = unpackRelease(version);
    const numberOn = (machine: number): number => (level > 0 && machine === 2 ? 3 : machine);
    const random = new Random(printedSeed(), 'rolling');
    // Each member ends once by each signal.
    const signals = new Map(
      MACHINES.map((index) => [index, random.shuffle(['SIGTERM', 'SIGKILL'] as const)] as const),
    );
    const late = random.pick(MACHINES);
    const control = await ControlCluster.start();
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
      appenders.pause.take();
      control.pause.take();
      process.kill(node.pid, signal);
      await node.exited;
      appenders.isPaced = true;
      if (index === late && release === TODAY) await fill(http, (index + 1) % MACHINES.length, missed);
      if (numberOn(index) === index) http.start(index, release.node);
      else cluster.start(numberOn(index), newMemberEnv, release.node);
      listen(index);
      await until(SERVES_WITHIN_MS, `node ${numberOn(index)} can serve`, async () =>
        (await http.fetch(index, '/readyz').catch(() => null))?.ok === true ? true : undefined,
      );
      appenders.isPaced = false;
      const failed = appenders.takeFailed();
      const pauseMs = appenders.pause.take();
      const controlMs = control.pause.take();
      process.stdout.write(
        `node ${numberOn(index)}, ${leads ? 'the leader' : 'a follower'}, ${signal}, now ${release.version}: ` +
          `at most ${pauseMs} ms without a stored append, control ${controlMs} ms, ${failed.length} tries failed\n`,
      );
      const electionMs = leads && signal === 'SIGKILL' ? ELECTION_MS_MAX : 0;
      expect(pauseMs).toBeLessThan(PAUSE_MS_MAX + electionMs + HELD_UP_FACTOR * controlMs);
      // A node that runs takes each append, and answers it when the next leader has stored it.
      expect(failed.filter((attempt) => attempt.node !== index)).toEqual([]);
    }

    try {
      if (level > 0) newMemberEnv = await replaceLastMember(http, released);
      MACHINES.forEach(listen);
      const appenders = await Appenders.start(http);
      for (const release of [TODAY, released])
        for (const index of random.shuffle(MACHINES)) {
          await appenders.store(random.between(50, 200));
          await replace(index, release, appenders);
        }
      await appenders.stop();

      expect((await cluster.infos()).map((info) => info.level ?? 0)).toEqual([level, level, level]);
      expect(refusals).toEqual([]);
      const { stored } = appenders;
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
      await control.end();
    }
  },
);
