import { spawnSync } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'node:util';
import { transformSync } from '@swc/core';
import * as client from '../../../src/client';
import { all } from '../../support/all';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { readmeProgram, section, textOf, blocksOf } from '../../support/pages';
import { unless } from '../../support/processes/disturbances';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';
import { clientOf, commandsOf, environmentOf, runBlock, STEP_MS_MAX } from './examples';

/**
 * A reader runs the examples of page after page on one cluster, and leaves the consumers running. So each
 * example meets the data of the others. Other files check what each one does alone.
 */

const PAGES = ['consumers', 'consumer-operations', 'pairs', 'transactions', 'locks', 'guarantees'];

/** The blocks that run until a signal, by a part of their code. Each is stopped at its first output. */
const ENDLESS = /SIGTERM|\.watch\(/;

let http: HttpCluster;
let log: client.LogClient;
const clients: client.LogClient[] = [];
const consumers = new Map<string, client.Consumer>();
const failures: string[] = [];

beforeAll(async () => {
  http = await HttpCluster.started();
  log = connect();
});
afterAll(async () => {
  await Promise.all(clients.map((each) => each.close()));
  await http.cluster.end();
});
// After each example, all consumers that run must have handled all orders.
afterEach(async () => {
  const { logs } = await log.entries({ keyPrefix: 'order/', limit: 1000 });
  const handled = [...consumers.values()].map((each) => each.handled(logs.at(-1)?.index ?? 1));
  let hasEnded = false;
  const ended = Promise.allSettled(handled).finally(() => (hasEnded = true));
  await until(STEP_MS_MAX, 'the consumers are done', () => hasEnded || failures.length > 0 || undefined);
  expect(failures).toEqual([]);
  expect((await ended).filter(({ status }) => status === 'rejected')).toEqual([]);
});

function connect(): client.LogClient {
  const made = clientOf(http);
  clients.push(made);
  return made;
}

/** Records each failing event. The reminder does not wait, so that it meets each order too. */
const consume: typeof client.consume = (own, name, options, handler) => {
  const onError = (error: unknown, event?: client.FailedEvent): void => {
    if (event !== undefined) failures.push(`${name} at ${event.key}: ${String(error)}`);
  };
  const consumer = client.consume(own, name, { ...options, minAgeMs: 0, onError }, handler);
  consumers.set(name, consumer);
  return consumer;
};

/** Runs a block with a client of the cluster, also in place of a node in memory. Returns its output. */
async function runScript(code: string): Promise<string[]> {
  const own = connect();
  const earlier = [...consumers.values()];
  const printed: string[] = [];
  const print = (...values: unknown[]): number => printed.push(format(...values));
  const process = new EventEmitter();
  const running = runBlock(code, {
    ...client,
    consume,
    process,
    console: { log: print },
    log: own,
    billing: own,
    orders: own,
    startNode: () => ({ log: own, stop: () => undefined }),
    sendMail: (customer: unknown) => print('mail to', customer),
    sendNextInvoice: () => print('invoice') && own.info(),
    fetch: () => new Response(),
    url: '',
    index: print,
    send: print,
  });
  if (ENDLESS.test(code)) {
    await until(STEP_MS_MAX, 'it prints', () => printed[0] ?? failures[0]);
    process.emit('SIGTERM');
    await own.close();
    for (const [name, consumer] of consumers) if (!earlier.includes(consumer)) consumers.delete(name);
  }
  await running;
  return printed;
}

/** Runs lines in one shell, so that their variables stay set. Returns its output. */
async function runShell(lines: string, cwd = temporaryFolder()): Promise<string> {
  const script = lines
    .replaceAll('npx mokka-cluster', `"${process.execPath}" "${MOKKA_CLUSTER[0]}"`)
    .replaceAll('data/token', join(http.cluster.dataDirectory, 'token'))
    .replaceAll(':2100', `:${http.portOf(0)}`);
  const ending = await runToEnd(['bash', '-ec', script], { cwd, env: environmentOf(http) });
  expect(ending).toMatchObject({ status: 0 });
  return ending.stdout;
}

async function runProgram(code: string, ...words: string[]): Promise<void> {
  const command = [process.execPath, '--input-type=module', '--eval', code, 'program', http.token, ...words];
  expect(await runToEnd(command)).toMatchObject({ status: 0, stderr: '' });
}

test('the README', () => runProgram(readmeProgram(http.cluster.startPort)));

test('tutorial.md', async () => {
  const [pairs = ''] = blocksOf(section('docs/tutorial.md', 'Five minutes of pairs and a lock'), 'bash');
  expect(await runShell(pairs.replace(/^.*# refused/m, '! $&'))).toContain('light');
});

test('client.md', async () => {
  const [example = ''] = blocksOf(textOf('docs/client.md'), 'ts');
  const options = { swcrc: false, jsc: { parser: { syntax: 'typescript' }, target: 'es2022' } } as const;
  await runProgram(transformSync(example, options).code, `http://127.0.0.1:${http.portOf(0)}`);
});

describe.each(PAGES)('%s.md', (page) => {
  test.each(blocksOf(textOf(`docs/${page}.md`), 'js'))('block %#', async (code) => {
    const refusal = /\/\/ fails with (\w+)/.exec(code)?.[1];
    const outcome = await runScript(code).catch((error: unknown) => {
      if (!(error instanceof client.RequestError) || error.code !== refusal) throw error;
      return error.code;
    });
    // The comments show the output. Only indexes depend on the logs before, and a printer gets those logs too.
    const shown = [...code.matchAll(/console.*\/\/ (.*)/g)].map(([, line = '']) => line);
    expect(outcome).toEqual(
      refusal ?? expect.arrayContaining(shown.filter((line) => !/index: |^\d+ false/.test(line))),
    );
  });
});

const missing = ['curl', 'python3'].find((name) => spawnSync(name, ['--version']).status !== 0);

unless(missing === undefined ? null : `${missing} is not installed`)('http.md', async () => {
  const page = textOf('docs/http.md');
  const [first = '', ...later] = blocksOf(page, 'bash');
  // A reader follows the link to the pairs in between, and ends a stream by Ctrl-C.
  const curl = [first, ...blocksOf(textOf('docs/pairs.md'), 'bash'), ...later].join('');
  const [helper = '', , sell = ''] = blocksOf(page, 'python');
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'mokka.py'), helper);
  writeFileSync(join(folder, 'sell.py'), sell);
  await log.kv().put('stock/tea', '1');

  const printed = await runShell(`${curl.replace(/^.*follow=.*/m, '')}python3 sell.py 20`, folder);
  expect(printed).not.toContain('"code":');
  expect(printed).toMatch(/"ok":true.*\nordered\n$/);
});

test('the wallet of recipes.md', async () => {
  const printed = await runShell(commandsOf('Event sourcing').join('\n'), process.cwd());
  expect(printed).toMatch(/charged 1, balance 69\n$/);
});

test('all orders have one shape, and the read model has counted each', async () => {
  const orders = await all(log.scan({ keyPrefix: 'order/' }));
  expect(orders.length).toBeGreaterThan(5);
  for (const { kv, log: order } of orders) {
    expect(kv).toBeUndefined();
    expect(JSON.parse(order.value.value)).toEqual({ item: expect.any(String) as unknown, customer: 7 });
  }
  const sold = await all(log.kv<number>('sold/', JSON).list());
  expect(sold.reduce((sum, { value }) => sum + value, 0)).toBe(orders.length);
});
