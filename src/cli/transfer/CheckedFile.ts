import { createHash } from 'node:crypto';
import { realpathSync, statSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { FileError, toError } from '../../shared/errors';
import { badArgument } from '../../shared/requestErrors';
import { isMissing } from '../../system/systemErrors';
import { ImportFilter } from './ImportFilter';
import type { InputLog } from './logOfLine';
import { readLogs } from './readLogs';
import { KiB } from '../../limits/bytes';

/**
 * A file is read and hashed in blocks of this many bytes. The hashes of a file of 10 GB take 3 MB. A saved
 * fingerprint depends on this number, so another block size would make an unfinished import refuse its file.
 */
const IMPORT_BLOCK_BYTES = 256 * KiB;

/**
 * An import file whose lines have all been validated. It is read a second time for its logs, and yields no
 * log from a block that has changed since then.
 */
export class CheckedFile {
  /** The size of the file. Only this class may set it, and the other public fields. */
  bytes = 0;
  /** The SHA-256 of the SHA-256 of each block, in base64. */
  fingerprint = '';
  /** The number of logs to import. */
  logCount = 0;
  /** The filter of the first reading, which has seen all lines. */
  readonly filter = new ImportFilter();
  /** The SHA-256 of each block, in base64. The last block is shorter than the others, and may be empty. */
  private readonly hashes: string[] = [];

  /**
   * @param name as the user gave it, in quotes
   * @param path absolute, without links
   */
  private constructor(
    readonly name: string,
    readonly path: string,
    private readonly handle: FileHandle,
  ) {}

  /**
   * Opens a file, and checks all its lines. Call {@link close} in the end.
   *
   * @param onProgress is called with the bytes that are checked, and those of the file
   * @throws RequestError BAD_ARGUMENT or TOO_LARGE; FileError FILE_FAILED
   */
  static async check(given: string, onProgress: (done: number, total: number) => void): Promise<CheckedFile> {
    const name = JSON.stringify(given);
    const stats = await reading(name, () => statSync(given));
    if (stats.isDirectory()) throw badArgument(`${name} is a directory: name a file of NDJSON`);
    if (!stats.isFile())
      throw badArgument(
        `${name} is a pipe or a device, which cannot be checked first: save it to a file, or pipe it into  import -`,
      );
    const file = await reading(
      name,
      async () => new CheckedFile(name, realpathSync(given), await open(given)),
    );
    try {
      for await (const logs of readLogs(file.firstBlocks(), name)) {
        file.logCount += file.filter.pass(logs).length;
        onProgress(file.bytes, stats.size);
      }
    } catch (thrown) {
      await file.close();
      throw thrown;
    }
    file.logCount -= file.filter.releases.size;
    file.filter.leftOut.locks += file.filter.releases.size;
    file.fingerprint = hashOf(file.hashes.join());
    return file;
  }

  /** @throws RequestError BAD_ARGUMENT when the file has changed; FileError FILE_FAILED */
  async *logs(): AsyncGenerator<InputLog[]> {
    const filter = new ImportFilter();
    for await (const logs of readLogs(this.sameBlocks(), this.name))
      yield filter.pass(logs).filter(({ line }) => !this.filter.releases.has(line));
  }

  close(): Promise<void> {
    return this.handle.close();
  }

  private async *firstBlocks(): AsyncGenerator<Buffer> {
    for (let isLast = false; !isLast;) {
      const block = await this.block(this.hashes.length);
      this.hashes.push(hashOf(block));
      this.bytes += block.length;
      isLast = block.length < IMPORT_BLOCK_BYTES;
      yield block;
    }
  }

  private async *sameBlocks(): AsyncGenerator<Buffer> {
    for (const [number, hash] of this.hashes.entries()) {
      const block = await this.block(number);
      if (hashOf(block) !== hash)
        throw badArgument(
          `${this.name} has changed during the import: put back the ${this.bytes} bytes that it had`,
        );
      yield block;
    }
  }

  private block(number: number): Promise<Buffer> {
    return reading(this.name, async () => {
      const block = Buffer.allocUnsafe(IMPORT_BLOCK_BYTES);
      let length = 0;
      while (length < block.length) {
        const position = number * IMPORT_BLOCK_BYTES + length;
        const { bytesRead } = await this.handle.read(block, length, block.length - length, position);
        if (bytesRead === 0) break;
        length += bytesRead;
      }
      return block.subarray(0, length);
    });
  }
}

function hashOf(data: Buffer | string): string {
  return createHash('sha256').update(data).digest('base64');
}

async function reading<T>(name: string, step: () => T | Promise<T>): Promise<T> {
  try {
    return await step();
  } catch (cause) {
    const why = isMissing(cause)
      ? 'does not exist: check its name'
      : `cannot be read (${toError(cause).message})`;
    throw new FileError('FILE_FAILED', `${name} ${why}`, { cause });
  }
}
