import { append, lastSince, reason, Refusal } from './api.js';
import { pause, PAUSE_MS_MIN } from './repeat.js';

/** How often a push is sent before the page gives up. */
const PUSH_TRIES_MAX = 5;

/** @typedef {{ key: string, value: string, kv?: 'put' | 'delete', ttlMs?: number }} Log */
/** @typedef {{ ifIndex: number, identity: string | null }} Condition the index that the pair must have, and the cluster that it is of */

/** One push. It may be sent again and again, and is stored once. */
export class Push {
  #retries = new AbortController();

  /** @param {Log} log @param {Condition | null} condition */
  constructor(log, condition = null) {
    this.log = log;
    this.condition = condition;
    const bytes = crypto.getRandomValues(new Uint8Array(16));
    this.name = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
    this.since = lastSince();
    /** Whether a try ended without an answer that says if the log was stored. */
    this.mayBeStored = false;
    /** Whether the outcome is unknown, and another `store` can find it out. */
    this.isPending = false;
  }

  /**
   * This push, or an earlier one of the same content whose outcome is unknown.
   *
   * @param {Push | null} earlier
   */
  orPending(earlier) {
    /** @param {Push} push */
    const contentOf = ({ log, condition }) => JSON.stringify([log, condition]);
    return earlier?.isPending && contentOf(earlier) === contentOf(this) ? earlier : this;
  }

  /** Ends the retries of `store`. A try in flight cannot be taken back, so its outcome is still reported. */
  cancel() {
    this.#retries.abort();
  }

  /**
   * Sends the log, and tries again after a failure that may be temporary.
   *
   * @param {(why: string) => void} onRetry
   * @throws the failure of the last try
   */
  async store(onRetry) {
    const { signal } = (this.#retries = new AbortController());
    for (let tries = 1, wait = PAUSE_MS_MIN; ; tries++, wait *= 2) {
      try {
        const entry = await this.#send();
        this.isPending = this.mayBeStored = false;
        return entry;
      } catch (thrown) {
        if (!storedNothing(thrown)) this.mayBeStored = true;
        if (this.#isFinal(thrown)) this.mayBeStored = false;
        const isStale = thrown instanceof Refusal && thrown.code === 'STALE_NONCE';
        this.isPending = this.mayBeStored && !isStale;
        const maySucceed = isStale ? !this.mayBeStored : isRetryable(thrown);
        if (!maySucceed || tries === PUSH_TRIES_MAX || signal.aborted) throw thrown;
        onRetry(reason(thrown));
        await pause(wait, signal);
        if (signal.aborted) throw thrown;
      }
    }
  }

  /**
   * Whether the pair's index is above `ifIndex`, so that no try can ever be stored.
   *
   * @param {unknown} thrown
   */
  #isFinal(thrown) {
    const ifIndex = this.condition?.ifIndex ?? 0;
    return thrown instanceof Refusal && ifIndex > 0 && thrown.lastIndex > ifIndex;
  }

  #send() {
    // As long as no try can have stored the log, the next one sends the newest `since`.
    if (!this.mayBeStored) this.since = lastSince();
    const identity = this.condition?.identity ?? null;
    return append(this.log, {
      'Idempotency-Key': this.name,
      ...(this.since === null ? {} : { 'Mokka-Since': this.since }),
      ...(this.condition === null ? {} : { 'Mokka-If-Index': String(this.condition.ifIndex) }),
      ...(identity === null ? {} : { 'Mokka-If-Identity': identity }),
    });
  }
}

/** Whether a failure may be temporary. @param {unknown} thrown */
function isRetryable(thrown) {
  return !(thrown instanceof Refusal) || [502, 503, 504].includes(thrown.status);
}

/**
 * Whether the failed try certainly stored nothing. An answer without a code comes from a proxy, which may
 * have lost the node after it passed the push on.
 */
function storedNothing(/** @type {unknown} */ thrown) {
  return thrown instanceof Refusal && thrown.status !== 504 && (thrown.status < 500 || thrown.code !== '');
}
