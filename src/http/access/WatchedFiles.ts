import { stat } from 'node:fs/promises';
import { toError } from '../../shared/errors';

/** Files that a running node reads again when one of them changes. */
export class WatchedFiles {
  /** Why the last poll could not read the files; null if it could. Only this class sets it. */
  failure: Error | null = null;
  private readVersion: string | null = null;
  private failedVersion: string | null = null;

  constructor(private readonly paths: readonly string[]) {}

  /** Reads the files for the first time. `read` gets whether any of them exists. */
  async open<T>(read: (exists: boolean) => T): Promise<T> {
    const version = await this.version();
    const result = read(version !== '');
    this.readVersion = version;
    return result;
  }

  /**
   * Reads the files if they have changed. A failed read is repeated at each call, because its cause may pass
   * while the files stay the same. The failure is reported once for each change.
   */
  async poll(read: (exists: boolean) => void, report: (error: Error) => void): Promise<void> {
    const version = await this.version();
    if (version === this.readVersion) return;
    try {
      read(version !== '');
      this.readVersion = version;
      this.failedVersion = null;
      this.failure = null;
    } catch (thrown) {
      this.failure = toError(thrown);
      if (version !== this.failedVersion) report(this.failure);
      this.readVersion = null;
      this.failedVersion = version;
    }
  }

  private async version(): Promise<string> {
    const versions = await Promise.all(this.paths.map(fileVersion));
    return versions.join(' ').trim();
  }
}

/**
 * Returns a text that changes when the file changes; '' if there is no file. If the file cannot be examined,
 * it returns the error's code. Reading the file then reports that error.
 */
async function fileVersion(path: string): Promise<string> {
  try {
    const { ino, mtimeMs, ctimeMs, size } = await stat(path);
    return `${ino}/${mtimeMs}/${ctimeMs}/${size}`;
  } catch (thrown) {
    const { code = 'unknown' } = thrown as NodeJS.ErrnoException;
    return code === 'ENOENT' ? '' : code;
  }
}
