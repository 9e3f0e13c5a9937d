import {
  pauseConsumer,
  removeConsumer,
  resetConsumer,
  resumeConsumer,
  retryConsumer,
  skipDeadEvents,
  skipEvent,
  skipFailingEvents,
  skipTrimmedEvents,
  type LogClient,
  type LogStart,
} from '../../client';
import { findStart } from '../../client/consumers/operations';
import { unusable } from '../../shared/consumers/consumerWords';
import { checkName } from '../../client/consumers/settings';
import { RequestError, TrimmedError, badArgument } from '../../shared/requestErrors';
import { quoted } from '../../text/escapeControls';
import { localTime, renderEntry } from '../../prompt/render/render';
import { renderFailing } from '../../prompt/render/renderConsumers';
import { isYes, type Output, type Shell } from '../shell/Program';
import type { Change } from './consumerWords';
import { countEvents, inWords, type EventCount } from './countEvents';
import { readConsumer, readEvents, type ReadConsumer } from './readConsumer';
import { isControl, parseRecord, recordKeysOf } from '../../shared/consumers/records';
import { countOf } from '../../system/ProgressLine';

/** One change of a consumer at a shell: it says what will be repeated or dropped, asks, and does it. */
export class ConsumerChange {
  private readonly subject: string;

  constructor(
    private readonly log: LogClient,
    private readonly name: string,
    private readonly shell: Shell,
    private readonly isConfirmed: boolean,
  ) {
    checkName(name);
    this.subject = `the consumer ${quoted(name)}`;
  }

  run(change: Change): Promise<Output> {
    if (change.type === 'skip') return this.skip(change.index);
    if (change.type === 'revive')
      return this.revive('index' in change ? { index: change.index } : { dead: true });
    if (change.type === 'skipFailing') return this.skipAll('failing', skipFailingEvents);
    if (change.type === 'skipDead') return this.skipAll('dead', skipDeadEvents);
    return change.type === 'reset' ? this.reset(change.from) : this[change.type]();
  }

  private async retry(): Promise<Output> {
    const result = await retryConsumer(this.log, this.name);
    const tries = `tries ${countOf(result.failingKeys, 'failing key')} again ${await this.whenOf(result)}`;
    return {
      lines: [
        `${this.subject} ${result.failingKeys === 0 ? 'has no failing event' : tries}; any pause of RetryLater ends`,
      ],
      result,
    };
  }

  private async revive(which: { readonly index: number } | { readonly dead: true }): Promise<Output> {
    const result = await retryConsumer(this.log, this.name, which);
    const runs = `runs ${countOf(result.revived, 'dead event')} again ${await this.whenOf(result)}`;
    return {
      lines: [`${this.subject} ${result.revived === 0 ? 'has no dead event that can run' : runs}`],
      result,
    };
  }

  private async whenOf({ isRunning }: { readonly isRunning: boolean }): Promise<string> {
    const pair = await this.log.kv().get(recordKeysOf(this.name).control);
    const control = parseRecord(pair?.value ?? '', isControl);
    if (typeof control === 'object' && control.pausedAt !== undefined)
      return 'after consumers resume: it is paused';
    return isRunning ? 'now' : 'when an instance starts: none runs';
  }

  private async pause(): Promise<Output> {
    const result = await pauseConsumer(this.log, this.name);
    const since = localTime(result.pausedAt);
    return {
      lines: [`${this.subject} is paused since ${since}: running calls finish, and no other starts`],
      result,
    };
  }

  private async resume(): Promise<Output> {
    const result = await resumeConsumer(this.log, this.name);
    return { lines: [`${this.subject} ${result.wasPaused ? 'goes on' : 'was not paused'}`], result };
  }

  private async skip(index: number): Promise<Output> {
    const entry = await skipEvent(this.log, this.name, index);
    const event =
      entry === null ? 'it is trimmed, or this token may not read it' : renderEntry(entry, this.shell.style);
    return { lines: [`${this.subject} skips event ${index}`, event], result: { skipped: [index], entry } };
  }

