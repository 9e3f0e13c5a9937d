/** The activities of the programs beside a consumer. */
import type { ConsumerChecks } from '../checks/ConsumerChecks';
import type { Activity, Program } from '../Program';
import { codesOf, storing } from '../writers';
import { SHARED_KEY } from './plan';

/** With this many unfinished events, programs append no more. So a schedule ends soon. */
const BACKLOG_EVENTS = 30;

export function producersFor(checks: ConsumerChecks): Activity[] {
  return [produce, disturb, trim].map((activity) => (program) => activity(program, checks));
}

/** Appends a row of events, half of them with one key. */
async function produce(program: Program, { plan, unfinished }: ConsumerChecks): Promise<void> {
  if (unfinished.length >= BACKLOG_EVENTS) return;
  const { random, process, roundSignal } = program;
  const [busyKey, pauseMax] = [random.pick(plan.keys), random.pick([0, 5, 50])];
  const calls: Promise<boolean>[] = [];
  for (let left = random.between(1, 16); left > 0 && !roundSignal.aborted; left--) {
    calls.push(write(program, 'append', random.pick([busyKey, random.pick(plan.keys)])));
    await process.sleep(random.between(0, pauseMax));
  }
  await Promise.all(calls);
}

/** Causes a conflict, or writes a log that a reader must leave out. */
function disturb(program: Program, { plan }: ConsumerChecks): Promise<boolean> {
  const { random } = program;
  if (random.perMille(200)) return write(program, 'append', 'other');
  return write(program, 'put', random.pick([SHARED_KEY, random.pick(plan.keys)]));
}

function write(program: Program, kind: 'append' | 'put', key: string): Promise<boolean> {
  const [{ client }, tag] = [program, program.nextTag()];
  return program.call(`${kind} ${tag} to ${key}`, {}, { codes: codesOf(program, []) }, () =>
    storing(program, tag, kind === 'put' ? client.kv().put(key, tag) : client.append(key, tag)),
  );
}

async function trim(program: Program, checks: ConsumerChecks): Promise<void> {
  const { plan, saved } = checks;
  const { floor, last } = program.world.logs;
  if (saved === null || program.random.perMille(800)) return;
  const index = plan.trimsBefore === null ? program.random.between(floor, last) : saved[plan.trimsBefore] - 1;
  if (index <= floor) return;
  const force = plan.trimsBefore !== 'needed' && !(plan.hasDeaths && program.random.perMille(950));
  // The refusal of a second try says nothing about the first one.
  const codes = plan.hasDeaths && !force ? ['CHANGE_REFUSED', 'UNKNOWN_OUTCOME'] : [];
  await program.call(`trim ${index}${force ? ' with force' : ''}`, {}, { codes }, async () => {
    const succeeded = checks.trimBegins(index, force);
    await program.client.trim(index, { force });
    succeeded();
  });
}
