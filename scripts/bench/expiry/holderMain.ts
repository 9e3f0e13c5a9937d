/** The process of one holder. Its arguments are a port, a key and its `ttlMs`. It sends a message when it holds the key. */
import { connectShipped } from '../clients/mokka';

const [port, key = '', ttlMs] = process.argv.slice(2);

void connectShipped(Number(port), process.env.MOKKA_TOKEN ?? '')
  .kv()
  .hold(key, '', { ttlMs: Number(ttlMs) })
  .then(() => process.send?.('holds'));

process.once('disconnect', () => process.exit());