  /** Drops only the events that the question has counted. A revived event that can still run is kept. */
  private async skipAll(kind: 'failing' | 'dead', skipEvents: typeof skipDeadEvents): Promise<Output> {
    const { log, name, subject, isConfirmed } = this;
    const noun = `${kind} event`;
    const listed = await readEvents(log, name, kind);
    const events = listed.events.filter(({ isRevived, key }) => isRevived !== true || key === null);
    if (events.length > 0) {
      if (!isConfirmed) this.shell.err(renderFailing(events).join('\n'));
      await this.confirm(`drop ${countOf(events.length, noun)} of ${subject}`);
    }
    // Even without events, the node refuses a consumer whose records cannot be used.
    const skipped = await skipEvents(log, name, { only: events.map(({ index }) => index) });
    if (listed.total === 0) return { lines: [`${subject} has no ${noun}`], result: { skipped, left: 0 } };
    const dropped = new Set(skipped);
    const { total: left } = await readEvents(log, name, kind, { after: skipped.at(-1) ?? 0, most: 0 });
    const again = skipped.length > 0 ? 'run this again, or ' : '';
    const rest = `${countOf(left, noun)} left: ${again}skip a revived one by its index`;
    const lines = [
      `${subject} skips ${countOf(skipped.length, noun)}`,
      ...(isConfirmed && skipped.length > 0
        ? renderFailing(events.filter(({ index }) => dropped.has(index)))
        : []),
      ...(left === 0 ? [] : [rest]),
    ];
    return { lines, result: { skipped, left } };
  }

  private async skipTrimmed(): Promise<Output> {
    const { log, name, subject } = this;
    const { needed } = (await this.read('progress')).saved;
    const { floor } = await log.info();
    const events = (from: number, to: number): string =>
      `waiting events in the trimmed logs ${from} to ${to}`;
    const isPassed = needed !== null && needed <= floor;
    if (isPassed) await this.confirm(`let ${subject} go on without its ${events(needed, floor)}`);
    const lost = isPassed ? await skipTrimmedEvents(log, name) : null;
    const outcome = lost === null ? 'needs no trimmed log' : `skips its ${events(lost.from, lost.to)}`;
    return { lines: [`${subject} ${outcome}`], result: { lost } };
  }

  private async reset(start: LogStart): Promise<Output> {
    const { log, name, subject } = this;
    const read = await this.read('control');
    // The index is fixed before the question, so that `end` drops no event that comes meanwhile.
    const from = await findStart(log, start, {});
    const end = await findStart(log, 'end', {});
    const { floor } = await log.info();
    const refusal = `${subject} cannot begin at log ${from}, and was not changed: give an index from ${floor + 1} to ${end}, or end`;
    if (from <= floor) throw new TrimmedError(floor, refusal);
    if (from > end) throw badArgument(refusal);
    const [repeated, dropped, dead] = await Promise.all([
      this.countDone(read, from, end - 1),
      this.countWaiting(read, from - 1),
      this.countDead(read, from - 1),
    ]);
    const runs =
      read.saved.progress === null || !read.hasAllKeys
        ? `${inWords('event', repeated)} will run, perhaps again`
        : `${inWords('done event', repeated)} will run again`;
    const effect =
      read.saved.progress === null
        ? `${runs}, and ${inWords('earlier event', dropped)} will not`
        : `${runs}, and ${lossOf(dropped, dead)} will be dropped`;
    await this.confirm(`reset ${subject} to log ${from} (${effect})`);
    await resetConsumer(log, name, { from });
    return {
      lines: [`${subject} begins anew at log ${from}: ${effect}`],
      result: { from, repeated, dropped, dead },
    };
  }

