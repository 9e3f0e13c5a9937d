import { commandFor, faultAdvice } from '../shared/consumers/consumerWords';
import { FAILING_KEYS_MAX } from '../shared/consumers/recordLimits';
import type { RecordFault } from '../shared/consumers/records';
import type { ConsumerStatus } from '../shared/consumers/consumerStatus';
import { STUCK_MS } from '../limits/consumers';

interface WorkerTrouble {
  /** Whether the workers ask for no events. */
  readonly isUntaken?: boolean;
  /** The instance whose report the leader awaits. */
  readonly awaited?: string | undefined;
}

/** A consumer's troubles, the worst first, each with its way out. */
export function problemsOf(
  status: Omit<ConsumerStatus, 'problems'>,
  fault: RecordFault | null,
  areDisksFull: boolean,
  trouble: WorkerTrouble = {},
): string[] {
  const { name, needed, failingKeys } = status;
  const problems: string[] = [];
  if (fault !== null) problems.push(`needs an operator, because ${faultAdvice(name, fault)}`);
  else if (status.isPassedByTrim)
    problems.push(
      `may have lost events to a trim, from log ${needed} on: to go on without them, run ${commandFor('skip', name, '--trimmed')}`,
    );
  if (status.isAtLimit) {
    const limit = failingKeys >= FAILING_KEYS_MAX ? 'failing' : 'unfinished';
    problems.push(`has stopped at its limit of ${limit} keys: it takes new events when some are done`);
  }
  // No retry helps a trimmed event.
  if (failingKeys > 0 && !status.isPassedByTrim)
    problems.push(
      `has ${failingKeys} failing ${failingKeys === 1 ? 'key' : 'keys'}: mend the cause and run ${commandFor('retry', name)}, or skip the events`,
    );
  problems.push(...problemsOfWait(status, trouble));
  if (status.holdsRetention)
    problems.push(
      `holds retention back at log ${needed}: let it catch up, or run ${commandFor('remove', name)}`,
    );
  // Without room, most of the advice above fails.
  if (areDisksFull && problems.length > 0)
    problems.push(
      'cannot save, because the disks are full: make room as mokka-cluster info says; until then retry, skip and reset fail',
    );
  return problems;
}

/** The reason why events wait, unless a failure explains that. */
function problemsOfWait(
  { instance, oldest, failingKeys }: Omit<ConsumerStatus, 'problems'>,
  { isUntaken = false, awaited }: WorkerTrouble,
): string[] {
  if (oldest === null) return [];
  if (instance === null) return ['has waiting events, but does not run: start it'];
  if (awaited !== undefined)
    return [
      `waits until its worker ${JSON.stringify(awaited)} reports to the leader, or has been silent for its ttlMs: check that it runs, and reaches a node`,
    ];
  if (isUntaken)
    return ['has waiting events, but no worker takes any: check that its workers run, and reach a node'];
  if (oldest.ageMs < STUCK_MS || failingKeys > 0) return [];
  return [
    `is over ${STUCK_MS / 60_000} minutes behind, at event ${oldest.index}: if it stays there, check whether that event hangs or crashes the handler, or gets RetryLater`,
  ];
}
