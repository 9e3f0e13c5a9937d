import { randomUUID } from 'node:crypto';
import { open, unlink, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Pair } from '../../api';
import { FileError, toError } from '../../shared/errors';
import { MiB } from '../../limits/bytes';

/**
 * Bytes of pairs that `export --pairs` keeps in memory before it needs a temporary file. The settings of most
 * clusters fit.
 */
const EXPORT_MEMORY_BYTES_MAX = 8 * MiB;

/** The offset and length in bytes of a page in the temporary file. */
interface Place {
  readonly position: number;
  readonly length: number;
}

/** Keeps pages of pairs until they are exported: the first ones in memory, the others in a temporary file. */
export class PairSpool {
  private readonly pages: (Buffer | Place)[] = [];
  private memoryBytes = 0;
  private fileBytes = 0;
  private file: FileHandle | null = null;

  constructor(
    private readonly directory = tmpdir(),
    private readonly memoryBytesMax = EXPORT_MEMORY_BYTES_MAX,
  ) {}

  /** @throws FileError FILE_FAILED */
  async add(pairs: readonly Pair[]): Promise<void> {
    const page = Buffer.from(JSON.stringify(pairs));
    const { length } = page;
    if (this.memoryBytes + length <= this.memoryBytesMax) {
      this.memoryBytes += length;
      this.pages.push(page);
      return;
    }
    await this.withFile((file) => file.appendFile(page));
    this.pages.push({ position: this.fileBytes, length });
    this.fileBytes += length;
  }

  /** Yields the pages in their order. @throws FileError FILE_FAILED */
  async *read(): AsyncGenerator<readonly Pair[]> {
    for (const page of this.pages)
      yield JSON.parse((Buffer.isBuffer(page) ? page : await this.bytesAt(page)).toString()) as Pair[];
  }

  async close(): Promise<void> {
    await this.file?.close();
  }

  private bytesAt({ position, length }: Place): Promise<Buffer> {
    return this.withFile(async (file) => {
      const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, position);
      if (bytesRead < length) throw new Error('it is shorter than what was written');
      return buffer;
    });
  }

  private async withFile<T>(use: (file: FileHandle) => Promise<T>): Promise<T> {
    try {
      if (this.file === null) {
        const path = join(this.directory, `mokka-export-${randomUUID()}`);
        this.file = await open(path, 'wx+', 0o600);
        // Values may be secrets. An unlinked file is gone with the process, however that ends.
        await unlink(path);
      }
      return await use(this.file);
    } catch (cause) {
      throw new FileError(
        'FILE_FAILED',
        `the temporary file in ${JSON.stringify(this.directory)} failed (${toError(cause).message}): set TMPDIR to a directory with room for all pairs`,
        { cause },
      );
    }
  }
}
