import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { textOf } from '../../support/pages';
import { BY_TS_NODE } from '../../support/processes/programs';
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
  const words = /^npx ts-node (.*?) +#/.exec(line)?.[1]?.split(' ') ?? [];
  const env = { ...process.env, MOKKA_URL: node.url, MOKKA_TOKEN: node.token };
  const program = new StartedProgram([process.execPath, ...BY_TS_NODE, ...words], { env, cwd: REPOSITORY });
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

test.each(['docs/pairs.md', 'docs/transactions.md', 'docs/locks.md'])(
  'the program of %s prints the lines in its comments',
  async (page) => {
    const code = /```js\n([^]*?)```/.exec(textOf(page))?.[1] ?? '';
    const stdout = [...code.matchAll(/console.*\/\/ (.*\n)/g)].map(([, line]) => line).join('');
    expect(
      await runToEnd([process.execPath, '--input-type=module', '-e', code], { cwd: REPOSITORY }),
    ).toMatchObject({ status: 0, stdout });
  },
);
