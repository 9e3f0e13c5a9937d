import {
  clusterCommands,
  clusterTarget,
  type ClusterControl,
} from '../../../../src/cli/cluster/clusterCommands';
import { COMMANDS, findCommand } from '../../../../src/prompt/commands/CommandTable';
import { CommandQueue } from '../../../../src/prompt/lines/CommandQueue';

class Control implements ClusterControl {
  readonly size = 3;
  readonly running = new Set([0, 1, 2]);
  inUse = 0;
  use(node: number): void {
    this.inUse = node;
  }
  kill(node: number): Promise<void> {
    this.running.delete(node);
    return Promise.resolve();
  }
  start(node: number): void {
    this.running.add(node);
  }
  isRunning(node: number): boolean {
    return this.running.has(node);
  }
}

const control = new Control();
const commands = clusterCommands(control);
const sent: unknown[] = [];
const target = clusterTarget(commands, () => ({
  run: ({ given }) => Promise.resolve(sent.push([control.inUse, given])),
}));

beforeEach(() => {
  sent.length = 0;
});

function prepare(name: string, text: string): () => Promise<unknown> {
  const command = findCommand(name, commands);
  return () => target.run(command, command.parse(text));
}

const run = async (name: string, text = ''): Promise<unknown> => prepare(name, text)();

test('a node’s commands go to the node that is in use at their turn', async () => {
  const pasted = [prepare('add_log', 'a 1'), prepare('use', '2'), prepare('add_log', '"b c"  2 ')];
  for (const start of pasted) await start();
  expect(sent).toEqual([
    [0, { key: 'a', value: '1', condition: {} }],
    [2, { key: 'b c', value: ' 2 ', condition: {} }],
  ]);
});

test('help and exit need no node', async () => {
  await run('help');
  await run('exit');
  expect(sent).toEqual([]);
});

test('kill refuses a stopped node, and start refuses a running one', async () => {
  await run('kill', '1');
  expect([...control.running]).toEqual([0, 2]);
  await expect(run('kill', '1')).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
  await run('start', '1');
  await expect(run('start', '1')).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
});

test('a kill that leaves no majority says so', async () => {
  expect(await run('kill', '0')).toEqual({ done: 'killed node 0' });
  const killed = await run('kill', '1');
  expect(killed).toEqual({
    done: 'killed node 1: nothing can be committed now, since 1 of 3 nodes are running and 2 are needed: start one again',
  });
  expect(findCommand('kill', commands).render(killed, { columns: 80, color: false })).toBe(
    'killed node 1: nothing can be committed now, since 1 of 3 nodes are running and\n2 are needed: start one again',
  );
  await run('start', '0');
  await run('start', '1');
});

test.each(['', '3', '-1', '01', 'x', '1 2'])('use refuses %j as the number of a node', async (text) => {
  await expect(run('use', text)).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
});

test('help lists a node’s commands, then use, kill and start, and exit last', async () => {
  const { commands: rows } = (await run('help')) as { commands: { name: string }[] };
  const names = COMMANDS.map(({ name }) => name).filter((name) => name !== 'exit');
  expect(rows.map(({ name }) => name)).toEqual([...names, 'use', 'kill', 'start', 'exit']);
});

test('start does not wait for an earlier write, which may need its node', async () => {
  await run('kill', '2');
  const waiting = clusterTarget(commands, () => ({ run: () => new Promise(() => undefined) }));
  const nothing = () => undefined;
  const queue = new CommandQueue(waiting, {
    deliver: nothing,
    progress: nothing,
    unexpected: nothing,
    isStrictlyOrdered: true,
  });
  for (const line of ['add_log k v', 'start 2']) queue.offer(line);
  expect(control.isRunning(2)).toBe(true);
});
