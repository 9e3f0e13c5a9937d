import type { LogClient, LogEntry } from '../../src/client';
import { all } from '../support/all';

/** So many keys are searched, spread over the log. */
const KEYS = 40;

/** Searches by key and by prefix find what a plain scan of these logs finds. */
export async function expectSearches(
  log: LogClient,
  range: { readonly from: number; readonly to: number },
  prefixes: readonly string[],
): Promise<void> {
  const scanned = await all(log.scan(range));
  const indexesOf = (logs: readonly LogEntry[]) => logs.map(({ index }) => index);
  for (const keyPrefix of prefixes) {
    const expected = indexesOf(scanned.filter((entry) => entry.log.key.startsWith(keyPrefix)));
    expect(expected).not.toEqual([]);
    expect(indexesOf(await all(log.scan({ ...range, keyPrefix })))).toEqual(expected);
  }
  const keys = [...new Set(scanned.map((entry) => entry.log.key))];
  const step = Math.ceil(keys.length / KEYS);
  for (const key of keys.filter((_, at) => at % step === 0)) {
    const expected = indexesOf(scanned.filter((entry) => entry.log.key === key));
    expect(indexesOf(await all(log.scan({ ...range, key })))).toEqual(expected);
    const { logs } = await log.history(key, { before: range.to + 1, limit: 1 });
    expect(indexesOf(logs)).toEqual(expected.slice(-1));
  }
}
