/**
 * Hides the records of consumers in the lists at a terminal. A node cannot leave out a prefix, so the list is
 * filled up by further commands. That works with nodes of every release.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { PairPage } from '../../api';
import { RESERVED_PREFIX } from '../../shared/consumers/records';
import type { LogEntry } from '../../entry/Entry';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import type { LogList, WithHidden } from '../render/renderTables';
import type { Command } from './Command';
import { findCommand } from './CommandTable';
import { fittingLogs, floorOf } from './logLists';
import { kvList } from './pairCommands';
import { exactPairLine, type PairWords } from './pairWords';
import type { TailWords } from './tailCommands';

/**
 * The further pages that `list` and `tail` read at a terminal, in place of hidden records. They have about
 * 10,000 small logs. More would keep a person waiting for many seconds.
 */
export const HIDING_PAGES_MAX = 16;

/** Runs a further command on the list's node. `text` is its line after the name. */
export type RunCommand = (command: Command, given: unknown, text: string) => Promise<unknown>;

const HIDDEN_LOGS = 'records of consumers are hidden: at a shell, --json shows them';
const HIDDEN_PAIRS = `records of consumers are hidden: kv list ${RESERVED_PREFIX} shows them`;

/** Sorts after the key of each record. */
const AFTER_RECORDS = `${RESERVED_PREFIX}\u{10ffff}`;

const isReserved = (key?: string | null): boolean => key?.startsWith(RESERVED_PREFIX) === true;
const isRecord = ({ log }: LogEntry): boolean => isReserved(log.key);

/** The result of any command, without the records that its key or prefix has not asked for. */
export async function withoutRecords(
  { name }: Command,
  given: unknown,
  result: unknown,
  run: RunCommand,
): Promise<unknown> {
  if (name === kvList.name) return otherPairs(result as PairPage, given as PairWords, run);
  if (name !== 'list' && name !== 'tail') return result;
  const list = result as LogList;
  const { count, key } = given as Pick<TailWords, 'count'> & Partial<TailWords>;
  if (isReserved(key) || !list.logs.some(isRecord)) return list;
  const search = new LogSearch(list, count, run);
  return name === 'list' ? search.forwards() : search.backwards();
}

/** Hides the records among the logs that a `tail` follows, and says so once. */
export class RecordFilter {
  /** @param selected the key or prefix that is followed */
  constructor(
    private readonly selected: string | undefined,
    private readonly notify: (text: string) => void,
    private hasNotified = false,
  ) {}

  others(logs: readonly LogEntry[]): readonly LogEntry[] {
    if (isReserved(this.selected) || !logs.some(isRecord)) return logs;
    this.notifyOnce(HIDDEN_LOGS);
    return logs.filter((entry) => !isRecord(entry));
  }

  notifyOnce(text: string): void {
    if (!this.hasNotified) this.notify(text);
    this.hasNotified = true;
  }
}

/** The records are next to each other, so one more page passes any number of them. */
async function otherPairs(
  first: PairPage,
  given: PairWords,
  run: RunCommand,
): Promise<PairPage & WithHidden> {
  const pairs = first.pairs.filter(({ key }) => !isReserved(key));
  if (isReserved(given.key) || pairs.length === first.pairs.length) return first;
  if (first.next === null) return { ...first, pairs, hidden: HIDDEN_PAIRS };
  const after = isReserved(first.next) && !first.next.startsWith(AFTER_RECORDS) ? AFTER_RECORDS : first.next;
  const words = { ...given, after, limit: (given.limit ?? PAGE_LOGS_MAX) - pairs.length };
  const text = exactPairLine('kv list', words).slice(kvList.name.length + 1);
  const rest = (await run(kvList, words, text)) as PairPage;
  return { ...rest, pairs: [...pairs, ...rest.pairs], hidden: HIDDEN_PAIRS };
}

/** Continues one result of `list` or `tail`, until it has `count` logs that are no records. */
class LogSearch {
  private pages = 0;
  /** The number of logs to read next. It doubles while they fit into a page. */
  private size: number;
  private hidden = HIDDEN_LOGS;

  constructor(
    private readonly first: LogList,
    private readonly count: number,
    private readonly run: RunCommand,
  ) {
    this.size = first.logs.length;
  }

  async forwards(): Promise<LogList> {
    const logs = await fittingLogs(this.others(this.upwards()));
    const next = Math.max(this.first.next, (logs.at(-1)?.index ?? 0) + 1);
    return { logs, next, hidden: this.hidden };
  }

  async backwards(): Promise<LogList> {
    const logs = await fittingLogs(this.others(this.downwards()));
    return { logs: logs.reverse(), next: this.first.next, hidden: this.hidden };
  }

  private async *others(pages: AsyncIterable<readonly LogEntry[]>): AsyncGenerator<LogEntry> {
    let found = 0;
    for await (const page of pages)
      for (const entry of page.filter((each) => !isRecord(each))) {
        yield entry;
        if (++found === this.count) return;
      }
  }

  private async *upwards(): AsyncGenerator<readonly LogEntry[]> {
    let { logs, next } = this.first;
    while (logs.length > 0) {
      yield logs;
      // A node without a leader lists its logs, but fails at their end. Those found so far are still shown.
      const page = this.pages < HIDING_PAGES_MAX ? await this.page(next, this.size).catch(() => null) : null;
      if (page === null) {
        this.hidden += `; the search has ended early: list ${next} continues it`;
        return;
      }
      ({ logs, next } = page);
    }
  }

  private async *downwards(): AsyncGenerator<readonly LogEntry[]> {
    yield this.first.logs.toReversed();
    let lowest = 1;
    for (let end = this.first.next - this.first.logs.length; end > lowest;) {
      if (this.pages >= HIDING_PAGES_MAX) {
        this.hidden += `; the logs before ${end} were not searched: list FROM shows them`;
        return;
      }
      const from = Math.max(lowest, end - this.size);
      try {
        const { logs, next } = await this.page(from, end - from);
        // The page has ended at its limit of bytes, and would leave a gap. The next one begins later.
        if (next < end) continue;
        yield logs.toReversed();
        end = from;
      } catch (thrown) {
        lowest = floorOf(thrown) + 1;
      }
    }
  }

  private async page(from: number, count: number): Promise<LogList> {
    this.pages++;
    // A node's own prompt reads without waiting, and must let the heartbeats go out.
    await nextTurn();
    const page = (await this.run(findCommand('list'), { from, count }, `${from} ${count}`)) as LogList;
    const { length } = page.logs;
    this.size = length < count ? Math.max(1, length) : Math.min(2 * count, PAGE_LOGS_MAX);
    return page;
  }
}
