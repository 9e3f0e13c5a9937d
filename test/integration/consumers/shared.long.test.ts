/** Several programs share one consumer, at three real nodes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { all } from '../../support/all';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { healthy } from '../../support/cluster/onCluster';
import { KEYS, Mailers, NEVER_MS } from '../../support/consumers/Mailers';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';
import { example } from '../../support/pages';

let http: HttpCluster;

beforeAll(async () => {
  http = await HttpCluster.calm();
});
afterAll(() => http.cluster.end());

async function killLeader(): Promise<void> {
  const leader = await http.cluster.leader();
  await leader.kill();
  http.start(leader.options.index);
  await healthy(http.cluster);
}

/** Appends events until the steps have ended. */
async function amidEvents(mailers: Mailers, steps: () => Promise<void>): Promise<void> {
  const ended = new AbortController();
  const append = async (): Promise<void> => {
    while (!ended.signal.aborted) await mailers.append(KEYS).then(() => delay(100));
  };
  await Promise.all([append(), steps().finally(() => ended.abort())]);
}

/** Waits until each of these workers has sent a further mail. */
async function allWork(mailers: Mailers, workers: readonly StartedProgram[]): Promise<void> {
  const before = mailers.mails.length;
  await mailers.until('each worker sends a mail', () => {
    const pids = new Set(mailers.mails.slice(before).map(({ pid }) => pid));
    return workers.every(({ child }) => pids.has(child.pid ?? 0));
  });
}

/** The manual's worker, with the handler of mailer.cjs. */
function startPython(mailers: Mailers, name: string): StartedProgram {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, 'mokka.py'), example('http', 'From Python', 'python'));
  const handler = `def handle(event):
    value = int(event["log"]["value"]["value"])
    with open(${JSON.stringify(mailers.files.mails)}, "a") as mails:
        mails.write(json.dumps({"pid": os.getpid(), "value": value}) + "\\n")
    return [{"key": "${name}/sent", "value": str(value)}]

`;
  const text = example('http', 'A worker', 'python')
    .replace(/def handle[^]*?\n\n/, () => handler)
    .replace('"thumbnails", "keyPrefix": "upload/"', `"${name}", "keyPrefix": "${mailers.keyPrefix}"`);
  const env = { ...process.env, URL: `http://127.0.0.1:${http.portOf(0)}`, TOKEN: http.token };
  return mailers.adopt(new StartedProgram(['python3', '-c', text], { cwd, env }));
}

test('deploys that switch shared on and off, and kills of the leader, repeat no event and keep each key’s order', async () => {
  const mailers = new Mailers(http, 'deployed');
  const start = (shared: boolean) =>
    mailers.start({ waitsMs: 20, options: { shared, concurrency: 2, ttlMs: NEVER_MS } });
  await amidEvents(mailers, async () => {
    const workers = [await start(false)];
    await allWork(mailers, workers);
    for (let count = 0; count < 4; count++) workers.push(await start(true));
    for (let round = 0; round < 3; round++) {
      await mailers.stop(workers.splice(0, 1));
      workers.push(await start(true));
      await allWork(mailers, workers);
      await killLeader();
      await allWork(mailers, workers);
    }
    const sole = await start(false);
    await mailers.stop(workers);
    await allWork(mailers, [sole]);
  });
  await mailers.expectMailedOnce();
});

test('after kill -9, only the keys of that worker wait', async () => {
  const mailers = new Mailers(http, 'killed');
  const options = { shared: true, concurrency: 1, ttlMs: NEVER_MS };
  await mailers.append(5 * KEYS);
  const { ended } = await mailers.start({ options, gets: { signal: 'SIGKILL', atCall: 1 } });
  await ended;
  await mailers.start({ options });
  await mailers.expectMailedOnce(mailers.values.filter((value) => value % KEYS !== 0));
  expect((await mailers.status())?.workers).toMatchObject([{ isStandby: false }, { isStandby: false }]);
});

test('four workers and a Python one store each write once and in order, through deploys, freezes, kill -9 and kills of the leader', async () => {
  const name = 'mixed';
  const mailers = new Mailers(http, name);
  const options = { shared: true, concurrency: 2, ttlMs: 2000 };
  const start = () => mailers.start({ appendsTo: `${name}/sent`, waitsMs: 20, options });
  const restart = (at: number) => (at === 0 ? startPython(mailers, name) : start());
  const workers: StartedProgram[] = [];
  const isListed = async ({ child }: StartedProgram) =>
    (await mailers.status())?.workers?.some(({ instance }) => instance.endsWith(`:${child.pid}`));

  async function disturb(at: number, worker: StartedProgram, signal: NodeJS.Signals): Promise<void> {
    worker.child.kill(signal);
    if (signal === 'SIGSTOP') {
      await mailers.until('the frozen worker is gone', async () => (await isListed(worker)) === false);
      worker.child.kill('SIGCONT');
    } else {
      expect(await worker.ended).toMatchObject(signal === 'SIGTERM' ? { status: 0 } : { signal });
      workers[at] = await restart(at);
    }
  }

  await amidEvents(mailers, async () => {
    for (let at = 0; at < 5; at++) workers.push(await restart(at));
    await allWork(mailers, workers);
    for (const [round, signal] of (['SIGTERM', 'SIGSTOP', 'SIGKILL'] as const).entries())
      for (const [at, worker] of workers.entries()) {
        if (at !== 0 && at !== 1 + round) continue;
        await Promise.all([disturb(at, worker, signal), at > 0 && killLeader()]);
        await allWork(mailers, workers);
      }
  });
  const sent = async () =>
    (await all(mailers.log.scan({ key: `${name}/sent` }))).map(({ log }) => Number(log.value.value));
  await mailers.until('all writes are stored', async () => (await sent()).length >= mailers.values.length);
  const ofKeys = (values: number[]) => Object.groupBy(values, (value) => value % KEYS);
  expect(ofKeys(await sent())).toEqual(ofKeys(mailers.values));
  await mailers.stop();
});
