/** A consumer that keeps a read model: the quantity that was sold of each item. */
import { consume } from 'mokka-cluster/client';
import { ORDERS, SOLD, type Order } from './model';
import { runProgram } from './runProgram';

runProgram((log, stop) => {
  const sales = consume<Order>(
    log,
    'sales',
    { keyPrefix: ORDERS, codec: JSON },
    async ({ value }, { tx }) => {
      const sold = tx.kv<number>(SOLD, JSON);
      sold.put(value.item, ((await sold.get(value.item))?.value ?? 0) + value.quantity);
    },
  );
  stop.addEventListener('abort', () => void sales.stop());
  return sales.done;
});
