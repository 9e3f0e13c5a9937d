import { ForbiddenKeyError, RequestError } from '../../shared/requestErrors';
import type { ServedNode } from '../../api';

/**
 * A reader resumes from a position in the log. Each position belongs to one cluster. After a restore, or
 * after the data were removed, the cluster is another one. Then other logs may come before the same index.
 */

/**
 * Checks that this node belongs to the cluster with this identity.
 *
 * @throws RequestError POSITION_FOREIGN; NO_LEADER when this node does not know its cluster yet.
 */
export async function checkIdentity(node: ServedNode, given: string): Promise<void> {
  const { identity = null } = await node.getDb().getState().getInfo();
  if (identity === null) throw notJoined();
  if (identity !== given)
    throw new RequestError(
      'POSITION_FOREIGN',
      `the position belongs to the cluster ${given}, and this one is ${identity}: its data were restored from a backup, or removed, and the logs before the position may differ`,
    );
}

/**
 * Checks that the log with this index exists or is trimmed: a reader says that it has seen or skipped it. If
 * this node lags, it waits for the log.
 *
 * @throws RequestError POSITION_FOREIGN when a quorum confirms that there is no such log; NO_LEADER when no
 * leader can confirm whether the log exists.
 */
export async function checkSeen(node: ServedNode, index: number): Promise<void> {
  try {
    if ((await node.storedLogs.get(index)) !== null) return;
  } catch (thrown) {
    if (thrown instanceof ForbiddenKeyError) return;
    if (thrown instanceof RequestError && thrown.code === 'TRIMMED') return;
    throw thrown;
  }
  throw new RequestError(
    'POSITION_FOREIGN',
    `the position is after log ${index}, and a quorum confirmed that there is no such log: the data of the cluster were restored from a backup, or removed`,
  );
}

export function notJoined(): RequestError {
  return new RequestError(
    'NO_LEADER',
    'this node has not joined its cluster yet: try again, here or at another node',
  );
}
