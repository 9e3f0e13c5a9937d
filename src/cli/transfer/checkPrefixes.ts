import type { LogClient } from '../../client';
import { ForbiddenKeyError, RequestError } from '../../shared/requestErrors';
import { ConfinedKeys, describePrefixes } from '../../http/access/ConfinedKeys';
import { TRANSFER_FIRST_DEADLINE_MS } from '../../limits/transfer';
import type { CheckedFile } from './CheckedFile';
import type { InputLog } from './logOfLine';

/**
 * Refuses a file with a key that has none of the prefixes to which the client's token is limited.
 *
 * @param storedTo the lines up to this one are stored, perhaps with another token
 * @throws ForbiddenKeyError; the errors of the file; the signal's reason
 */
export async function checkPrefixes(
  file: Pick<CheckedFile, 'logs' | 'name' | 'filter'>,
  storedTo: number,
  client: Pick<LogClient, 'info'>,
  signal: AbortSignal,
): Promise<void> {
  const prefixes = await prefixesOf(client, signal);
  if (prefixes === undefined) return;
  const keys = new ConfinedKeys(prefixes);
  const check = (logs: Iterable<InputLog>): void => {
    signal.throwIfAborted();
    for (const { key, line } of logs)
      if (line > storedTo && !keys.has(key))
        throw new ForbiddenKeyError(
          prefixes,
          `line ${line} of ${file.name}: the key ${JSON.stringify(key)} is not allowed: this token is only for ${describePrefixes(prefixes)}`,
        );
  };
  if (storedTo === 0) check(file.filter.controls.values().filter(({ kv }) => kv === 'put'));
  for await (const logs of file.logs()) check(logs);
}

/**
 * The prefixes of the client's token; undefined if it has none, or if `info` fails. An import must work
 * without `info`, since its token or a proxy may allow only appends. The node then refuses a forbidden key
 * when it arrives.
 */
async function prefixesOf(
  client: Pick<LogClient, 'info'>,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  try {
    return (await client.info({ signal, deadline: TRANSFER_FIRST_DEADLINE_MS })).prefixes;
  } catch (thrown) {
    if (signal.aborted || !(thrown instanceof RequestError)) throw thrown;
    return undefined;
  }
}
