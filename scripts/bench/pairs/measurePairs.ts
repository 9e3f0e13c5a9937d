import { measureHandover } from '../expiry/handover';
import { measureHolders } from '../expiry/holders';
import { measureKilledHolder } from '../expiry/killedHolder';
import { measureMassExpiry } from '../expiry/massExpiry';
import type { KvRow } from '../options';
import type { Run } from '../Run';
import { clusterWithPairs } from './fills';
import { measureCopies, measureList } from './latencies';
import { measureRates } from './rates';
import { measureRetention, putMany } from './retention';
import { measureSessions } from './sessions';
import { measureStart } from './start';
import { measureTransactions } from './transactions';

/** The rows of `--kv`. They share clusters, because a long log takes minutes to fill. */
export async function measurePairs(run: Run): Promise<void> {
  const wants = (...rows: KvRow[]): boolean => rows.some((row) => run.options.kvRows.includes(row));
  if (wants('transactions')) await measureTransactions(run);
  if (wants('killed')) await measureKilledHolder(run);
  if (wants('handover')) await measureHandover(run);
  if (wants('holders')) await measureHolders(run);
  if (wants('expiry')) await measureMassExpiry(run);
  if (wants('sessions')) await measureSessions(run);
  if (wants('rates', 'copies')) {
    const short = await clusterWithPairs(run);
    if (wants('rates')) await measureRates(run, short);
    if (wants('copies')) await measureCopies(run, short);
    await short.cluster.end();
  }
  if (!wants('retention', 'list', 'start')) return;
  const long = await clusterWithPairs(run);
  const withoutRetention = await putMany(run, long);
  if (wants('list')) await measureList(run, long);
  if (wants('start')) await measureStart(run, long);
  await long.cluster.end();
  if (wants('retention')) await measureRetention(run, withoutRetention);
}
