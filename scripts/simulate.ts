/**
 * `npm run simulate`: runs schedules of the deterministic simulator (test/simulation) and ends with 0 only if
 * all passed, or if the bug that it was to plant was caught; with 1 if not, with 2 and one line on stderr for
 * arguments that it does not understand.
 */
import { randomInt } from 'node:crypto';
import { createRequire } from 'node:module';
import { parseArgs } from 'node:util';
import { describeProgress, ProgressLine } from '../src/system/ProgressLine';
import { toError } from '../src/shared/errors';
import { MEMBERS_MAX } from '../src/limits/config';
import { runClientSchedule } from '../test/simulation/client/ClientSchedule';
import { CLIENT_PLANTS, type ClientPlant } from '../test/simulation/client/plants';
import { rewriteSeeds } from '../test/simulation/plants/caught/rewriteSeeds';
import { CLIENT_SEARCHES, NODE_SEARCHES } from '../test/simulation/plants/caught/searches';
import { plants } from '../test/simulation/plants/plants';
import { seedWithPairs } from '../test/simulation/simulator/pairs/pairPlan';
import { seedWithExpiry } from '../test/simulation/simulator/expiry/expiryPlan';
import { seedWithTransactions } from '../test/simulation/simulator/transactions/bankPlan';
import type { Plant } from '../test/simulation/simulator/Plant';
import {
  runSchedule,
  type ScheduleOptions,
  type ScheduleResult,
} from '../test/simulation/simulator/Schedule';
import { shrink } from '../test/simulation/simulator/shrink';
import { seedWithErasures } from '../test/simulation/simulator/erasure/erasurePlan';

const SHOWN_EVENTS = 60;
const CLIENT_PLANT_NAMES = CLIENT_PLANTS.map(({ name }) => name).join(', ');

const USAGE = `npm run simulate -- [--schedules N] [--seed S] [--size K] [--seconds V] [--plant NAME] [--shrink] [--client]

Runs clusters in a simulated world, with faults, and checks that nothing committed is ever lost.
  --schedules N   how many (default 100; with --seconds no limit); schedule i has the seed S + i
  --seed S        the first seed (default: a random one)
  --size K        members, 1 to ${MEMBERS_MAX} (default: chosen by the seed)
  --seconds V     begins no schedule after V seconds
  --plant NAME    plants a known bug, and stops at the first schedule that catches it; status 0 says CAUGHT.
                  NAME is one of ${namesOf((plant) => plant.scenario === undefined)};
                  scenarios catch ${namesOf((plant) => plant.scenario !== undefined)}:
                  npx jest test/simulation/plants -t NAME
  --shrink        cuts the first schedule that fails to a shorter one that fails
  --only A,B,C    runs only these faults and client steps of each schedule, by number
  --events N      how many of the last events a failure shows (default ${SHOWN_EVENTS})
  --pairs         skips the seeds whose schedules have no pairs
  --transactions  the same for transactions
  --expiry        the same for pairs with a TTL
  --erasures      the same for erasures
  --client        runs the JavaScript client against three nodes instead. It takes no --size, --shrink, --pairs, --transactions, --expiry, --erasures or --only.
                  Its bugs for --plant are ${CLIENT_PLANT_NAMES}
  --rewrite-seeds finds a seed that catches each planted bug, and saves it in test/simulation/plants/caught/firstSeeds.json.
                  With --client it takes only the client's bugs, and with --plant only one.
                  The search begins at the saved seed. With --plant, --seed gives another beginning.`;

const DEFAULT_SCHEDULES = 100;
const SEED_MAX = 2 ** 48;

function namesOf(which: (plant: Plant) => boolean): string {
  return [...plants.values()]
    .filter(which)
    .map(({ name }) => name)
    .join(', ');
}

/** Failing schedules that are described in words. */
const SHOWN_FAILURES_MAX = 3;

interface Options {
  readonly schedules: number;
  readonly seed: number;
  readonly size: number | null;
  readonly seconds: number;
  readonly plant: string | null;
  readonly shrink: boolean;
  readonly pairs: boolean;
  readonly transactions: boolean;
  readonly expiry: boolean;
  readonly erasures: boolean;
  readonly events: number;
  readonly run: (seed: number) => Promise<Outcome>;
}

/** The result of a schedule, of the nodes or of the client. */
interface Outcome extends Pick<ScheduleResult, 'failure' | 'trace'> {
  readonly kind: string;
  /** Runs it again, in words. `flags` replay it, beside its seed. */
  replay(shorter: boolean): Promise<Pick<ScheduleResult, 'failure' | 'words'> & { readonly flags: string }>;
}

