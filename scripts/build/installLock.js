/**
 * Lets one process at a time install. The lock is a numbered file, which the installing npm touches every second. When
 * the touches stop, its holder was killed, and the next number is the lock. A pid would not do: npm can outlive the
 * process that started it, and containers use the same pids again.
 */
const { mkdirSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
const { isMainThread, Worker, workerData } = require('node:worker_threads');

const PREFIX = '.installing-';
const LOCK_VARIABLE = 'MOKKA_INSTALL_LOCK';
const TOUCH_MS = 1000;
const POLL_MS = 100;

/** The polls without a touch after which a holder counts as dead. A busy machine delays the touching thread by less than these 10 s. */
const POLLS_MAX = 100;

/** Calls `work` with the lock. Node.js programs that it starts with the given environment keep the lock alive. */
function withInstallLock(folder, work) {
  mkdirSync(folder, { recursive: true });
  const lock = acquire(folder);
  const NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --require ${JSON.stringify(__filename)}`;
  try {
    work({ ...process.env, NODE_OPTIONS, [LOCK_VARIABLE]: lock });
  } finally {
    for (const number of numbersIn(folder)) rmSync(join(folder, PREFIX + number), { force: true });
  }
}

function acquire(folder) {
  for (;;) {
    const last = numbersIn(folder).at(-1) ?? 0;
    if (last > 0 && !isAbandoned(join(folder, PREFIX + last))) continue;
    const lock = join(folder, PREFIX + (last + 1));
    try {
      writeFileSync(lock, '', { flag: 'wx' });
      return lock;
    } catch (error) {
      if (error.code !== 'EEXIST') throw error;
    }
  }
}

/** Waits. Returns false when the lock is touched or released. */
function isAbandoned(lock) {
  const touchedMs = () => statSync(lock, { throwIfNoEntry: false })?.mtimeMs;
  const before = touchedMs();
  for (let polls = 0; polls < POLLS_MAX; polls++) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
    if (before === undefined || touchedMs() !== before) return false;
  }
  return true;
}

/** The numbers of the locks in a folder, in ascending order. */
function numbersIn(folder) {
  return readdirSync(folder)
    .filter((name) => name.startsWith(PREFIX))
    .map((name) => Number(name.slice(PREFIX.length)))
    .filter(Number.isSafeInteger)
    .sort((one, other) => one - other);
}

function touch(lock) {
  try {
    utimesSync(lock, new Date(), new Date());
  } catch {
    // The lock was released.
  }
}

// This part runs in npm. The touches come from a thread of their own: on a busy machine npm blocks its main thread for long.
if (isMainThread && process.env[LOCK_VARIABLE] !== undefined)
  new Worker(__filename, {
    workerData: { [LOCK_VARIABLE]: process.env[LOCK_VARIABLE] },
    env: {},
    execArgv: [],
  }).unref();
else if (workerData?.[LOCK_VARIABLE] !== undefined) setInterval(touch, TOUCH_MS, workerData[LOCK_VARIABLE]);

module.exports = { withInstallLock };
