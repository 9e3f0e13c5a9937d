import { checkLogs } from '../fuzz/checkLogs';
import { all } from '../support/all';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { printedSeed } from '../support/cluster/checks/rounds';
import { until } from '../support/until';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { clientOf } from '../support/cluster/transferShell';
import { Random } from '../support/Random';
import { ALL_CASES, runs } from '../support/runs';
import { Appenders } from './Appenders';
import { ClientProgram } from './ClientProgram';
import { RELEASED, TODAY, type Release } from './Release';
import { replaceLastMember } from './replaceLastMember';

/**
 * A cluster of the last release is upgraded one machine at a time, goes back in the same way, and is upgraded
 * again. Meanwhile programs write and follow: by plain HTTP, and with the clients of both releases.
 */

const MACHINES = [0, 1, 2];
const ROLLS = [TODAY, RELEASED, TODAY];

/** At level 1, node 3 runs on machine 2. Level 3 has pairs, transactions and TTLs. */
const LEVELS = [0, 1, 3];

/** How many entries one member lacks when it is upgraded. */
const MISSED = 20_000;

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

test.each(LEVELS)(
  'at level %i, a cluster under load rolls up, back and up: no write is lost, doubled or refused, and followers get each log once',
  async (level) => {
    const numberOn = (machine: number): number => (level === 1 && machine === 2 ? 3 : machine);
    const random = new Random(printedSeed(), 'rolling');
    // Each member ends by both signals.
    const signals = new Map(
      MACHINES.map((index) => [index, random.shuffle(['SIGTERM', 'SIGTERM', 'SIGKILL'] as const)] as const),
    );
    const late = random.pick(MACHINES);
    const http = await HttpCluster.calm({}, RELEASED.node);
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
      if (index === late && release === TODAY) await fill(http, (index + 1) % MACHINES.length, MISSED);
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

    async function rollAll(appenders: Appenders): Promise<void> {
      for (const release of ROLLS) await roll(release, appenders);
      // Appends go on after the last restart too.
      await appenders.store(NEW_APPENDS);
    }

    const programs = [RELEASED, TODAY].map((release) => new ClientProgram(http, release, level === 3));
    const log = clientOf(http);
    try {
      if (level === 1) newMemberEnv = await replaceLastMember(http, RELEASED);
      MACHINES.forEach(listen);
      const followed = Promise.allSettled(programs.map((program) => program.followUpTo('end')));
      const appenders = await Appenders.start(http);
      const rolled = rollAll(appenders);
      const writing = programs.map((program) => program.writeDuring(rolled, () => appenders.pace()));
      for (const result of await Promise.allSettled([rolled, ...writing]))
        if (result.status === 'rejected') throw result.reason;
      await appenders.stop();
      const end = await log.append('end', '');

      const hashes = (await all(log.scan({ from: 1 }))).map(({ hash }) => hash);
      expect(await followed).toEqual(programs.map(() => ({ status: 'fulfilled', value: hashes })));
      for (const program of programs) await program.expectPairs();
      expect((await cluster.infos()).map((info) => info.level)).toEqual([level, level, level]);
      expect(refusals).toEqual([]);
      const stored = [...appenders.stored, ...programs.flatMap((program) => program.stored), end];
      // No leadership ended but those of replaced nodes.
      expect(new Set(stored.map(({ term }) => term)).size).toBe(1 + led);

      // If each answer names another log, and there are no more logs, then none is lost or doubled.
      expect(new Set(stored.map(({ index }) => index)).size).toBe(stored.length);
      expect((await cluster.converged()).index).toBe(
        stored.length + MISSED * ROLLS.filter((release) => release === TODAY).length,
      );
      // The leader is the last to end: so nobody writes the first entry of a new term.
      const leader = await cluster.leader();
      for (const node of cluster.running.filter((running) => running !== leader)) await node.kill();
      await leader.kill();
      const values = new Set(stored.map((entry) => entry.log.value.value));
      const wasPushed = ({ log: { key, value } }: (typeof stored)[number]): boolean =>
        key === 'fill' || values.has(value.value);
      // A new member has the same last hash, and so the same log.
      const founders = MACHINES.filter((machine) => numberOn(machine) === machine);
      expect(await checkLogs(cluster, founders, stored, wasPushed)).toBeNull();
    } finally {
      await Promise.allSettled([log, ...programs].map((each) => each.close()));
      await cluster.end();
    }
  },
);
