import type { WaitingCall } from '../WaitingCalls';
import type { NamedWrite, Stored } from './appendRequests';

/** An append or the commit of a transaction, from its call until its result. */
export type Append = NamedWrite & AppendState;

export interface AppendState extends WaitingCall {
  /** The number of its call in its client: 1, 2, 3, … */
  readonly sequence: number;
  since: string | undefined;
  /** Whether the caller gave `since`. Otherwise each try gets a fresh one, until a try may have stored the log. */
  readonly keepsSince: boolean;
  /** Whether a try may have stored it, or may yet. */
  isInDoubt: boolean;
  /** Gets the entry of an append, or the entries of a transaction. */
  resolve(stored: Stored): void;
  readonly reject: (reason: unknown) => void;
}
