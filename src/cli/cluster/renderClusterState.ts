import type { ClusterState, WatchedState } from './ClusterWatch';
import { fitColumns, paint, type Color, type Style } from '../../prompt/render/render';

/** All other states are yellow. */
const STATE_COLORS: Readonly<Partial<Record<WatchedState, Color>>> = {
  leader: 'green',
  follower: 'cyan',
  silent: 'red',
  stopped: 'red',
};

interface Part {
  readonly text: string;
  readonly color: Color;
}

/**
 * One status line with the states of the nodes, the term and the number of logs. It is shorter than a row of
 * the terminal: parts that do not fit are left out.
 */
export function renderClusterState(state: ClusterState, style: Style): string {
  // The last column stays free, since writing to it may move the cursor to the next row.
  const width = style.columns - 1;
  const short = nodes(state, '');
  const term: Part = { text: `term ${state.term}`, color: 'dim' };
  const logs: Part = { text: `${state.logs} ${state.logs === 1 ? 'log' : 'logs'}`, color: 'dim' };
  const layouts = [
    { parts: [...nodes(state, 'node '), term, logs], gap: '  ' },
    { parts: [...short, term, logs], gap: '  ' },
    { parts: [...short, term], gap: ' ' },
    { parts: short, gap: ' ' },
  ];
  let plain = '';
  for (const { parts, gap } of layouts) {
    plain = parts.map(({ text }) => text).join(gap);
    if (plain.length <= width) return parts.map(({ text, color }) => paint(text, color, style)).join(gap);
  }
  return fitColumns(plain, width);
}

function nodes({ nodes: states }: ClusterState, label: string): Part[] {
  return states.map((state, index) => ({
    text: `${label}${index} ${state}`,
    color: STATE_COLORS[state] ?? 'yellow',
  }));
}
