import { ArchiveLog } from '../../../../src/storage/watch/ArchiveLog';

test('a failing archive is logged once, and again when it recovers', () => {
  const lines: string[] = [];
  const store: { archiveProblem: string | null } = { archiveProblem: null };
  const log = new ArchiveLog(store, {
    warn: (fields, message) => lines.push(`warn ${JSON.stringify(fields)} ${message}`),
    info: (fields, message) => lines.push(`info ${JSON.stringify(fields)} ${message}`),
  });
  for (const problem of [null, 'full', 'full', 'gone', null, null, 'full']) {
    store.archiveProblem = problem;
    log.tick();
  }
  expect(lines).toEqual([
    'warn {"event":"archive_fails"} full',
    'info {"event":"archive_works"} trimmed log files are being archived again',
    'warn {"event":"archive_fails"} full',
  ]);
});
