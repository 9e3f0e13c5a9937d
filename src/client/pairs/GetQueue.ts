import { unreachable, type NodeAnswer } from '../answers/answers';
import { checkKey, msOf } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import { noTurnWithin, tooManyWait } from '../calls/RequestSlots';
import { RequestError } from '../../shared/requestErrors';
import { CLIENT_WAITING_MAX } from '../clientLimits';
import type { RequestOptions } from '../contract';
import type { NodePair } from '../../shared/contract';
import { finalError } from '../nodes/Deadline';
import { WaitingCalls, type TimeLimit, type WaitingCall } from '../WaitingCalls';
import { ENDED } from '../waits';
import { GetSender, ownLane, type Lane } from './GetSender';
import { NO_RESULTS, pairIn, requestForKey, type AsOf, type KeyResults } from './pairRequests';

/**
 * Requests for gets that are in flight at once, at a node that lets gets share a request. Further gets wait,
 * and share the next. With four, that wait is a small part of a round trip, and one slow answer holds up no
 * other get.
 */
export const CLIENT_GET_REQUESTS_MAX = 4;

/**
 * Characters of the keys in one batch of gets; at least one key is sent. Without control characters they stay
 * below the 64 KiB that nodes allow for a line.
 */
const CLIENT_GET_KEYS_LENGTH_MAX = 16 * 1024;

/**
 * After a batch of gets has failed, this many gets are sent alone. The number doubles with each failure in a
 * row. So a failover costs few extra requests, and so does a proxy that refuses every batch.
 */
const CLIENT_GETS_ALONE_MIN = 16;

/** The most gets that are sent alone before a batch is tried again, however many batches have failed. */
const CLIENT_GETS_ALONE_MAX = 65_536;

/** A call of `get`, until it has its result or a request of its own. */
interface Get extends WaitingCall {
  readonly key: string;
  /** The batch that carries this get; null while it waits for one. */
  batch: Batch | null;
  readonly resolve: (pair: NodePair | null, asOf: AsOf) => void;
  readonly reject: (reason: unknown) => void;
}

/** One request for many keys, and the gets that wait for it. */
interface Batch {
  readonly gets: Get[];
  /** The position of each key in the request. A key is sent once, however many gets want it. */
  readonly positions: Map<string, number>;
  /** How many of the gets have not ended. At 0 the request is aborted. */
  waiting: number;
  readonly lane: Lane;
  isSent: boolean;
}

/**
 * Sends the gets of one client. Once a node has announced its batches, concurrent gets share a request. No
 * get joins a batch whose request is already sent, so a quorum confirms each result after its call began.
 *
 * A batch is not retried. If it fails, the next gets are sent alone, with the retries and errors of any read.
 * So they also pass a proxy that refuses batches.
 */
export class GetQueue {
  private readonly waiting = new WaitingCalls<Get>({
    late: (get) => this.fail(get, this.lateError(get)),
    aborted: (get) => this.fail(get, get.signal?.reason),
  });
  /** The gets that are in no batch yet, in order. */
  private readonly unsent = new Set<Get>();
  private requestsInFlight = 0;
  private isGathering = false;
  /** How many gets are still to be sent alone, because a batch has failed. */
  private aloneLeft = 0;
  /** How many gets will be sent alone after the next failure of a batch. */
  private aloneNext = CLIENT_GETS_ALONE_MIN;
  private readonly sender: GetSender;

  constructor(private readonly calls: ClientCalls) {
    this.sender = new GetSender(calls.requests);
  }

  /**
   * The pair of a key that includes its prefix; null if there is none.
   *
   * @throws RequestError; the signal's reason.
   */
  get(key: string, { deadline = this.calls.deadline, signal }: RequestOptions): Promise<NodePair | null> {
    return new Promise((resolve, reject) => {
      checkKey(key);
      const endsAt = performance.now() + msOf(deadline);
      this.add(key, { deadline, endsAt, signal: signal ?? undefined }, resolve, reject);
    });
  }

  /**
   * Queues a get. `resolve` also gets the index and cluster at which the key was read.
   *
   * @throws RequestError BUSY; the signal's reason.
   */
  add(key: string, limit: TimeLimit, resolve: Get['resolve'], reject: Get['reject']): void {
    const { deadline, endsAt, signal } = limit;
    signal?.throwIfAborted();
    if (this.waiting.count >= this.calls.slots.max + CLIENT_WAITING_MAX) throw tooManyWait();
    const get = { key, deadline, endsAt, signal, hasEnded: false, batch: null, resolve, reject };
    this.waiting.add(get);
    this.unsent.add(get);
    this.sendSoon();
  }

  /**
   * Sends the gets that were just added with this signal as a batch of their own, so that they are read at
   * one moment. In the queue, a batch could end between them. They stay there if batches do not work now.
   */
  sendTogether(signal: AbortSignal): void {
    const { sender, unsent } = this;
    const gets = [...unsent].filter((get) => get.signal === signal);
    if (gets.length === 0 || this.aloneLeft > 0 || gets.length > sender.keysMax) return;
    for (const get of gets) unsent.delete(get);
    const fitsLine = gets.reduce((sum, { key }) => sum + key.length, 0) <= CLIENT_GET_KEYS_LENGTH_MAX;
    const lane = (fitsLine ? sender.laneFor(gets.length) : null) ?? ownLane();
    this.requestsInFlight++;
    void this.sendBatch(takeBatch(new Set(gets), gets.length, lane, Infinity)).then(this.requestEnded);
  }

