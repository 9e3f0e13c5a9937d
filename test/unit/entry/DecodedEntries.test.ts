import { DecodedEntries } from '../../../src/entry/DecodedEntries';
import { toLogEntry } from '../../../src/entry/Entry';
import { buildLog, logs } from '../../support/storage/logFixture';

test('each log is decoded once for all its copies, and not mistaken for an earlier one', () => {
  const decoded = new DecodedEntries();
  // More than the cache holds.
  for (const entry of buildLog(logs(600))) {
    const log = decoded.logOf(entry);
    expect(log).toEqual(toLogEntry(entry));
    expect(decoded.logOf({ ...entry })).toBe(log);
  }
});
