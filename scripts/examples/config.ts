/** Settings that instances share. `config.ts` is an instance, and `config.ts dark true` sets one: see docs/recipes.md. */
import { connect } from 'mokka-cluster/client';

const { MOKKA_URL = '', MOKKA_TOKEN = '' } = process.env;

const config = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN }).kv<unknown>('config/', JSON);

async function serve(): Promise<void> {
  const settings = new Map<string, unknown>();
  let isReady = false;
  for await (const change of config.watch({ deadline: Infinity })) {
    if (change.type === 'put') settings.set(change.key, change.value);
    else if (change.type === 'delete') settings.delete(change.key);
    else isReady = true;
    if (isReady) console.log(JSON.stringify(Object.fromEntries(settings)));
  }
}

async function main([name, json]: string[]): Promise<void> {
  if (name === undefined) await serve();
  else if (json === undefined) await config.delete(name);
  else await config.put(name, JSON.parse(json));
}

main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
