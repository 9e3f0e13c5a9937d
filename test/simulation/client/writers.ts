/** The activities that change the log. */
import { AppendManyError } from '../../../src/client/clientErrors';
import type { NewLog } from '../../../src/client/contract';
import type { LogEntry } from '../../../src/shared/contract';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { DOUBTS } from './checks/AppendChecks';
import type { Activity, Program } from './Program';

export const KEYS = ['a1', 'a2', 'b'];

/** Few logs have this key. */
export const QUIET_KEY = 'quiet';

export const WRITERS: readonly Activity[] = [append, appendAtOnce, appendInRow, insist, appendMany];

function append(program: Program, ending = program.someOptions()): Promise<boolean> {
  const tag = program.nextTag();
  const { key, value, ...own } = logOf(program, tag, 150);
  const options = { ...ending, ...own };
  return program.call(`append ${tag}`, options, { codes: codesOf(program, [own]) }, () =>
    storing(program, tag, program.client.append(key, value, options)),
  );
}

/** Notes the result of an append or a put. */
export async function storing(program: Program, tag: string, call: Promise<LogEntry>): Promise<void> {
  const { appends } = program.world;
  program.openAppends++;
  try {
    appends.stored(tag, (await call).index);
  } catch (thrown) {
    appends.failed(tag, thrown);
    throw thrown;
  } finally {
    program.openAppends--;
  }
}

async function appendAtOnce(program: Program): Promise<void> {
  await Promise.all(Array.from({ length: program.random.between(2, 14) }, () => append(program)));
}

/** Appends without a pause share a request that stays open. */
async function appendInRow(program: Program): Promise<void> {
  for (let left = program.random.between(5, 30); left > 0 && !program.roundSignal.aborted; left--)
    await append(program);
}

function insist(program: Program): Promise<void> {
  return program.insist('append', (options) => append(program, options));
}

function appendMany(program: Program): Promise<boolean> {
  const { random, process } = program;
  const { appends } = program.world;
  const tags = Array.from({ length: random.between(1, 20) }, appends.newOrder());
  const logs = tags.map((tag) => logOf(program, tag, 20));
  // The deadline applies to each log, from when the client takes it.
  let takenAt = process.now();
  const take = (log: NewLog): NewLog => {
    takenAt = process.now();
    return log;
  };
  function* atOnce(): Generator<NewLog> {
    for (const log of logs) yield take(log);
  }
  async function* slowly(): AsyncGenerator<NewLog> {
    for (const log of logs) yield await process.sleep(random.below(3)).then(() => take(log));
  }
  const options = program.someOptions();
  const expected = { codes: codesOf(program, logs), deadlineFrom: () => takenAt };
  return program.call(`appendMany ${tags.join('')}`, options, expected, async () => {
    program.openAppends++;
    try {
      await program.client.appendMany(random.perMille(500) ? atOnce() : slowly(), options);
      for (const tag of tags) appends.stored(tag);
    } catch (thrown) {
      if (!(thrown instanceof AppendManyError)) throw thrown;
      for (const tag of tags.slice(0, thrown.stored)) appends.stored(tag);
      for (const tag of tags.slice(thrown.stored + thrown.uncertain)) appends.refused(tag, thrown);
      throw thrown;
    } finally {
      program.openAppends--;
    }
  });
}

export async function trim(program: Program): Promise<void> {
  const { floor, last } = program.world.logs;
  if (floor === last || program.random.perMille(600)) return;
  const index = program.random.between(floor + 1, last);
  await program.call(`trim ${index}`, {}, {}, async () => {
    await program.client.trim(index);
  });
}

/** @param conditional how many logs of a thousand have a condition, in schedules with faults */
function logOf(program: Program, tag: string, conditional: number): NewLog {
  const { random } = program;
  const { logs, profile } = program.world;
  const key = random.perMille(3) ? QUIET_KEY : random.pick(KEYS);
  const isLong = random.perMille(100) && program.longValuesLeft-- > 0;
  // A condition that is ahead of the log is refused now, and may hold for a late copy of its request.
  const conditions = [{ ifLast: logs.last + random.below(3) }, { ifKeyLast: logs.lastOf(key) }];
  return {
    key,
    value: isLong ? tag.padEnd(VALUE_BYTES_MAX, '.') : tag,
    ...(random.perMille(100) && { idempotencyKey: tag.slice(1, -1) }),
    ...(profile.faults !== 'none' && random.perMille(conditional) && random.pick(conditions)),
  };
}

/** The codes with which these appends may fail. */
export function codesOf({ world }: Program, logs: readonly Partial<NewLog>[]): string[] {
  const hasCondition = logs.some(({ ifLast, ifKeyLast }) => (ifLast ?? ifKeyLast) !== undefined);
  return [
    // The refusal of a second try is not always certain.
    ...(hasCondition ? ['CONDITION_FAILED', 'TRIMMED', 'UNKNOWN_OUTCOME'] : []),
    ...(logs.some(({ ifIndex }) => ifIndex !== undefined) ? ['CONDITION_FAILED', 'UNKNOWN_OUTCOME'] : []),
    // In a storm nodes remember few appends behind a trim.
    ...(world.profile.faults === 'storm' ? DOUBTS : []),
  ];
}
