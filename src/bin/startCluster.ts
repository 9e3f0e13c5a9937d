/**
 * `mokka-cluster start`: runs three nodes with the demo keys in three processes, and one prompt.
 *
 * In a terminal this process has the prompt. It sends commands to the selected node, through that node's
 * socket. `use`, `kill` and `start` choose, kill and start nodes. Without a terminal, node 0 has the prompt.
 *
 * This process starts, watches and stops the nodes. `exit`, the end of the input, SIGTERM and SIGINT stop all
 * three, with status 0. If this process is killed, its nodes notice it and stop.
 */
import { dirname, join, resolve } from 'node:path';
import { ClusterPrompt } from '../cli/cluster/ClusterPrompt';
import { majorityOf } from '../cli/cluster/clusterCommands';
import { ProcessLife } from '../system/ProcessLife';
import type { NodeMessage } from '../cli/cluster/supervision';
import { defineProgram, type Output } from '../cli/shell/Program';
import { readConfig, type NodeConfig } from '../config/ClusterConfig';
import { dataDirectoryOf } from '../config/input/dataDirectory';
import { DEMO_KEYS_NOTICE } from '../config/members/demoCluster';
import { LISTEN_VARIABLES, readListenVariable } from '../config/members/listenAddress';
import { memberNumbers } from '../config/members/Member';
import { badVariable } from '../config/input/faults';
import { requireWorkingDirectory } from '../config/input/workingDirectory';
import { CLUSTER_STOP_MS_MAX } from '../limits/process';
import { escapeControls } from '../text/escapeControls';
import { DirectoryLock } from '../storage/directory/DirectoryLock';
import { asStoreFailed } from '../storage/storeErrors';
import { requireFreePort } from '../transport/Listener';
import { type LogRecord, StartedNode } from '../cli/cluster/StartedNode';
import { makeDemoDirectory } from '../storage/directory/makeDemoDirectory';
import { sharedToken } from '../http/access/tokenFile';
import { errorOf } from '../system/systemErrors';

const USAGE = `npx mokka-cluster start, or in a clone npm start

Runs three nodes with the demo keys on this machine, with one prompt: type help there to list the commands.
The nodes stop at the end of its input, so a script must keep stdin open.
It takes no arguments, and reads these environment variables:

  DATA_DIR    where the nodes store their data (default: data)
  START_PORT  the first of the nodes' three ports (default: 2000)
  HTTP_PORT   the first of three ports for HTTP, or off (default: START_PORT + 100, if free)
  LOG_LEVEL   how much to report on stderr (default: info, or warn at a terminal)`;

const NODES = 3;

export const program = defineProgram(USAGE, { options: {}, run });

async function run(): Promise<Output> {
  const life = new ProcessLife(CLUSTER_STOP_MS_MAX);
  const cluster = new StartedCluster(life);
  life.beforeExit(() => cluster.stop());
  try {
    await refuseUsedData();
    const config = readConfig({ ...process.env, INDEX: '0' });
    await refuseTakenPorts(config);
    await cluster.start(config);
  } catch (thrown) {
    life.fail(thrown);
  }
  return {};
}

/**
 * Fails before any node starts if another process uses one of the data directories. Otherwise the states of
 * another cluster's nodes would be shown as those of this cluster.
 */
async function refuseUsedData(): Promise<void> {
  const given = dataDirectoryOf(process.env);
  requireWorkingDirectory(given);
  const dataDirectory = resolve(given);
  for (let index = 0; index < NODES; index++) {
    const directory = join(dataDirectory, `node-${index}`);
    await DirectoryLock.check(directory).catch((error: unknown) => {
      throw asStoreFailed(error, `cannot use ${directory}`);
    });
  }
}

/**
 * Fails before any node starts if one of the nodes' ports is taken. Otherwise each node would report its own
 * port. A port that is taken later is reported by its node.
 */
async function refuseTakenPorts(config: NodeConfig): Promise<void> {
  const numbers = memberNumbers(config);
  const { listenAddress, members } = config;
  const listen = listenAddress === undefined ? null : readListenVariable(listenAddress, members);
  if (listen !== null && listen.port !== null)
    throw badVariable(LISTEN_VARIABLES, 'must have no port here, since three nodes cannot share one');
  for (const [slot, { host, port }] of members.entries())
    if ((numbers[slot] ?? NODES) < NODES) await requireFreePort(listen?.host ?? host, port, listen !== null);
}

/**
 * Makes DATA_DIR and the token in it, which users read as soon as they see the prompt. The nodes would make
 * them a second later. If the token's file cannot be used, they report that.
 */
function prepareData({ dataDirectory, http }: NodeConfig): void {
  makeDemoDirectory(dirname(resolve(dataDirectory)));
  const { sharedTokenFile = null } = http ?? {};
  if (sharedTokenFile !== null) errorOf(() => sharedToken(sharedTokenFile));
}

