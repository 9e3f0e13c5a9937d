import type { LogContent } from '../appends/appendRequests';
import { CLIENT_GATHER_STEPS } from '../clientLimits';
import type { LogEntry } from '../../shared/contract';
import type { TransactionAttempt } from '../transactions/TransactionAttempt';
import { isFinalRefusal } from './consumerErrors';
import { SHARED_COMMITS_MAX } from './consumerLimits';
import { formatRecord, type Mark } from '../../shared/consumers/records';
import type { Settings } from './settings';

/** The commit of one handler. */
interface Commit {
  readonly attempt: TransactionAttempt;
  readonly mark: Mark;
  /** The attempt's writes without its mark. */
  readonly writes: readonly LogContent[];
  readonly resolve: (logs: LogEntry[]) => void;
  readonly reject: (thrown: unknown) => void;
}

type Group = [Commit, ...Commit[]];

/**
 * Stores the commits of handlers that end together as one transaction, with one mark. A mark for each would
 * double the logs of a small handler. If that transaction is refused for good, each commit is sent alone.
 */
export class SharedCommits {
  /** Whether any handler has used `tx`. Only this class sets it. */
  isUsed = false;
  private readonly waiting: Commit[] = [];

  constructor(private readonly settings: Settings) {}

  /** Resolves with the handler's logs, and the mark. It fails as a commit of its own would. */
  add(attempt: TransactionAttempt, mark: Mark, writes: readonly LogContent[]): Promise<LogEntry[]> {
    this.isUsed = true;
    return new Promise((resolve, reject) => {
      if (this.waiting.push({ attempt, mark, writes, resolve, reject }) === 1) void this.gather();
    });
  }

  private async gather(): Promise<void> {
    for (let count = 0; count < this.waiting.length;) {
      count = this.waiting.length;
      for (let step = 0; step < CLIENT_GATHER_STEPS; step++) await Promise.resolve();
    }
    for (const group of groupsOf(this.waiting.splice(0))) void this.send(group);
  }

  private async send(group: Group): Promise<void> {
    const { log, keys } = this.settings;
    const [first] = group;
    const mark = { generation: first.mark.generation, done: group.flatMap((commit) => commit.mark.done) };
    // The mark is hidden from readers, and they wait for a transaction's last log. So it comes first.
    const writes = [
      { key: keys.marks, value: formatRecord(mark) },
      ...group.flatMap((commit) => commit.writes),
    ];
    // All attempts have the same objects as the conditions of the lock, and of one control pair.
    const conditions = [...new Set(group.flatMap(({ attempt }) => attempt.conditions.conditions))];
    const { identity } = first.attempt.conditions;
    try {
      const logs = await log.calls.commit(writes, { conditions, identity }, first.attempt);
      const marked = logs.splice(0, 1);
      for (const commit of group) commit.resolve([...logs.splice(0, commit.writes.length), ...marked]);
    } catch (thrown) {
      const mayRetry = group.length > 1 && isFinalRefusal(thrown);
      for (const commit of group)
        if (mayRetry) void this.send([commit]);
        else commit.reject(thrown);
    }
  }
}

/**
 * Divides commits into groups. A node checks all conditions of a group before its first write. So no commit
 * joins one that writes a key which it has read.
 */
function groupsOf(commits: readonly Commit[]): Group[] {
  const groups: Group[] = [];
  let written = new Set<string>();
  let share = 0;
  for (const commit of commits) {
    const { readKeys, writes, size } = commit.attempt;
    const group = groups.at(-1);
    share += size.share;
    if (group && group.length < SHARED_COMMITS_MAX && share <= 1 && !readKeys.some((key) => written.has(key)))
      group.push(commit);
    else {
      groups.push([commit]);
      written = new Set();
      share = size.share;
    }
    for (const { key } of writes) written.add(key);
  }
  return groups;
}
