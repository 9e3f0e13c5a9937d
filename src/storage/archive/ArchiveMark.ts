import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { shellQuote } from '../../system/shell';
import { DIRECTORY_MODE, FILE_MODE, sizeOf } from '../directory/durableFile';
import { isMissing } from '../../system/systemErrors';
import { syncDirectoryLater, syncFileLater } from '../../system/files';

/** The file in a data directory that names the archive of the node's trimmed logs. */
const KNOWN_ARCHIVE_NAME = 'archive.json';

const MARK_NAME = /^mokka-archive-[0-9a-f]{8}$/;

const known = z.object({ directory: z.string(), mark: z.string().regex(MARK_NAME) });

/** The archive lacks the mark file by which the node recognises it. */
export class MissingMarkError extends Error {}

/**
 * Distinguishes an archive from the empty directory that is visible while the archive's disk is not mounted.
 * An archive has an empty file as its mark. A node remembers the mark's name with its data, and archives
 * nothing while the mark is missing.
 */
export class ArchiveMark {
  private pendingCheck: Promise<void> | null = null;

  constructor(
    private readonly archive: string,
    /** The node's data directory, which must exist before the first check. */
    private readonly home: string,
    /** When it is aborted, a running check stops before it creates another file. */
    private readonly signal: AbortSignal,
  ) {}

  /**
   * Checks that the archive has the mark file whose name the node has saved. At the node's first use of an
   * archive, it creates that file if necessary, and saves the name.
   *
   * @throws MissingMarkError when a known archive lacks its mark
   */
  check(): Promise<void> {
    this.pendingCheck ??= this.runCheck().finally(() => (this.pendingCheck = null));
    return this.pendingCheck;
  }

  private async runCheck(): Promise<void> {
    const mark = await this.known();
    if (mark === null) await this.begin();
    else if ((await sizeOf(join(this.archive, mark))) === null)
      throw new MissingMarkError(this.missing(mark));
  }

  private missing(mark: string): string {
    const [directory, file] = [this.archive, join(this.archive, mark)].map(shellQuote);
    return `its disk is not mounted, or it is another archive: the file ${mark} is missing. Mount the disk; or, for a new archive, run mkdir -p ${directory} && touch ${file}`;
  }

  /**
   * The name of the mark file that the node has saved for this archive directory; null if it has saved none.
   */
  private async known(): Promise<string | null> {
    try {
      const content: unknown = JSON.parse(await readFile(join(this.home, KNOWN_ARCHIVE_NAME), 'utf8'));
      const { directory, mark } = known.parse(content);
      return directory === this.archive ? mark : null;
    } catch (error) {
      if (isMissing(error) || error instanceof SyntaxError || error instanceof z.ZodError) return null;
      throw error;
    }
  }

  private async begin(): Promise<void> {
    const { archive: directory, home } = this;
    this.signal.throwIfAborted();
    await mkdir(directory, { recursive: true, mode: DIRECTORY_MODE });
    const found = (await readdir(directory)).find((name) => MARK_NAME.test(name));
    const mark = found ?? `mokka-archive-${randomBytes(4).toString('hex')}`;
    this.signal.throwIfAborted();
    await writeFile(join(directory, mark), '', { flag: 'a', mode: FILE_MODE });
    await syncDirectoryLater(directory);
    const path = join(home, KNOWN_ARCHIVE_NAME);
    this.signal.throwIfAborted();
    await writeFile(`${path}.new`, `${JSON.stringify({ directory, mark })}\n`, { mode: FILE_MODE });
    await syncFileLater(`${path}.new`);
    this.signal.throwIfAborted();
    await rename(`${path}.new`, path);
    await syncDirectoryLater(home);
  }
}
