import { init } from 'echarts';
import { OURS, type Row } from '../Run';
import { COLORS, INK } from './plot';

const WIDTH = 720;
const BAR_HEIGHT = 24;
const TITLE_HEIGHT = 40;
/** For the names of the systems, and for the figure behind the longest bar. */
const MARGINS = { left: 220, right: 64 };

/** Names for a reader who has not seen the options of the benchmark. */
const LABELS: Readonly<Record<string, string>> = {
  'nats-sync': 'JetStream',
  nats: 'JetStream, without a sync',
  postgres: 'PostgreSQL',
};

const rounded = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

/** An SVG image of compared appends: for each number in flight, a bar for each system. null if the rows have none. */
export function barPlotSvg(rows: readonly Row[]): string | null {
  // Puts, gets and transactions have medians too, but no rows of adds.
  const appenders = new Set(rows.filter(({ measure }) => measure === 'add').map(({ system }) => system));
  const medians = rows.filter(({ measure, system }) => measure === 'median' && appenders.has(system));
  const groups = [...new Set(medians.map((row) => Number(row['inflight'])))]
    .sort((a, b) => a - b)
    .map((inflight) =>
      medians.filter((row) => row['inflight'] === inflight).sort((a, b) => rateOf(b) - rateOf(a)),
    );
  if (groups.length === 0) return null;
  const barsHeight = BAR_HEIGHT * Math.max(...groups.map(({ length }) => length));
  const topOf = (group: number): number => group * (TITLE_HEIGHT + barsHeight);
  const text = { color: INK, fontSize: 14 };
  const chart = init(null, null, { renderer: 'svg', ssr: true, width: WIDTH, height: topOf(groups.length) });
  chart.setOption({
    animation: false,
    title: groups.map(([first], at) => ({
      text: `Appends a second, with ${String(first?.['inflight'])} in flight`,
      ...{ left: MARGINS.left, top: topOf(at) + TITLE_HEIGHT / 2, padding: 0, textStyle: text },
    })),
    grid: groups.map((_, at) => ({ ...MARGINS, top: topOf(at) + TITLE_HEIGHT, height: barsHeight })),
    xAxis: groups.map((_, gridIndex) => ({ gridIndex, show: false, max: 'dataMax' })),
    yAxis: groups.map((group, gridIndex) => ({
      ...{ gridIndex, type: 'category', inverse: true, axisLabel: text },
      data: group.map(({ system }) => LABELS[String(system)] ?? String(system)),
    })),
    series: groups.map((group, at) => ({
      ...{ type: 'bar', xAxisIndex: at, yAxisIndex: at, silent: true, emphasis: { disabled: true } },
      data: group.map((row) => ({
        value: rateOf(row),
        itemStyle: { color: row['system'] === OURS ? COLORS[0] : INK },
        label: { ...text, show: true, position: 'right', formatter: rounded.format(rateOf(row)) },
      })),
    })),
  });
  const svg = chart.renderToSVGString({ useViewBox: true });
  chart.dispose();
  return `${svg}\n`;
}

function rateOf(row: Row): number {
  return Number(row['rate']);
}
