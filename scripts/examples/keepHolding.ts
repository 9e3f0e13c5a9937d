import type { Lock, Pairs } from 'mokka-cluster/client';

/** Runs `work` under a lock again and again, also after a loss of the lock, until `stop` aborts. The work must end at its signal. */
export async function keepHolding(
  pairs: Pairs,
  [key, value]: [string, string],
  work: (signal: AbortSignal, lock: Lock) => Promise<unknown>,
  stop: AbortSignal = new AbortController().signal,
): Promise<void> {
  const ttlMs = Number(process.env.TTL_MS ?? 10_000);
  while (!stop.aborted) {
    // From Node.js 20.3 on, `AbortSignal.any` can join the two signals.
    const ending = new AbortController();
    const end = (): void => ending.abort();
    stop.addEventListener('abort', end);
    let lock: Lock | undefined;
    try {
      lock = await pairs.hold(key, value, { ttlMs, signal: ending.signal });
      lock.signal.addEventListener('abort', end);
      if (!lock.signal.aborted && !ending.signal.aborted) await work(ending.signal, lock);
    } catch (error) {
      if (!lock?.signal.aborted && !ending.signal.aborted) throw error;
    } finally {
      stop.removeEventListener('abort', end);
      await lock?.release();
    }
  }
}
