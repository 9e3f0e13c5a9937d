import { AppendManyError, type LogClient, type NewLog } from '../../client';
import { FileError, toError } from '../../shared/errors';
import { TRANSFER_FIRST_DEADLINE_MS } from '../../limits/transfer';
import { grouped } from '../../system/ProgressLine';
import { ImportFilter } from './ImportFilter';
import { newLogOf, type InputLog } from './logOfLine';
import { readLogs } from './readLogs';
import { withEnding } from './transferErrors';

/**
 * Stores the logs of stdin as they come, and stops at the first bad line. Resolves with the numbers of logs
 * that are stored and left out.
 *
 * @param onProgress is called with the number of logs that are read
 * @param writeControls gets the consumers' control pairs, before any later log is sent
 * @throws RequestError or FileError, whose message says how many logs are stored
 */
export async function importStream(
  input: AsyncIterable<Buffer>,
  client: Pick<LogClient, 'appendMany' | 'since'>,
  signal: AbortSignal,
  onProgress: (read: number) => void,
  writeControls?: (controls: ReadonlyMap<string, InputLog>) => Promise<void>,
): Promise<{ logs: number; leftOut: ImportFilter['leftOut'] }> {
  const filter = new ImportFilter();
  const startedAt = Date.now();
  async function* logs(): AsyncGenerator<NewLog> {
    let read = 0;
    for await (const all of readLogs(chunksOf(input), 'stdin')) {
      const some = filter.pass(all);
      await writeControls?.(filter.controls);
      filter.controls.clear();
      for (const log of some) yield newLogOf(log, startedAt);
      onProgress((read += some.length));
    }
  }
  try {
    // A wrong address or token is reported before the first line comes.
    await client.since({ signal, deadline: TRANSFER_FIRST_DEADLINE_MS });
    const { count } = await client.appendMany(logs(), { signal });
    return { logs: count, leftOut: filter.leftOut };
  } catch (thrown) {
    if (!(thrown instanceof AppendManyError)) throw withEnding(thrown, 'nothing was stored');
    throw withEnding(thrown.cause, storedInWords(thrown));
  }
}

function storedInWords({ stored, uncertain }: AppendManyError): string {
  if (stored === 0)
    return uncertain === 0 ? 'nothing was stored' : `up to ${grouped(uncertain)} logs may be stored`;
  const first = stored === 1 ? 'the first log is' : `the first ${grouped(stored)} logs are`;
  return `${first} stored, and ${uncertain === 0 ? 'no later one is' : `the next ${grouped(uncertain)} may be`}`;
}

async function* chunksOf(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  try {
    yield* input;
  } catch (cause) {
    throw new FileError('FILE_FAILED', `stdin cannot be read (${toError(cause).message})`, { cause });
  }
}
