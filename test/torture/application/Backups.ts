import { mkdirSync, watch } from 'node:fs';
import { basename, join } from 'node:path';
import type { Ending, StartedProgram } from '../../support/processes/StartedProgram';
import { Random } from '../../support/Random';
import type { Backup } from './backupChecks';
import { MEMBERS, type Nodes } from './Nodes';
import type { Observer } from './Observer';
import type { Supervisor } from './Supervisor';
import { LAST_VERSION } from '../../released/lastPackage';

/** Far shorter than retention, so that a series usually goes on. */
const PAUSE_MS = 2000;
const KILL_EVERY = 4;
/** A small increment is complete about this long after it was begun. */
const KILL_AFTER_MS_MAX = 10;

/** The errors of a backup whose node is down, has no leader, still reads its pairs, or trims faster than the copy. */
const EXCUSED = ['NODE_UNREACHABLE', 'NO_LEADER', 'BUSY', 'TRIMMED'];

interface Printed {
  readonly result?: Pick<Backup, 'series' | 'newSeries' | 'lastIndex' | 'logs'>;
  readonly error?: { readonly code: string };
}

/** Runs today's `backup --into` on the machine of one node after another, whichever release that runs. */
export class Backups {
  readonly folder: string;
  /** Those that have succeeded, the earliest first. */
  readonly taken: Backup[] = [];
  /** For each of the others, `killed` or its error's code. */
  readonly unfinished: string[] = [];
  private readonly random: Random;
  private isStopped = false;
  private running = Promise.resolve();

  constructor(
    private readonly nodes: Nodes,
    private readonly observer: Observer,
    private readonly supervisor: Supervisor,
    seed: number,
  ) {
    this.random = new Random(seed, 'backups');
    this.folder = join(supervisor.folder, 'backups');
    mkdirSync(this.folder);
  }

  /** Takes backups until `stop`, and kills some of them. */
  start(): void {
    this.isStopped = false;
    this.running = this.repeat().catch((error: unknown) => this.supervisor.fail(error));
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
  }

  /** Tries until one backup succeeds. */
  async take(): Promise<void> {
    const before = this.taken.length;
    await this.supervisor.until(
      'a backup succeeds',
      () => this.run(false).then(() => this.taken.length > before),
      () => `but got ${String(this.unfinished.at(-1))}`,
    );
  }

  private async repeat(): Promise<void> {
    for (let count = 0; !this.isStopped; count++) {
      await this.run(count % KILL_EVERY === 0);
      await this.supervisor.pause(this.random.below(2 * PAUSE_MS));
    }
  }

  private async run(isKilled: boolean): Promise<void> {
    const { nodes, supervisor, folder } = this;
    const node = this.random.pick(MEMBERS);
    const before = { version: nodes.versionOf(node), committed: this.observer.lastIndex };
    // Today's shell reaches a node of the last release only at its port.
    const way = before.version === LAST_VERSION ? `--url=${String(nodes.endpoints[node])}` : `--node=${node}`;
    const env = { ...nodes.cluster.environmentOf(node), MOKKA_TOKEN: nodes.token };
    const program = supervisor.startCommand(['backup', '--into', folder, way, '--json'], env);
    const ending = await (isKilled ? this.killWhileItWrites(program) : supervisor.endOf(program));
    if (isKilled && ending.signal === 'SIGKILL') {
      this.unfinished.push('killed');
      return;
    }
    const { result, error } = printedBy(ending);
    if (result !== undefined) this.taken.push({ ...result, ...before, series: basename(result.series) });
    else if (error !== undefined && EXCUSED.includes(error.code)) this.unfinished.push(error.code);
    else throw new Error(`a backup at node ${node} (${before.version}) failed: ${JSON.stringify(ending)}`);
  }

  /** Most of a small backup's time is the start of Node.js. So this waits until it changes the folder. */
  private async killWhileItWrites(program: StartedProgram): Promise<Ending> {
    const ms = this.random.below(KILL_AFTER_MS_MAX);
    const watcher = watch(this.folder).once('change', () =>
      setTimeout(() => program.child.kill('SIGKILL'), ms),
    );
    try {
      return await this.supervisor.endOf(program);
    } finally {
      watcher.close();
    }
  }
}

function printedBy({ stdout }: Ending): Printed {
  return stdout.startsWith('{') ? (JSON.parse(stdout) as Printed) : {};
}
