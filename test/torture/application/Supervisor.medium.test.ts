import { StartedProgram } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';
import { findGrowth, SAMPLES_MIN } from './growth';
import { MEASURED, Supervisor } from './Supervisor';

let supervisor: Supervisor;

beforeEach(() => {
  supervisor = new Supervisor(temporaryFolder());
});
afterEach(() => supervisor.end());

async function start(code: string): Promise<StartedProgram> {
  const command = [process.execPath, ...MEASURED, '-e', `${code}; process.stdin.resume(); console.log()`];
  const program = supervisor.start('shop', (env) => new StartedProgram(command, { env, input: true }));
  await supervisor.until('it starts', () => program.lines.length > 0);
  return program;
}

test('a process that exits unasked fails the run, even with status 0', async () => {
  (await start('')).child.stdin?.end();
  await expect(supervisor.failed).rejects.toThrow('shop exited unasked, with 0');
});

test('a process that exits with status 1 at SIGTERM fails its stop', async () => {
  const { child } = await start("process.on('SIGTERM', () => process.exit(1))");
  await expect(supervisor.stop(child, 'SIGTERM')).rejects.toThrow('shop exited at SIGTERM with 1');
});

test('the samples of a process that leaks buffers and descriptors show both leaks', async () => {
  await start(`const kept = [];
    process.on('SIGUSR2', () => {
      for (let n = 0; n < 5; n++) kept.push(Buffer.alloc(400_000), fs.openSync(process.execPath));
    })`);
  for (let count = 1; count <= SAMPLES_MIN; count++) {
    supervisor.requestSamples();
    await supervisor.until('it reports', () => supervisor.samples().get('shop')?.length === count);
  }
  expect(findGrowth(supervisor.samples())).toEqual([
    expect.stringMatching(/live MB$/),
    expect.stringMatching(/descriptors$/),
  ]);
});
