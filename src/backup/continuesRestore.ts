import { entryHashHex } from '../entry/Entry';
import { IDENTITY_BYTES } from '../entry/LogPoint';
import { FileError } from '../shared/errors';
import type { OnProgress } from './BackupSource';
import type { Series } from './Series';
import { SeriesReader } from './SeriesReader';

/**
 * Whether a series is of a cluster that was restored from the log of one of these other clusters. A cluster
 * that came back empty shares no entry with them.
 *
 * The second half of a restored identity begins the hash of the last restored entry (`RestoredEnd`). If the
 * restored backup went further than an earlier series, the series has that one's last entry instead.
 */
export async function continuesRestore(
  series: Series,
  others: readonly Series[],
  onProgress: OnProgress,
): Promise<boolean> {
  const origin = series.newestHead()?.identity?.slice(IDENTITY_BYTES);
  if (origin === undefined) return false;
  // A file's name has the hash of its last entry, which saves reading after a restore of a whole series.
  if (others.some(({ files }) => files.some(({ name }) => name.includes(`-${origin}.`)))) return true;
  for (const other of others.toReversed()) if (await hasEntry(other, [origin], onProgress)) return true;
  const ends = others.flatMap((other) => other.newestHead()?.headHash ?? []);
  return hasEntry(series, ends, onProgress);
}

/** Whether the hash of an entry begins with one of these. It reads a damaged series up to the fault. */
async function hasEntry(series: Series, hashes: readonly string[], onProgress: OnProgress): Promise<boolean> {
  try {
    using reader = new SeriesReader(series);
    for await (const { entries } of reader.pages(onProgress))
      if (entries.map(entryHashHex).some((hash) => hashes.some((each) => hash.startsWith(each)))) return true;
    return false;
  } catch (error) {
    if (error instanceof FileError) return false;
    throw error;
  }
}
