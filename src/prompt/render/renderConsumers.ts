/** Formats the state of consumers for people. Any token with `append` can write its texts. */
import { LONG_PAUSE_MS } from '../../limits/consumers';
import type {
  ConsumerList,
  ConsumerStatus,
  FailingEvent,
  WorkerStatus,
} from '../../shared/consumers/consumerStatus';
import { commandFor } from '../../shared/consumers/consumerWords';
import { escapeControls } from '../../text/escapeControls';
import { columnsOf, localTime, splitCharacters, wrap, type Style, renderProblem } from './render';

/** The events of one kind that a person gets at once. Three such tables are about two screens. */
export const SHOWN_EVENTS_MAX = 20;

const HEAD = ['name', 'events', 'runs on', 'waiting', 'oldest', 'failing keys', 'paused keys', 'dead'];

type Listed = Pick<FailingEvent, 'index' | 'key'>;
/** The cells after an event's key, by the titles of their columns. */
type Columns<Event> = Readonly<Record<string, (event: Event) => string>>;

const FAILING_COLUMNS: Columns<FailingEvent> = {
  attempts: ({ attempts }) => `${attempts}`,
  error: ({ error }) => error,
};

/** The table, and the problems. A consumer that was requested by its name also has its events. */
export function renderConsumers({ consumers, unlisted }: ConsumerList, style: Style): string[] {
  if (consumers.length + unlisted === 0) return ['no consumers'];
  const problems = consumers.flatMap(({ name, problems }) =>
    problems.map((text) => renderProblem(`${name} ${text}`, style)),
  );
  const parts = [
    table(HEAD, consumers.flatMap(rowsOf)),
    unlisted === 0 ? [] : [`and ${unlisted} more: consumers NAME shows any consumer`],
    consumers.flatMap(pauseLines).map((line) => wrap(escapeControls(line), style.columns)),
    ...consumers.flatMap(eventParts),
    problems,
  ];
  return parts.flatMap((lines, at) => (at === 0 || lines.length === 0 ? lines : ['', ...lines]));
}

/** The first of some failing or dead events, and the number of the others. */
export function renderFailing(events: readonly FailingEvent[]): string[] {
  const more = events.length - SHOWN_EVENTS_MAX;
  return [...eventTable(events, FAILING_COLUMNS), ...(more > 0 ? [`and ${more} more`] : [])];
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
      ...[failingKeys, consumer.pausedKeys, consumer.deadEvents].map(String),
    ],
    ...others.map((worker) => ['', '', worker]),
  ];
}

function workerText({ instance, events, isStandby }: WorkerStatus): string {
  if (isStandby) return `${instance} (standby)`;
  return events === null ? instance : `${instance} (${events} event${events === 1 ? '' : 's'})`;
}

/** A longer pause of all keys is among the problems. */
function pauseLines({ name, pausedAt, allKeysUntil }: ConsumerStatus): string[] {
  const isShort = allKeysUntil !== null && allKeysUntil <= Date.now() + LONG_PAUSE_MS;
  return [
    ...(pausedAt === null
      ? []
      : [`${name} is paused since ${localTime(pausedAt)}: to go on, run ${commandFor('resume', name)}`]),
    ...(isShort ? [`${name} pauses all keys until ${localTime(allKeysUntil)}, after a RetryLater`] : []),
  ];
}

/** Each kind of event has pages of its own, so that many paused events hide no dead one. */
function eventParts({ name, oldest, failing, paused = [], dead = [] }: ConsumerStatus): string[][] {
  if (failing === undefined) return [];
  function page<Event extends Listed>(
    kind: string,
    events: readonly Event[],
    columns: Columns<Event>,
  ): string[] {
    if (events.length === 0) return [];
    const last = events.length > SHOWN_EVENTS_MAX ? events[SHOWN_EVENTS_MAX - 1] : undefined;
    const next = last && `more ${kind} events: ${commandFor('', name, `--after ${last.index}`)}`;
    return [
      `${kind} events:`,
      ...eventTable(events, columns),
      ...(next === undefined ? [] : [escapeControls(next)]),
    ];
  }
  return [
    oldest === null ? [] : [escapeControls(`oldest event: index ${oldest.index}, key ${oldest.key}`)],
    page('failing', failing, FAILING_COLUMNS),
    page('paused', paused, {
      until: ({ until, allKeys }) => localTime(until) + (allKeys ? ' (all keys)' : ''),
    }),
    page('dead', dead, {
      died: ({ diedAt, isRevived }) => localTime(diedAt) + (isRevived ? ' (revived)' : ''),
      ...FAILING_COLUMNS,
    }),
  ];
}

function eventTable<Event extends Listed>(events: readonly Event[], columns: Columns<Event>): string[] {
  const rows = events
    .slice(0, SHOWN_EVENTS_MAX)
    .map((event) => [
      `${event.index}`,
      event.key ?? '?',
      ...Object.values(columns).map((cell) => cell(event)),
    ]);
  return table(['index', 'key', ...Object.keys(columns)], rows);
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
