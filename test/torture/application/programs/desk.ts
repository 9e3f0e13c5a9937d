/** Shared workers that reply to tickets. Some tickets wait first, and some die until they are revived. */
import { appendFileSync, readFileSync } from 'node:fs';
import { consume, GiveUp, RetryLater } from 'mokka-cluster/client';
import { DESK_FILE, REPLIES, TICKET_WAIT_MS, TICKETS, type Ticket } from './model';
import { runProgram } from './runProgram';

runProgram((log, stop) => {
  const options = { keyPrefix: TICKETS, codec: JSON, shared: true, concurrency: 1 };
  const desk = consume<Ticket>(log, 'desk', options, ({ key, value: { number, kind }, entry }, { tx }) => {
    const line = `${number} ${kind}`;
    const waitMs = kind === 'waits' ? entry.createdAt + TICKET_WAIT_MS - Date.now() : 0;
    const dies = kind === 'dies' && !readFileSync(DESK_FILE, 'utf8').split('\n').includes(line);
    if (dies || waitMs > 0) appendFileSync(DESK_FILE, `${line}\n`);
    if (dies) throw new GiveUp('ask the operator');
    if (waitMs > 0) throw new RetryLater(waitMs);
    tx.append(REPLIES + key.slice(TICKETS.length), String(number));
  });
  stop.addEventListener('abort', () => void desk.stop());
  return desk.done;
});
