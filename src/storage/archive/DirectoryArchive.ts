import { accessSync, constants, readdirSync, statSync } from 'node:fs';
import { mkdir, readdir, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { badConfig } from '../../config/input/faults';
import { toError, type StartError } from '../../shared/errors';
import { DIRECTORY_MODE, makeDirectory } from '../directory/durableFile';
import type { SegmentArchive } from '../segments/TrimmedSegments';
import { ARCHIVE_RETRY_MS, ARCHIVE_SLOW_MS } from '../StoreLimits';
import { ArchiveMark, MissingMarkError } from './ArchiveMark';
import { nodeFolder, PART_NAME } from './archivedFiles';
import { syncDirectoryLater } from '../../system/files';
import { moveFile, type Rename } from './moveFile';

export interface ArchiveOptions {
  /**
   * The node's data directory, where the node remembers its archive. If left out, any directory is accepted
   * as the archive.
   */
  readonly home?: string;
  // Only for tests.
  readonly rename?: Rename;
  readonly retryMs?: number;
  readonly slowMs?: number;
}

/**
 * `settings.archive`: a directory for trimmed segments, on any file system. It has a folder for each cluster,
 * and in it one for each node. While nothing can be written there, the node goes on, trimmed files stay in
 * its data directory, and the move is retried. The same happens while the archive's disk is not mounted, see
 * {@link ArchiveMark}.
 */
export class DirectoryArchive implements SegmentArchive {
  private failure: string | null = null;
  private timer: NodeJS.Timeout | undefined;
  /**
   * Aborted by `close`. Work in progress must then change no more files, because they may belong to a store
   * that has reopened the directory.
   */
  private readonly closing = new AbortController();
  private readonly mark: ArchiveMark | null;
  /**
   * Why the last check of the archive's mark file failed, as when its disk is not mounted; null if it passed.
   */
  private markProblem: string | null = null;
  private pollTimer: NodeJS.Timeout | undefined;
  /** The folder that exists for certain and has no partial files of an earlier process. */
  private made: string | null = null;

  private constructor(
    /** The archive's absolute path. */
    private readonly directory: string,
    /** The node's INDEX. */
    private readonly index: number,
    private readonly options: ArchiveOptions,
  ) {
    const { home } = options;
    this.mark = home === undefined ? null : new ArchiveMark(directory, home, this.closing.signal);
  }

  /**
   * Makes the directory if it is missing, for its owner only.
   *
   * @throws StartError BAD_CONFIG when this user cannot keep files there.
   */
  static open(directory: string, index: number, options: ArchiveOptions = {}): DirectoryArchive {
    try {
      makeDirectory(directory);
      if (!statSync(directory).isDirectory()) throw new Error('it is not a directory');
      accessSync(directory, constants.R_OK | constants.W_OK | constants.X_OK);
      readdirSync(directory);
    } catch (error) {
      throw unusable(directory, error);
    }
    return new DirectoryArchive(directory, index, options);
  }

  get problem(): string | null {
    return this.failure ?? this.markProblem;
  }

  /**
   * Checks regularly that the archive still has its mark file, which shows that its disk is mounted. The data
   * directory must exist already.
   */
  watch(): void {
    const { retryMs = ARCHIVE_RETRY_MS } = this.options;
    const checked = this.mark?.check() ?? Promise.resolve();
    void checked
      .then(
        () => (this.markProblem = null),
        (error: unknown) => (this.markProblem = describeMarkError(this.directory, toError(error))),
      )
      .then(() => {
        if (this.closing.signal.aborted) return;
        this.pollTimer = setTimeout(() => this.watch(), retryMs).unref();
      });
  }

  take(path: string, identity: string, done: () => void): void {
    const { retryMs = ARCHIVE_RETRY_MS, slowMs = ARCHIVE_SLOW_MS } = this.options;
    const slow = new Error(`a file takes longer than ${slowMs / 1000} s`);
    clearTimeout(this.timer);
    this.timer = setTimeout(
      () => (this.failure = problemWith(this.directory, dirname(path), slow)),
      slowMs,
    ).unref();
    this.move(path, nodeFolder(this.directory, identity, this.index)).then(
      () => {
        clearTimeout(this.timer);
        this.failure = null;
        if (!this.closing.signal.aborted) done();
      },
      (error: unknown) => {
        if (this.closing.signal.aborted) return;
        clearTimeout(this.timer);
        this.failure = problemWith(this.directory, dirname(path), toError(error));
        this.timer = setTimeout(() => this.take(path, identity, done), retryMs).unref();
      },
    );
  }

  close(): void {
    this.closing.abort();
    clearTimeout(this.timer);
    clearTimeout(this.pollTimer);
  }

  private async move(path: string, folder: string): Promise<void> {
    const { signal } = this.closing;
    await this.mark?.check();
    signal.throwIfAborted();
    if (this.made !== folder) await this.makeFolder(folder);
    // null until the file is moved: if somebody has removed the folder, the next try makes it again.
    this.made = null;
    await moveFile(path, folder, signal, this.options.rename);
    this.made = folder;
  }

  private async makeFolder(folder: string): Promise<void> {
    await mkdir(folder, { recursive: true, mode: DIRECTORY_MODE });
    for (const at of [dirname(dirname(folder)), dirname(folder)]) await syncDirectoryLater(at);
    for (const name of await readdir(folder)) if (PART_NAME.test(name)) await unlink(join(folder, name));
  }
}

/** BAD_CONFIG for a directory that cannot be used as an archive. */
export function unusable(directory: string, thrown: unknown): StartError {
  const message =
    `names ${directory}, where no files can be kept: ${toError(thrown).message}; ` +
    'name a directory in which this user may write, or leave it out';
  return badConfig('cluster file', [{ path: 'settings.archive', message }]);
}

function describeMarkError(directory: string, { message }: Error): string {
  return `Trimmed log files cannot be archived in ${directory}: ${message}. Meanwhile they stay with the log, and nothing is lost.`;
}

function problemWith(directory: string, place: string, error: Error): string {
  if (error instanceof MissingMarkError) return describeMarkError(directory, error);
  return `Trimmed log files cannot be archived in ${directory}: ${error.message}. They wait in ${place}, and nothing is lost; check that this user may write there and that there is space. The node retries every ${ARCHIVE_RETRY_MS / 1000} s.`;
}
