import { copyFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { MOKKA_CLUSTER, NODE } from '../processes/programs';
import { runToEnd } from '../processes/StartedProgram';
import { freeStartPort } from '../ports';
import { CALM, Cluster, SERVES_WITHIN_MS } from './Cluster';
import { until } from '../until';
import { joiningOf } from './ChangingCluster';

/** Before a command is repeated, ms. Each is a process, and without a pause they would take a whole core. */
const PAUSE_MS = 500;

/** A person who types the commands of docs/members.md one by one, and may leave a step out. */
export class Operator {
  readonly file: string;
  readonly firstFile: string;
  /** The environment of a node that still has the cluster's first cluster.json. */
  readonly withFirstFile: NodeJS.ProcessEnv;

  private constructor(readonly cluster: Cluster) {
    this.file = join(cluster.configDirectory, 'cluster.json');
    this.firstFile = `${this.file}.first`;
    this.withFirstFile = { CLUSTER_CONFIG: this.firstFile };
    copyFileSync(this.file, this.firstFile);
  }

  /** No node of the cluster is started yet. */
  static async ofFounders(count: number, env: NodeJS.ProcessEnv = {}): Promise<Operator> {
    return new Operator(
      await Cluster.createWithOwnKeys(env, CALM, Array.from({ length: count }, generateKeyPair)),
    );
  }

  /** Runs a command at a node once. Returns all that it prints. */
  async type(node: number, ...words: string[]): Promise<string> {
    const env = {
      ...process.env,
      INDEX: String(node),
      DATA_DIR: this.cluster.dataDirectory,
      CLUSTER_CONFIG: this.file,
    };
    const { stdout, stderr } = await runToEnd([process.execPath, ...MOKKA_CLUSTER, ...words], { env });
    return stdout + stderr;
  }

  /** Repeats a command until it prints this. */
  see(wanted: RegExp, node: number, ...words: string[]): Promise<string> {
    let printed = '';
    const poll = async () => {
      printed = await this.type(node, ...words, '--json');
      if (wanted.test(printed)) return printed;
      await delay(PAUSE_MS);
      return undefined;
    };
    return until(
      SERVES_WITHIN_MS,
      `${words.join(' ')} at node ${node} prints ${wanted}`,
      poll,
      () => printed,
    );
  }

  /** Adds a log once the node knows a leader. Returns its index. */
  async addLog(node: number): Promise<number> {
    await this.see(/"leader":\d/, node, 'info');
    return Number(/"index":(\d+)/.exec(await this.type(node, '--json', 'add_log', 'key', 'value'))?.[1]);
  }

  /** Makes the key of the member that will get this number. Returns its address. */
  async newMember(number: number): Promise<string> {
    const made = await this.type(
      0,
      'gen-keys',
      '--join',
      this.file,
      '--address',
      `tcp://127.0.0.1:${await freeStartPort()}`,
    );
    const { address, keyFile } = joiningOf(made);
    renameSync(keyFile, join(this.cluster.configDirectory, `node-${number}.key`));
    return address;
  }

  /** Asks a node for a new member, starts it, and waits until it votes. cluster.json is then from before its promotion. */
  async bringIn(
    number: number,
    node: number,
    command = ['add_member'],
    program: readonly string[] = NODE,
  ): Promise<void> {
    await this.see(/"ok":true/, node, ...command, await this.newMember(number));
    await this.writeFile(node);
    this.cluster.start(number, {}, program);
    for (const asked of [node, number]) await this.see(/"waitsFor":null/, asked, 'members');
  }

  writeFile(node: number): Promise<string> {
    return this.see(/"written"/, node, 'members', '--write', this.file);
  }

  async kill(...nodes: number[]): Promise<void> {
    for (const node of nodes) await this.cluster.node(node).kill();
  }

  async restart(node: number, env: NodeJS.ProcessEnv = {}, program: readonly string[] = NODE): Promise<void> {
    await this.kill(node);
    this.cluster.start(node, env, program);
  }
}
