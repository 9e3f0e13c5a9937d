import { commandFor, faultAdvice } from '../../shared/consumers/consumerWords';
import type { RecordFault, SavedWaits } from '../../shared/consumers/records';
import type { ConsumerStatus } from '../../shared/consumers/consumerStatus';
import { LONG_PAUSE_MS, STUCK_MS } from '../../limits/consumers';
import { FAILURES_IN_A_ROW_MAX } from '../../limits/work';

type Status = Omit<ConsumerStatus, 'problems'>;

/** Facts from the records that the status does not show. */
export interface SavedTrouble extends Pick<SavedWaits, 'isFull' | 'isSlowed'> {
  readonly fault?: RecordFault | null;
  /** The kind of the first needed event, if it waits for a person or a date. */
  readonly holder?: 'dead' | 'paused' | null;
  /** Whether a rule of `retain.prefixes` waits for it. */
  readonly holdsRule?: boolean;
}

interface Trouble extends SavedTrouble {
  readonly areDisksFull?: boolean;
  /** Whether the workers ask for no events. */
  readonly isUntaken?: boolean;
  /** The instance whose report the leader awaits. */
  readonly awaited?: string | undefined;
  /** Whether the oldest event waits for `minAgeMs`, and has a date far in the future. */
  readonly hasFutureDate?: boolean;
}

/** A consumer's troubles, the worst first, each with its way out. */
export function problemsOf(status: Status, trouble: Trouble = {}): string[] {
  const { name, needed, failingKeys, allKeysUntil } = status;
  const { fault = null } = trouble;
  const problems: string[] = [];
  if (fault !== null) problems.push(`needs an operator, because ${faultAdvice(name, fault)}`);
  else if (status.isPassedByTrim)
    problems.push(
      `may have lost events to a trim, from log ${needed} on: to go on without them, run ${commandFor('skip', name, '--trimmed')}`,
    );
  if (status.isAtLimit)
    problems.push(
      trouble.isFull === true
        ? 'takes no new events, because the cluster has no room for more waiting and dead ones: let some succeed, or skip them'
        : 'has stopped at its limit of unfinished keys: it takes new events when some are done',
    );
  if (allKeysUntil !== null && allKeysUntil > Date.now() + LONG_PAUSE_MS)
    problems.push(
      `pauses all keys until ${new Date(allKeysUntil).toISOString()}, after a RetryLater: to end that, run ${commandFor('retry', name)}`,
    );
  // No retry helps a trimmed event.
  if (failingKeys > 0 && !status.isPassedByTrim) {
    const also =
      status.pausedKeys > 0 ? '; that retry also ends the pauses of RetryLater, which a deploy does not' : '';
    problems.push(
      `has ${failingKeys} failing ${failingKeys === 1 ? 'key' : 'keys'}: mend the cause and run ${commandFor('retry', name)}, or skip the events${also}`,
    );
  }
  if (trouble.isSlowed === true && status.oldest !== null && status.instance !== null)
    problems.push(
      `runs slowly after ${FAILURES_IN_A_ROW_MAX} failures in a row: one call that succeeds ends that`,
    );
  if (status.pausedAt === null) problems.push(...problemsOfWait(status, trouble));
  if (status.holdsRetention) problems.push(retentionProblem(status, trouble));
  // Without room, most of the advice above fails.
  if (trouble.areDisksFull === true && problems.length > 0)
    problems.push(
      'cannot save, because the disks are full: make room as mokka-cluster info says; until then retry, skip and reset fail',
    );
  return problems;
}

function retentionProblem({ name, needed, pausedAt }: Status, { holder, holdsRule }: Trouble): string {
  const holds = `holds ${holdsRule === true ? 'retain.prefixes' : 'retention'} back`;
  const skip = commandFor('skip', name, String(needed));
  if (holder === 'dead')
    return `${holds} at its dead event ${needed}: run ${commandFor('retry', name, String(needed))}, or ${skip}`;
  if (holder === 'paused') return `${holds} at its paused event ${needed}: wait for its time, or run ${skip}`;
  const advice = pausedAt === null ? 'let it catch up' : 'resume it';
  return `${holds} at log ${needed}: ${advice}, or run ${commandFor('remove', name)}`;
}

/** The reason why events wait, unless a failure explains that. */
function problemsOfWait(
  { name, instance, oldest, failingKeys }: Status,
  { isUntaken = false, awaited, hasFutureDate = false }: Trouble,
): string[] {
  if (oldest === null) return [];
  if (instance === null) return ['has waiting events, but does not run: start it'];
  if (awaited !== undefined)
    return [
      `waits until its worker ${JSON.stringify(awaited)} reports to the leader, or has been silent for its ttlMs: check that it runs, and reaches a node`,
    ];
  if (isUntaken)
    return ['has waiting events, but no worker takes any: check that its workers run, and reach a node'];
  if (hasFutureDate)
    return [
      `waits at event ${oldest.index}, whose date is in the future, for minAgeMs since a leader first saw it: check the nodes’ clocks; to drop it, run ${commandFor('skip', name, String(oldest.index))}`,
    ];
  if (oldest.ageMs < STUCK_MS || failingKeys > 0) return [];
  return [
    `is over ${STUCK_MS / 60_000} minutes behind, at event ${oldest.index}: if it stays there, check whether that event hangs or crashes the handler, or RetryLater pauses all keys`,
  ];
}
