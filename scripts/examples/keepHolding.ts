import type { Lock, Pairs } from 'mokka-cluster/client';

/** Runs `work` under a lock, and again after each loss of it, until `stop` aborts. The work must end at its signal. */
export async function keepHolding(
  pairs: Pairs,
  [key, value]: [string, string],
  work: (signal: AbortSignal, lock: Lock) => Promise<unknown>,
  stop: AbortSignal = new AbortController().signal,
): Promise<void> {
  while (!stop.aborted) {
    let [lock, signal]: [Lock | null, AbortSignal] = [null, stop];
    try {
      lock = await pairs.hold(key, value, { ttlMs: Number(process.env.TTL_MS ?? 10_000), signal });
      signal = AbortSignal.any([lock.signal, stop]);
      if (!signal.aborted) await work(signal, lock);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    await lock?.release();
  }
}
