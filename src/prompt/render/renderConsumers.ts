/** Formats the state of consumers for people. Any token with `append` can write its texts. */
import type {
  ConsumerList,
  ConsumerStatus,
  FailingEvent,
  WorkerStatus,
} from '../../shared/consumers/consumerStatus';
import { escapeControls } from '../../text/escapeControls';
import { columnsOf, paint, splitCharacters, wrap, type Style } from './render';

/** The table, and the problems. A consumer that was requested by its name also has its events. */
export function renderConsumers({ consumers, unlisted }: ConsumerList, style: Style): string[] {
  if (consumers.length + unlisted === 0) return ['no consumers'];
  const problems = consumers.flatMap(({ name, problems }) =>
    problems.map((text) => paint(wrap(escapeControls(`${name} ${text}`), style.columns), 'yellow', style)),
  );
  const parts = [
    table(['name', 'events', 'runs on', 'waiting', 'oldest', 'failing keys'], consumers.flatMap(rowsOf)),
    unlisted === 0 ? [] : [`and ${unlisted} more: consumers NAME shows any consumer`],
    consumers.flatMap(eventLines),
    problems,
  ];
  return parts.flatMap((lines, at) => (at === 0 || lines.length === 0 ? lines : ['', ...lines]));
}

export function renderFailing(events: readonly FailingEvent[]): string[] {
  const rows = events.map(({ index, key, attempts, error }) => [
    `${index}`,
    key ?? '?',
    `${attempts}`,
    error,
  ]);
  return table(['index', 'key', 'attempts', 'error'], rows);
}

/** Each further worker has a row of its own. */
function rowsOf(consumer: ConsumerStatus): string[][] {
  const { name, keyPrefix, instance, workers = [], waiting, hasMoreWaiting, oldest, failingKeys } = consumer;
  const noAge = waiting === 0 ? '-' : '?';
  const [first = instance ?? 'nobody', ...others] = workers.map(workerText);
  return [
    [
      name,
      keyPrefix === '' ? '(all)' : (keyPrefix ?? '?'),
      first,
      `${waiting ?? '?'}${hasMoreWaiting ? '+' : ''}`,
      oldest === null ? noAge : ageText(oldest.ageMs),
      `${failingKeys}`,
    ],
    ...others.map((worker) => ['', '', worker]),
  ];
}

function workerText({ instance, events, isStandby }: WorkerStatus): string {
  if (isStandby) return `${instance} (standby)`;
  return events === null ? instance : `${instance} (${events} event${events === 1 ? '' : 's'})`;
}

function eventLines({ oldest, failing }: ConsumerStatus): string[] {
  if (failing === undefined) return [];
  return [
    ...(oldest === null ? [] : [escapeControls(`oldest event: index ${oldest.index}, key ${oldest.key}`)]),
    ...(failing.length === 0 ? [] : ['failing events:', ...renderFailing(failing)]),
  ];
}

/** An age in the longest unit of which it has two. */
function ageText(ms: number): string {
  const units = Object.entries({ d: 86_400_000, h: 3_600_000, min: 60_000 });
  const [unit, length] = units.find(([, each]) => ms >= 2 * each) ?? ['s', 1000];
  return `${Math.floor(ms / length)} ${unit}`;
}

/** A longer cell does not widen its column, so that one long key leaves the other rows readable. */
const CELL_COLUMNS_MAX = 48;

function table(head: readonly string[], body: readonly (readonly string[])[]): string[] {
  const rows = [head, ...body].map((cells) => cells.map(escapeControls));
  const widths = head.map((_, at) =>
    Math.max(...rows.map((cells) => widthOf(cells[at])).filter((width) => width <= CELL_COLUMNS_MAX)),
  );
  const padded = (cell: string, at: number): string =>
    cell + ' '.repeat(Math.max(0, (widths[at] ?? 0) - widthOf(cell)));
  return rows.map((cells) => cells.map(padded).join('  ').trimEnd());
}

function widthOf(cell = ''): number {
  return splitCharacters(cell.slice(0, 2 * CELL_COLUMNS_MAX)).reduce((sum, each) => sum + columnsOf(each), 0);
}
