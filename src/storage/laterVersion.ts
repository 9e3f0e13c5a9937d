import { z } from 'zod';
import { StartError } from '../shared/errors';
import type { ReadableFile } from './StoreDisk';
import { parse } from '../shared/shapes';

/**
 * How this version notices that a later one wrote a file.
 *
 * The rule: a correct checksum proves that some version wrote exactly these bytes. If this version does not
 * understand them, a later one wrote them. The error is then DATA_FOREIGN, and its message names the required
 * release if the file does. Only a wrong checksum is damage.
 *
 * Release 0.2.0 wrote the first version of each kind of file. To change one of them:
 *
 * 1. Raise STORE_FORMAT, and write the marker of the new format to disk before any other new data. All
 *    versions from 0.2.0 on read the marker first, and refuse a higher format by its number. The marker stays
 *    JSON as MarkerFile writes it, with the field `format` and, at the end, `checksum`.
 * 2. Give the marker the field `needs`: the first release that reads these data, like "0.3.0". Do the same in
 *    other JSON with new fields.
 * 3. New fields in JSON and new kinds of journal records need nothing more: the rule finds them. Never add
 *    content to an existing kind of record.
 * 4. Give a stamp (see below) to a journal file and to a closed segment if their layout is new. The stamp is
 *    the first 16 bytes of a journal file, and the last 16 of a segment. A segment with entries of a new kind
 *    needs `needs` in its footer, since an archive has no marker.
 * 5. Raise BACKUP_FORMAT for a new layout of backups, and for entries of a new kind. BackupHead.ts has the
 *    rest.
 *
 * A stamp is {@link STAMP} and the required release, in ASCII, filled up with zeros to {@link RELEASE_BYTES}.
 * A journal file of 0.2.0 begins with 16 random bytes, which look like a stamp in one of 2^64 files.
 */
const STAMP = Buffer.from('mokkaNEW');

/** The length in bytes of the field for a release number, in files that are not JSON. */
export const RELEASE_BYTES = 8;

/** The length in bytes of a stamp: the magic bytes and release number that mark a file's layout as newer. */
export const STAMP_BYTES = STAMP.length + RELEASE_BYTES;

/** The first release that reads puts, deletes and copies. */
export const PAIRS_RELEASE = '0.5.0';

/** The first release that reads runs of entries. */
export const TRANSACTIONS_RELEASE = '0.6.0';

/** The first release that reads orders to erase, and erased entries. */
export const ERASURE_RELEASE = '0.9.0';

const release = z.string().regex(/^\d+\.\d+\.\d+$/);
const needing = z.looseObject({ needs: release });

/**
 * DATA_FOREIGN for a file that a later version wrote. `needs`: the release that can read it; null: the file
 * does not say.
 */
export function laterVersion(path: string, needs: string | null, cause?: unknown): StartError {
  return new StartError('DATA_FOREIGN', `${path} ${writtenLater(needs)}`, { cause });
}

/**
 * The end of a message about a file that a later version wrote. It follows the file's path in the message.
 */
export function writtenLater(needs: string | null): string {
  const version = needs === null ? 'the version that wrote it' : `version ${needs}`;
  return `was written by a later version of mokka-cluster than this one: run ${version}, or a newer one`;
}

/**
 * Reads JSON whose checksum is correct.
 *
 * @throws StartError DATA_FOREIGN when this version does not understand it
 */
export function readProven<Content>(path: string, schema: z.ZodType<Content>, json: string): Content {
  const content = parse(json);
  const read = schema.safeParse(content);
  if (read.success) return read.data;
  throw laterVersion(path, needing.safeParse(content).data?.needs ?? null, read.error);
}

/**
 * Refuses a file whose layout a later version has marked as new.
 *
 * @throws StartError DATA_FOREIGN when the file has a {@link STAMP} at this offset
 */
export function refuseStamped(file: ReadableFile, at: number): void {
  const bytes = Buffer.alloc(STAMP_BYTES);
  if (at < 0 || file.read(bytes, at) < STAMP_BYTES || !bytes.subarray(0, STAMP.length).equals(STAMP)) return;
  throw laterVersion(file.path, releaseIn(bytes.subarray(STAMP.length)));
}

/** The release named at the beginning of these bytes; null: none is. */
export function releaseIn(bytes: Buffer): string | null {
  const [name] = bytes.toString('latin1', 0, RELEASE_BYTES).split('\0');
  return release.safeParse(name).data ?? null;
}
