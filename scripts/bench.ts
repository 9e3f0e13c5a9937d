/**
 * `npm run bench`: starts clusters of real nodes, loads them, and prints what came out: `--help` lists what
 * it can measure. Rows go to stdout, everything else to stderr. Status 2 for options that are wrong, 1 for a
 * run that failed.
 */
import { accessSync, constants, mkdirSync, statfsSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { ProgressLine } from '../src/system/ProgressLine';
import { StartError } from '../src/shared/errors';
import { resolveCommit } from './bench/against/commitBuild';
import { measureAgainst } from './bench/against/measureAgainst';
import { measureConsumers } from './bench/consumers/measureConsumers';
import { measureNames } from './bench/measures/names';
import { compareFailover, comparePeers } from './bench/measures/peers';
import { measureBackups } from './bench/measures/backups';
import { measureCatchUp } from './bench/measures/catchUp';
import { compareClients } from './bench/measures/clients';
import { measureClientPauses } from './bench/measures/clientPauses';
import { measureEmbedded } from './bench/measures/embedded';
import { measureErasure } from './bench/measures/erasure';
import { measureFailover } from './bench/measures/failover';
import { measureGrow } from './bench/measures/grow';
import { measureHttp } from './bench/measures/http';
import { measureKeys } from './bench/measures/keys';
import { measureLoads } from './bench/measures/loads';
import { measureOutbox } from './bench/measures/outbox';
import { measureReaders } from './bench/measures/readers';
import { measureRestart } from './bench/measures/restart';
import { measureSlowDisk } from './bench/measures/slowDisk';
import { measureTransfer } from './bench/measures/transfer';
import { type BenchOptions, readOptions, USAGE } from './bench/options';
import { measurePairs } from './bench/pairs/measurePairs';
import { measureWatches } from './bench/pairs/watches';
import { barPlotSvg } from './bench/report/barPlot';
import { panelsOf, plotSvg } from './bench/report/plot';
import type { Row, Run } from './bench/Run';
import { RunLife } from './bench/RunLife';
import { formatTables } from './bench/report/table';

const DEFAULT_DIRECTORY = 'data';

/** statfs' type of a file system in memory, where a sync costs nothing. */
const TMPFS = 0x01021994;

async function main(): Promise<void> {
  const options = readOptions(process.argv.slice(2), process.env);
  if (options === 'help') {
    console.log(USAGE);
    return;
  }
  checkPlot(options.plot);
  const against = options.against === undefined ? undefined : resolveCommit(options.against);
  const life = new RunLife();
  try {
    const progress = new ProgressLine();
    await measure({ ...options, against }, life, progress);
    await life.end(0);
  } catch (thrown) {
    life.fail(thrown);
  }
}

async function measure(options: BenchOptions, life: RunLife, progress: ProgressLine): Promise<void> {
  const directory = resolve(options.directory ?? DEFAULT_DIRECTORY);
  mkdirSync(directory, { recursive: true });
  if (statfsSync(directory).type === TMPFS)
    progress.note(`${directory} is in memory, not on a disk: syncs cost nothing there`);
  const rows: Row[] = [];
  const report = (row: Row): void => {
    rows.push(row);
    progress.clear();
    if (options.json) process.stdout.write(`${JSON.stringify(row)}\n`);
  };
  await runMeasures({ options, directory, life, progress, report });
  if (!options.json) process.stdout.write(formatTables(rows));
  if (options.plot !== undefined) writeFileSync(options.plot, barPlotSvg(rows) ?? plotSvg(panelsOf(rows)));
}

async function runMeasures(run: Run): Promise<void> {
  const { options } = run;
  if (options.against !== undefined) return measureAgainst(run, options.against);
  const { get, failover, peers, mode } = options;
  const measures: readonly [option: number | boolean, measure: (run: Run) => Promise<void>][] = [
    [options.kv, measurePairs],
    [options.consumers, measureConsumers],
    [options.watches, measureWatches],
    [options.slowDisk, measureSlowDisk],
    [options.embedded, measureEmbedded],
    [options.keys, measureKeys],
    [options.names, measureNames],
    [options.import, measureTransfer],
    [options.backup, measureBackups],
    [options.erase, measureErasure],
    [options.outbox, measureOutbox],
    [options.http, measureHttp],
    [options.readers, measureReaders],
    [options.grow, measureGrow],
    [failover, measureFailover],
    [peers && failover, compareFailover],
    [options.catchUp, measureCatchUp],
    [options.restart, measureRestart],
    [failover, measureClientPauses],
  ];
  const named = measures.filter(([option]) => Boolean(option));
  for (const [, measureNamed] of named) await measureNamed(run);
  const others = named.length > 0;
  if (peers && !others) await comparePeers(run);
  else if (mode === 'client' && !others) await compareClients(run);
  else if (get || !others) await measureLoads(run);
}

/** A run may take minutes: that its plot cannot be written must be known before. */
function checkPlot(plot: string | undefined): void {
  if (plot === undefined) return;
  try {
    accessSync(dirname(resolve(plot)), constants.W_OK);
  } catch {
    throw new StartError('BAD_CONFIG', `--plot ${plot}: its directory is not there, or not to be written to`);
  }
}

main().catch((thrown: unknown) => {
  if (!(thrown instanceof StartError)) throw thrown;
  process.stderr.write(`bench: ${thrown.message} (--help lists the options)\n`);
  process.exitCode = thrown.exitStatus;
});
