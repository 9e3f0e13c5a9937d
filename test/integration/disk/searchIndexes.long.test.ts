import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, consume, listConsumers, type LogClient } from '../../../src/client';
import { FilterHash } from '../../../src/storage/search/BloomFilter';
import { SearchIndex } from '../../../src/storage/search/SearchIndex';
import { Segment } from '../../../src/storage/segments/Segment';
import { all } from '../../support/all';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { parseExposition } from '../../support/metrics/exposition';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';

/** The search indexes of three real nodes, whose log has three closed segments. The tests run in order. */
jest.setTimeout(300_000);

const COUNT = 5600;
const keyAt = (index: number) => (index % 800 === 7 ? `refund/${index}` : `order/${index}`);
const REFUNDS = [7, 807, 1607, 2407, 3207, 4007, 4807];
const FIRST = '00000000000000000001';

let http: HttpCluster;
let log: LogClient;

beforeAll(async () => {
  http = await HttpCluster.calm({ archive: '../archive' });
  log = connect({ endpoints: `http://127.0.0.1:${http.portOf(0)}`, token: http.token });
  const value = 'v'.repeat(10_000);
  await log.appendMany(Array.from({ length: COUNT }, (_, at) => ({ key: keyAt(at + 1), value })));
  await http.cluster.converged();
});
afterAll(() => http.cluster.end());

const pathOf = (...names: string[]) => join(http.cluster.directoryOf(0), ...names);
const files = () => (existsSync(pathOf('search')) ? readdirSync(pathOf('search')).sort() : []);

async function untilLacking(count: number, node = 0): Promise<void> {
  await until(SERVES_WITHIN_MS, `${count} segments lack an index`, async () => {
    const text = await http.fetch(node, '/metrics').then(
      (answer) => answer.text(),
      () => '',
    );
    return (
      parseExposition(text).get('mokka_store_unindexed_segments')?.samples[0]?.value === count || undefined
    );
  });
}

async function refunds(from = 1): Promise<number[]> {
  const indexes: number[] = [];
  for await (const { index } of log.scan({ keyPrefix: 'refund/', from })) indexes.push(index);
  return indexes;
}

function flip(path: string, at: number): void {
  const bytes = readFileSync(path);
  bytes.writeUInt8((bytes.at(at) ?? 0) ^ 1, (at + bytes.length) % bytes.length);
  writeFileSync(path, bytes);
}

async function restartAfter(change: () => unknown): Promise<void> {
  await http.cluster.node(0).kill();
  await change();
  http.start(0);
  await http.cluster.leader();
}

function logged(event: string): Promise<true> {
  return until(
    SERVES_WITHIN_MS,
    event,
    () => http.cluster.node(0).lastWords.includes(`"${event}"`) || undefined,
  );
}

test('each node indexes its closed segments', async () => {
  for (const node of [0, 1, 2]) await untilLacking(0, node);
  expect(files()).toEqual(
    readdirSync(pathOf('log'))
      .sort()
      .slice(0, 3)
      .map((name) => name.replace('.seg', '')),
  );
});

test('no search reads the logs of other keys, or the pages of a segment without its key', async () => {
  const segment = pathOf('log', `${FIRST}.seg`);
  const whole = readFileSync(segment);
  // A node that read this log, or any page of the index by key, would stop.
  const damaged = Buffer.from(whole).fill(0, 5_000_000, 5_000_100);
  const footerAt = whole.lastIndexOf('{"first"');
  writeFileSync(segment, damaged.fill(0, footerAt - 8000, footerAt));
  try {
    expect(await refunds()).toEqual(REFUNDS);
    const stream = log.follow({ keyPrefix: 'refund/', from: 8 });
    expect((await stream.next()).value).toMatchObject({ index: 807 });
    await stream.return();
    const handled: number[] = [];
    const consumer = consume(
      log,
      'refunds',
      { keyPrefix: 'refund/' },
      ({ index }) => void handled.push(index),
    );
    await consumer.handled(COUNT, { deadline: SERVES_WITHIN_MS });
    await consumer.stop();
    expect(handled.sort((a, b) => a - b)).toEqual(REFUNDS);

    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => (release = resolve));
    const slow = consume(log, 'slow', { keyPrefix: 'refund/' }, () => released);
    await until(
      SERVES_WITHIN_MS,
      'the events are counted',
      async () =>
        (await listConsumers(log)).consumers.some(({ waiting }) => waiting === REFUNDS.length) || undefined,
    );
    release();
    await slow.handled(COUNT, { deadline: SERVES_WITHIN_MS });
    await slow.stop();

    // A filter wrongly accepts one key in 800, so the test takes one that the node's filter excludes.
    const key = excludedKey();
    expect([await log.latest(key), (await log.entries({ key })).logs]).toEqual([null, []]);
  } finally {
    writeFileSync(segment, whole);
  }
});

