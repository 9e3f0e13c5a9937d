/**
 * Each instance announces itself, and knows the live ones. `instances.mts NAME ADDRESS` is one: see
 * docs/recipes.md.
 */
import { once } from 'node:events';
import { connect, keepHolding } from 'mokka-cluster/client';

const { MOKKA_URL = '', MOKKA_TOKEN = '', TTL_MS = '10000' } = process.env;

const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN, deadline: Infinity });
const instances = log.kv('instances/');

async function printLiveOnes(): Promise<void> {
  const live = new Map<string, string>();
  let isReady = false;
  for await (const change of instances.watch()) {
    if (change.type === 'put') live.set(change.key, change.value);
    else if (change.type === 'delete') live.delete(change.key);
    else isReady = true;
    if (isReady) console.log(JSON.stringify(Object.fromEntries([...live].sort())));
  }
}

async function main([name, address]: string[]): Promise<void> {
  if (name === undefined || address === undefined)
    throw new Error('give a name and an address, such as  a 10.0.0.1:80');
  process.once('SIGTERM', () => void log.close());
  await Promise.all([
    keepHolding(instances, name, address, { ttlMs: Number(TTL_MS) }, (signal) => once(signal, 'abort')),
    printLiveOnes(),
  ]);
}

main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
