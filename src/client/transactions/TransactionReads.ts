import { contentOf, identityIn, noAnswer, refusalOf, type NodeAnswer } from '../answers/answers';
import { isCheckResult, isEntry } from '../answers/answerShapes';
import { keyPathOf, wholeNumberIn } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import type { TrimmedReads } from '../calls/TrimmedReads';
import { RequestError, TrimmedError } from '../../shared/requestErrors';
import type { LogEntry } from '../../shared/contract';
import type { GetQueue } from '../pairs/GetQueue';
import { eventBefore } from '../reads/eventBefore';
import type { TimeLimit } from '../WaitingCalls';
import { ENDED, NOTHING } from '../waits';
import type { ContendedKeys } from './ContendedKeys';
import { pairRead, type Conditions, type PairRead, type Read } from './Read';
import type { ReadPlan } from './ReadPlan';
import { Turn } from './Turn';

/**
 * A run is discarded for a turn only within this first fraction of the deadline. The rest must cover a run
 * that is as long, the wait and the commit.
 */
const CLIENT_DISCARD_SHARE_OF_DEADLINE = 1 / 3;

/** The last log of a key; null if it has none. A TrimmedError: the key has no log after the floor. */
export type Latest = LogEntry | TrimmedError | null;

/** Which logs `latest` counts: all of a key, or only its plain appends. */
export type LatestOf = 'log' | 'event';

const CHECK = { path: '/v1/read', method: 'POST', headers: { 'content-type': 'application/json' } } as const;

/** The transaction of an attempt. */
export interface Reader {
  readonly contended: ContendedKeys;
  /** When the transaction was called, monotonic ms. */
  readonly calledAt: number;
  readonly plan: ReadPlan;
}

/** The requests by which one attempt reads. They share its transaction's deadline and signal. */
export class TransactionReads {
  /** The reads of `expectedKeys`; null until the function gets one of these. */
  private together: Map<string, Promise<PairRead>> | null = null;
  /** Call it when the function has ended. It cancels the reads that the function has not asked for. */
  end = NOTHING;
  /** The attempt's turn, which only this class sets. With two, attempts could wait for each other. */
  turn: Turn | null = null;
  /** The busy key that the attempt has read without waiting for its turn. Only this class sets it. */
  keyOutOfTurn: string | null = null;

  constructor(
    private readonly calls: ClientCalls,
    private readonly gets: GetQueue,
    private readonly limit: TimeLimit,
    private readonly reader: Reader | null = null,
  ) {}

  /** Whether the deadline leaves the time to discard this run for another. */
  get mayDiscard(): boolean {
    const calledAt = this.reader?.calledAt ?? 0;
    return performance.now() - calledAt < CLIENT_DISCARD_SHARE_OF_DEADLINE * (this.limit.endsAt - calledAt);
  }

  pair(key: string): Promise<PairRead> {
    const send = (): Promise<PairRead> => this.read(key, this.limit);
    const inTurn = this.inTurn(key, send, (turn) => turn.pair(send));
    if (inTurn !== null) return inTurn;
    const next = key === this.keyOutOfTurn ? this.reader?.contended.turnsOf(key)?.nextPair() : null;
    if (next) return next.then((pair) => pair ?? send());
    const expectedKeys = this.reader?.plan.expectedKeys ?? [];
    const isAhead = this.together !== null;
    if (expectedKeys.length > 1 && expectedKeys.includes(key))
      this.together ??= this.readTogether(expectedKeys);
    const read = this.together?.get(key);
    if (read === undefined) return send();
    return read.then(
      (pair) => (isAhead ? { ...pair, isAhead } : pair),
      (thrown: unknown) => {
        if (thrown !== ENDED) throw thrown;
        // The function has ended without awaiting this get, and may not handle a rejection.
        return send();
      },
    );
  }

  latest(key: string, of: LatestOf = 'log'): Promise<Read<Latest>> {
    const send = (): Promise<Read<Latest>> =>
      of === 'log' ? this.readLatest(key) : this.readLatestEvent(key);
    return this.inTurn(key, send, (turn) => turn.read(send)) ?? send();
  }

  /**
   * Resolves if a quorum confirms that all conditions hold.
   *
   * @throws TransactionRefusedError; RequestError; the signal's reason.
   */
  async check(conditions: Conditions): Promise<void> {
    const request = { ...CHECK, body: JSON.stringify(conditions) };
    await this.calls.requestWithin(request, this.limit, (answer) => contentOf(answer, isCheckResult));
  }

  /**
   * Reads a contended key in a turn; null if the key is to be read at once. The attempt takes its turn on the
   * first such key. The others wait for that turn too, or their results would be out of date by then.
   */
  private inTurn<Result>(
    key: string,
    send: () => Promise<Result>,
    readFirst: (turn: Turn) => Promise<Result>,
  ): Promise<Result> | null {
    if (this.reader === null || this.keyOutOfTurn !== null) return null;
    const { contended, calledAt, plan } = this.reader;
    const { changedKeys, waitsForTurn } = plan;
    const turns = contended.turnsOf(key);
    if (turns === null || changedKeys?.includes(key) === false) return null;
    if (this.turn !== null) return this.turn.begun.then(send);
    const isRetry = changedKeys !== null;
    const avoidsWait = !waitsForTurn && turns.holder !== null && this.mayDiscard;
    if (avoidsWait || (turns.isFull && !isRetry)) {
      this.keyOutOfTurn = key;
      return null;
    }
    this.turn = new Turn(key, turns, { calledAt, endsAt: this.limit.endsAt, isRetry });
    return readFirst(this.turn);
  }

  private readLatest(key: string): Promise<Read<Latest>> {
    return this.calls.requestWithin({ path: keyPathOf(key) }, this.limit, (answer) => {
      const found = latestIn(answer, this.calls.trimmed);
      const index = wholeNumberIn(answer.head?.header('mokka-as-of'));
      if (index === null) throw noAnswer(answer);
      return {
        found,
        condition: { key, ifNoLogAfter: index },
        asOf: { index, identity: identityIn(answer.since) },
        from: found === null || found instanceof TrimmedError ? index : found.index,
      };
    });
  }

  /** The condition stays that of the key's last log. Earlier logs cannot change, so they need none. */
  private async readLatestEvent(key: string): Promise<Read<Latest>> {
    const read = await this.readLatest(key);
    const { found, asOf } = read;
    if (found instanceof TrimmedError || found?.kv === undefined) return read;
    return { ...read, found: await eventBefore(this.calls, found, asOf.identity, this.limit) };
  }

  private readTogether(keys: readonly string[]): Map<string, Promise<PairRead>> {
    const ending = new AbortController();
    const limit = { ...this.limit, signal: ending.signal };
    const reads = new Map(keys.map((key) => [key, this.read(key, limit)]));
    this.gets.sendTogether(ending.signal);
    for (const read of reads.values()) read.catch(NOTHING);
    this.end = () => ending.abort(ENDED);
    return reads;
  }

  private read(key: string, limit: TimeLimit): Promise<PairRead> {
    return new Promise((resolve, reject) => {
      this.gets.add(key, limit, (found, asOf) => resolve(pairRead(key, found, asOf)), reject);
    });
  }
}

/** @throws RequestError or Fault */
function latestIn(answer: NodeAnswer, trimmed: TrimmedReads): Latest {
  if (answer.status < 400) return contentOf(answer, isEntry);
  const refusal = refusalOf(answer);
  if (refusal instanceof TrimmedError) return trimmed.errorOfKey(refusal);
  if (refusal instanceof RequestError && refusal.code === 'NOT_FOUND') return null;
  throw refusal;
}
