/** The activities that change and read pairs. */
import { PairPages } from '../../../src/client/pairs/PairPages';
import { WatchChecks } from './checks/WatchChecks';
import type { Activity, Program } from './Program';
import { wrap, type Undo } from './wrap';
import { codesOf, storing } from './writers';

export const PREFIX = 'pair/';
/** One begins with another, which a watch of that other key must not yield. */
export const KEYS = ['1', '12', '3', '4', '5'];

export const PAIR_ACTIVITIES: readonly Activity[] = [writeAtOnce, getAtOnce, watch];

/** So a few pairs fill several pages. */
export function shortenPages(): Undo {
  return wrap(PairPages.prototype, 'read', (read, _, after) => read(after, 2));
}

async function writeAtOnce(program: Program): Promise<void> {
  await Promise.all(Array.from({ length: program.random.between(1, 4) }, () => write(program)));
}

export function write(program: Program, key = program.random.pick(KEYS)): Promise<boolean> {
  const { random, client } = program;
  const { logs, profile } = program.world;
  const ifIndex = random.pick([0, logs.pairsAt(logs.last).get(PREFIX + key) ?? 0]);
  const options = {
    ...program.someOptions(),
    ...(profile.faults !== 'none' && random.perMille(300) && { ifIndex }),
  };
  const expected = { codes: codesOf(program, [options]) };
  if (random.perMille(350))
    return program.call(`delete ${key}`, options, expected, async () => {
      await client.kv(PREFIX).delete(key, options);
    });
  const tag = program.nextTag();
  return program.call(`put ${key} ${tag}`, options, expected, () =>
    storing(program, tag, client.kv(PREFIX).put(key, tag, options)),
  );
}

/** Waves of gets. Later ones begin while the requests of earlier ones are in flight. */
async function getAtOnce(program: Program): Promise<void> {
  const { random, process } = program;
  const calls: Promise<boolean>[] = [];
  for (let waves = random.between(1, 6); waves > 0; waves--) {
    for (let gets = random.pick([1, 2, 6]); gets > 0; gets--) calls.push(get(program));
    await process.sleep(random.between(0, program.world.profile.roundTrip));
  }
  await Promise.all(calls);
}

function get(program: Program): Promise<boolean> {
  const { logs } = program.world;
  const [key, options, known] = [program.random.pick(KEYS), program.someOptions(), logs.last];
  return program.call(`get the pair ${key}`, options, { codes: ['BAD_COMMAND'] }, async () => {
    const index = (await program.client.kv(PREFIX).get(key, options))?.index;
    for (let at = known; at <= logs.last; at++) if (logs.pairsAt(at).get(PREFIX + key) === index) return;
    program.process.violated(`Pairs: get ${key} returns ${index ?? 'none'} after log ${known}`);
  });
}

/** Watches until the round is over. It pauses at some marks, so that a trim can overtake it. */
function watch(program: Program): Promise<boolean> {
  const { random, process, roundSignal: signal } = program;
  const key = random.perMille(300) ? '1' : undefined;
  const checks = new WatchChecks(program, PREFIX, key);
  const read = async (): Promise<void> => {
    for await (const change of program.client
      .kv(PREFIX)
      .watch({ ...(key && { key }), ...(!program.closes && { signal }) })) {
      checks.got(change);
      if (change.type !== 'ready') continue;
      program.follows++;
      checks.waitsSince = Infinity;
      await process.sleep(random.pick([0, 3000]));
      checks.waitsSince = process.now();
    }
    if (!signal.aborted) process.violated('No end: a watch ends by itself');
  };
  return program.call(`watch ${key ?? 'all'}`, {}, { within: Infinity }, () =>
    program.world.times.during(read, checks.inTime),
  );
}
