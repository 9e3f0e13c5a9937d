import type { CommittedRange, PairPageOptions } from '../../../../src/api';
import type { Entry } from '../../../../src/entry/Entry';
import { toError } from '../../../../src/shared/errors';
import { RequestError, TrimmedError } from '../../../../src/shared/requestErrors';
import type { History } from '../../../support/history/History';
import { describePairs, sortedPairs, type PairReadRecord } from '../../../support/history/pairs';
import { MAY_FAIL_WITH } from '../clients/ListClients';
import type { SimulatedCluster } from '../SimulatedCluster';
import type { SimulatedMokka } from '../SimulatedMokka';
import { withEntry } from './heldPairs';

export interface Backup extends CommittedRange {
  readonly entries: readonly Entry[];
}

type Answer = Omit<PairReadRecord, 'what' | 'from' | 'to'>;

/** A read that was begun. It has no answer while it waits, or after it has failed. */
export interface BegunRead {
  answer: Answer | null;
}

/** Clients that read pairs. The history checks their answers. */
export class PairClients {
  readonly backups: Backup[] = [];

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly history: History,
  ) {}

  get(node: number, key: string): BegunRead {
    return this.ask(node, `a get of ${key}`, async (mokka) => {
      const pair = await mokka.served.pairs.get(key);
      return { selection: { key }, pairs: pair === null ? [] : [pair] };
    });
  }

  page(node: number, selection: PairPageOptions = {}): BegunRead {
    return this.ask(node, `a page of pairs ${JSON.stringify(selection)}`, async (mokka) => {
      const { pairs, next, index } = await mokka.served.pairs.page(selection);
      if (next !== null && next !== pairs.at(-1)?.key) throw new Error(`it goes on after ${next}`);
      return { selection, pairs, index, hasMore: next !== null };
    });
  }

  /** A confirmed backup counts as a read of all pairs. */
  backup(node: number): BegunRead {
    return this.ask(node, 'a backup', async (mokka) => {
      const backup = await takeBackup(mokka);
      // A real backup goes on to an order that has come meanwhile.
      if (backup === null || this.cluster.checks.erasures.lastIndex > backup.last.index) return null;
      this.backups.push(backup);
      const pairs = sortedPairs(backup.entries.reduce(withEntry, new Map()).values());
      if (pairs.length > 0 && backup.hasPairs !== true) throw new Error('it does not say that it has pairs');
      return { selection: {}, pairs, index: backup.last.logNumber };
    });
  }

  private ask(
    node: number,
    question: string,
    read: (mokka: SimulatedMokka) => Promise<Answer | null>,
  ): BegunRead {
    const { cluster } = this;
    const begun: BegunRead = { answer: null };
    const process = cluster.processAt(node);
    if (process?.knowsPairs !== true) return begun;
    const what = `${question} on node ${node}`;
    const from = cluster.checks.committedLogs.length;
    cluster.trace.add(cluster.now, 'list', node, 0, () => `${what} begins`);
    const answered = (answer: Answer | null): void =>
      process.answer((at) => {
        if (answer === null) return;
        cluster.trace.add(
          at,
          'listed',
          node,
          answer.pairs.length,
          () => `${what} gives ${describePairs(answer.pairs)}`,
        );
        this.history.pairReads.push({ ...answer, what, from, to: cluster.lastCommittedLog });
        begun.answer = answer;
      });
    const failed = (thrown: unknown): void => {
      const words = `${what} fails: ${toError(thrown).message}`;
      if (thrown instanceof RequestError && MAY_FAIL_WITH.includes(thrown.code))
        cluster.trace.add(cluster.now, 'listed', node, -1, () => words);
      else cluster.violated(words);
    };
    process.handle(() => void read(process.mokka).then(answered, failed));
    return begun;
  }
}

/** Null if the log is empty, or a trim overtakes the backup. */
async function takeBackup(mokka: SimulatedMokka): Promise<Backup | null> {
  const committedLog = mokka.getCommittedLog();
  const head = await committedLog.head(true);
  if (head === null) return null;
  const count = head.last.index - head.floor.index;
  const entries: Entry[] = [];
  try {
    while (entries.length < count)
      entries.push(...(await committedLog.read(head.floor.index + 1 + entries.length)));
  } catch (thrown) {
    if (thrown instanceof TrimmedError) return null;
    throw thrown;
  }
  return { ...head, entries: entries.slice(0, count) };
}
