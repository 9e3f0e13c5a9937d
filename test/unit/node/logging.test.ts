import { Writable } from 'node:stream';
import { createLogger, WARN } from 'bunyan';
import { boundedStream, LOG_BYTES_WAITING_MAX } from '../../../src/node/logging';

test('records are dropped while the reader is slow, and a later record has their number', () => {
  const lines: string[] = [];
  let read = (): void => undefined;
  const slow = new Writable({
    decodeStrings: false,
    write: (line: string, _encoding, done) => {
      lines.push(line);
      read = done;
    },
  });
  const logger = createLogger({ name: 'mokka.logger', node: 1, streams: [{ stream: boundedStream(slow) }] });
  const long = 'x'.repeat(LOG_BYTES_WAITING_MAX / 2);
  for (const msg of [long, long, long, 'the next']) logger.info({ event: 'state' }, msg);
  while (slow.writableLength > 0) read();
  const [first = {}, dropped = {}, next] = lines.map((line) => JSON.parse(line) as object);
  expect(dropped).toMatchObject({ event: 'records_dropped', level: WARN, dropped: 2 });
  expect(Object.keys(dropped).sort()).toEqual([...Object.keys(first), 'dropped'].sort());
  expect(next).toMatchObject({ msg: 'the next' });
});
