import { toError } from '../../../../src/shared/errors';
import { RequestError, TrimmedError } from '../../../../src/shared/requestErrors';
import type { History } from '../../../support/history/History';
import type { ListRecord } from '../../../support/history/lists';
import type { SimulatedCluster } from '../SimulatedCluster';
import type { SimulatedMokka } from '../SimulatedMokka';

/** What is asked for: see {@link ListRecord}. */
type Question = Pick<ListRecord, 'what' | 'key' | 'before'>;

type Answer = Pick<ListRecord, 'after' | 'before' | 'logs'>;

/** Codes of errors that a list may be answered with at any time. */
export const MAY_FAIL_WITH: readonly string[] = ['NO_LEADER', 'BUSY', 'NODE_UNREACHABLE'];

/** Clients that ask for several logs at once: pages of the log, and the first or last logs of a key. */
export class ListClients {
  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly history: History,
  ) {}

  /** Asks for the last log of a key. */
  latest(node: number, key: string): void {
    const before = null;
    this.ask(node, { what: `the last log of ${key}`, key, before }, async (mokka) => {
      const entry = await mokka.getDb().getEntry().latest(key);
      return { after: (entry?.index ?? 1) - 1, before, logs: entry === null ? [] : [entry] };
    });
  }

  /** Asks for the last logs of a key: before one that is known, or of all (null). */
  last(node: number, key: string, limit: number, before: number | null): void {
    const what = `${limit} logs of ${key} before ${before ?? 'the end'}`;
    this.ask(node, { what, key, before }, async (mokka) => {
      const options = before === null ? { limit } : { limit, before };
      const { logs, next, floor = 0 } = await mokka.getDb().getEntry().history(key, options);
      if (floor > this.cluster.checks.trimmedTo) throw new Error(`it has the floor ${floor}`);
      if (next !== null && next !== logs.at(-1)?.index)
        throw new Error(`it goes on before ${next}, and ends with ${String(logs.at(-1)?.index)}`);
      // The last page has all logs after its own floor.
      const after = next === null ? floor : next - 1;
      return { after, before, logs: logs.toReversed() };
    });
  }

  /**
   * Asks for the logs of a key from an index on. No key of a schedule begins with another, so it may be given
   * as a prefix.
   */
  first(node: number, key: string, limit: number, from: number, asPrefix: boolean): void {
    const what = `${limit} logs of ${key}${asPrefix ? '…' : ''} from ${from} on`;
    this.ask(node, { what, key, before: null }, async (mokka) => {
      const page = mokka.entries({ from, limit, ...(asPrefix ? { keyPrefix: key } : { key }) });
      try {
        const { logs, next, upToDate } = await page;
        return { after: from - 1, before: upToDate ? null : next, logs };
      } catch (thrown) {
        const isTrimmed = thrown instanceof TrimmedError && thrown.floor <= this.cluster.checks.trimmedTo;
        if (!isTrimmed) throw thrown;
        if (from > thrown.floor) throw new Error(`it reports the floor ${thrown.floor}`, { cause: thrown });
        return { after: from - 1, before: from, logs: [] };
      }
    });
  }

  /** Asks for a page of the log. */
  page(node: number, from: number, limit: number): void {
    this.ask(node, { what: `${limit} logs from ${from} on`, key: null, before: null }, async (mokka) => {
      const { logs, next, upToDate } = await mokka.entries({ from, limit });
      if (next !== from + logs.length) throw new Error(`it goes on at ${next} after ${logs.length} logs`);
      if (logs.length === 0 && !upToDate) throw new Error('it is empty, and not up to date');
      return { after: from - 1, before: upToDate ? null : next, logs };
    });
  }

  private ask(node: number, question: Question, list: (mokka: SimulatedMokka) => Promise<Answer>): void {
    const { cluster } = this;
    const { what, key, before } = question;
    const process = cluster.processAt(node);
    if (process === null) return;
    const invokedAt = cluster.now;
    cluster.trace.add(invokedAt, 'list', node, 0, () => `a client asks node ${node} for ${what}`);
    const knownTo = process.mokka.commitIndex;
    const answered = (answer: Answer): void =>
      process.answer((completedAt) => {
        const logs = answer.logs.map((log) => cluster.checks.erasures.restored(log, knownTo));
        const words = (): string => `node ${node} gives ${logs.length} logs for ${what}`;
        cluster.trace.add(completedAt, 'listed', node, logs.length, words);
        this.history.lists.push({ ...question, ...answer, logs, node, invokedAt, completedAt });
      });
    const failed = (thrown: unknown): void => {
      const { message } = toError(thrown);
      const isTrimmed = thrown instanceof TrimmedError && thrown.floor <= cluster.checks.trimmedTo;
      // Of a key it says that nothing stands behind the floor.
      if (isTrimmed && key !== null) answered({ after: thrown.floor, before, logs: [] });
      else if (!isTrimmed && !(thrown instanceof RequestError && MAY_FAIL_WITH.includes(thrown.code)))
        cluster.violated(`node ${node} is asked for ${what}: ${message}`);
    };
    process.handle(() => void list(process.mokka).then(answered, failed));
  }
}
