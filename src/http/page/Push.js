/** Stores a log once, however often it is sent. */
import { append, lastSince, reason, Refusal } from './api.js';
import { pause, PAUSE_MS_MIN } from './repeat.js';

/** How often a push is sent before the page gives up. */
const PUSH_TRIES_MAX = 5;

/** @typedef {{ key: string, value: string }} Log */

/** One push. It may be sent again and again, and is stored once. */
export class Push {
  /** @param {Log} log */
  constructor(log) {
    this.log = log;
    const bytes = crypto.getRandomValues(new Uint8Array(16));
    this.name = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
    this.since = lastSince();
    /** Whether a try ended without an answer that says if the log was stored. */
    this.mayBeStored = false;
    /** Whether the outcome is unknown, and another `store` can find it out. */
    this.isPending = false;
  }

  /** Whether another push would store the same. @param {Push} other */
  equals(other) {
    return JSON.stringify(this.log) === JSON.stringify(other.log);
  }

  /**
   * Sends the log, and tries again after a failure that may pass.
   *
   * @param {(why: string) => void} onRetry
   * @throws the failure of the last try
   */
  async store(onRetry) {
    for (let tries = 1, wait = PAUSE_MS_MIN; ; tries++, wait *= 2) {
      try {
        const entry = await this.#send();
        this.isPending = false;
        return entry;
      } catch (thrown) {
        if (!storedNothing(thrown)) this.mayBeStored = true;
        const isStale = thrown instanceof Refusal && thrown.code === 'STALE_NONCE';
        this.isPending = this.mayBeStored && !isStale;
        if (tries === PUSH_TRIES_MAX || !(isStale ? !this.mayBeStored : mayPass(thrown))) throw thrown;
        onRetry(reason(thrown));
        await pause(wait);
      }
    }
  }

  #send() {
    // As long as no try can have stored the log, the next one sends the newest `since`.
    if (!this.mayBeStored) this.since = lastSince();
    return append(this.log, {
      'Idempotency-Key': this.name,
      ...(this.since === null ? {} : { 'Mokka-Since': this.since }),
    });
  }
}

/** @param {unknown} thrown */
function mayPass(thrown) {
  return !(thrown instanceof Refusal) || [502, 503, 504].includes(thrown.status);
}

/**
 * Whether the failed try certainly stored nothing. An answer without a code comes from a proxy, which may have lost the
 * node after it passed the push on.
 */
function storedNothing(/** @type {unknown} */ thrown) {
  return thrown instanceof Refusal && thrown.status !== 504 && (thrown.status < 500 || thrown.code !== '');
}
