/** A consumer with an effect outside the cluster: it sends a mail for each order. */
import { appendFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { consume } from 'mokka-cluster/client';
import { MAILS_FILE, ORDERS, type Order } from './model';
import { runProgram } from './runProgram';

/** A mail takes so long that most faults come while one is being sent. */
const SEND_MS = 100;

runProgram((log, stop) => {
  const mailer = consume<Order>(
    log,
    'mailer',
    { keyPrefix: ORDERS, codec: JSON },
    async (event, { signal }) => {
      await delay(SEND_MS, null, { signal });
      await appendFile(MAILS_FILE, `${event.value.id}\n`);
    },
  );
  stop.addEventListener('abort', () => void mailer.stop());
  return mailer.done;
});
