import { join, resolve } from 'node:path';
import { dataDirectoryOf } from '../../config/input/dataDirectory';
import { escapeControls } from '../../text/escapeControls';
import type { NodeInfo } from '../../api';
import { makeDirectory } from '../../storage/directory/durableFile';
import { asStoreFailed } from '../../storage/storeErrors';
import { clusterCommands, clusterTarget, type ClusterControl } from './clusterCommands';
import { ClusterWatch } from './ClusterWatch';
import type { PromptEnd } from '../../prompt/lines/Prompt';
import { PromptHistory } from '../../prompt/terminal/PromptHistory';
import { PromptNode } from './PromptNode';
import { terminalWidth, wrap } from '../../prompt/render/render';
import { renderClusterState } from './renderClusterState';
import type { Stderr } from '../../system/Stderr';
import { TerminalPrompt } from '../../prompt/terminal/TerminalPrompt';

/** The nodes that the prompt controls. */
interface StartedNodes extends Omit<ClusterControl, 'use'> {
  /** Whether a running node accepts commands. */
  isServing(node: number): boolean;
}

/**
 * The prompt of `npm start` in a terminal. Its commands go to one node at a time. A status line shows the
 * states of all.
 */
export class ClusterPrompt {
  readonly ended: Promise<PromptEnd>;
  private readonly prompt: TerminalPrompt;
  private readonly nodes: readonly PromptNode[];
  private readonly watch: ClusterWatch;
  private inUse = 0;

  constructor(stderr: Stderr, control: StartedNodes) {
    const { stdin, stdout, env } = process;
    const dataDirectory = dataDirectoryOf(env);
    this.nodes = Array.from(
      { length: control.size },
      (_, index) =>
        new PromptNode(join(dataDirectory, `node-${index}`), {
          isRunning: () => control.isRunning(index),
          isServing: () => control.isServing(index),
        }),
    );
    const unexpected = (error: Error): void => stderr.writeLine(escapeControls(error.message));
    const historyDirectory = resolve(dataDirectory, 'node-0');
    try {
      makeDirectory(historyDirectory);
    } catch (error) {
      throw asStoreFailed(error, `cannot use ${historyDirectory}`);
    }
    const history = new PromptHistory(join(historyDirectory, 'prompt_history'), (error) =>
      stderr.writeLine(escapeControls(`the prompt cannot save its history: ${error.message}`)),
    );
    const color = (env['NO_COLOR'] ?? '') === '' && stdout.hasColors();
    this.watch = new ClusterWatch(this.nodes, (state) => {
      // A terminal that cannot move the cursor gets no status line.
      if (env['TERM'] !== 'dumb') this.prompt.showStatus((style) => renderClusterState(state, style));
    });
    const commands = clusterCommands({ ...control, use: (node) => (this.inUse = node) });
    const target = clusterTarget(commands, () => this.node(this.inUse));
    const currentInfo = (): NodeInfo | null => this.watch.infoOf(this.inUse);
    const environment = { input: stdin, output: stdout, history, color, unexpected, currentInfo };
    this.prompt = new TerminalPrompt(target, environment);
    this.ended = this.prompt.ended;
    if (stderr.stream.isTTY)
      stderr.writeAbove = (text) => this.prompt.writeAbove(stderr.stream, wrap(text, terminalWidth(stdout)));
    this.notify(`a cluster of ${control.size} nodes; commands go to node 0: help lists them`);
  }

  notify(text: string): void {
    this.prompt.notify(text);
  }

  /**
   * Takes no more lines, and restores the terminal. Resolves when the running commands are answered, or after
   * `deadline` ms.
   */
  async stop(deadline: number): Promise<void> {
    this.watch.stop();
    await this.prompt.stop(deadline);
    for (const node of this.nodes) node.close();
  }

  private node(index: number): PromptNode {
    const node = this.nodes[index];
    if (node === undefined) throw new RangeError(`node ${index} of ${this.nodes.length}`);
    return node;
  }
}