async function main(): Promise<void> {
  const values = readArguments();
  if (values.help === true) console.log(USAGE);
  else if (values['rewrite-seeds'] === true) await rewriteChosenSeeds(values);
  else await runSchedules(readOptions(values));
}

async function rewriteChosenSeeds(values: Arguments): Promise<void> {
  const { client, plant, seed } = values;
  const other = Object.keys(values).find(
    (name) => !['rewrite-seeds', 'client', 'plant', 'seed'].includes(name),
  );
  if (other !== undefined) throw new Error(`--rewrite-seeds takes no --${other}`);
  if (seed !== undefined && plant === undefined)
    throw new Error('--rewrite-seeds takes --seed only with --plant');
  const all = client === true ? CLIENT_SEARCHES : [...NODE_SEARCHES, ...CLIENT_SEARCHES];
  const chosen = all.filter(({ name }) => plant === undefined || name === plant);
  if (chosen.length === 0)
    throw new Error(`there is no planted bug '${plant?.slice(0, 40) ?? ''}'; --help lists them`);
  const from = readNumber('--seed', seed, 0, SEED_MAX);
  // Scenarios use jest's global `expect`.
  const { expect } = createRequire(require.resolve('jest'))('expect') as { expect: unknown };
  Object.assign(globalThis, { expect });
  if (!(await rewriteSeeds(chosen, { from, print: console.log }))) process.exitCode = 1;
}

async function runSchedules(options: Options): Promise<void> {
  const { size, plant } = options;
  let { seed } = options;
  console.log(
    `seed ${seed} size ${size ?? 'any'} schedules ${options.schedules} seconds ${options.seconds} plant ${plant ?? 'none'}`,
  );
  const started = performance.now();
  const elapsed = (): number => (performance.now() - started) / 1000;
  const progress = new ProgressLine();
  // The seed is to be seen also where a schedule never ends, or ends the process: at a terminal in the
  // progress line, elsewhere at the beginning of the schedule's own line.
  const showsProgress = process.stderr.isTTY;
  let passed = 0;
  let failed = 0;
  for (let number = 0; number < options.schedules && elapsed() < options.seconds; number++, seed++) {
    if (options.pairs) seed = seedWithPairs(seed);
    if (options.transactions) seed = seedWithTransactions(seed);
    if (options.expiry) seed = seedWithExpiry(seed);
    if (options.erasures) seed = seedWithErasures(seed);
    const begun = `seed ${seed}`;
    if (showsProgress) progress.show(`${begun}, ${describeDone(options, number, elapsed())}`);
    else process.stdout.write(begun);
    const result = await options.run(seed);
    progress.clear();
    const outcome = result.failure === null ? 'passed' : `FAILED: ${result.failure}`;
    const ended = ` ${result.kind} trace ${result.trace} ${outcome}`;
    console.log(showsProgress ? begun + ended : ended);
    if (result.failure === null) passed++;
    else if (++failed <= SHOWN_FAILURES_MAX)
      await printFailure(options, seed, result, options.shrink && failed === 1);
    if (plant !== null && failed > 0) {
      console.log(`CAUGHT ${plant} with ${begun}`);
      return;
    }
  }
  console.log(
    plant === null ? `${passed} passed, ${failed} failed` : `NOT CAUGHT ${plant} in ${passed} schedules`,
  );
  if (failed > 0 || plant !== null) process.exitCode = 1;
}

function describeDone({ schedules, seconds }: Options, count: number, elapsed: number): string {
  return schedules === Infinity
    ? describeProgress({ done: elapsed, total: seconds, unit: 'seconds', elapsed: elapsed * 1000 })
    : describeProgress({ done: count, total: schedules, unit: 'schedules', elapsed: elapsed * 1000 });
}

function schedulesOfNodes(given: Pick<ScheduleOptions, 'size' | 'plant' | 'only'>): Options['run'] {
  return async (seed) => {
    const schedule = { ...given, seed, words: false };
    const { plan, failure, trace } = await runSchedule(schedule);
    const replay: Outcome['replay'] = async (shorter) => {
      const only = shorter ? new Set(await shrink(schedule)) : given.only;
      const flags = [
        given.size === null ? '' : ` --size ${given.size}`,
        given.plant === null ? '' : ` --plant ${given.plant.name}`,
        only === null ? '' : ` --only ${[...only].join(',') || 'none'}`,
      ].join('');
      return { ...(await runSchedule({ ...schedule, only, words: true })), flags };
    };
    return { kind: `size ${plan.settings.size} ${plan.kind}`, failure, trace, replay };
  };
}

function schedulesOfClient(plant: ClientPlant | null): Options['run'] {
  const flags = plant === null ? ' --client' : ` --client --plant ${plant.name}`;
  return async (seed) => {
    const { profile, failure, trace } = await runClientSchedule({ seed, plant, words: false });
    const replay: Outcome['replay'] = async () => ({
      ...(await runClientSchedule({ seed, plant, words: true })),
      flags,
    });
    return { kind: profile.name, failure, trace, replay };
  };
}

