/**
 * Settings that instances share. `config.mts` is an instance, and `config.mts dark true size 12` sets two:
 * see docs/recipes.md.
 */
import { connect, type TransactionPairs } from 'mokka-cluster/client';

const { MOKKA_URL = '', MOKKA_TOKEN = '' } = process.env;

const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN });

async function serve(): Promise<void> {
  const settings = new Map<string, unknown>();
  let isReady = false;
  const onInvalid = (key: string, error: Error): void => console.error(`ignored ${key}: ${error.message}`);
  for await (const change of log.kv<unknown>('config/', JSON).watch({ deadline: Infinity, onInvalid })) {
    if (change.type === 'put') settings.set(change.key, change.value);
    else if (change.type === 'delete') settings.delete(change.key);
    else isReady = true;
    if (isReady && change.more !== true) console.log(JSON.stringify(Object.fromEntries(settings)));
  }
}

/** Takes names and their values in turn. A last name without a value is deleted. */
function write(config: TransactionPairs<unknown>, [name, json, ...rest]: string[]): void {
  if (name === undefined) return;
  if (json === undefined) config.delete(name);
  else config.put(name, JSON.parse(json));
  write(config, rest);
}

async function main(words: string[]): Promise<void> {
  if (words.length === 0) await serve();
  else await log.transaction((tx) => write(tx.kv('config/', JSON), words));
}

main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
