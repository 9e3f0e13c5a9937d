import { execFileSync } from 'node:child_process';
import { REPOSITORY } from '../../../support/repository';

/** Puts pairs with keys of 45 bytes and a TTL, three times. Prints the live bytes for each pair after each round. */
const PUT_SESSIONS = `
  const { PairIndex } = require('./dist/mokka/pairs/PairIndex.js');
  const { Timers } = require('./dist/mokka/expiry/Timers.js');
  const [index, timers, count] = [new PairIndex(), new Timers(), 60_000];
  const live = () => (gc(), gc(), process.memoryUsage().heapUsed + process.memoryUsage().arrayBuffers);
  const [empty, rounds] = [live(), []];
  for (let logNumber = 1; logNumber <= 3 * count; logNumber++) {
    const key = Buffer.from(String(logNumber % count).padEnd(45, 'k')).toString('latin1');
    const ttl = { logNumber, createdAt: Date.now(), ttlMs: 3_600_000 };
    const slot = index.set(key, { entryIndex: logNumber, logNumber, bytes: 145 }, ttl);
    timers.set({ slot, logNumber, dueAt: ttl.createdAt + ttl.ttlMs });
    if (logNumber % count === 0) rounds.push((live() - empty) / count);
  }
  console.log(JSON.stringify(rounds));
`;

test('a pair with a timer takes under 300 bytes, however often it is put', () => {
  const printed = execFileSync(process.execPath, ['--expose-gc', '-e', PUT_SESSIONS], {
    cwd: REPOSITORY,
    encoding: 'utf8',
  });
  const rounds = JSON.parse(printed) as number[];
  expect(rounds).toHaveLength(3);
  expect(Math.max(...rounds)).toBeLessThan(300);
});
