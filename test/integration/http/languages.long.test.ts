import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HTTP_PORT_OFFSET } from '../../../src/config/httpConfig';
import { Cluster } from '../../support/cluster/Cluster';
import { unless } from '../../support/processes/disturbances';
import { TSC } from '../../support/processes/programs';
import { until } from '../../support/until';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { example } from '../../support/pages';

/** Runs the examples of the pages for each language, unchanged, at real nodes. */

/** How long an example may take to do all that it shows, ms. */
const DONE_WITHIN_MS = 60_000;

let cluster: Cluster;
let home: string;
let env: NodeJS.ProcessEnv;
const running: StartedProgram[] = [];
beforeAll(async () => {
  home = temporaryFolder();
  writeFileSync(join(home, 'mokka.py'), example('http', 'From Python', 'python'));
  cluster = await Cluster.started();
  env = {
    ...process.env,
    TOKEN: readFileSync(join(cluster.dataDirectory, 'token'), 'utf8').trim(),
    URL: `http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET}`,
  };
});
afterEach(() => {
  for (const { child } of running.splice(0))
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL');
});
afterAll(async () => {
  await cluster.end();
});

/** A test of what needs a program. */
function withProgram(name: string, ...args: string[]): jest.It {
  const isThere = spawnSync(name, args).status === 0;
  return unless(isThere ? null : `the example of ${name}, which is not installed`);
}

function start(command: readonly string[], input = false): StartedProgram {
  const program = new StartedProgram(command, { cwd: home, env, detached: true, input });
  running.push(program);
  return program;
}

async function prints(program: StartedProgram, pattern: RegExp): Promise<void> {
  await until(
    DONE_WITHIN_MS,
    `an example prints ${pattern.source}`,
    () => pattern.exec(program.stdout) ?? undefined,
    () => program.printed,
  );
}

/** One more log, which whoever follows sees. */
async function addLater(value: string): Promise<void> {
  await cluster.node(1).addLog('later', value);
}

