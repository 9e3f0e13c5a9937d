import type { CatchingUp, ClusterState, WatchedState } from './ClusterWatch';
import { fitColumns, paint, type Color, type Style } from '../../prompt/render/render';

const STATE_COLORS: Readonly<Record<Exclude<WatchedState, CatchingUp>, Color>> = {
  leader: 'green',
  follower: 'cyan',
  candidate: 'yellow',
  starting: 'yellow',
  silent: 'red',
  stopped: 'red',
};

interface Part {
  readonly text: string;
  readonly color: Color;
}

interface Layout {
  readonly parts: readonly Part[];
  readonly gap: string;
}

/**
 * One status line with the states of the nodes, the term and the number of logs. It is shorter than a row of
 * the terminal: parts that do not fit are left out.
 */
export function renderClusterState(state: ClusterState, style: Style): string {
  // The last column stays free, since writing to it may move the cursor to the next row.
  const width = style.columns - 1;
  const short = nodes(state, '');
  const layouts: readonly Layout[] = [
    { parts: [...nodes(state, 'node '), term(state), logs(state)], gap: '  ' },
    { parts: [...short, term(state), logs(state)], gap: '  ' },
    { parts: [...short, term(state)], gap: ' ' },
    { parts: short, gap: ' ' },
  ];
  const fitting = layouts.find((layout) => plain(layout).length <= width);
  if (fitting === undefined) return fitColumns(plain({ parts: short, gap: ' ' }), width);
  return fitting.parts.map(({ text, color }) => paint(text, color, style)).join(fitting.gap);
}

function plain({ parts, gap }: Layout): string {
  return parts.map(({ text }) => text).join(gap);
}

function nodes({ nodes: states }: ClusterState, label: string): Part[] {
  return states.map((state, index) => ({ text: `${label}${index} ${state}`, color: colorOf(state) }));
}

function colorOf(state: WatchedState): Color {
  return state in STATE_COLORS ? STATE_COLORS[state as keyof typeof STATE_COLORS] : 'yellow';
}

function term({ term: number }: ClusterState): Part {
  return { text: `term ${number}`, color: 'dim' };
}

function logs({ logs: count }: ClusterState): Part {
  return { text: `${count} ${count === 1 ? 'log' : 'logs'}`, color: 'dim' };
}