  private async remove(): Promise<Output> {
    const { log, name, subject } = this;
    const read = await readConsumer(log, name).catch(nullFor('NOT_FOUND'));
    if (read === null) return { lines: [`${subject} does not exist`], result: { removed: false } };
    if (read.saved.instance !== null)
      throw new RequestError(
        'CHANGE_REFUSED',
        `${subject} runs on ${read.saved.instance}; nothing was changed: stop all its instances first; after a crash, its lock lasts for ttlMs`,
      );
    const waiting = await this.countWaiting(read, (await log.info()).committedIndex);
    const loss = `, with its progress and ${lossOf(waiting, await this.countDead(read))}`;
    await this.confirm(
      `remove ${subject}${loss} (if it starts again, it begins anew and may repeat all events)`,
    );
    const removed = await removeConsumer(log, name);
    return { lines: [`${subject} ${removed ? `is removed${loss}` : 'does not exist'}`], result: { removed } };
  }

  /** Reads the consumer. A change that lacks its record is refused before any question. */
  private async read(record: 'control' | 'progress'): Promise<ReadConsumer> {
    const read = await readConsumer(this.log, this.name);
    if (read.saved[record] === null) throw unusable(read.saved);
    return read;
  }

  /** Without a progress, as after an import, any event may be done. */
  private countDone(read: ReadConsumer, from: number, last: number): Promise<EventCount> {
    const { control, progress } = read.saved;
    const skipped = control?.skipped ?? [];
    const to =
      progress === null ? last : skipped.reduce((one, other) => Math.max(one, other), progress.next - 1);
    return this.count(read, from, to, false);
  }

  private async countWaiting(read: ReadConsumer, to: number): Promise<EventCount> {
    const { saved } = read;
    const first = (await this.log.info()).floor + 1;
    const needed = saved.progress === null ? first : (saved.needed ?? first);
    const { count, isExact } = await this.count(read, Math.max(first, needed), to, true);
    return { count, isExact: isExact && needed >= first };
  }

  /** A token that is only for the consumer's records may change it, but gets no list of its events. */
  private async countDead({ saved }: ReadConsumer, to = Infinity): Promise<EventCount> {
    if (saved.progress?.version !== 2) return { count: 0, isExact: true };
    const options = to === Infinity ? { most: 0 } : {};
    const listed = await readEvents(this.log, this.name, 'dead', options).catch(nullFor('NOT_FOUND'));
    if (listed === null) return { count: 0, isExact: false };
    const { events, total } = listed;
    if (to === Infinity) return { count: total, isExact: true };
    const count = events.filter(({ index }) => index <= to).length;
    return { count, isExact: count < events.length || count >= total };
  }

  private async count(
    { saved, hasAllKeys }: ReadConsumer,
    from: number,
    to: number,
    isWaiting: boolean,
  ): Promise<EventCount> {
    if (saved.control === null) return { count: 0, isExact: false };
    const { count, isExact } = await countEvents(
      this.log,
      { keyPrefix: saved.control.keyPrefix, from, to },
      (key, index) => saved.progress === null || saved.isWaiting(key, index) === isWaiting,
    );
    return { count, isExact: isExact && hasAllKeys };
  }

  private async confirm(action: string): Promise<void> {
    const { ask } = this.shell;
    if (this.isConfirmed) return;
    if (ask === undefined)
      throw badArgument(`this would ${action}; nothing was changed: to confirm, add --yes`);
    const answer = await ask(`This will ${action}. Continue? [y/N] `, new AbortController().signal);
    if (!isYes(answer)) throw badArgument('the answer was not yes; nothing was changed');
  }
}

function lossOf(waiting: EventCount, dead: EventCount): string {
  const hasDead = dead.count > 0 || !dead.isExact;
  return `${inWords('waiting event', waiting)}${hasDead ? ` and ${inWords('dead event', dead)}` : ''}`;
}

function nullFor(code: string): (thrown: unknown) => null {
  return (thrown) => {
    if (thrown instanceof RequestError && thrown.code === code) return null;
    throw thrown;
  };
}
