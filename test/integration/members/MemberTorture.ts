import { setTimeout as delay } from 'node:timers/promises';
import type { LogEntry } from '../../../src/client';
import { DEFAULT_SETTINGS } from '../../../src/config/clusterFile';
import { History } from '../../support/history/History';
import type { Random } from '../../support/Random';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { until } from '../../support/until';
import { ChangeRefused, ChangingCluster } from '../../support/cluster/ChangingCluster';

const CLIENTS = 4;
/** Between two adds of a client, ms. It keeps the log short enough to be read whole from each member. */
const PAUSE_MS = 10;
const MEMBERS_LEAST = 3;
const MEMBERS_MOST = 5;
/** The longest time for which a killed node stays down, and between two kills, ms. */
const DOWN_MS_MAX = 2000;
const CALM_MS_MAX = 4000;
const PAGE = 1000;

/** Changes the members of a real cluster at random, and kills nodes, while clients add logs. */
export class MemberTorture {
  readonly history = new History();
  /** The changes and kills so far, in order. A failed test prints them. */
  readonly done: string[] = [];
  private isOver = false;

  private constructor(
    readonly changing: ChangingCluster,
    private readonly randomOf: (name: string) => Random,
  ) {}

  /** @param wrapper a command that runs each node */
  static async started(
    randomOf: (name: string) => Random,
    wrapper: readonly string[],
  ): Promise<MemberTorture> {
    return new MemberTorture(await ChangingCluster.started(DEFAULT_SETTINGS, wrapper), randomOf);
  }

  /** Does it for this time. Resolves when all commands and adds are answered, and all members run. */
  async run(seconds: number): Promise<void> {
    const end = performance.now() + 1000 * seconds;
    const clients = Array.from({ length: CLIENTS }, (_, client) => this.add(client));
    const kills = this.kill();
    const changes = (async () => {
      const random = this.randomOf('changes');
      while (performance.now() < end && !this.isOver) await this.change(random);
    })();
    try {
      // An error of one of them ends it.
      await Promise.race([changes, kills, Promise.all(clients)]);
    } finally {
      this.isOver = true;
      await Promise.allSettled([changes, kills, ...clients]);
    }
    await Promise.all([changes, kills, ...clients]);
  }

  /** The whole log of a member. */
  async logOf(number: number, last: number): Promise<LogEntry[]> {
    const logs: LogEntry[] = [];
    const client = this.changing.clientOf(number);
    while (logs.length < last)
      logs.push(...(await client.entries({ from: logs.length + 1, limit: PAGE })).logs);
    return logs;
  }

  private async add(client: number): Promise<void> {
    for (let n = 0; !this.isOver; n++) {
      const [key, value] = [`client ${client}`, `${client}-${n}`];
      const invokedAt = performance.now();
      const entry = await this.changing.client.append(key, value);
      this.history.pushes.push({
        ...{ key, value, condition: null, failedConditions: [], invokedAt },
        ...{ completedAt: performance.now(), index: entry.index, attempts: [{ entry }] },
      });
      await delay(PAUSE_MS);
    }
  }

  /** Kills one node at a time, so a majority stays up. */
  private async kill(): Promise<void> {
    const random = this.randomOf('kills');
    const { changing } = this;
    while (!this.isOver) {
      await delay(random.below(CALM_MS_MAX));
      // A silent member that is to be replaced is removed at once. Then two voters may be left, which both must stay up.
      const { members } = await changing.command('members');
      if (members.filter(({ role }) => role !== 'learner').length < MEMBERS_LEAST) continue;
      const number = random.pick(changing.numbers);
      if (changing.cluster.nodes[number]?.hasEnded !== false) continue;
      this.done.push(`kill ${number}`);
      await changing.cluster.node(number).kill();
      await delay(random.below(DOWN_MS_MAX));
      if (!changing.numbers.includes(number)) continue;
      changing.restart(number);
      // A start takes seconds on a busy machine. The node may be removed and ended meanwhile.
      await Promise.allSettled([changing.cluster.node(number).info()]);
    }
  }

  private async change(random: Random): Promise<void> {
    const { changing } = this;
    const { numbers } = changing;
    const number = random.perMille(300) ? await this.leader() : random.pick(numbers);
    const kinds = ['replace', 'replace', ...(numbers.length < MEMBERS_MOST ? ['add'] : [])];
    const kind = random.pick(numbers.length > MEMBERS_LEAST ? [...kinds, 'remove'] : kinds);
    this.done.push(`${kind} ${number}`);
    try {
      if (kind === 'add') await changing.add();
      else if (kind === 'remove') await changing.remove(number);
      else await changing.replace(number, 'other address');
    } catch (error) {
      // No majority would answer: a node is down.
      if (!(error instanceof ChangeRefused)) throw error;
      this.done.push('refused');
    }
    await changing.settled();
  }

  private leader(): Promise<number> {
    return until(SERVES_WITHIN_MS, 'a member leads', async () => {
      const { members } = await this.changing.command('members');
      return members.find(({ leads }) => leads)?.node;
    });
  }
}