  /** Call it when a node has refused the `since` of a get. Later gets then bring a new one. */
  renewSince(): void {
    this.sender.renewSince();
  }

  /** Call it when the client is closed. Running gets go on, but no request stays open for later ones. */
  close(): void {
    this.sender.close();
  }

  private readonly sendSoon = (): void => {
    if (!this.isGathering) void this.sendNext();
  };

  private async sendNext(): Promise<void> {
    const { sender, unsent } = this;
    this.isGathering = true;
    await this.waiting.gather(Infinity);
    this.isGathering = false;
    for (const first of unsent) {
      const keysMax = this.aloneLeft > 0 ? 0 : sender.keysMax;
      const requestsMax = Math.min(keysMax > 0 ? CLIENT_GET_REQUESTS_MAX : Infinity, this.calls.slots.max);
      if (this.requestsInFlight >= requestsMax) break;
      this.requestsInFlight++;
      const lane = keysMax > 0 ? sender.laneFor(unsent.size) : null;
      const sent = lane === null ? this.sendAlone(first) : this.sendBatch(takeBatch(unsent, keysMax, lane));
      void sent.then(this.requestEnded);
    }
    if (this.requestsInFlight === 0) sender.pause();
  }

  private readonly requestEnded = (): void => {
    this.requestsInFlight--;
    this.sendSoon();
  };

  private sendAlone(get: Get): Promise<void> {
    const { key, resolve, reject } = get;
    this.end(get);
    if (this.aloneLeft > 0) this.aloneLeft--;
    const read = (answer: NodeAnswer): [NodePair | null, AsOf] => {
      this.sender.answered(answer);
      return pairIn(answer, key);
    };
    return this.calls
      .requestWithin(requestForKey(key), get, read)
      .then(([pair, asOf]) => resolve(pair, asOf), reject);
  }

  /** Sends a batch, and settles its gets. Those without a result are sent again. */
  private async sendBatch(batch: Batch): Promise<void> {
    const read = await this.resultsOf(batch);
    const { results } = read;
    const rest = results.length > 0 ? new Set<Get>() : this.unsent;
    if (results.length > 0) this.aloneNext = CLIENT_GETS_ALONE_MIN;
    // Batches that fail together count as one failure.
    else if (this.aloneLeft === 0) {
      this.aloneLeft = this.aloneNext;
      this.aloneNext = Math.min(2 * this.aloneNext, CLIENT_GETS_ALONE_MAX);
    }
    for (const get of batch.gets) {
      get.batch = null;
      const result = results[batch.positions.get(get.key) ?? Infinity];
      if (get.hasEnded) continue;
      if (result === undefined) rest.add(get);
      else if (result instanceof RequestError) this.fail(get, result);
      else if (this.end(get)) get.resolve(result, read);
    }
    // Long values have ended the response early. Send the rest in parallel: one batch after the other would
    // take a round trip each.
    while (results.length > 0 && rest.size > 0)
      void this.sendBatch(takeBatch(rest, results.length, ownLane())).then(this.sendSoon);
  }

  private async resultsOf(batch: Batch): Promise<KeyResults> {
    const { sender, calls } = this;
    try {
      await calls.slots.take(Infinity, batch.lane.ending.signal);
      batch.isSent = true;
      return await sender.send([...batch.positions.keys()], batch.lane);
    } catch {
      return NO_RESULTS;
    } finally {
      if (batch.isSent) calls.slots.end();
      sender.release(batch.lane);
    }
  }

  private fail(get: Get, reason: unknown): void {
    if (this.end(get)) get.reject(reason);
  }

  /** Removes a get from the queue. Returns false if it had ended before. */
  private end(get: Get): boolean {
    if (!this.waiting.end(get)) return false;
    if (get.batch === null) this.unsent.delete(get);
    else if (--get.batch.waiting === 0) get.batch.lane.ending.abort(ENDED);
    return true;
  }

  private lateError({ batch, deadline }: Get): RequestError {
    const { requests, slots } = this.calls;
    const { endpoints } = requests;
    if (batch?.isSent !== true && slots.isFull) return noTurnWithin(deadline);
    return endpoints.explain(
      finalError(unreachable(endpoints.current, 'no answer came'), undefined, deadline),
    );
  }
}

/** Moves the first gets of a set into a new batch. */
function takeBatch(
  from: Set<Get>,
  keysMax: number,
  lane: Lane,
  lengthMax = CLIENT_GET_KEYS_LENGTH_MAX,
): Batch {
  const batch: Batch = { gets: [], positions: new Map(), waiting: 0, lane, isSent: false };
  const { gets, positions } = batch;
  let length = 0;
  for (const get of from) {
    if (!positions.has(get.key)) {
      length += get.key.length;
      if (positions.size >= keysMax || (length > lengthMax && gets.length > 0)) break;
      positions.set(get.key, positions.size);
    }
    from.delete(get);
    get.batch = batch;
    batch.waiting = gets.push(get);
  }
  return batch;
}
