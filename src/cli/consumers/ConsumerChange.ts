import {
  removeConsumer,
  resetConsumer,
  retryConsumer,
  skipEvent,
  skipFailingEvents,
  skipTrimmedEvents,
  type LogClient,
  type LogStart,
} from '../../client';
import { findStart } from '../../client/consumers/operations';
import { unusable } from '../../shared/consumers/consumerWords';
import type { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { checkName } from '../../client/consumers/settings';
import type { FailingEvent } from '../../shared/consumers/consumerStatus';
import { RequestError, badArgument } from '../../shared/requestErrors';
import { escapeControls } from '../../text/escapeControls';
import { renderEntry } from '../../prompt/render/render';
import { renderFailing } from '../../prompt/render/renderConsumers';
import { isYes, type Output, type Shell } from '../shell/Program';
import type { Change } from './consumerWords';
import { countEvents, inWords, type EventCount } from './countEvents';
import { readConsumer } from './readConsumer';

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
    this.subject = escapeControls(`the consumer ${JSON.stringify(name)}`);
  }

  run(change: Change): Promise<Output> {
    if (change.type === 'skip') return this.skip(change.index);
    return change.type === 'reset' ? this.reset(change.from) : this[change.type]();
  }

  private async retry(): Promise<Output> {
    const result = await retryConsumer(this.log, this.name);
    const when = result.isRunning ? 'now' : 'when an instance starts: none runs';
    const tries = `tries ${inWords('failing key', { count: result.failingKeys })} again ${when}`;
    const none = `has no failing event${result.isRunning ? '; any pause of RetryLater ends now' : ''}`;
    return {
      lines: [`${this.subject} ${result.failingKeys === 0 ? none : tries}`],
      result,
    };
  }

  private async skip(index: number): Promise<Output> {
    const entry = await skipEvent(this.log, this.name, index);
    const event = entry === null ? 'this token may not read it' : renderEntry(entry, this.shell.style);
    return { lines: [`${this.subject} skips event ${index}`, event], result: { skipped: [index], entry } };
  }

  private async skipFailing(): Promise<Output> {
    const { log, name, subject } = this;
    const saved = await this.read('progress');
    const events: FailingEvent[] = [];
    for (const [index, failure] of saved.failures) {
      const key = (await log.get(index).catch(nullFor('TRIMMED', 'FORBIDDEN')))?.log.key ?? null;
      events.push({ ...failure, index, key });
    }
    if (events.length === 0) return { lines: [`${subject} has no failing event`], result: { skipped: [] } };
    if (!this.isConfirmed) this.shell.err(renderFailing(events).join('\n'));
    await this.confirm(`drop ${inWords('failing event', { count: events.length })} of ${subject}`);
    const skipped = await skipFailingEvents(log, name, { only: events.map(({ index }) => index) });
    const table = this.isConfirmed
      ? renderFailing(events.filter(({ index }) => skipped.includes(index)))
      : [];
    const line = `${subject} skips ${inWords('failing event', { count: skipped.length })}`;
    return { lines: [line, ...table], result: { skipped } };
  }

  private async skipTrimmed(): Promise<Output> {
    const { log, name, subject } = this;
    const { needed } = await this.read('progress');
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
    const saved = await this.read('control');
    // The index is fixed before the question, so that `end` drops no event that comes meanwhile.
    const from = await findStart(log, start, {});
    const end = await findStart(log, 'end', {});
    const [repeated, dropped] = await Promise.all([
      this.countDone(saved, from, end - 1),
      this.countWaiting(saved, from - 1),
    ]);
    const effect =
      saved.progress === null
        ? `${inWords('event', repeated)} will run, perhaps again, and ${inWords('earlier event', dropped)} will not`
        : `${inWords('done event', repeated)} will run again, and ${inWords('waiting event', dropped)} will be dropped`;
    await this.confirm(`reset ${subject} to log ${from} (${effect})`);
    await resetConsumer(log, name, { from });
    return {
      lines: [`${subject} begins anew at log ${from}: ${effect}`],
      result: { from, repeated, dropped },
    };
  }

  private async remove(): Promise<Output> {
    const { log, name, subject } = this;
    // An interrupted removal leaves records without a control pair.
    const saved = await readConsumer(log, name).catch(nullFor('NOT_FOUND'));
    if (saved?.instance != null)
      throw new RequestError(
        'CHANGE_REFUSED',
        `${subject} runs on ${saved.instance}; nothing was changed: stop all its instances first; after a crash, its lock lasts for ttlMs`,
      );
    const waiting = saved && (await this.countWaiting(saved, (await log.info()).committedIndex));
    const loss = waiting === null ? '' : `, with its progress and ${inWords('waiting event', waiting)}`;
    await this.confirm(
      saved === null
        ? `remove any remaining records of ${subject}, which does not exist`
        : `remove ${subject}${loss} (if it starts again, it begins anew and may repeat all events)`,
    );
    const removed = await removeConsumer(log, name);
    return { lines: [`${subject} ${removed ? `is removed${loss}` : 'does not exist'}`], result: { removed } };
  }

  /** Reads the consumer. A change that lacks its record is refused before any question. */
  private async read(record: 'control' | 'progress'): Promise<SavedConsumer> {
    const saved = await readConsumer(this.log, this.name);
    if (saved[record] === null) throw unusable(saved);
    return saved;
  }

  /** Without a progress, as after an import, any event may be done. */
  private countDone(saved: SavedConsumer, from: number, last: number): Promise<EventCount> {
    const { control, progress } = saved;
    const skipped = control?.skipped ?? [];
    const to =
      progress === null ? last : skipped.reduce((one, other) => Math.max(one, other), progress.next - 1);
    return this.count(saved, from, to, false);
  }

  private async countWaiting(saved: SavedConsumer, to: number): Promise<EventCount> {
    const first = (await this.log.info()).floor + 1;
    const needed = saved.progress === null ? first : (saved.needed ?? first);
    const { count, isExact } = await this.count(saved, Math.max(first, needed), to, true);
    return { count, isExact: isExact && needed >= first };
  }

  private async count(
    saved: SavedConsumer,
    from: number,
    to: number,
    isWaiting: boolean,
  ): Promise<EventCount> {
    if (saved.control === null) return { count: 0, isExact: false };
    return countEvents(
      this.log,
      { keyPrefix: saved.control.keyPrefix, from, to },
      (key, index) => saved.progress === null || saved.isWaiting(key, index) === isWaiting,
    );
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

function nullFor(...codes: string[]): (thrown: unknown) => null {
  return (thrown) => {
    if (thrown instanceof RequestError && codes.includes(thrown.code)) return null;
    throw thrown;
  };
}
