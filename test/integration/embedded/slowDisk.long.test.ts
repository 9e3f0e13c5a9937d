/** A program with `startNode` on a disk whose syncs take 5 ms more. It counts its own waits, and times nothing. */
import { loneMember } from '../../support/embedded/startedNodes';
import { unless, whyNoTrace, withDelayedSyncs } from '../../support/processes/disturbances';
import { LIBRARY } from '../../support/processes/programs';
import { runToEnd, type Ending } from '../../support/processes/StartedProgram';

const PRELUDE = `
  const fs = require('node:fs');
  const { startNode } = require(${JSON.stringify(LIBRARY)});
  const options = { ...JSON.parse(process.argv[1]), env: {} };
  let waits = 0;
  for (const [owner, name] of [[fs, 'fdatasyncSync'], [fs, 'fsyncSync'], [Atomics, 'wait']]) {
    const wait = owner[name];
    owner[name] = (...values) => (waits++, wait(...values));
  }
  async function appendUntilNoWait(log) {
    do {
      waits = 0;
      await log.append('warm', 'up');
    } while (waits > 0);
  }
  const inLoops = (goesOn, work) => Promise.all(Array.from({ length: 8 }, async () => { while (goesOn()) await work(); }));`;

function run(story: string, options: object, env = {}): Promise<Ending> {
  const code = `${PRELUDE} (async () => { ${story} })();`;
  const command = [...withDelayedSyncs(5), process.execPath, '-e', code, JSON.stringify(options)];
  return runToEnd(command, { env: { ...process.env, ...env } });
}

const tracing = unless(whyNoTrace());

tracing(
  'a program waits for no sync while it appends, nor while it is idle, and ends after stop',
  async () => {
    const story = `
    const { log, stop, mokka } = await startNode(options);
    await appendUntilNoWait(log);
    let left = 800;
    await inLoops(() => left-- > 0, () => log.append('key', 'value'));
    // The seal is the last write before a node is idle.
    const seal = mokka.store.seal.bind(mokka.store);
    await new Promise((resolve) => (mokka.store.seal = () => resolve(seal())));
    const { writes } = mokka.vitals();
    console.log(JSON.stringify({ waits, hasWholeSyncs: writes.totalMs / writes.cumulative.at(-1) >= 5 }));
    await stop();`;
    const { status, stdout, stderr } = await run(story, (await loneMember()).options);
    expect({ status, stdout, stderr }).toMatchObject({
      status: 0,
      stdout: '{"waits":0,"hasWholeSyncs":true}\n',
    });
  },
);

tracing('a program that has filled the thread pool appends, trims and stops', async () => {
  const story = `
    const { log, stop } = await startNode(options);
    await appendUntilNoWait(log);
    const pipe = options.dataDir + '-pipe';
    require('node:child_process').execFileSync('mkfifo', [pipe]);
    fs.open(pipe, 'r', () => undefined);
    let isTrimmed = false;
    const appending = inLoops(() => !isTrimmed, () => log.append('key', 'value'));
    const { floor } = await log.trim(3);
    isTrimmed = true;
    await appending;
    console.log(floor);
    await stop();
    fs.openSync(pipe, 'w');`;
  const ended = await run(story, (await loneMember()).options, { UV_THREADPOOL_SIZE: '1' });
  expect(ended).toMatchObject({ status: 0, stdout: '3\n' });
});

tracing('a program that is killed during its syncs finds every acknowledged log again', async () => {
  const { options } = await loneMember();
  const killed = `
    const { log } = await startNode(options);
    await appendUntilNoWait(log);
    let count = 0;
    await inLoops(() => true, async () => {
      const value = 'log ' + count++;
      const { index } = await log.append('key', value);
      fs.writeSync(1, index + ' ' + value + '\\n');
      if (count > 300) setTimeout(() => process.kill(process.pid, 'SIGKILL'), 7);
    });`;
  const again = `
    const { log, stop } = await startNode(options);
    const last = await log.append('last', 'one');
    for (let index = 1; index < last.index; index++) console.log(index, (await log.get(index)).log.value.value);
    await stop();`;
  const acknowledged = (await run(killed, options)).stdout.trimEnd().split('\n');
  expect(acknowledged.length).toBeGreaterThan(250);
  expect((await run(again, options)).stdout.split('\n')).toEqual(expect.arrayContaining(acknowledged));
});
