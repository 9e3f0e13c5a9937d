import type { TimeLimit, WaitingCall } from '../WaitingCalls';
import type { LogEntry } from '../../shared/contract';
import type { LogContent, NamedWrite, Stored } from './appendRequests';

/** An append or the commit of a transaction, from its call until its result. */
export type Append = NamedWrite & AppendState;

export interface AppendState extends WaitingCall {
  /** The position of this write among its client's writes: 1, 2, 3, … */
  readonly sequence: number;
  since: string | undefined;
  /**
   * Whether the caller gave `since`. Otherwise each try gets a fresh one, until a try may have stored the
   * log.
   */
  readonly keepsSince: boolean;
  /** Whether a try may have stored this write, or may yet. */
  isInDoubt: boolean;
  /** Gets the entry of an append, or the entries of a transaction. */
  resolve(stored: Stored): void;
  readonly reject: (reason: unknown) => void;
}

/**
 * Makes the queue item that commits a transaction. Without an idempotency key, its sequence number is its
 * nonce.
 *
 * @param conditions the fields of the request's JSON other than `logs`
 */
export function commitOf(
  logs: readonly LogContent[],
  conditions: object,
  {
    sequence,
    idempotencyKey,
    since,
  }: Pick<Append, 'sequence'> & Partial<Pick<Append, 'idempotencyKey' | 'since'>>,
  { deadline, endsAt, signal }: TimeLimit,
  resolve: (entries: LogEntry[]) => void,
  reject: Append['reject'],
): Append {
  return {
    logs,
    fields: JSON.stringify({ logs, ...conditions }).slice(1, -1),
    idempotencyKey,
    nonce: idempotencyKey === undefined ? sequence : 0,
    since,
    keepsSince: since !== undefined,
    sequence,
    deadline,
    endsAt,
    signal,
    isInDoubt: false,
    hasEnded: false,
    resolve,
    reject,
  };
}
