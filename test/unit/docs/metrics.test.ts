import { READERS_MAX } from '../../../src/limits/reads';
import { PUSHES_WAITING_BYTES_MAX } from '../../../src/mokka/context';
import { NodeMetrics } from '../../../src/metrics/NodeMetrics';
import { NO_CONSUMERS } from '../../support/fakes/unused';
import { LoneNode } from '../mokka/LoneNode';
import { RULES } from '../../support/metrics/alertRules';
import { type Exposed, parseExposition } from '../../support/metrics/exposition';
import { textOf } from '../../support/pages';
import { readPages } from '../../../scripts/transcripts/pages';

const PAGE = textOf('docs/metrics.md');

let metrics: Map<string, Exposed>;

beforeAll(async () => {
  const node = new LoneNode();
  // The metrics measure each file below this folder, so it is a small one.
  const measured = new NodeMetrics(
    { vitals: () => node.vitals(), served: { consumers: NO_CONSUMERS } },
    { dataDirectory: __dirname },
  );
  metrics = parseExposition(await measured.text());
  measured.close();
  await node.disconnect();
});

test('each metric of the table exists, with its type', () => {
  const rows = [...PAGE.matchAll(/^\| `(mokka_\w+)(?:\{.*\})?` +\| (\w+)/gm)];
  const listed = rows.map(([, name = '', type]) => [name, type]);
  expect(listed).not.toEqual([]);
  expect([...metrics].map(([name, { type }]) => [name, type])).toEqual(expect.arrayContaining(listed));
});

test('every metric that a page names exists', () => {
  const named = [...readPages().values()].join('\n').match(/(?<=`)mokka_\w+/g) ?? [];
  expect(named).not.toEqual([]);
  expect(named.filter((name) => !metrics.has(name))).toEqual([]);
});

test('the limits quoted on the metrics page are those of the code', () => {
  expect(PAGE).toContain(`more than ${PUSHES_WAITING_BYTES_MAX / 2 ** 20} MiB, the next one is BUSY`);
  expect(PAGE).toContain(`follow the log of this node, at most ${READERS_MAX} `);
});

test('the page explains the severity of each shipped alert', () => {
  for (const { labels } of RULES) expect(PAGE).toContain(`\`${labels.severity}\``);
});

test('the shipped alerts use only existing metrics', () => {
  for (const { expr } of RULES) {
    const named = expr.match(/mokka_\w+|\bup\b/g) ?? [];
    expect(named).not.toEqual([]);
    for (const name of named) expect([...metrics.keys(), 'up']).toContain(name.replace(/_bucket$/, ''));
  }
});