/** Reports a failed schedule: the command that replays it, and its last events in words. */
async function printFailure(
  { events }: Options,
  seed: number,
  outcome: Outcome,
  shorter: boolean,
): Promise<void> {
  const { words, failure, flags } = await outcome.replay(shorter);
  console.log(`  last events:`);
  for (const line of words.slice(-events)) console.log(`  ${line}`);
  console.log(`  failure: ${describe(failure)}`);
  console.log(`  replay: npm run simulate -- --schedules 1 --seed ${seed}${flags}`);
}

function describe(failure: ScheduleResult['failure']): string {
  return failure ?? 'it passed this time: the simulator is not deterministic, which is a bug';
}

function readArguments() {
  const { values } = parseArgs({
    options: {
      schedules: { type: 'string' },
      seed: { type: 'string' },
      size: { type: 'string' },
      seconds: { type: 'string' },
      plant: { type: 'string' },
      only: { type: 'string' },
      shrink: { type: 'boolean' },
      events: { type: 'string' },
      pairs: { type: 'boolean' },
      transactions: { type: 'boolean' },
      expiry: { type: 'boolean' },
      erasures: { type: 'boolean' },
      client: { type: 'boolean' },
      'rewrite-seeds': { type: 'boolean' },
      help: { type: 'boolean' },
    },
  });
  return values;
}

type Arguments = ReturnType<typeof readArguments>;

function readOptions(values: Arguments): Options {
  const { schedules, seed, seconds, plant, only, client = false } = values;
  const size = readNumber('--size', values.size, 1, MEMBERS_MAX);
  const { shrink, pairs, transactions, expiry, erasures } = values;
  if (
    client &&
    [values.size, only, shrink, pairs, transactions, expiry, erasures].some((value) => value !== undefined)
  )
    throw new Error(
      '--client takes no --size, --shrink, --pairs, --transactions, --expiry, --erasures or --only',
    );
  const planted = plants.get(plant ?? '');
  return {
    schedules:
      readNumber('--schedules', schedules, 1, SEED_MAX) ??
      (seconds === undefined ? DEFAULT_SCHEDULES : Infinity),
    seed: readNumber('--seed', seed, 0, SEED_MAX) ?? randomInt(2 ** 32),
    size,
    seconds: readNumber('--seconds', seconds, 1, 1_000_000) ?? Infinity,
    plant: plant ?? null,
    shrink: shrink === true,
    pairs: pairs === true || planted?.needsPairs === true,
    transactions: transactions === true || planted?.needsTransactions === true,
    expiry: expiry === true || planted?.needsExpiry === true,
    erasures: [erasures, planted?.needsErasures].includes(true),
    events: readNumber('--events', values.events, 1, 1_000_000) ?? SHOWN_EVENTS,
    run: client
      ? schedulesOfClient(readClientPlant(plant))
      : schedulesOfNodes({ size, plant: readPlant(plant), only: only === undefined ? null : readOnly(only) }),
  };
}

function readNumber(option: string, text: string | undefined, low: number, high: number): number | null {
  if (text === undefined) return null;
  const number = Number(text);
  if (!/^\d{1,16}$/.test(text) || number < low || number > high)
    throw new Error(`${option} is a whole number from ${low} to ${high}, not '${text.slice(0, 40)}'`);
  return number;
}

function readPlant(name: string | undefined): Plant | null {
  if (name === undefined) return null;
  const plant = plants.get(name);
  if (plant === undefined)
    throw new Error(`there is no planted bug '${name.slice(0, 40)}'; there are ${namesOf(() => true)}`);
  if (plant.scenario !== undefined)
    throw new Error(
      `'${plant.name}' is for the scenario '${plant.scenario}', not for random schedules: npx jest test/simulation/plants -t ${plant.name}`,
    );
  return plant;
}

function readClientPlant(name: string | undefined): ClientPlant | null {
  if (name === undefined) return null;
  const plant = CLIENT_PLANTS.find((each) => each.name === name);
  if (plant === undefined)
    throw new Error(`the client has no planted bug '${name.slice(0, 40)}'; there are ${CLIENT_PLANT_NAMES}`);
  return plant;
}

function readOnly(list: string): ReadonlySet<number> {
  if (list === 'none') return new Set();
  return new Set(list.split(',').map((text) => readNumber('--only', text, 0, 1_000_000) ?? 0));
}

main().catch((thrown: unknown) => {
  console.error(`simulate: ${toError(thrown).message.replaceAll('\n', ' ')}`);
  process.exitCode = 2;
});
