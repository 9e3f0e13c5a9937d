/** The activities that read the log. */
import { RequestError } from '../../../src/shared/requestErrors';
import type { KeyOptions } from '../../../src/client';
import { ReaderChecks } from './checks/ReaderChecks';
import type { Activity, Program } from './Program';
import { codesOf, KEYS, QUIET_KEY } from './writers';

export const READERS: readonly Activity[] = [
  get,
  latest,
  latestAtOnce,
  insist,
  entries,
  scan,
  follow,
  follow,
  followFromEnd,
];

const SELECTIONS: readonly KeyOptions[] = [{}, {}, { key: 'b' }, { keyPrefix: 'a' }, { key: QUIET_KEY }];

const codes = ['TRIMMED', 'BAD_COMMAND'];

/** Nodes wait for whole seconds, so a wait that is repeated may be longer by this, ms. */
const WAIT_ROUNDING_MS = 1000;

function get(program: Program): Promise<boolean> {
  const { last } = program.world.logs;
  const index = Math.max(1, last + program.random.between(-2, 2));
  const reader = new ReaderChecks(program, `get ${index}`, index, {});
  const options = program.someOptions();
  return program.call(reader.name, options, { codes }, async () => {
    const entry = await program.client.get(index, options);
    if (entry === null) reader.reached(last);
    else reader.got(entry);
  });
}

function latest(program: Program, options = program.someOptions()): Promise<boolean> {
  const key = program.random.pick(KEYS);
  const known = program.world.logs.lastOf(key);
  return program.call(`latest ${key}`, options, { codes }, async () => {
    const index = (await program.client.latest(key, options))?.index ?? 0;
    if (index < known)
      program.process.violated(`Every log: latest ${key} returns log ${index}, not ${known}`);
  });
}

/** This leaves many idle connections. With long values it would only fill the link. */
async function latestAtOnce(program: Program): Promise<void> {
  const length = program.world.profile.longValues > 0 ? 1 : program.random.pick([2, 4, 24]);
  await Promise.all(Array.from({ length }, () => latest(program)));
}

function insist(program: Program): Promise<void> {
  return program.insist('latest', (options) => latest(program, options));
}

function entries(program: Program): Promise<boolean> {
  const { logs, times, profile } = program.world;
  const { last } = logs;
  const wait = program.random.pick([0, 1000, 6000]);
  const { reader, selection } = newReader(program, `entries with wait ${wait}`);
  const options = { ...program.someOptions(), ...selection, wait };
  const within = wait === 0 ? profile.callWithin : wait + WAIT_ROUNDING_MS + profile.logWithin;
  return program.call(reader.name, options, { codes, within }, async () => {
    const page = await times.during(() => program.client.entries(options), reader.watch);
    for (const entry of page.logs) reader.got(entry);
    reader.reached(Math.max(page.next - 1, page.upToDate ? last : 0));
  });
}

function scan(program: Program): Promise<boolean> {
  const { last } = program.world.logs;
  const { reader, selection } = newReader(program, 'scan');
  const to = program.random.perMille(300) ? selection.from + program.random.below(20) : undefined;
  const options = { ...program.someOptions(), ...selection, to };
  return program.call(reader.name, options, { codes }, async () => {
    for await (const entry of program.client.scan(options)) {
      reader.got(entry);
      if (entry.index > (to ?? Infinity))
        reader.violated('Every log', `gets log ${entry.index}, after its end`);
    }
    reader.reached(Math.min(last, to ?? last));
  });
}

/** Follows until the round is over. Then its signal, `return` or `close` ends it. */
function follow(program: Program): Promise<boolean> {
  const { random, process, roundSignal: signal } = program;
  const { times, profile } = program.world;
  const deadline = random.pick([profile.name === 'calm' ? 100 : profile.logWithin + 1000, 60_000]);
  const { reader, selection } = newReader(program, `follow with deadline ${deadline}`);
  const read = async (): Promise<void> => {
    const ending = program.closes ? 'close' : random.pick(['signal', 'return']);
    const stream = program.client.follow({ ...selection, deadline, ...(ending === 'signal' && { signal }) });
    if (ending === 'return') void program.roundOver.then(() => stream.return());
    for await (const entry of stream) {
      reader.got(entry);
      if (random.perMille(3)) return;
      if (random.perMille(995)) continue;
      reader.waitsSince = Infinity;
      await process.sleep(random.below(5000));
      reader.waitsSince = process.now();
    }
    if (!signal.aborted) reader.violated('No end', 'ends by itself');
  };
  const watch = (): void => {
    if (!signal.aborted) reader.watch();
    else if (times.since(reader.waitsSince) > 0) reader.violated('Nothing left', 'goes on after its end');
  };
  program.follows++;
  return program.call(reader.name, {}, { codes: ['TRIMMED'], within: Infinity }, () =>
    times.during(read, watch).catch((thrown: unknown) => {
      reader.failed(thrown);
      if (!(thrown instanceof RequestError && times.hadOutageWithin(deadline))) throw thrown;
    }),
  );
}

/** From `'end'` a reader gets no earlier log, and misses no later append of its own client. */
function followFromEnd(program: Program): Promise<boolean> {
  const { client, process, world } = program;
  const { last } = world.logs;
  const tag = program.nextTag();
  const expected = { codes: [...codes, ...codesOf(program, [])], within: world.profile.logWithin };
  program.follows++;
  return program.call(`follow from the end, and append ${tag}`, {}, expected, async () => {
    const stream = client.follow({ from: 'end' });
    try {
      const { index } = await client.append('b', tag);
      world.appends.stored(tag, index);
      const first = (await stream.next()).value?.index ?? index;
      if (first <= last || first > index)
        process.violated(
          `Every log: a reader from the end begins with log ${first}, not ${last + 1} to ${index}`,
        );
    } finally {
      await stream.return();
    }
  });
}

function newReader(
  program: Program,
  what: string,
): { reader: ReaderChecks; selection: KeyOptions & { from: number } } {
  const { random } = program;
  const { floor, last } = program.world.logs;
  const from = Math.max(floor, last - random.pick([0, 0, 5, 150])) + 1;
  const selection = { ...random.pick(SELECTIONS), from };
  return {
    reader: new ReaderChecks(program, `${what} ${JSON.stringify(selection)}`, from, selection),
    selection,
  };
}
