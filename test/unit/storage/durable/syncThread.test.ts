import fs from 'node:fs';
import { SLOW_SYNCS_LEAD, SLOW_SYNC_MS, JournalSyncs } from '../../../../src/storage/directory/JournalSyncs';
import { DirectoryDisk } from '../../../../src/storage/directory/DirectoryDisk';
import { SyncThread } from '../../../../src/storage/directory/SyncThread';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { newDirectory, open } from './directories';

afterEach(() => jest.restoreAllMocks());

test('a store on a slow disk ends its thread for syncs when it is closed', async () => {
  const store = await open(newDirectory());
  store.setMembership('voter');
  let now = 0;
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => (now += SLOW_SYNC_MS));
  const isReady = jest.spyOn(SyncThread.prototype, 'isReady', 'get').mockReturnValue(false);
  for (const entry of buildLog(logs(SLOW_SYNCS_LEAD + 1))) store.append([entry], 0, () => undefined);
  clock.mockRestore();
  const worker = (isReady.mock.contexts[0] as SyncThread)['worker'];
  const terminate = jest.spyOn(worker, 'terminate');
  store.close();
  expect(terminate).toHaveBeenCalledTimes(1);
});

test('a file that is closed during a sync on the thread keeps its descriptor until the sync ends', () => {
  const begin = jest.spyOn(JournalSyncs.prototype, 'begin').mockReturnValue({ wait: () => undefined });
  const file = new DirectoryDisk(temporaryFolder()).create('file');
  const closeSync = jest.spyOn(fs, 'closeSync');
  file.beginSync?.(() => undefined);
  file.close();
  expect(closeSync).not.toHaveBeenCalled();
  begin.mock.lastCall?.[1](null);
  expect(closeSync.mock.calls).toEqual([[begin.mock.lastCall?.[0]]]);
});
