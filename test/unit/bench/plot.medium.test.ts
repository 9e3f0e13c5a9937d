import { barPlotSvg } from '../../../scripts/bench/report/barPlot';
import { panelsOf, plotSvg } from '../../../scripts/bench/report/plot';
import type { Row } from '../../../scripts/bench/Run';

function add(system: string, inflight: number, rate: number): Row {
  return { measure: 'add', system, inflight, rate, p50_ms: 1, p99_ms: null };
}

/** The texts in the picture, in order. */
const textsOf = (svg: string): string[] =>
  [...svg.matchAll(/<text [^>]*>([^<]*)</g)].map(([, text]) => text ?? '');

describe('panelsOf', () => {
  test('has a line for each system, with the mean of its rounds', () => {
    const [rates] = panelsOf([add('a', 64, 10), add('a', 1, 4), add('a', 1, 6), add('b', 1, 7)]);
    expect(rates?.series).toEqual([
      {
        name: 'a',
        points: [
          [1, 5],
          [64, 10],
        ],
      },
      { name: 'b', points: [[1, 7]] },
    ]);
  });

  test('puts the growing quantity of --grow on the x axis', () => {
    const grow: Row = { measure: 'grow', growing: 'value', size: 3, value_bytes: 1024, rate: 9, rss_mb: 80 };
    const panels = panelsOf([grow]);
    expect(panels.map(({ xLabel }) => xLabel)).toEqual(['bytes of a value', 'bytes of a value']);
    expect(panels[0]?.series[0]?.points).toEqual([[1024, 9]]);
  });

  test('leaves out measures that have no chart', () => {
    expect(panelsOf([{ measure: 'failover', median_ms: 3 }])).toEqual([]);
  });
});

describe('plotSvg', () => {
  /** The points of its lines, in pixels from the left and from the top. */
  const linesOf = (svg: string): number[][][] =>
    [...svg.matchAll(/<path d="M([^"A]*)" fill="none" [^>]*stroke-width="2"/g)].map(([, path]) =>
      (path ?? '').split('L').map((point) => point.trim().split(/[ ,]/).map(Number)),
    );

  test('names its axes and its lines', () => {
    const svg = plotSvg(panelsOf([add('a', 1, 5), add('a & <b>', 64, 10)]));
    expect(svg).toMatch(/^<svg [^>]*viewBox="0 0 920 600"/);
    for (const text of ['adds per second', 'requests in flight', 'a', 'a &amp; &lt;b&gt;'])
      expect(textsOf(svg)).toContain(text);
  });

  test('draws larger values higher and further to the right, within the panel', () => {
    const [line = []] = linesOf(plotSvg(panelsOf([add('a', 1, 5), add('a', 64, 10), add('a', 256, 40)])));
    expect(line).toHaveLength(3);
    const [xs, ys] = [0, 1].map((at) => line.map((point) => point[at] ?? NaN));
    expect(xs).toEqual(xs?.toSorted((a, b) => a - b));
    expect(ys).toEqual(ys?.toSorted((a, b) => b - a));
    for (const x of xs ?? []) expect(x > 0 && x < 460).toBe(true);
    for (const y of ys ?? []) expect(y > 0 && y < 300).toBe(true);
  });

  test('starts the axis at 0, or makes it logarithmic when values differ much', () => {
    const marks = (small: number): string[] =>
      textsOf(plotSvg(panelsOf([add('a', 1, small), add('a', 64, 9000)]).slice(0, 1)));
    expect(marks(8000)).toEqual(expect.arrayContaining(['0', '10K']));
    expect(marks(12)).toEqual(expect.arrayContaining(['10', '100', '1K', '10K']));
    expect(marks(12)).not.toContain('0');
    expect(marks(0)).toContain('0');
  });

  test('contains no animation', () => {
    expect(plotSvg(panelsOf([add('a', 1, 5), add('a', 64, 10)]))).not.toMatch(/animat|keyframes/);
  });

  test('returns a valid image when there are no panels', () => {
    expect(plotSvg([])).toMatch(/^<svg [^]*<\/svg>\n$/);
  });
});

describe('barPlotSvg', () => {
  const median = (system: string, inflight: number, rate: number): Row => ({
    ...add(system, inflight, rate),
    measure: 'median',
  });

  test('has a group for each number in flight, with the fastest system first and each rounded rate', () => {
    const rows = [
      median('mokka-cluster', 1, 800),
      median('nats-sync', 1, 900),
      median('mokka-cluster', 64, 12_345),
      median('nats-sync', 64, 7000),
    ];
    const adds = ['etcd', 'mokka-cluster', 'nats-sync'].map((system) => add(system, 1, 5));
    const texts = textsOf(barPlotSvg([...adds, ...rows.toReversed()]) ?? '');
    expect(texts.filter((text) => /^[a-zJ]/.test(text))).toEqual([
      'JetStream',
      'mokka-cluster',
      'mokka-cluster',
      'JetStream',
    ]);
    expect(texts.filter((text) => /^\d/.test(text))).toEqual(['900', '800', '12,300', '7,000']);
    expect(texts).toContain('Appends a second, with 64 in flight');
  });

  test('returns null for medians of other calls than appends', () => {
    expect(barPlotSvg([median('get', 1, 900), { ...median('etcd', 1, 136), on: 'one key' }])).toBeNull();
  });

  test('returns null for a run without peers', () => {
    expect(barPlotSvg([add('mokka-cluster', 1, 5)])).toBeNull();
  });
});
