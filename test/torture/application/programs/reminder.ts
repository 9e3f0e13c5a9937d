/** A consumer that waits: it records when it reminds of each order. */
import { appendFileSync } from 'node:fs';
import { consume } from 'mokka-cluster/client';
import { ORDERS, REMIND_AFTER_MS, REMINDERS_FILE, type Order, type Reminder } from './model';
import { runProgram } from './runProgram';

runProgram((log, stop) => {
  const options = { keyPrefix: ORDERS, codec: JSON, minAgeMs: REMIND_AFTER_MS };
  const consumer = consume<Order>(log, 'reminder', options, ({ value }) => {
    const reminder: Reminder = { id: value.id, at: Date.now() };
    appendFileSync(REMINDERS_FILE, `${JSON.stringify(reminder)}\n`);
  });
  stop.addEventListener('abort', () => void consumer.stop());
  return consumer.done;
});
