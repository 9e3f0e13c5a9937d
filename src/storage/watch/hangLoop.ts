import type * as fs from 'node:fs';
import type * as workerThreads from 'node:worker_threads';

/** Numbers that the main thread writes and the worker reads. */
export interface WriteCounts {
  /** Counts the beginnings and ends of the store's writes, so it is odd during a write. */
  readonly calls: Int32Array;
  /** Counts the appends that returned before their `onDurable` was called. */
  readonly lateAppends: Int32Array;
  /** Counts those of {@link lateAppends} whose `onDurable` has been called since. */
  readonly reported: Int32Array;
  /** Counts the main thread's answers to the worker's messages. */
  readonly answers: Int32Array;
}

/** The data for the worker. Times are in ms. */
export interface HangLoopData extends WriteCounts {
  readonly directory: string;
  /** The node's INDEX. */
  readonly node: number;
  readonly hostname: string;
  readonly pid: number;
  /** Whether stderr is a terminal. Then the worker writes short lines for people. */
  readonly terminal: boolean;
  readonly pollMs: number;
  readonly slowMs: number;
  readonly hungMs: number;
}

type Load = (name: string) => unknown;
type Write = (line: string) => void;
/**
 * Takes the ms since its last call. Returns how long the current write has lasted, ms; 0 for a new write, or
 * none.
 */
type WaitTimer = (passedMs: number) => number;
type Report = (level: 40 | 50, event: string, msg: string) => void;

/**
 * The code of the worker in watchedStore, as text, so that it needs no file and no TypeScript. The functions
 * below may only use their arguments, because a bundler may rename them. `load` is the worker's `require`.
 */
export const HANG_LOOP = `(${String(watchCalls)})(require, ${String(openStderr)}, ${String(reporter)}, ${String(waitTimer)});`;

/**
 * The worker's loop, which reports a hanging write and finally kills the process. It runs even if the main
 * thread waits for the disk for ever. Time is measured in timer ticks. So a process that was suspended
 * (Ctrl-Z) during a write is not mistaken for one whose write hangs.
 */
function watchCalls(
  load: Load,
  open: typeof openStderr,
  reporterOf: typeof reporter,
  timerOf: typeof waitTimer,
): void {
  const threads = load('node:worker_threads') as typeof workerThreads;
  const data = threads.workerData as HangLoopData;
  const { directory, pid, pollMs, slowMs, hungMs } = data;
  const write = open(load);
  const report = reporterOf(data, write);
  const timer = timerOf(data, () => threads.parentPort?.postMessage(null));
  let waitedMs = 0;
  let since = 0;
  let reported = false;
  let polledAt = performance.now();
  setInterval(() => {
    const now = performance.now();
    const waited = `${Math.round(waitedMs / 1000)} s`;
    waitedMs = timer(Math.min(now - polledAt, 2 * pollMs));
    polledAt = now;
    if (waitedMs === 0) {
      if (reported) report(40, 'disk_answers', `a write to ${directory} has ended, after ${waited}`);
      reported = false;
      since = Date.now();
      return;
    }
    if (!reported && waitedMs >= slowMs) {
      reported = true;
      const until = `${hungMs / 1000} s`;
      report(
        50,
        'disk_hangs',
        `a write to ${directory} has not ended since ${new Date(since).toISOString()}: this node is waiting for its disk, stores nothing and may not answer; it exits if the write takes ${until}`,
      );
    }
    if (waitedMs < hungMs) return;
    write(
      `STORE_FAILED: cannot write to ${directory}: a write has not ended for ${waited}; check that the disk works and has space, then start again`,
    );
    process.kill(pid, 'SIGKILL');
  }, pollMs);
}

/**
 * Makes a timer that measures the store's current call and the oldest append in flight, and returns the
 * longer time.
 *
 * An append's `onDurable` needs the main thread. So the append's time counts only while that thread is in a
 * call of the store, or responds to the ping that `sendPing` sends. Otherwise a terminal that blocks the
 * node's output would be mistaken for a disk that hangs.
 */
export function waitTimer(
  { calls, lateAppends, reported, answers }: WriteCounts,
  sendPing: () => void,
): WaitTimer {
  let last = { calls: 0, reported: 0, answers: 0, isLate: false };
  let callMs = 0;
  let lateMs = 0;
  return (passedMs) => {
    const reports = Atomics.load(reported, 0);
    const isLate = Atomics.load(lateAppends, 0) !== reports;
    const now = {
      calls: Atomics.load(calls, 0),
      reported: reports,
      answers: Atomics.load(answers, 0),
      isLate,
    };
    const isInCall = now.calls % 2 !== 0;
    callMs = isInCall && now.calls === last.calls ? callMs + passedMs : 0;
    if (!isLate || !last.isLate || now.reported !== last.reported) lateMs = 0;
    else if (isInCall || now.answers !== last.answers) lateMs += passedMs;
    if (isLate) sendPing();
    last = now;
    return Math.max(callMs, lateMs);
  };
}

/** Writes a record like bunyan's. On a terminal it writes a short line, like the node's logger. */
function reporter({ directory, node, hostname, pid, terminal }: HangLoopData, write: Write): Report {
  return (level, event, msg) => {
    const time = new Date();
    if (!terminal) {
      const fields = { node, hostname, pid, level, event, directory, msg, time, v: 0 };
      write(JSON.stringify({ name: 'mokka.logger', ...fields }));
      return;
    }
    const clock = [time.getHours(), time.getMinutes(), time.getSeconds()].map((part) =>
      String(part).padStart(2, '0'),
    );
    const ms = String(time.getMilliseconds()).padStart(3, '0');
    write(`\r${clock.join(':')}.${ms} ${level === 50 ? 'error' : 'warn'}: ${msg}`);
  };
}

/**
 * Reopens stderr in non-blocking mode if it is a pipe. If nobody reads the pipe, a line is lost, but nothing
 * waits.
 */
function openStderr(load: Load): Write {
  const files = load('node:fs') as typeof fs;
  let stderr = 2;
  try {
    const { O_WRONLY, O_NONBLOCK } = files.constants;
    if (files.fstatSync(2).isFIFO()) stderr = files.openSync('/dev/fd/2', O_WRONLY | O_NONBLOCK);
  } catch {
    // Uses stderr as it is.
  }
  return (line) => {
    try {
      files.writeSync(stderr, `${line}\n`);
    } catch {
      // Ignored: nobody reads stderr.
    }
  };
}