withProgram('curl', '--version')('curl adds, reads and follows', async () => {
  const text = example('http', 'From a shell', 'bash');
  expect(text.trim().split('\n').length).toBeLessThan(15);
  const program = start(['bash', '-c', text]);
  await prints(program, /^\{"index":\d+,.*"value":"tea".*\n\{"logs":\[.*\n\{"index":1,/);
  await addLater('to curl');
  await prints(program, /"value":"to curl"/);
  // Once, however often it is run.
  const again = start(['bash', '-c', text]);
  await prints(again, /\n\{"index":1,/);
  expect(again.lines[0]).toBe(program.lines[0]);
  expect(again.stderr).toBe('');
});

withProgram('python3', '--version')('Python adds, reads and follows', async () => {
  const text = example('http', 'From Python', 'python', 1);
  expect(text.trim().split('\n').length).toBeLessThan(15);
  const program = start(['python3', '-c', text]);
  await prints(program, /^\d+\n\d+\n(?:.*\n)*milk\n/);
  await addLater('to Python');
  await prints(program, /^to Python$/m);
  expect(program.stderr).toBe('');
});

withProgram('python3', '--version')('Python sells each item once, in four programs at a time', async () => {
  const text = example('http', 'Transactions', 'python');
  await cluster.node(1).expectOk('kv put stock/tea 3');
  const order = async (id: number) => (await start(['python3', '-c', text, String(id)]).ended).stdout;
  const outcomes = await Promise.all([1, 2, 3, 4].map(order));
  expect(outcomes.toSorted()).toEqual(['ordered\n', 'ordered\n', 'ordered\n', 'sold out\n']);
  expect(await order(1 + outcomes.indexOf('ordered\n'))).toBe('ordered\n');
  expect(await cluster.node(1).expectOk('kv get stock/tea')).toMatchObject({ value: '0' });
});

withProgram('python3', '--version')(
  'Python keeps its lock, releases it, and cannot write without it',
  async () => {
    const node = cluster.node(1);
    const reaches = (line: string, text: string) =>
      until(
        DONE_WITHIN_MS,
        `${line} has ${text}`,
        async () => JSON.stringify(await node.command(line)).includes(text) || undefined,
      );
    const write = (line: string): StartedProgram => {
      const program = start(['python3', '-c', example('http', 'Locks', 'python')], true);
      program.child.stdin?.write(`${line}\n`);
      return program;
    };
    const first = write('first');
    await reaches('get invoices', 'first');
    const second = write('second');
    await node.expectOk('kv put --ttl 3100ms clock later than the lock');
    await reaches('kv get clock', 'NOT_FOUND');
    first.child.stdin?.end('renewed\n');
    expect(await first.ended).toMatchObject({ status: 0, stderr: '' });
    await reaches('get invoices', 'second');
    expect(JSON.stringify(await node.command('history locks/billing'))).not.toContain('expired');
    await node.expectOk('kv put locks/billing another');
    second.child.stdin?.end('too late\n');
    expect(await second.ended).toMatchObject({ status: 1, stderr: 'the lock is lost\n' });
    expect(await node.expectOk('kv get locks/billing')).toMatchObject({ value: 'another' });
  },
);

withProgram('python3', '--version')(
  'Python keeps its event through a job longer than ttlMs, and ends it at SIGTERM',
  async () => {
    const node = cluster.node(1);
    const shows = (words: RegExp) =>
      until(DONE_WITHIN_MS, words.source, async () => {
        const answer = await fetch(`${env['URL']}/v1/consumers`, {
          headers: { authorization: `Bearer ${env['TOKEN']}` },
        });
        return words.exec(await answer.text())?.[0];
      });
    await node.addLog('upload/1', 'tea.png');
    const workers = [0, 1].map(() => start(['python3', '-c', example('http', 'A worker', 'python')]));
    await shows(/(?=.*"events":1)(?=.*"events":0)/);
    for (const { child } of workers) child.kill('SIGTERM');
    for (const { ended } of workers) expect(await ended).toMatchObject({ status: 0, stderr: '' });
    await shows(/"workers":\[\],"waiting":0/);
    expect(await node.expectOk('history thumbnail/upload/1')).toMatchObject({ logs: [{}] });
  },
);

test('the documented shell example adds and reads a log through the command socket', async () => {
  const text = example('commands', 'From a program, without HTTP', 'bash').replace(
    'data/',
    `${cluster.dataDirectory}/`,
  );
  const { stdout, status } = await start(['bash', '-c', text]).ended;
  const answers = stdout.trim().split('\n');
  expect({
    status,
    commands: answers.map((line) => (JSON.parse(line) as { command: string }).command),
  }).toEqual({ status: 0, commands: ['add_log', 'get_log'] });
});

test.each(['commonjs', 'module'] as const)(
  'JavaScript of type %s appends, reads and follows',
  async (type) => {
    const directory = join(home, type);
    mkdirSync(join(directory, 'node_modules'), { recursive: true });
    symlinkSync(REPOSITORY, join(directory, 'node_modules', 'mokka-cluster'));
    writeFileSync(join(directory, 'package.json'), JSON.stringify({ type }));
    const compilerOptions = { target: 'ES2022', module: 'NodeNext', strict: true, skipLibCheck: true };
    const typeRoots = [join(REPOSITORY, 'node_modules', '@types')];
    writeFileSync(
      join(directory, 'tsconfig.json'),
      JSON.stringify({ compilerOptions: { ...compilerOptions, typeRoots, types: ['node'] } }),
    );
    writeFileSync(join(directory, 'program.ts'), example('client', 'Example', 'ts'));
    const compiled = spawnSync(process.execPath, [TSC], { cwd: directory, encoding: 'utf8' });
    expect(compiled).toMatchObject({ status: 0, stdout: '' });
    const { TOKEN = '', URL: url = '' } = env;
    const ended = await start([process.execPath, join(directory, 'program.js'), TOKEN, url]).ended;
    expect(ended).toMatchObject({ status: 0, stderr: '' });
    expect(ended.stdout).toMatch(
      /"tea"[^]*\n\d+ logs, go on from \d+; committed: \d+\nthe last log is \d+\nafter log \d+: order\/15 is \{"item":"tea","customer":7\}\n$/,
    );
  },
);
