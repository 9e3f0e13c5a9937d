import type { Entry } from '../../entry/Entry';
import { framedBytes } from '../../entry/entryFrames';
import { endsRun } from '../../entry/run';

/**
 * Splits entries into pieces for one record each, of at most `maxBytes`. A run is never split, so a crash
 * leaves all of it or nothing. A longer entry or run is a piece of its own. Without entries, the result is
 * one empty piece.
 */
export function recordPieces(entries: readonly Entry[], maxBytes: number): (readonly Entry[])[] {
  if (framedBytes(entries) <= maxBytes) return [entries];
  const pieces: (readonly Entry[])[] = [];
  let pieceStart = 0;
  let pieceBytes = 0;
  let runStart = 0;
  for (const [at, entry] of entries.entries()) {
    if (!endsRun(entry)) continue;
    const runBytes = framedBytes(entries.slice(runStart, at + 1));
    if (pieceBytes > 0 && pieceBytes + runBytes > maxBytes) {
      pieces.push(entries.slice(pieceStart, runStart));
      pieceStart = runStart;
      pieceBytes = 0;
    }
    pieceBytes += runBytes;
    runStart = at + 1;
  }
  return [...pieces, entries.slice(pieceStart)];
}
