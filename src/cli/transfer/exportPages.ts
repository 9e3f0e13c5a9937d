import { TrimmedError, type EntriesOptions, type LogClient, type LogPage } from '../../client';
import { indexAt, lastIndex, type GetLog } from '../../client/reads/findIndex';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { TRANSFER_FIRST_DEADLINE_MS } from '../../limits/transfer';
import { exportPairs, putOf, type ExportedLog, type ReadPairs } from './exportPairs';
import { readAhead } from './readAhead';
import { withEnding } from './transferErrors';
import { type Pair } from '../../api';

export type ExportClient = Pick<LogClient, 'get' | 'info'> & {
  entries(options: EntriesOptions): Promise<LogPage>;
};

export interface Selection {
  /** The first index or time; undefined: from the first log that is not trimmed. */
  readonly from: number | Date | undefined;
  /** The last index or time; undefined: up to the end of the log. */
  readonly to: number | Date | undefined;
  readonly key: string | undefined;
  readonly keyPrefix?: string | undefined;
}

/** The indexes of a selection. */
interface Range {
  readonly from: number | undefined;
  readonly to: number;
}

export interface ExportOutput {
  /** Writes logs. Resolves when the output can take more. */
  write(logs: readonly ExportedLog[]): Promise<void>;
  /** Is called with the number of indexes that are done, and of all. */
  onProgress(done: number, total: number): void;
  /** Is called with a sentence for the user. */
  note(text: string): void;
}

/**
 * Writes the selected logs among those that are committed when it begins, oldest first, and all from one
 * cluster. Erased logs are left out. The consumers' control pairs from `from` on come first. Without a range,
 * the pairs whose puts are trimmed come next, and the logs go on to the moment at which the last of these
 * pairs was read. They also go on to an erasure that comes meanwhile.
 *
 * @throws RequestError, whose message says how far the export has come
 */
export async function exportPages(
  client: ExportClient,
  pairs: { readonly read: ReadPairs; readonly controls: () => Promise<readonly Pair[]> },
  selection: Selection,
  output: ExportOutput,
): Promise<void> {
  const { key, keyPrefix } = selection;
  const keys = { ...(key !== undefined && { key }), ...(keyPrefix !== undefined && { keyPrefix }) };
  let outcome = 'nothing was exported';
  try {
    const info = await client.info({ deadline: TRANSFER_FIRST_DEADLINE_MS });
    const get: GetLog = (index) => client.get(index);
    const range = await rangeOf(selection, (time) => indexAt(time, info.committedIndex, get));
    let end = await lastIndex(info.committedIndex, get, range.to);
    // A node that has just started may have learnt the identity since the first `info`.
    const identity = info.identity ?? (await client.info()).identity ?? null;
    const read = async (from: number): Promise<LogPage> => {
      if (from > end) return { logs: [], next: from, upToDate: true };
      return client.entries({ from, limit: PAGE_LOGS_MAX, identity, ...keys });
    };
    const { from, page: first } = await firstPage(read, range);
    const isWhole = (selection.from ?? selection.to) === undefined;
    if (selection.from === undefined && from > 1) {
      const content = isWhole ? 'the later logs, and any pairs that were put before' : 'only later logs';
      output.note(`the logs up to ${from - 1} are trimmed: the export has ${content}`);
    }
    // A later part of the log gets no earlier pair, so that a script can go on from an export's last line.
    const allControls = await pairs.controls();
    const controls = allControls.filter(({ index }) => index >= (range.from ?? 1));
    if (controls.length > 0) await output.write(controls.map(putOf));
    if (controls.length < allControls.length)
      output.note('the export lacks the control pair of a consumer, which would run all imported events');
    let { upToDate } = first;
    if (from > 1 && isWhole) {
      const needed = await exportPairs(pairs.read, { ...info, identity, floor: from - 1 }, (puts) => {
        outcome = 'the export is incomplete: it has only some pairs';
        return output.write(puts);
      });
      end = Math.max(end, needed);
      upToDate &&= first.next > end;
    }
    const writeFrom = async (page: LogPage): Promise<void> => {
      for await (const { logs, next } of readAhead(pagesFrom(page, read))) {
        await output.write(
          logs.filter(({ index, erased }) => index <= end && !erased).map(withoutTransaction),
        );
        const writtenTo = Math.min(next - 1, end);
        outcome = `the export is incomplete: it has the logs up to ${writtenTo}`;
        output.onProgress(writtenTo - from + 1, end - from + 1);
      }
    };
    await writeFrom({ ...first, upToDate });
    for await (const later of laterEnds(client, end, range.to)) {
      const next = Math.max(from, end + 1);
      end = later;
      await writeFrom(await read(next));
    }
  } catch (thrown) {
    throw withEnding(thrown, outcome);
  }
}

/** Removes the field `transaction`, since an import stores the logs one by one. */
function withoutTransaction(entry: ExportedLog): ExportedLog {
  if (!('transaction' in entry)) return entry;
  const copy = { ...entry };
  delete copy.transaction;
  return copy;
}

async function rangeOf(
  { from, to = Infinity }: Selection,
  firstAt: (time: number) => Promise<number>,
): Promise<Range> {
  return {
    from: from instanceof Date ? await firstAt(from.getTime()) : from,
    to: to instanceof Date ? (await firstAt(to.getTime() + 1)) - 1 : to,
  };
}

async function* pagesFrom(first: LogPage, read: (from: number) => Promise<LogPage>): AsyncGenerator<LogPage> {
  let page = first;
  yield page;
  while (!page.upToDate) yield (page = await read(page.next));
}

/**
 * Reads the first page of a range. A range without `from` begins after the floor, which may rise meanwhile.
 */
async function firstPage(
  read: (from: number) => Promise<LogPage>,
  { from: given, to }: Range,
): Promise<{ readonly from: number; readonly page: LogPage }> {
  for (let from = given ?? 1; ;) {
    try {
      return { from, page: await read(from) };
    } catch (thrown) {
      if (given !== undefined || !(thrown instanceof TrimmedError) || thrown.floor >= to) throw thrown;
      // A correct node reports no floor below `from`. With such a floor, this loop would repeat its requests
      // for ever.
      if (thrown.floor < from) throw thrown;
      from = thrown.floor + 1;
    }
  }
}

/**
 * Yields each index to which an export must go on after its `end`, because an erasure has overtaken it. That
 * may have taken the put of a pair, and the write that replaced it comes before the erasure. The caller reads
 * up to each index before it asks for the next one.
 */
export async function* laterEnds(
  client: Pick<LogClient, 'info'>,
  end: number,
  max = Infinity,
): AsyncGenerator<number> {
  for (let last = end; last < max; yield last) {
    const { erasedTo = 0 } = await client.info();
    if (erasedTo <= last) return;
    last = Math.min(erasedTo, max);
  }
}
