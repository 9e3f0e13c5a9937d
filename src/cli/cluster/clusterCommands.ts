import { isPromptCommand, type Command, type PromptCommand } from '../../prompt/commands/Command';
import type { CommandTarget } from '../../prompt/commands/CommandTarget';
import { COMMANDS, findCommand } from '../../prompt/commands/CommandTable';
import { wrap } from '../../prompt/render/render';
import { badArgument } from '../../shared/requestErrors';
import type { PromptNode } from './PromptNode';

/** The operations of a prompt that controls several nodes of this machine. */
export interface ClusterControl {
  readonly size: number;
  /** Sends the prompt's commands to this node from now on. */
  use(node: number): void;
  /** Kills a running node, as kill -9 does. */
  kill(node: number): Promise<void>;
  start(node: number): void;
  isRunning(node: number): boolean;
}

/** A node's commands, and those that choose, kill and start one of several nodes. */
export function clusterCommands(control: ClusterControl): readonly Command[] {
  const parse = (text: string): number => parseNode(text, control.size);
  const row = (
    name: string,
    summary: string,
    act: (node: number) => Promise<string> | string,
  ): PromptCommand =>
    ({
      name,
      usage: `${name} N`,
      summary,
      effect: 'control',
      runsInPrompt: true,
      parse,
      run: async (_context, node) => ({ done: await act(node) }),
      render: ({ done }, { columns }) => wrap(done, columns),
    }) satisfies PromptCommand<number, { done: string }>;
  const own = [
    row('use', 'move this prompt to node N', (node) => {
      control.use(node);
      return `commands go to node ${node}${control.isRunning(node) ? '' : `, which is not running: start ${node}`}`;
    }),
    row('kill', 'kill -9 node N, to watch a failover', async (node) => {
      if (!control.isRunning(node)) throw badArgument(`node ${node} is not running`);
      await control.kill(node);
      return `killed node ${node}${lostMajority(control)}`;
    }),
    // Like a write, it does not wait for earlier writes, which may be waiting for this node.
    {
      ...row('start', 'start node N again', (node) => {
        if (control.isRunning(node)) throw badArgument(`node ${node} is already running`);
        control.start(node);
        return `starting node ${node}`;
      }),
      effect: 'write' as const,
    },
  ];
  const exit = findCommand('exit');
  return [...COMMANDS.filter((command) => command !== exit), ...own, { ...exit, summary: 'stop all nodes' }];
}

/** Runs each command on the node that is selected (by `use N`) at the moment when the command starts. */
export function clusterTarget(
  commands: readonly Command[],
  inUse: () => Pick<PromptNode, 'run'>,
): CommandTarget {
  return {
    commands,
    run: (command, given) =>
      isPromptCommand(command) ? command.run({ commands }, given) : inUse().run({ command, given }),
  };
}

export function majorityOf(size: number): number {
  return Math.floor(size / 2) + 1;
}

/** A warning when too few nodes run; otherwise ''. */
function lostMajority(control: ClusterControl): string {
  const { size } = control;
  const running = Array.from({ length: size }).filter((_, node) => control.isRunning(node)).length;
  const needed = majorityOf(size);
  if (running >= needed) return '';
  return `: nothing can be committed now, since ${running} of ${size} nodes are running and ${needed} are needed: start one again`;
}

function parseNode(text: string, size: number): number {
  const digit = /^ *(\d) *$/.exec(text)?.[1];
  if (digit !== undefined && Number(digit) < size) return Number(digit);
  throw badArgument(`this command needs the number of a node, 0 to ${size - 1}`);
}
