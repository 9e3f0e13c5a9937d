import type { LogEntry } from '../contract';
import type { WaitingCall } from '../WaitingCalls';
import type { NamedLog } from './appendRequests';

/** An append from its call until its result. */
export interface Append extends NamedLog, WaitingCall {
  /** The number of its call in its client: 1, 2, 3, … */
  readonly sequence: number;
  since: string | undefined;
  /** Whether the caller gave `since`. Otherwise each try gets a fresh one, until a try may have stored the log. */
  readonly keepsSince: boolean;
  /** Whether a try may have stored it, or may yet. */
  isInDoubt: boolean;
  readonly resolve: (entry: LogEntry) => void;
  readonly reject: (reason: unknown) => void;
}
