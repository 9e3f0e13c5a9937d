/**
 * The process of idle watches, each of a prefix of its own. Its arguments are their number, and the ports that they are spread over.
 * It sends a message when all are ready, and ends with the bench.
 */
import { connectShipped } from '../clients/mokka';

const [count = 0, ...ports] = process.argv.slice(2).map(Number);
let ready = 0;

for (const [first, port] of ports.entries()) {
  const log = connectShipped(port, process.env.MOKKA_TOKEN ?? '');
  const watch = async (user: number): Promise<void> => {
    for await (const { type } of log.kv(`user/${user}/`).watch({ deadline: Infinity }))
      if (type === 'ready' && ++ready === count) process.send?.('ready');
  };
  for (let user = first; user < count; user += ports.length) void watch(user);
}

process.once('disconnect', () => process.exit());
