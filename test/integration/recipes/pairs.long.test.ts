import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { textOf } from '../../support/pages';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd, StartedProgram } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { until } from '../../support/until';
import { commandsOf, STEP_MS_MAX } from './examples';

let node: ServedNode;
const started: StartedProgram[] = [];
beforeAll(async () => (node = await servedNode()));
afterAll(() => node.stop());
afterEach(() => started.splice(0).forEach(({ child }) => child.kill('SIGKILL')));

/** Starts a command of the page. */
function start(line = ''): StartedProgram {
  const words = /^node (.*?) +#/.exec(line)?.[1]?.split(' ') ?? [];
  const env = { ...process.env, MOKKA_URL: node.url, MOKKA_TOKEN: node.token };
  const program = new StartedProgram([process.execPath, ...words], { env, cwd: REPOSITORY });
  started.push(program);
  return program;
}

function eventually(what: string, holds: () => boolean): Promise<unknown> {
  return until(
    STEP_MS_MAX,
    what,
    () => holds() || undefined,
    () => started.map(({ printed }) => printed).join('\n'),
  );
}

test('three instances share their settings, although one starts after a trim', async () => {
  const [instance, set, remove] = commandsOf('Shared settings');
  const instances = [start(instance), start(instance)];
  const allPrint = (line: string) =>
    eventually(`all print ${line}`, () => instances.every(({ lines }) => lines.at(-1) === line));
  expect(await start(set).ended).toMatchObject({ status: 0 });
  await node.log.trim((await node.log.info()).index);
  instances.push(start(instance));
  await allPrint('{"dark":true,"size":12}');
  expect(await start(remove).ended).toMatchObject({ status: 0 });
  await allPrint('{"size":12}');
  expect(instances.flatMap(({ lines }) => lines)).not.toContain('{"dark":true}');
});

test('a value that is not JSON ends no instance, and a new one starts without it', async () => {
  const [instance] = commandsOf('Shared settings');
  const config = node.log.kv('config/');
  await config.put('theme', '"light"');
  const running = start(instance);
  await eventually('it is ready', () => running.lines.length > 0);
  const env = { ...process.env, MOKKA_URL: node.url, MOKKA_TOKEN: node.token };
  const put = [process.execPath, ...MOKKA_CLUSTER, 'kv', 'put', 'config/theme', 'dark'];
  expect(await runToEnd(put, { env })).toMatchObject({ status: 0 });
  const late = start(instance);
  await config.put('size', '14');
  const prints = ({ lines, printed }: StartedProgram): boolean =>
    lines.at(-1)?.includes('"size":14') === true && printed.includes('ignored theme');
  await eventually('both go on', () => [running, late].every(prints));
  expect([running, late].map(({ lines }) => JSON.parse(lines.at(-1) ?? '') as unknown)).toEqual([
    { size: 14, theme: 'light' },
    { size: 14 },
  ]);
});

test.each(['docs/pairs.md', 'docs/transactions.md', 'docs/locks.md', 'docs/consumers.md'])(
  'the program of %s prints the lines in its comments',
  async (page) => {
    const code = /```js\n([^]*?)```/.exec(textOf(page))?.[1] ?? '';
    const stdout = [...code.matchAll(/console.*\/\/ (.*\n)/g)].map(([, line]) => line).join('');
    expect(
      await runToEnd([process.execPath, '--input-type=module', '-e', code], { cwd: REPOSITORY }),
    ).toMatchObject({ status: 0, stdout });
  },
);
