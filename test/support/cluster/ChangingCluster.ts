import { join } from 'node:path';
import type { ClusterMembers } from '../../../src/api';
import { connect, type LogClient } from '../../../src/client';
import { HTTP_PORT_OFFSET } from '../../../src/config/httpConfig';
import { MOKKA_CLUSTER, NODE } from '../processes/programs';
import { runToEnd, type Ending } from '../processes/StartedProgram';
import { freeStartPort } from '../ports';
import { SERVES_WITHIN_MS, type Cluster, type FileSettings } from './Cluster';
import { until } from '../until';
import { HttpCluster } from './HttpCluster';

/** Codes after which a command is repeated: no node could answer, or its answer was lost. */
const REPEATED = ['NO_LEADER', 'UNKNOWN_OUTCOME', 'NODE_UNREACHABLE', 'BUSY'];

/** What `mokka-cluster` prints with --json. */
type Answer =
  | { readonly ok: true; readonly result: ClusterMembers }
  | { readonly ok: false; readonly error: { readonly code: string; readonly message: string } };

/** A new member, as `gen-keys --join` describes it. */
interface Joining {
  readonly address: string;
  readonly keyFile: string;
}

/** Reads the output of `gen-keys --join`. */
export function joiningOf(printed: string): Joining {
  const [, keyFile] = /^wrote (.*)$/m.exec(printed) ?? [];
  const [, address] = /_member (?:\d+ )?(tcp:.*)$/m.exec(printed) ?? [];
  if (keyFile === undefined || address === undefined) throw new Error(printed);
  return { address, keyFile };
}

/** A refusal of a change, which is not repeated. */
export class ChangeRefused extends Error {}

/** Real nodes whose members are changed as people do it: by the programs of `mokka-cluster`, from one cluster.json. */
export class ChangingCluster {
  private readonly httpPorts = new Map<number, number>();
  private readonly environments = new Map<number, NodeJS.ProcessEnv>();
  private current: LogClient;

  private constructor(readonly http: HttpCluster) {
    for (const number of this.cluster.members.keys()) {
      const port = http.portOf(number);
      this.httpPorts.set(number, port);
      this.environments.set(number, { HTTP_PORT: String(port) });
    }
    this.current = this.connected();
  }

  static async started(
    settings: FileSettings = {},
    wrapper: readonly string[] = [],
  ): Promise<ChangingCluster> {
    return new ChangingCluster(await HttpCluster.calm(settings, NODE, wrapper));
  }

  get cluster(): Cluster {
    return this.http.cluster;
  }

  /** A client of the members that were started. After each change there is a new one. */
  get client(): LogClient {
    return this.current;
  }

  /** The numbers of the members that were started and are not removed. */
  get numbers(): readonly number[] {
    return [...this.httpPorts.keys()];
  }

  /** Starts a member again. */
  restart(number: number): void {
    this.cluster.start(number, this.environments.get(number), NODE);
  }

  /** Adds a member, and starts its node. Returns its number. */
  async add(): Promise<number> {
    const joining = await this.join(await freeStartPort());
    return this.startNew(joining, await this.command('add_member', joining.address));
  }

  /** Replaces a member by a new one at the same address, or at another one. Returns the new number. */
  async replace(old: number, at: 'same address' | 'other address'): Promise<number> {
    const isSame = at === 'same address';
    const joining = await this.join(isSame ? await this.portOf(old) : await freeStartPort());
    // The new node needs the port.
    if (isSame) await this.cluster.node(old).kill();
    const members = await until(SERVES_WITHIN_MS, `the cluster misses node ${old}`, () =>
      this.command('replace_member', String(old), joining.address).catch((error: unknown) => {
        if (!isSame || !(error instanceof ChangeRefused) || !error.message.includes('still runs'))
          throw error;
        return undefined;
      }),
    );
    return this.startNew(joining, members);
  }

  async remove(number: number): Promise<void> {
    await this.command('remove_member', String(number));
  }

