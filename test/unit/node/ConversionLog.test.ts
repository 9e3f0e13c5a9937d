import { ConversionLog, CONVERSION_LOG_MS } from '../../../src/node/ConversionLog';

afterEach(() => jest.restoreAllMocks());

test('a long conversion is logged now and then, and its end once', () => {
  let now = 1000;
  jest.spyOn(performance, 'now').mockImplementation(() => now);
  const records: [object, string][] = [];
  const log = new ConversionLog({ warn: (...record: [object, string]) => records.push(record) });
  const progress = { directory: '/data/node-0', format: 3, entries: 1000 };
  // Writing takes two and a half times as long as the pause between two records, and so does checking.
  for (const step of ['write', 'check'] as const)
    for (let done = 100; done <= 1000; done += 100) {
      now += CONVERSION_LOG_MS / 4;
      log.onProgress({ ...progress, step, done });
    }
  expect(records.map(([, message]) => message)).toEqual([
    expect.stringMatching(
      /^converting \/data\/node-0 from format 3: 400 of 1,000 entries written, 40 %, \d+ s left$/,
    ),
    expect.stringContaining('800 of 1,000 entries written'),
    expect.stringContaining('200 of 1,000 entries checked'),
    expect.stringContaining('600 of 1,000 entries checked'),
    expect.stringContaining('1,000 of 1,000 entries checked'),
  ]);
  expect(records[0]?.[0]).toEqual({ event: 'converting', ...progress, step: 'write', done: 400 });

  const converted = { directory: '/data/node-0', format: 3, logs: 990, kept: '/data/node-0/format-3' };
  log.onConverted(converted);
  const [fields, message] = records.at(-1) ?? [];
  expect(fields).toEqual({ event: 'converted', ...converted });
  expect(message).toContain('990 logs. The earlier files are in /data/node-0/format-3');
});
