import { formatRecord } from '../../../src/node/logging';
import { wrap } from '../../../src/prompt/render/render';
import { SlowDiskLog } from '../../../src/storage/watch/SlowDiskLog';
import { linesWithoutRecords, withoutNotices } from './notices';

let notice = '';
const log = new SlowDiskLog((_fields, message) => (notice = message));
log.wrote({ place: '/home/me/data/node-0', writeMs: 1234, heartbeat: 50, electionTimeout: 200 }, 0);

test.each([
  ['a node’s terminal', formatRecord({ time: new Date(0), level: 40, msg: notice })],
  ['the terminal of npm start', `node 2: ${notice}`],
])('withoutNotices removes a slow-disk notice from %s, at any width', (_name, printed) => {
  for (const columns of [20, 80, 110, 1000]) {
    const screen = `before\n${wrap(printed, columns)}\n${wrap(printed, columns)}\nenter command >\nafter`;
    expect(withoutNotices(screen)).toBe('before\nenter command >\nafter');
    expect(withoutNotices(wrap(printed, columns))).toBe('');
  }
});

test('withoutNotices and linesWithoutRecords keep all other output', () => {
  const screen = '10:00:00.000 warn: demo keys\nnode 1 leads, term 3\na write to nothing\n';
  expect(withoutNotices(screen)).toBe(screen);
  expect(linesWithoutRecords('one\n{"name":"mokka.logger","msg":"two"}\n{"command":"info"}\n')).toEqual([
    'one',
    '{"command":"info"}',
  ]);
});
