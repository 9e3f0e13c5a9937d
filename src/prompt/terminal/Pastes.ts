import { MiB } from '../../limits/bytes';
import { badArgument } from '../../shared/requestErrors';

/** Characters of all pastes that are kept, also for the arrow up. Longer input belongs in a pipe. */
export const PASTES_LENGTH_MAX = 8 * MiB;

const MARKER = /\[pasted \d+ k?B #\d+\]/g;
const MARKER_START = '[pasted ';

/**
 * The texts that are kept out of the line being typed. The line has a marker for each, such as
 * `[pasted 20 kB #1]`. readline measures and draws its whole line at most keys. For a long value, that would
 * block a node until its peers elect another leader.
 */
export class Pastes {
  /** By marker, the oldest first. */
  private readonly kept = new Map<string, { readonly text: string; readonly bytes: number }>();
  private length = 0;
  private count = 0;

  /** Keeps a text, and returns its marker. @param continued the marker of a text that it is added to */
  keep(text: string, continued?: string): string {
    const before = continued === undefined ? { text: '', bytes: 0 } : this.drop(continued);
    const bytes = (before?.bytes ?? 0) + Buffer.byteLength(text);
    const marker = `${MARKER_START}${bytes < 1000 ? `${bytes} B` : `${Math.round(bytes / 1000)} kB`} #${++this.count}]`;
    // The rest of a text that was dropped is not kept either.
    if (before === undefined) return marker;
    this.kept.set(marker, { text: before.text + text, bytes });
    this.length += before.text.length + text.length;
    for (const oldest of this.kept.keys()) if (this.length > PASTES_LENGTH_MAX) this.drop(oldest);
    return marker;
  }

  /** Puts the texts back into a line. @throws RequestError BAD_ARGUMENT if one is missing */
  expand(line: string): string {
    const markers = line.match(MARKER) ?? [];
    const length = markers.reduce((sum, marker) => sum + (this.kept.get(marker)?.text.length ?? Infinity), 0);
    if (length <= PASTES_LENGTH_MAX && !hasMarker(line.replace(MARKER, '')))
      return line.replace(MARKER, (marker) => this.kept.get(marker)?.text ?? '');
    throw badArgument({
      cause: `the paste in this line is no longer kept, or has more than ${PASTES_LENGTH_MAX} characters`,
      outcome: 'nothing was done',
      advice: 'paste it again, or send long input through a pipe',
    });
  }

  private drop(marker: string): { readonly text: string; readonly bytes: number } | undefined {
    const paste = this.kept.get(marker);
    this.kept.delete(marker);
    this.length -= paste?.text.length ?? 0;
    return paste;
  }
}

/** Whether a text has a marker, or the start of one. */
export function hasMarker(text: string): boolean {
  return text.includes(MARKER_START);
}

export function markersIn(line: string): { start: number; end: number }[] {
  return Array.from(line.matchAll(MARKER), ({ 0: marker, index }) => ({
    start: index,
    end: index + marker.length,
  }));
}
