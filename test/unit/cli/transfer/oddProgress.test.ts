import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LogEntry } from '../../../../src/client';
import { CheckedFile } from '../../../../src/cli/transfer/CheckedFile';
import { FileImport, type ImportClient } from '../../../../src/cli/transfer/FileImport';
import { ProgressFile } from '../../../../src/cli/transfer/ProgressFile';
import { temporaryFolder } from '../../../support/temporaryFolder';

const LINE = '{"key":"k","value":1}\n';

let directory: string;
beforeEach(() => (directory = temporaryFolder()));

/** Imports a file with this text, and returns the number of logs that were sent. */
async function importOf(text: string): Promise<number> {
  let sent = 0;
  const client: ImportClient = {
    since: () => Promise.resolve(`${'a'.repeat(32)}-0`),
    get: () => Promise.resolve(null),
    appendMany: (logs) => {
      const { length } = logs as unknown[];
      sent += length;
      return Promise.resolve({ count: length, last: { index: sent } as LogEntry });
    },
  };
  writeFileSync(join(directory, 'logs'), text);
  const file = await CheckedFile.check(join(directory, 'logs'), () => undefined);
  await new FileImport(file, new ProgressFile(join(directory, 'progress')), {
    connect: () => client,
    signal: new AbortController().signal,
    onProgress: () => undefined,
    note: () => undefined,
  })
    .run()
    .finally(() => file.close());
  return sent;
}

test('a file that was imported without logs is imported when it has some', async () => {
  expect([await importOf(''), await importOf(LINE)]).toEqual([0, 1]);
});

test.each([
  { storedTo: 2, isComplete: false },
  { storedTo: 0, isComplete: true },
  { since: `${'a'.repeat(32)}-${'9'.repeat(20)}` },
])('a progress that was edited to %j is refused, with a warning of repeated lines', async (edit) => {
  await importOf(LINE);
  const path = join(directory, 'progress');
  writeFileSync(path, JSON.stringify({ ...(JSON.parse(readFileSync(path, 'utf8')) as object), ...edit }));
  await expect(importOf(LINE)).rejects.toThrow(/is damaged: .*also those that an earlier run has stored/);
});
