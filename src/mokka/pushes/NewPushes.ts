import type { PushOptions, Transaction, TransactionOptions } from '../../api';
import { payloadBytes, payloadKey, type PushId } from '../../entry/payload';
import type { RequestError } from '../../shared/requestErrors';
import type { Clock } from '../context';
import type { ReadableLog } from '../log/LocalLog';
import type { PushCondition } from '../messages/pushCondition';
import { checkPush, parseSince } from './checkPush';
import type { PushContent } from './PendingPushes';
import { clusterUnknown, foreignSince, requireIdentity } from './pushErrors';
import { encodeTransaction, pushBytes } from './transactions';

/** Says whether a node takes requests. */
export interface Gate {
  /** Whether the node has not been connected yet. */
  readonly isNotYetOpen: boolean;
  /** Why the node takes no requests now; null if it takes them. */
  refusal(): RequestError | null;
}

export interface NewPushesParts {
  readonly log: { readonly localLog: Pick<ReadableLog, 'identity'> };
  readonly gate: Gate;
  /** The clock from which a nonce is taken if the caller gave none. */
  readonly wallClock: Clock;
}

/** Checks the arguments of calls, and assigns the ids of their pushes. */
export class NewPushes {
  private lastNonce = 0;

  /** @param session the node's own session, for pushes whose caller gave none */
  constructor(
    private readonly session: string,
    private readonly parts: NewPushesParts,
  ) {}

  /** @throws RequestError */
  ofPush(key: string, given: { value: string; nonce?: number }, options: PushOptions): PushContent {
    checkPush(key, given, options);
    const { value, nonce } = given;
    const { deadline = null, kv = null } = options;
    const id = this.idOf(options.session, nonce);
    const bytes = payloadBytes(id, key, value);
    if (kv !== null && options.identity !== undefined) requireIdentity(options.identity, this.identity);
    const { named, since, isForeign } = this.admit(options, nonce);
    const condition = conditionOf(options);
    const ttlMs = kv === null ? null : (options.ttlMs ?? null);
    return { id, key, value, kv, ttlMs, bytes, named, since, isForeign, condition, deadline };
  }

  /**
   * Checks and encodes a transaction. The result's `key` is that of the first log, by which a retry is
   * searched for once the leader no longer remembers the push.
   *
   * @throws RequestError
   */
  ofTransaction(given: Transaction, options: TransactionOptions): PushContent {
    const { nonce, deadline = null } = options;
    checkPush('', { value: '', nonce }, options);
    const id = this.idOf(options.session, nonce);
    const transaction = encodeTransaction(id, given);
    if (given.identity !== undefined) requireIdentity(given.identity, this.identity);
    const { named, since, isForeign } = this.admit(options, nonce);
    const key = payloadKey(transaction.payload).toString();
    const bytes = pushBytes({ payload: transaction.payload, transaction });
    return {
      id,
      key,
      value: '',
      kv: null,
      ttlMs: null,
      bytes,
      named,
      since,
      isForeign,
      condition: null,
      deadline,
      transaction,
    };
  }

  /**
   * Chooses the id of a push. The caller's session is used only if the caller also gave a nonce. Nodes choose
   * nonces independently, so otherwise two pushes of one session could get the same id on different nodes.
   */
  private idOf(session: string | undefined, nonce: number | undefined): PushId {
    return nonce === undefined
      ? { session: this.session, nonce: this.nextNonce() }
      : { session: session ?? this.session, nonce };
  }

  /** The last checks of a push whose content is well-formed. */
  private admit(
    options: Pick<PushOptions, 'session' | 'since'>,
    nonce: number | undefined,
  ): Pick<PushContent, 'named' | 'since' | 'isForeign'> {
    const named = options.session !== undefined && nonce !== undefined;
    if (nonce !== undefined && !named) this.lastNonce = Math.max(this.lastNonce, nonce);
    const { gate } = this.parts;
    // A push that is made before `connect` is not refused, but waits until the node is connected.
    const refusal = gate.isNotYetOpen ? null : gate.refusal();
    if (refusal !== null) throw refusal;
    const from = options.since === undefined ? null : parseSince(options.since);
    const isForeign = from !== null && from.identity !== this.identity;
    if (isForeign && !named) throw foreignSince();
    return { named, since: named ? (from?.index ?? null) : null, isForeign };
  }

  private get identity(): string {
    const { identity } = this.parts.log.localLog;
    if (identity === null) throw clusterUnknown();
    return identity;
  }

  private nextNonce(): number {
    this.lastNonce = Math.max(this.parts.wallClock.now(), this.lastNonce + 1);
    return this.lastNonce;
  }
}

function conditionOf({ kv, ifLast, ifKeyLast, ifIndex, ifPresent }: PushOptions): PushCondition | null {
  if (ifLast !== undefined) return { kind: 'ifLast', logNumber: ifLast };
  if (ifKeyLast !== undefined) return { kind: 'ifKeyLast', logNumber: ifKeyLast };
  if (kv === undefined) return null;
  if (ifPresent === true) return { kind: 'ifPresent' };
  return ifIndex === undefined ? null : { kind: 'ifIndex', logNumber: ifIndex };
}