  /** Waits until no change is in progress, and ends the nodes that are no members any more. */
  async settled(): Promise<ClusterMembers> {
    let seen: (ClusterMembers | string)[] = [];
    const settled = await until(
      SERVES_WITHIN_MS,
      'no change of members is in progress',
      async () => {
        const running = this.numbers.filter((number) => this.isRunning(number));
        seen = await Promise.all(running.map((number) => this.ask(number, ['members'])));
        const answers = seen.filter((answer) => typeof answer !== 'string');
        // A removed node knows no leader.
        const current = answers.find(({ members }) => members.some(({ leads }) => leads));
        return current?.waitsFor === null ? current : undefined;
      },
      () => JSON.stringify([seen, this.numbers.map((number) => this.cluster.nodes[number]?.lastWords)]),
    );
    const left = this.numbers.filter((number) => !settled.members.some(({ node }) => node === number));
    for (const number of left) {
      this.httpPorts.delete(number);
      await this.cluster.nodes[number]?.kill();
    }
    this.current = this.connected();
    await this.writeClusterFile();
    return settled;
  }

  /** Has a running node do one of the programs that show and change members. Repeats it after a lost answer. */
  command(...words: readonly string[]): Promise<ClusterMembers> {
    return this.commandOn(this.numbers, ...words);
  }

  /** As {@link command}, and only these nodes are asked. */
  async commandOn(asked: readonly number[], ...words: readonly string[]): Promise<ClusterMembers> {
    let last = '';
    return until(
      SERVES_WITHIN_MS,
      words.join(' '),
      async () => {
        for (const number of asked) {
          if (!this.isRunning(number)) continue;
          const answer = await this.ask(number, words);
          if (typeof answer !== 'string') return answer;
          last = answer;
        }
        return undefined;
      },
      () => last,
    );
  }

  /**
   * Has one node do a program. Resolves with its error if the program may be repeated.
   *
   * @throws ChangeRefused
   */
  private async ask(number: number, words: readonly string[]): Promise<ClusterMembers | string> {
    const { stdout, stderr } = await this.run(...words, '--json', '--node', String(number));
    const answer = JSON.parse(stdout) as Answer;
    if (answer.ok) return answer.result;
    if (REPEATED.includes(answer.error.code)) return stdout + stderr;
    throw new ChangeRefused(stdout + stderr);
  }

  /** A client of one member. */
  clientOf(number: number): LogClient {
    return this.connected([this.httpPorts.get(number) ?? NaN]);
  }

  private connected(ports: Iterable<number> = this.httpPorts.values()): LogClient {
    const endpoints = Array.from(ports, (port) => `http://127.0.0.1:${port}`);
    return connect({ endpoints, token: this.http.token });
  }

  private isRunning(number: number): boolean {
    return this.cluster.nodes[number]?.hasEnded === false;
  }

  private get clusterFile(): string {
    return join(this.cluster.configDirectory, 'cluster.json');
  }

  private async portOf(number: number): Promise<number> {
    const { members } = await this.command('members');
    const address = members.find(({ node }) => node === number)?.address ?? '';
    return Number(/:(\d+)\//.exec(address)?.[1]);
  }

  /** Makes the key of a new member. */
  private async join(port: number): Promise<Joining> {
    const { stdout, stderr } = await this.run(
      ...['gen-keys', '--join', this.clusterFile, '--address', `tcp://127.0.0.1:${port}`],
    );
    return joiningOf(stdout + stderr);
  }

  private async startNew({ address, keyFile }: Joining, { members }: ClusterMembers): Promise<number> {
    await this.writeClusterFile();
    const number = members.find((member) => member.address === address)?.node;
    if (number === undefined) throw new Error(`${address} is none of ${JSON.stringify(members)}`);
    const httpPort = (await freeStartPort()) + HTTP_PORT_OFFSET;
    this.httpPorts.set(number, httpPort);
    this.environments.set(number, { HTTP_PORT: String(httpPort), NODE_KEY_FILE: keyFile });
    this.restart(number);
    this.current = this.connected();
    return number;
  }

  private writeClusterFile(): Promise<ClusterMembers> {
    return this.command('members', '--write', this.clusterFile);
  }

  private run(...words: readonly string[]): Promise<Ending> {
    const env = { ...process.env, DATA_DIR: this.cluster.dataDirectory, CLUSTER_CONFIG: this.clusterFile };
    return runToEnd([process.execPath, ...MOKKA_CLUSTER, ...words], { env });
  }
}
