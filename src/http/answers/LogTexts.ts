import { toLogEntry, type Entry } from '../../entry/Entry';
import { LOG_TEXTS_MAX, LOG_TEXT_LENGTH_MAX } from '../../httpLimits';

/** The JSON of the short logs that were sent last. It is made once for all followers. */
export class LogTexts {
  private readonly kept: ({ readonly logNumber: number; readonly json: string } | undefined)[] = [];

  /** The entry must be committed: then its number identifies it, whether it was read from memory or from disk. */
  jsonOf(entry: Entry): string {
    const { logNumber } = entry;
    const place = logNumber % LOG_TEXTS_MAX;
    const kept = this.kept[place];
    if (kept?.logNumber === logNumber) return kept.json;
    const json = JSON.stringify(toLogEntry(entry));
    if (json.length <= LOG_TEXT_LENGTH_MAX) this.kept[place] = { logNumber, json };
    return json;
  }
}
