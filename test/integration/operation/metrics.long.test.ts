import { readFileSync } from 'node:fs';
import path from 'node:path';
import { connect, consume } from '../../../src/client';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../../src/config/httpConfig';
import { JOURNAL_BYTES } from '../../../src/storage/StoreLimits';
import { RULES } from '../../support/metrics/alertRules';
import { type Exposed, parseExposition } from '../../support/metrics/exposition';
import { Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { until } from '../../support/until';

const ADDS = 5;

let cluster: Cluster;

beforeAll(async () => (cluster = await Cluster.started()));
afterAll(() => cluster.end());

function token(): string {
  return readFileSync(path.join(cluster.dataDirectory, SHARED_TOKEN_NAME), 'utf8').trim();
}

function ask(node: number, headers: Record<string, string>): Promise<Response> {
  return fetch(`http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET + node}/metrics`, { headers });
}

/** The metrics that a node serves to a caller with the token. */
async function scrape(node: number): Promise<ReadonlyMap<string, Exposed>> {
  const answer = await ask(node, { authorization: `Bearer ${token()}` });
  expect(answer.status).toBe(200);
  expect(answer.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8');
  return parseExposition(await answer.text());
}

/** The value of the line with this name and these labels; undefined where there is none. */
function valueOf(
  metrics: ReadonlyMap<string, Exposed>,
  name: string,
  labels: Record<string, string> = {},
  suffix = '',
): number | undefined {
  const samples = metrics.get(name)?.samples ?? [];
  return samples.find(
    (sample) =>
      sample.name === name + suffix &&
      Object.entries(labels).every(([label, text]) => sample.labels[label] === text),
  )?.value;
}

test('a request for metrics without a token gets 401', async () => {
  expect((await ask(0, {})).status).toBe(401);
});

test('the metrics of each node show who leads, its adds and its disk activity', async () => {
  const leader = await cluster.leader();
  const follower = await cluster.follower();
  for (let add = 0; add < ADDS; add++) await follower.addLog('key', `value ${add}`);
  const scrapes = await until(SERVES_WITHIN_MS, 'all nodes know that the adds are committed', async () => {
    const scraped = await Promise.all(cluster.nodes.map((_, node) => scrape(node)));
    return scraped.every((metrics) => valueOf(metrics, 'mokka_committed_index') === ADDS)
      ? scraped
      : undefined;
  });
  for (const [node, metrics] of scrapes.entries()) {
    const isFollower = node === follower.options.index;
    expect(valueOf(metrics, 'mokka_has_leader')).toBe(1);
    expect(valueOf(metrics, 'mokka_is_leader')).toBe(node === leader.options.index ? 1 : 0);
    expect(valueOf(metrics, 'mokka_leader_changes_total')).toBeGreaterThanOrEqual(1);
    expect(valueOf(metrics, 'mokka_term')).toBe(valueOf(scrapes[0] ?? new Map(), 'mokka_term'));
    expect(valueOf(metrics, 'mokka_adds_total', { result: 'ok' })).toBe(isFollower ? ADDS : 0);
    expect(valueOf(metrics, 'mokka_add_duration_seconds', {}, '_count')).toBe(isFollower ? ADDS : 0);
    expect(valueOf(metrics, 'mokka_journal_sync_duration_seconds', {}, '_count')).toBeGreaterThanOrEqual(1);
    expect(valueOf(metrics, 'mokka_store_bytes')).toBeGreaterThan(JOURNAL_BYTES);
    expect(valueOf(metrics, 'mokka_disk_free_bytes')).toBeGreaterThan(0);
    for (const peer of [0, 1, 2])
      expect([peer, valueOf(metrics, 'mokka_peer_connected', { peer: String(peer) })]).toEqual([
        peer,
        peer === node ? undefined : 1,
      ]);
  }
});

/** Adds a stopped consumer with one waiting event, and waits until each node reports that. */
async function addReportedConsumer(): Promise<void> {
  const log = connect({
    endpoints: `http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET}`,
    token: token(),
  });
  const mailer = consume(log, 'mailer', { keyPrefix: 'order/' }, () => undefined);
  await mailer.handled((await log.append('order/1', '')).index);
  await mailer.stop();
  await log.append('order/2', '');
  await log.close();
  for (const node of cluster.nodes.keys())
    await until(SERVES_WITHIN_MS, 'the node reports the waiting event', async () => {
      const waiting = valueOf(await scrape(node), 'mokka_consumer_waiting_events', { consumer: 'mailer' });
      return waiting === 1 || undefined;
    });
}

test('a leader reports every metric, label and label value that the shipped alerts use', async () => {
  await addReportedConsumer();
  const leader = await cluster.leader();
  const samples = [...(await scrape(leader.options.index)).values()].flatMap((metric) => metric.samples);
  for (const { alert, expr, annotations } of RULES) {
    const selectors = [...expr.matchAll(/(mokka_\w+)(?:\{(\w+)="(\w+)"\})?/g)];
    // Prometheus adds job and instance.
    const labels = ['job', 'instance'];
    for (const [selector, name, label, text] of selectors) {
      const found = samples.filter(
        (each) => each.name === name && (label === undefined || each.labels[label] === text),
      );
      expect([alert, selector, found.length > 0]).toEqual([alert, selector, true]);
      labels.push(...found.flatMap((each) => Object.keys(each.labels)));
    }
    const used = [...`${expr} ${annotations.summary}`.matchAll(/(?<=by \()[^)]+|(?<=\$labels\.)\w+/g)];
    expect(labels).toEqual(expect.arrayContaining(used.flatMap(([names]) => names.split(', '))));
  }
});

test('the leader’s metrics show a killed peer as disconnected and behind', async () => {
  const leader = await cluster.leader();
  const gone = await cluster.follower();
  const peer = String(gone.options.index);
  await gone.kill();
  await leader.addLog('key', 'without it');
  await until(SERVES_WITHIN_MS, 'the peer is reported as gone and behind', async () => {
    const metrics = await scrape(leader.options.index);
    const isGone = valueOf(metrics, 'mokka_peer_connected', { peer }) === 0;
    const behind = valueOf(metrics, 'mokka_peer_behind_entries', { peer }) ?? 0;
    return isGone && behind >= 1 ? true : undefined;
  });
});
