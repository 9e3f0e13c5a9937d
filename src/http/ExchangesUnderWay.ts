import type { HttpExchange } from './answers/HttpExchange';

/**
 * The requests in progress. Each has a place in an array. A Set would keep finished requests in memory: after a number
 * of removals V8 gives the Set a new table, and links the old table to it. Once one of these tables is in the old
 * generation, each finished request lives on, and is copied, until V8 collects the whole heap.
 */
export class ExchangesUnderWay {
  private readonly places: (HttpExchange | null)[] = [];
  private readonly free: number[] = [];

  constructor(private readonly max: number) {}

  get isFull(): boolean {
    return this.size >= this.max;
  }

  /** The number of requests in progress. */
  get size(): number {
    return this.places.length - this.free.length;
  }

  /** Returns the request's place, for {@link remove}. */
  add(exchange: HttpExchange): number {
    const place = this.free.pop() ?? this.places.length;
    this.places[place] = exchange;
    return place;
  }

  /** Removes a request. Call it once for each added request. */
  remove(place: number): void {
    this.places[place] = null;
    this.free.push(place);
  }

  /** Ends the requests that wait or follow. */
  endAll(): void {
    for (const exchange of this.places) exchange?.end();
  }
}
