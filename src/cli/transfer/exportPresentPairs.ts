/** `export --pairs`: each present pair once, sorted, and all as of one index. */
import type { Pair, PairPage } from '../../api';
import type { LogClient, LogEntry, LogPage } from '../../client';
import { RequestError, TrimmedError } from '../../shared/requestErrors';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { LIST_BYTES_MAX } from '../../limits/reads';
import { grouped, countOf } from '../../system/ProgressLine';
import { putOf } from './exportPairs';
import { PairSpool } from './PairSpool';
import { withEnding } from './transferErrors';
import { type ExportOutput, laterEnds } from './exportPages';

/**
 * How many times `export --pairs` tries to read all pairs, if trims remove the logs between two pages. Only
 * frequent trims of the newest logs do that.
 */
export const EXPORT_PAIRS_TRIES_MAX = 10;

/** The selected pairs and their logs, all of one cluster. `controls` are pairs that `read` leaves out. */
export interface PairSource extends Pick<LogClient, 'info'> {
  read(after: string | null): Promise<PairPage>;
  readonly controls?: readonly Pair[];
  readonly logs: { read(from: number, to: number, limit: number): Promise<LogPage> };
}

export interface PairOutput extends Omit<ExportOutput, 'onProgress'> {
  /** Is called with the state of the work, in words. */
  onProgress(text: string): void;
}

/** The last state of each key that has changed after its page was read; null: deleted. */
type Changes = Map<string, Pair | null>;

/**
 * Writes each present pair once, sorted by key, and all as of one index.
 *
 * Each page of pairs is a snapshot at its own index, and the puts and deletes up to the last page's index
 * correct the earlier pages. So nothing can be written before all is read.
 *
 * @throws RequestError or FileError, whose message says how far the export has come
 */
export async function exportPresentPairs(source: PairSource, output: PairOutput): Promise<void> {
  for (let tries = 1; ; tries++) {
    const spool = new PairSpool();
    let outcome = 'nothing was exported';
    try {
      const { index, changes } = await readAll(source, spool, output);
      let count = 0;
      for await (const pairs of corrected(spool.read(), changes)) {
        outcome = 'the export is incomplete: it has only some pairs';
        await output.write(pairs.map(putOf));
        count += pairs.length;
        output.onProgress(`${grouped(count)} pairs written`);
      }
      output.note(`${countOf(count, 'pair')} exported, as of log ${index}`);
      return;
    } catch (thrown) {
      if (!(thrown instanceof TrimmedError)) throw withEnding(thrown, outcome);
      if (tries === EXPORT_PAIRS_TRIES_MAX) throw withEnding(overtaken(thrown), outcome);
      output.note('a trim has overtaken the export: reading the pairs again');
    } finally {
      await spool.close();
    }
  }
}

/** @throws TrimmedError if logs between two pages are trimmed */
async function readAll(
  source: PairSource,
  spool: PairSpool,
  output: PairOutput,
): Promise<{ readonly index: number; readonly changes: Changes }> {
  const changes: Changes = new Map(source.controls?.map((pair) => [pair.key, pair]));
  const correct = async (after: number, last: number, lastKey?: Buffer): Promise<void> => {
    for await (const logs of logsBetween(source, after, last))
      for (const entry of logs)
        if (entry.kv !== undefined && (lastKey?.compare(Buffer.from(entry.log.key)) ?? 0) >= 0)
          changes.set(entry.log.key, entry.kv === 'put' ? pairOf(entry) : null);
  };
  let page = await source.read(null);
  await spool.add(page.pairs);
  for (let count = page.pairs.length; page.next !== null; count += page.pairs.length) {
    const { next, index } = page;
    output.onProgress(`${grouped(count)} pairs read`);
    page = await source.read(next);
    // Only keys up to `next` need a correction. Later keys are in this page or a later one, which has their
    // changes already.
    await correct(index, page.index, Buffer.from(next));
    await spool.add(page.pairs);
  }
  let { index } = page;
  for await (const later of laterEnds(source, index)) {
    await correct(index, later);
    index = later;
  }
  return { index, changes };
}

async function* logsBetween(
  source: PairSource,
  after: number,
  last: number,
): AsyncGenerator<readonly LogEntry[]> {
  if (last < after) throw lostLog(after);
  for (let from = after + 1; from <= last;) {
    const { logs, next } = await source.logs.read(from, last, PAGE_LOGS_MAX);
    if (next <= from) throw lostLog(last);
    yield logs;
    from = next;
  }
}

/**
 * Merges the changes into the pages. Both are sorted by the UTF-8 bytes of their keys.
 */
async function* corrected(pages: AsyncIterable<readonly Pair[]>, changes: Changes): AsyncGenerator<Pair[]> {
  // The lowest key is last.
  const puts = [...changes.values()]
    .flatMap((pair) => (pair === null ? [] : { pair, bytes: Buffer.from(pair.key) }))
    .sort((one, other) => other.bytes.compare(one.bytes));
  function* putsUpTo(key: string): Generator<Pair> {
    for (let put = puts.at(-1); put !== undefined; put = puts.at(-1)) {
      if (put.bytes.compare(Buffer.from(key)) > 0) return;
      puts.pop();
      yield put.pair;
    }
  }
  function* merged(page: readonly Pair[]): Generator<Pair> {
    for (const pair of page) {
      yield* putsUpTo(pair.key);
      if (!changes.has(pair.key)) yield pair;
    }
  }
  for await (const page of pages) yield* inPages(merged(page));
  yield* inPages(puts.reverse().map(({ pair }) => pair));
}

/** Splits pairs into pages again. The merged changes may have made a page far too long for one write. */
function* inPages(all: Iterable<Pair>): Generator<Pair[]> {
  let pairs: Pair[] = [];
  let length = 0;
  for (const pair of all) {
    length += pair.key.length + pair.value.length;
    if (pairs.push(pair) < PAGE_LOGS_MAX && length < LIST_BYTES_MAX) continue;
    yield pairs;
    pairs = [];
    length = 0;
  }
  if (pairs.length > 0) yield pairs;
}

function pairOf({ index, createdAt, log, ttlMs }: LogEntry): Pair {
  return { key: log.key, value: log.value.value, index, createdAt, ...(ttlMs !== undefined && { ttlMs }) };
}

function overtaken({ floor }: TrimmedError): TrimmedError {
  return new TrimmedError(
    floor,
    `trims have overtaken the export ${EXPORT_PAIRS_TRIES_MAX} times: let them keep the logs of the last seconds, or export a longer prefix`,
  );
}

function lostLog(index: number): RequestError {
  return new RequestError(
    'POSITION_FOREIGN',
    `log ${index} no longer exists, so the cluster was restored or replaced: export again`,
  );
}