function excludedKey(): string {
  const segment = Segment.readClosed(`${FIRST}.seg`, fileAt(`log/${FIRST}.seg`), 0);
  const { filter, seed } = SearchIndex.read(segment, fileAt(`search/${FIRST}`), 0);
  const keys = ['a', 'b', 'c', 'd'];
  return keys.find((key) => !filter.mayHave(new FilterHash(seed).of(Buffer.from(key), 0, 1))) ?? '';
}

function fileAt(name: string) {
  const bytes = readFileSync(pathOf(name));
  return {
    path: name,
    size: bytes.length,
    read: (into: Buffer, at: number) => bytes.copy(into, 0, at),
    close: () => undefined,
  };
}

test('verify warns of a damaged index and succeeds, and the node builds it again at the next search', async () => {
  const path = pathOf('search', FIRST);
  const whole = readFileSync(path);
  await restartAfter(async () => {
    const verify = () => runToEnd([process.execPath, ...MOKKA_CLUSTER, 'verify', pathOf()]);
    expect(await verify()).toMatchObject({ status: 0, stderr: '' });
    flip(path, -40);
    const { status, stderr } = await verify();
    expect([status, stderr]).toEqual([0, expect.stringContaining(`${path} is damaged`)]);
  });
  await untilLacking(0);
  expect(await refunds()).toEqual(REFUNDS);
  await logged('search_index_unusable');
  await untilLacking(0);
  expect(readFileSync(path).equals(whole)).toBe(true);
});

test('the folder of indexes may be removed while the node runs', async () => {
  const before = files();
  rmSync(pathOf('search'), { recursive: true });
  // Only a search notices a missing file, and a single page may end before the last segment.
  expect(await all(log.scan({ keyPrefix: 'x', from: 1 }))).toEqual([]);
  expect(await refunds()).toEqual(REFUNDS);
  await untilLacking(0);
  expect(files()).toEqual(before);
});

test('a node that cannot write indexes says so, and serves without them', async () => {
  await restartAfter(() => {
    rmSync(pathOf('search'), { recursive: true });
    writeFileSync(pathOf('search'), 'no folder');
  });
  await logged('search_index_fails');
  await untilLacking(3);
  expect(await refunds()).toEqual(REFUNDS);
  await log.append('after', '');
  rmSync(pathOf('search'));
});

test('a restored node indexes its log, and a trim removes an index without archiving it', async () => {
  const backup = join(http.cluster.dataDirectory, 'log.backup');
  await http.backUp(backup);
  expect(readFileSync(backup).includes('firstKeys')).toBe(false);
  await http.restore(backup);
  log = connect({ endpoints: `http://127.0.0.1:${http.portOf(0)}`, token: http.token });
  await untilLacking(0);
  const [, ...later] = files();
  expect(later).toHaveLength(2);
  await http.cluster.node(0).expectOk('trim 2000 --yes');
  const isGone = () => !existsSync(pathOf('log', `${FIRST}.seg`)) && String(files()) === String(later);
  await until(SERVES_WITHIN_MS, 'the first segment and its index are gone', () => isGone() || undefined);
  expect(await refunds(2001)).toEqual(REFUNDS.slice(3));
  const archived = readdirSync(join(http.cluster.dataDirectory, 'archive'), { recursive: true }).map(String);
  expect(archived.filter((name) => name.includes(FIRST) && !name.includes('.seg'))).toEqual([]);
});
