/** The command line and the report that `npm run fuzz` and `npm run torture` share. */
import { parseArgs } from 'node:util';
import { ProgressLine } from '../src/system/ProgressLine';
import { toError } from '../src/shared/errors';

/** The largest seed. */
const SEED_MAX = 2 ** 48;

/** The options of a trial. */
export interface TrialOptions {
  /** How much of its unit it is to do. */
  readonly amount: number;
  readonly seed: number;
  /** Reports an event. */
  readonly say: (line: string) => void;
  /** Reports how much of the amount is done. */
  readonly onProgress: (done: number) => void;
  /** Aborted when it is to end early. */
  readonly signal: AbortSignal;
}

/** How a trial ended. */
export interface TrialResult {
  /** The fault that was found; null when there was none. */
  readonly fault: string | null;
  /** How often each thing happened. */
  readonly counts: Iterable<readonly [string, number]>;
  /** More text for the report. */
  readonly words: string;
  /** The folder that was kept because something was wrong. */
  readonly folder?: string | null;
}

/** Real nodes are put to the test, by a seed. */
export interface Trial {
  readonly name: string;
  /** The unit of the amount: the name of its option. */
  readonly unit: string;
  readonly least: number;
  readonly most: number;
  readonly usual: number;
  readonly run: (options: TrialOptions) => Promise<TrialResult>;
  readonly mode?: Mode;
}

/** Another run of a trial, and the option that chooses it. */
interface Mode {
  readonly option: `--${string}`;
  /** A number that only this run takes. It is 0 unless its option is given. */
  readonly size: { readonly option: `--${string}`; readonly most: number };
  readonly run: (options: TrialOptions, size: number) => Promise<TrialResult>;
}

/** Runs a trial as a program: status 0 only if nothing was wrong, 1 if something was, 2 for wrong options. */
export function runTrial(trial: Trial): void {
  statusOf(trial).then(
    (status) => (process.exitCode = status),
    (error: unknown) => {
      console.error(`${trial.name}: ${toError(error).message.replaceAll('\n', ' ')}`);
      process.exitCode = 2;
    },
  );
}

async function statusOf(trial: Trial): Promise<number> {
  const { name, unit, least, most, usual, mode } = trial;
  const modeUsage = mode === undefined ? '' : `[${mode.option} [${mode.size.option} 0..${mode.size.most}]] `;
  const usage = `usage: npm run ${name} -- ${modeUsage}--${unit} N --seed N (whole numbers, ${unit} from ${least} to ${most})`;
  const { values }: { values: Record<string, string | boolean | undefined> } = parseArgs({
    options: {
      help: { type: 'boolean' },
      ...(mode === undefined
        ? {}
        : { [mode.option.slice(2)]: { type: 'boolean' }, [mode.size.option.slice(2)]: { type: 'string' } }),
      [unit]: { type: 'string', default: String(usual) },
      seed: { type: 'string', default: String(Math.floor(Math.random() * 2 ** 31)) },
    },
  });
  if (values['help'] === true) {
    console.log(usage);
    return 0;
  }
  const amount = wholeNumber(values[unit]);
  const seed = wholeNumber(values['seed']);
  const chosen = mode !== undefined && values[mode.option.slice(2)] === true ? mode : null;
  const size = wholeNumber(values[mode?.size.option.slice(2) ?? ''] ?? '0');
  if (!(amount >= least && amount <= most && seed <= SEED_MAX && size <= (chosen?.size.most ?? 0))) {
    console.error(usage);
    return 2;
  }
  const options = `--${unit} ${amount} --seed ${seed}`;
  if (chosen === null) return passed(trial, amount, seed, options);
  const run: Trial['run'] = (trialOptions) => chosen.run(trialOptions, size);
  return passed({ ...trial, run }, amount, seed, `${chosen.option} ${chosen.size.option} ${size} ${options}`);
}

async function passed(trial: Trial, amount: number, seed: number, options: string): Promise<number> {
  const { name, unit } = trial;
  const progress = new ProgressLine();
  const print = (line: string): void => {
    progress.clear();
    console.log(line);
  };
  print(`${name} ${options}`);
  const started = performance.now();
  const seconds = (): string => ((performance.now() - started) / 1000).toFixed(1);
  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stop.abort());
  const { fault, counts, words, folder } = await trial.run({
    amount,
    seed,
    say: (line) => print(`${seconds().padStart(7)} s  ${line}`),
    onProgress: (done) => progress.count(Math.min(done, amount), amount, unit),
    signal: stop.signal,
  });
  for (const [counted, count] of counts) print(`${String(Math.round(count)).padStart(9)}  ${counted}`);
  print(words);
  if (fault === null) {
    print(`${seconds()} s, 1 passed, 0 failed`);
    return 0;
  }
  print(`FAULT: ${fault}`);
  const kept = folder == null ? '' : `kept in ${folder}; `;
  print(`${kept}again: npm run ${name} -- ${options}`);
  print('0 passed, 1 failed');
  return 1;
}

/** NaN for anything else. */
function wholeNumber(text: string | boolean | undefined): number {
  return typeof text === 'string' && /^\d{1,15}$/.test(text) ? Number(text) : NaN;
}
