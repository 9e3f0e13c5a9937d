/** Trims at nodes that protect consumers. The stories write the consumers' pairs themselves. */
import type { Retain } from '../../../../src/api';
import { formatRecord, recordKeysOf, type Progress } from '../../../../src/shared/consumers/records';
import { RequestError } from '../../../../src/shared/requestErrors';
import { TRIM_EFFECT_WAIT_MS } from '../../../../src/mokka/requests/KeptLogs';
import type { Room } from '../../../../src/storage/LogStore';
import { Random } from '../../../support/Random';
import type { Scenario, ScenarioOptions } from '../Scenario';
import { RETAINING } from './clocks';

const NAMES = ['mailer', 'search'];
const ROUNDS = 12;

/** A cluster that protects consumers, with files of a few logs each. */
export function withConsumers(retain: Retain | null): ScenarioOptions {
  return { ...RETAINING, settings: { ...RETAINING.settings, retain, consumers: true } };
}

/** Each keeps one node from learning of new logs. */
const FAULTS: readonly ((scenario: Scenario, node: number) => void)[] = [
  (scenario, node) => scenario.crash(node),
  (scenario, node) => scenario.wipe(node),
  (scenario, node) => scenario.freeze(node),
  (scenario, node) => scenario.cut([node]),
  (scenario, node) => {
    if (node === scenario.leader()) scenario.cut([node]);
    else scenario.intercept((_, to, words) => (to === node && words.startsWith('append') ? [] : null));
  },
];

/**
 * Consumers begin, save and are removed while one node fails. Retention trims, or else a user at that node.
 * No trim may pass a committed `needed` until the disks are full. A consumer begins at the end of the log, so
 * that also holds for a trim that was checked before it began.
 */
export function trimsBesideConsumers(scenario: Scenario): boolean {
  const { cluster } = scenario;
  const { checks, onStep, retain } = cluster;
  const random = new Random(cluster.settings.seed, 'consumers');
  let isFull = false;
  cluster.onStep = (process) => {
    onStep(process);
    if (!isFull && checks.trimmedTo >= firstNeeded(scenario))
      cluster.violated(`a trim up to ${checks.trimmedTo} passes a consumer at ${firstNeeded(scenario)}`);
  };
  // The first pair needs all members.
  scenario.expectAnswered(scenario.beginPut(scenario.leader(), 'other'));
  for (let round = 0; round < ROUNDS; round++) playRound(scenario, random);

  save(scenario, scenario.leader(), 'mailer', checks.committedLogs.length + 1);
  for (let count = 0; count < 40; count++) scenario.push(scenario.leader());
  scenario.wait(2000);
  const hasTrimmed = checks.trimmedTo > 0;
  isFull = true;
  setRoom(scenario, 'full');
  scenario.wait(1000);
  if (retain === null) scenario.trim(random.pick(scenario.nodes), firstNeeded(scenario));
  scenario.until('a trim on full disks passes a consumer', () => checks.trimmedTo >= firstNeeded(scenario));
  return hasTrimmed;
}

/** A trim past a consumer begins on full disks, and makes room. It is then repeated at each node. */
export function repeatedTrim(scenario: Scenario): boolean {
  const { cluster, nodes } = scenario;
  const leader = scenario.leader();
  save(scenario, leader, 'mailer', 1);
  // Each file gets pairs, so the trim takes many steps.
  for (let count = 0; count < 60; count++) scenario.expectAnswered(scenario.beginPut(leader, `k${count}`));
  const last = cluster.checks.committedLogs.length;
  setRoom(scenario, 'full');
  scenario.wait(1000);
  const tries = [beginTrim(scenario, leader, last, false)];
  scenario.until('the first file is trimmed', () => cluster.checks.trimmedTo > 0);
  setRoom(scenario, 'some');
  scenario.until(
    'the leader has room',
    () => cluster.processAt(leader)?.mokka['replicatedLog'].fullness === null,
  );
  const isInFlight = cluster.checks.trimmedTo < last;
  tries.push(...nodes.map((node) => beginTrim(scenario, node, last, false)));
  scenario.until('all tries are answered', () => tries.every((isAnswered) => isAnswered()));
  return isInFlight;
}

