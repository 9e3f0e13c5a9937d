import { setImmediate as nextTurn } from 'node:timers/promises';
import { entryHashHex, type Entry } from '../entry/Entry';
import type { LogPoint } from '../entry/LogPoint';
import { FileError } from '../shared/errors';
import { RESTORE_STEP_BYTES } from '../limits/backups';
import type { CheckedPairs } from '../storage/PairCheck';
import { damagedBackup, lastIndexOf, type BackupHead } from './BackupHead';
import { BackupReader } from './BackupReader';
import type { OnProgress } from './BackupSource';
import { foreignFile, Series, type SeriesFile } from './Series';

/** A series, or the path of a single whole backup. */
export type Backup = Series | string;

export function pathOf(backup: Backup): string {
  return backup instanceof Series ? backup.path : backup;
}

interface BackupPage {
  /** They follow those of the previous page. None if an earlier file had them too. */
  readonly entries: readonly Entry[];
  /** Whether the page ends a file, whose checksum was then found correct. */
  readonly endsFile: boolean;
}

/** Reads a series as one log, and checks each link between its files. A single file is a series of one. */
export class SeriesReader {
  /** The header of the first file. */
  readonly head: BackupHead;
  /** The last entry that was returned. */
  private last: LogPoint;

  private readonly series: Series | null;
  private readonly base: BackupReader;

  /** Opens the first file. @throws FileError */
  constructor(backup: Backup) {
    this.series = backup instanceof Series ? backup : null;
    this.base = backup instanceof Series ? backup.openBase() : BackupReader.open(backup);
    this.head = this.base.head;
    this.last = this.head.floor;
  }

  [Symbol.dispose](): void {
    this.base.close();
  }

  /** Whether pairs may be missing, once all pages are read. */
  get pairs(): CheckedPairs {
    return this.base.pairs.result;
  }

  /**
   * Yields all entries. A file is only opened when its first page is requested. Call this once.
   *
   * @throws FileError, which names the last `--until` before the fault
   */
  async *pages(onProgress: OnProgress = () => undefined): AsyncGenerator<BackupPage, void> {
    const { series, head } = this;
    const total = (series?.chain.at(-1)?.last ?? lastIndexOf(head)) - head.floor.index;
    for (const page of this.allPages()) {
      yield page;
      onProgress(this.last.index - head.floor.index, total);
      // Lets signals and output be handled, and a store finish its work on other threads.
      await nextTurn();
    }
  }

  private *allPages(): Generator<BackupPage, void> {
    const { series } = this;
    yield* this.pagesOf(this.base);
    if (series === null) return;
    const { base } = series;
    for (const file of series.files.filter((each) => each !== base)) {
      const { index, logNumber } = this.last;
      try {
        yield* this.laterPages(series, file);
      } catch (cause) {
        if (!(cause instanceof FileError)) throw cause;
        const until = logNumber > 0 ? logNumber : `position:${index}`;
        const advice = `In the last series, the next backup replaces a missing or removed file, unless its entries are trimmed. The earlier files are whole, so ${series.path} can be restored with --until ${until}`;
        throw new FileError(cause.code, `${cause.message}. ${advice}`, { cause });
      }
    }
  }

  private *laterPages(series: Series, file: SeriesFile): Generator<BackupPage, void> {
    using reader = series.open(file, this.head);
    const next = this.last.index + 1;
    if (file.first > next)
      throw damagedBackup(
        reader.path,
        `follows a gap: no file has the positions ${next} to ${file.first - 1}`,
      );
    yield* this.pagesOf(reader);
  }

  private *pagesOf(reader: BackupReader): Generator<BackupPage, void> {
    const before = this.last;
    const checkLink = (point: LogPoint | undefined): void => {
      if (point?.index === before.index && entryHashHex(point) !== entryHashHex(before))
        throw foreignFile(reader.path, `differs from the earlier files at position ${before.index}`);
    };
    checkLink(reader.head.floor);
    for (const page of reader.pages(RESTORE_STEP_BYTES)) {
      const repeated = Math.max(0, before.index + 1 - (page[0]?.index ?? 0));
      checkLink(page[repeated - 1]);
      const entries = page.slice(repeated);
      this.last = entries.at(-1) ?? this.last;
      yield { entries, endsFile: page.at(-1)?.index === lastIndexOf(reader.head) };
    }
  }
}
