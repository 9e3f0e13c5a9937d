import { join, resolve } from 'node:path';
import { dataDirectoryOf } from '../../config/input/dataDirectory';
import { escapeControls } from '../../text/escapeControls';
import { makeDirectory } from '../../storage/directory/durableFile';
import { asStoreFailed } from '../../storage/storeErrors';
import { clusterCommands, clusterTarget, type ClusterControl } from './clusterCommands';
import { ClusterWatch } from './ClusterWatch';
import { PromptNode } from './PromptNode';
import { renderClusterState } from './renderClusterState';
import type { Stderr } from '../../system/Stderr';
import type { TerminalPrompt } from '../../prompt/terminal/TerminalPrompt';
import { openTerminal } from '../../prompt/terminal/openTerminal';

interface StartedNodes extends Omit<ClusterControl, 'use'> {
  /** Whether a running node accepts commands. */
  isServing(node: number): boolean;
}

/**
 * The prompt of `npm start` in a terminal. Its commands go to one node at a time. A status line shows the
 * states of all.
 */
export class ClusterPrompt {
  readonly prompt: TerminalPrompt;
  private readonly nodes: readonly PromptNode[];
  private readonly watch: ClusterWatch;
  private inUse = 0;

  constructor(stderr: Stderr, control: StartedNodes) {
    const { env } = process;
    const dataDirectory = dataDirectoryOf(env);
    this.nodes = Array.from(
      { length: control.size },
      (_, index) =>
        new PromptNode(join(dataDirectory, `node-${index}`), {
          isRunning: () => control.isRunning(index),
          isServing: () => control.isServing(index),
        }),
    );
    const report = (message: string): void => stderr.writeLine(escapeControls(message));
    const historyDirectory = resolve(dataDirectory, 'node-0');
    try {
      makeDirectory(historyDirectory);
    } catch (error) {
      throw asStoreFailed(error, `cannot use ${historyDirectory}`);
    }
    this.watch = new ClusterWatch(this.nodes, (state) => {
      // A terminal that cannot move the cursor gets no status line.
      if (env['TERM'] !== 'dumb') this.prompt.showStatus((style) => renderClusterState(state, style));
    });
    const commands = clusterCommands({ ...control, use: (node) => (this.inUse = node) });
    const target = clusterTarget(commands, () => this.node(this.inUse));
    this.prompt = openTerminal(target, {
      dataDirectory: historyDirectory,
      stderr,
      historyFailed: report,
      unexpected: ({ message }) => report(message),
      currentInfo: () => this.watch.infoOf(this.inUse),
    });
    this.prompt.notify(`a cluster of ${control.size} nodes; commands go to node 0: help lists them`);
  }

  /** Takes no more lines, restores the terminal, and ends the running commands. */
  async stop(): Promise<void> {
    this.watch.stop();
    await this.prompt.stop(0);
    for (const node of this.nodes) node.close();
  }

  private node(index: number): PromptNode {
    const node = this.nodes[index];
    if (node === undefined) throw new RangeError(`node ${index} of ${this.nodes.length}`);
    return node;
  }
}
