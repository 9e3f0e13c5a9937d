import { identityIn, refusalOf } from '../answers/answers';
import { keyPathOf } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import type { LogEntry } from '../../shared/contract';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { FirstCluster } from '../nodes/FirstCluster';
import { TrimmedError } from '../../shared/requestErrors';
import type { TimeLimit } from '../WaitingCalls';
import { historyIn } from './LogPages';

/** Each page of the search has this many times the logs of the last, since the event is usually near. */
const PAGE_GROWTH = 8;

/**
 * The last plain append of a key before one of its logs; null if there is none. A TrimmedError: there is none
 * after the floor.
 *
 * @param identity the cluster that the given log is of
 */
export async function eventBefore(
  calls: ClientCalls,
  { index, log: { key } }: LogEntry,
  identity: string | null,
  limit: TimeLimit,
): Promise<LogEntry | TrimmedError | null> {
  const cluster = new FirstCluster();
  cluster.met(identity);
  const missing = (floor: number): TrimmedError | null =>
    calls.trimmed.errorOfKey(
      new TrimmedError(floor, `the logs up to ${floor} are trimmed, and this key has no later event`),
    );
  for (let before = index, count = 1; ; count = Math.min(count * PAGE_GROWTH, PAGE_LOGS_MAX)) {
    const path = keyPathOf(key, `limit=${count}&before=${before}`);
    const page = await calls.requestWithin({ path }, limit, (answer) => {
      cluster.checkIndexes(identityIn(answer.since));
      const refusal = answer.status >= 400 ? refusalOf(answer) : null;
      return refusal instanceof TrimmedError ? refusal : historyIn(answer, before, calls.trimmed);
    });
    if (page instanceof TrimmedError) return missing(page.floor);
    const event = page.logs.find(({ kv }) => kv === undefined);
    if (event !== undefined) return event;
    if (page.next === null) return page.floor === undefined ? null : missing(page.floor);
    before = page.next;
  }
}
