import { rounded } from '../report/percentiles';

/** Measures how much of its time this process stands still, by the gaps of a timer of 1 ms. */
export class Stalls {
  readonly #from: number;
  readonly #timer: NodeJS.Timeout;
  #stalledMs = 0;

  /** @param stallMs a shorter gap does not count */
  constructor(stallMs: number, warmupMs: number) {
    let last = performance.now();
    this.#from = last + warmupMs;
    this.#timer = setInterval(() => {
      const now = performance.now();
      if (last >= this.#from && now - last >= stallMs) this.#stalledMs += now - last;
      last = now;
    }, 1).unref();
  }

  /** Returns the share of the time after the warm-up, in percent. */
  end(): number {
    clearInterval(this.#timer);
    return rounded((100 * this.#stalledMs) / (performance.now() - this.#from), 1);
  }
}