/** The three nodes, and their prompt if this process has a terminal. */
class StartedCluster {
  private readonly inTerminal = process.stdin.isTTY && process.stdout.isTTY;
  private readonly nodes: StartedNode[] = [];
  private terminal: ClusterPrompt | null = null;
  private formed = false;
  private stopping = false;
  /** Notices that were shown. Several nodes report the same one, and users need it once. */
  private readonly shown = new Set<string>();

  constructor(private readonly life: ProcessLife) {}

  /** Starts all nodes. In a terminal it resolves when the prompt has ended. */
  async start(config: NodeConfig): Promise<void> {
    if (this.inTerminal) prepareData(config);
    for (let index = 0; index < NODES; index++) this.startNode(index);
    if (this.inTerminal) await this.openPrompt();
  }

  async stop(): Promise<void> {
    this.stopping = true;
    await Promise.all(this.nodes.map((node) => node.stop()));
  }

  private startNode(index: number): void {
    const node = new StartedNode(
      index,
      { input: this.hasInput(index), logLevel: this.inTerminal ? 'warn' : 'info' },
      {
        onMessage: (message) => this.onMessage(index, message),
        onEnd: () => this.onEnd(node),
        onError: (error) => this.life.fail(error),
        onStderr: (line, record) => this.onStderr(index, line, record),
      },
    );
    this.nodes[index] = node;
  }

  /** Whether a node uses this process's stdin and stdout. Only node 0 does, and only without a terminal. */
  private hasInput(index: number): boolean {
    return index === 0 && !this.inTerminal;
  }

  private async openPrompt(): Promise<void> {
    const terminal = new ClusterPrompt(this.life.stderr, {
      size: NODES,
      start: (index) => this.startNode(index),
      kill: async (index) => this.nodes[index]?.kill(),
      isRunning: (index) => this.nodes[index]?.running === true,
      isServing: (index) => this.nodes[index]?.serves === true,
    });
    this.terminal = terminal;
    this.life.beforeExit(() => terminal.stop());
    await terminal.prompt.ended;
    await this.life.stop();
  }

  private onMessage(index: number, message: NodeMessage): void {
    if (message.event === 'leads') this.formed = true;
    // Only the end of stdin stops the cluster. Nodes that do not read it report 'input-ended' at their start.
    if (message.event === 'input-ended' && this.hasInput(index)) void this.life.stop();
    if (message.event === 'serves' && index === 0 && this.inTerminal) {
      if (message.page !== null) this.showOnce(message.page);
      this.showOnce(DEMO_KEYS_NOTICE);
    }
  }

  /** Handles the end of a node: by `exit` at its prompt, or unexpectedly, which is reported. */
  private onEnd(node: StartedNode): void {
    if (this.stopping) return;
    const { exitCode, signalCode } = node.process;
    const hasPrompt = this.hasInput(node.index);
    if (hasPrompt && exitCode === 0) {
      void this.life.stop();
      return;
    }
    const how = signalCode === null ? `ended with status ${exitCode ?? 1}` : `was killed by ${signalCode}`;
    const words = node.lastErrors.map((line) => `\n  ${line}`).join('');
    // All nodes are stopped if the node had the prompt, or if the cluster had not formed yet and cannot form
    // without this node.
    if (hasPrompt || !this.formed) void this.giveUp(`node ${node.index} ${how}${words}`, exitCode ?? 1);
    else {
      const others = this.hasMajority() ? 'the others go on' : 'too few are left for a majority';
      this.show(`node ${node.index} ${how}, ${others}${words}`);
    }
  }

  private hasMajority(): boolean {
    return this.nodes.filter(({ running }) => running).length >= majorityOf(NODES);
  }

  private async giveUp(reason: string, status: number): Promise<void> {
    await this.terminal?.stop();
    this.life.stderr.writeLine(reason);
    await this.stop();
    process.exit(status);
  }

  private onStderr(index: number, line: string, record: LogRecord): void {
    if (!this.inTerminal) this.life.stderr.writeLine(line);
    // The nodes mostly have the same reason for serving no HTTP, so it is shown once.
    else if (record?.event === 'no_http') this.showOnce(escapeControls(record.msg), record.event);
    // All nodes warn of the demo keys. `onMessage` shows that warning once, below the address of the web
    // page.
    else if (record?.event !== 'demo_keys')
      this.show(`node ${index}: ${escapeControls(record?.msg ?? line)}`);
  }

  private showOnce(line: string, what = line): void {
    if (this.shown.has(what)) return;
    this.shown.add(what);
    this.show(line);
  }

  /** Shows a line at the prompt, or on stderr if there is no prompt. */
  private show(line: string): void {
    if (this.terminal === null) this.life.stderr.writeLine(line);
    else this.terminal.prompt.notify(line);
  }
}