/** Disks get room a second after a safe trim. Later they are full again, until one needed file is trimmed. */
export function retentionOnFullDisks(scenario: Scenario): boolean {
  const { cluster } = scenario;
  const { checks, onStep } = cluster;
  const leader = scenario.leader();
  const needed = 20;
  const fillUntilTrimOf = (logNumber: number, allowedTo: number): void => {
    cluster.onStep = (process) => {
      onStep(process);
      if (checks.trimmedTo > allowedTo)
        cluster.violated(`retention trims up to ${checks.trimmedTo}, where ${allowedTo} makes room`);
    };
    setRoom(scenario, 'full');
    scenario.until(`log ${logNumber} is trimmed`, () => checks.trimmedTo >= logNumber);
    scenario.wait(1000);
    setRoom(scenario, 'some');
    scenario.wait(2 * TRIM_EFFECT_WAIT_MS);
  };
  save(scenario, leader, 'mailer', needed);
  for (let count = 0; count < 60; count++) scenario.push(leader);
  const { disk } = cluster.machine(leader);
  const fileEnds = disk.trimmable().map(({ last }) => disk.entryAt(last)?.logNumber ?? 0);
  fillUntilTrimOf(1, needed - 1);
  fillUntilTrimOf(needed, fileEnds.find((end) => end >= needed) ?? 0);
  return true;
}

function setRoom({ cluster }: Scenario, room: Room): void {
  for (const { disk } of cluster.machines) disk.room = room;
}

function playRound(scenario: Scenario, random: Random): void {
  const { cluster, nodes } = scenario;
  scenario.until('all vote', () => nodes.every((node) => scenario.membership(node) === 'voter'));
  scenario.expectEqualLogs();
  const failed = random.pick([...nodes, scenario.leader()]);
  random.pick(FAULTS)(scenario, failed);
  const leader = scenario.leader(nodes.filter((node) => node !== failed));
  for (const name of NAMES) changeConsumer(scenario, leader, name, random);
  for (let count = random.between(1, 20); count > 0; count--) scenario.push(leader);
  scenario.wait(random.below(700));
  scenario.start(failed);
  const last = cluster.checks.committedLogs.length;
  const index = random.pick([last, Math.min(last, firstNeeded(scenario) - random.below(2))]);
  const isAnswered = cluster.retain === null ? beginTrim(scenario, failed, index) : () => true;
  scenario.wait(random.below(100));
  scenario.thaw(failed);
  scenario.heal();
  scenario.intercept(() => null);
  scenario.until('the trim is answered', isAnswered);
}

function changeConsumer(scenario: Scenario, node: number, name: string, random: Random): void {
  const [needed, end] = [neededBy(scenario, name), scenario.cluster.checks.committedLogs.length + 1];
  if (random.perMille(300)) return;
  if (needed === Infinity) save(scenario, node, name, end);
  else if (random.perMille(400)) save(scenario, node, name, random.between(needed, end));
  else scenario.expectAnswered(scenario.beginDelete(node, recordKeysOf(name).control));
}

function save(scenario: Scenario, node: number, name: string, needed: number): void {
  const [{ control, progress }, generation] = [recordKeysOf(name), 'first'];
  const put = (key: string, value: string): void =>
    scenario.expectAnswered(scenario.beginPut(node, key, undefined, value));
  // The history tells puts apart by their values.
  const count = scenario.committed;
  put(progress, formatRecord({ generation, next: needed, behind: {}, marksFrom: count, needed }));
  put(control, formatRecord({ generation, keyPrefix: '', order: 'key', retries: count }));
}

/** Begins a trim, which may be refused only for a consumer. The result says whether it is answered. */
function beginTrim(scenario: Scenario, node: number, index: number, mayBeRefused = true): () => boolean {
  const process = scenario.cluster.processAt(node);
  let isAnswered = false;
  const refused = (thrown: unknown): void => {
    if (!(
      mayBeRefused &&
      thrown instanceof RequestError &&
      thrown.code === 'CHANGE_REFUSED' &&
      index >= firstNeeded(scenario)
    ))
      scenario.cluster.violated(`the trim up to ${index} fails with ${String(thrown)}`);
  };
  process?.handle(
    () =>
      void process.mokka
        .trim(index)
        .catch(refused)
        .finally(() => (isAnswered = true)),
  );
  return () => isAnswered;
}

function firstNeeded(scenario: Scenario): number {
  return Math.min(...NAMES.map((name) => neededBy(scenario, name)));
}

/** By the committed pairs; Infinity if there is no such consumer. */
function neededBy({ cluster }: Scenario, name: string): number {
  const [{ present }, { control, progress }] = [cluster.checks.pairs, recordKeysOf(name)];
  const saved = present.has(control) ? present.get(progress) : undefined;
  return saved === undefined ? Infinity : (JSON.parse(saved.value) as Progress).needed;
}
