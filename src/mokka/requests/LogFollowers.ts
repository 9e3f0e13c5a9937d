import { setMaxListeners } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { RequestError } from '../../errors';
import { FOLLOWERS_MAX } from '../../limits';
import type { FollowOptions } from '../../api';
import { DecodedEntries } from '../../entry/DecodedEntries';
import type { Entry, LogEntry } from '../../entry/Entry';
import { badArgument } from '../pushes/checkPush';
import { checkIndex, checkObject } from './checkRead';
import { FollowedPages, type FollowedLogs } from './FollowedPages';

/** How pages are followed. */
export interface PageFollowOptions extends FollowOptions {
  /** The caller has a place among those who follow; without it, one is taken while the generator runs. */
  readonly hasPlace?: boolean;
}

/** One reader that follows. */
interface Follower {
  /** It was ended by `return`. */
  ended: boolean;
  /** While it waits: the number of the log that it waits for. */
  waitsFor: number;
  wake: () => void;
}

const AWAKE = (): void => undefined;

/**
 * Readers that follow the log: they read it from some log on, and then each log as it comes. A reader takes one page at a
 * time, when it asks for the next log. So a reader that stops costs one page, and the log waits for nobody.
 */
export class LogFollowers {
  private readonly decoded = new DecodedEntries();
  private readonly waiting = new Set<Follower>();
  private countNow = 0;
  private lastTurn = Promise.resolve();
  private readonly pages: FollowedPages;

  constructor(logs: FollowedLogs) {
    this.pages = new FollowedPages(logs);
  }

  /** How many there are. */
  get count(): number {
    return this.countNow;
  }

  /** See {@link LogReader.follow}. */
  follow(options: FollowOptions = {}): AsyncGenerator<LogEntry, void, undefined> {
    const follower: Follower = { ended: false, waitsFor: 0, wake: AWAKE };
    return endsWhileItWaits(this.logsOf(options, follower), follower);
  }

  /** See {@link StoredLogs.follow}. */
  followPages(options: PageFollowOptions = {}): AsyncGenerator<readonly Entry[], void, undefined> {
    const follower: Follower = { ended: false, waitsFor: 0, wake: AWAKE };
    return endsWhileItWaits(this.pagesOf(options, follower), follower);
  }

  /** See {@link StoredLogs.takePlace}. */
  takePlace(): () => void {
    if (this.countNow >= FOLLOWERS_MAX)
      throw new RequestError(
        'BUSY',
        `${FOLLOWERS_MAX} readers follow the log of this node: end some of them`,
      );
    this.countNow++;
    return () => this.countNow--;
  }

  /** The log with this number and all before it are committed. */
  committedTo(logNumber: number): void {
    for (const follower of this.waiting) if (follower.waitsFor <= logNumber) follower.wake();
  }

  /** No more logs come: the node has stopped, or histories differ. Each reader gets the reason when it reads. */
  readAgain(): void {
    this.committedTo(Infinity);
  }

  private async *logsOf(
    options: FollowOptions,
    follower: Follower,
  ): AsyncGenerator<LogEntry, void, undefined> {
    for await (const page of this.pagesOf(options, follower))
      for (const entry of page) {
        yield this.decoded.logOf(entry);
        if (hasEnded(options, follower)) return;
      }
  }

  private async *pagesOf(
    options: PageFollowOptions,
    follower: Follower,
  ): AsyncGenerator<readonly Entry[], void, undefined> {
    checkObject(options);
    const { from = 1, signal, hasPlace = false } = options;
    checkIndex('from', from);
    checkSignal(signal);
    const leave = hasPlace ? null : this.takePlace();
    const wake = (): void => follower.wake();
    if (signal !== undefined) setMaxListeners(0, signal);
    signal?.addEventListener('abort', wake);
    try {
      let next = from;
      for (;;) {
        const turn = this.pages.turn();
        if (turn !== null) await turn;
        if (hasEnded(options, follower)) {
          this.pages.pass();
          return;
        }
        const page = this.pages.read(next);
        next += page.length;
        if (page.length > 0) yield page;
        else await this.committed(next, follower);
      }
    } finally {
      signal?.removeEventListener('abort', wake);
      leave?.();
    }
  }

  /** Resolves when the log with this number is committed, or the follower is woken for another reason. */
  private committed(logNumber: number, follower: Follower): Promise<void> {
    return new Promise((resolve) => {
      follower.waitsFor = logNumber;
      follower.wake = () => {
        this.waiting.delete(follower);
        follower.wake = AWAKE;
        resolve();
      };
      this.waiting.add(follower);
    });
  }

  /** Resolves in a turn of the event loop in which no other request reads a page. */
  turn(): Promise<void> {
    this.lastTurn = this.lastTurn.then(() => nextTurn());
    return this.lastTurn;
  }
}

/** A generator by itself would end only when it no longer waits. */
function endsWhileItWaits<T>(
  generator: AsyncGenerator<T, void, undefined>,
  follower: Follower,
): AsyncGenerator<T, void, undefined> {
  const end = generator.return.bind(generator);
  generator.return = (value) => {
    follower.ended = true;
    follower.wake();
    return end(value);
  };
  return generator;
}

function hasEnded({ signal }: FollowOptions, { ended }: Follower): boolean {
  return ended || signal?.aborted === true;
}

function checkSignal(signal: unknown): void {
  if (signal !== undefined && !(signal instanceof AbortSignal))
    throw badArgument('signal is the signal of an AbortController', signal);
}
