/**
 * `kv delete --prefix` at a shell: it counts the pairs, has the user confirm, and deletes them page by page.
 */
import type { NodeInfo, Pair, PairPage } from '../../api';
import { describeOneOfMany } from '../../client/answers/answers';
import { isRecordKey } from '../../shared/consumers/records';
import { NOTHING, onAbort, onTimeout } from '../../client/waits';
import { toError } from '../../shared/errors';
import { ConditionFailedError, RequestError, badArgument } from '../../shared/requestErrors';
import { escapeControls } from '../../text/escapeControls';
import { findCommand } from '../../prompt/commands/CommandTable';
import { RECORD_RISK } from '../../prompt/commands/recordWarning';
import { grouped } from '../../system/ProgressLine';
import type { ParsedCommand } from '../../prompt/commands/Command';
import { kvDelete, kvList } from '../../prompt/commands/pairCommands';
import type { ClusterOverHttp } from '../remote/ClusterOverHttp';
import { isYes, type Output, type Shell } from './Program';
import { PartialFailure } from './programFailure';
import type { OneShot } from './shellWords';

/**
 * After Ctrl-C, `kv delete --prefix` waits this many ms for the deletes that it has sent. A working cluster
 * answers them sooner.
 */
const DELETE_LAST_ANSWERS_MS = 2000;

const INFO: ParsedCommand = { command: findCommand('info'), given: undefined };

/** A summary of the pairs to delete, which the user confirms. */
interface Count {
  /** The index of the last log when the count began. No pair with a later put is deleted. */
  readonly index: number;
  readonly pairs: number;
  /** The number of counted pairs that have a TTL. */
  readonly withTtl: number;
  readonly firstKey: string;
  readonly lastKey: string;
}

/**
 * One execution of `kv delete --prefix`. It keeps one page in memory, and reads all pages twice: to count,
 * and to delete. Each delete has its pair's index as a condition.
 *
 * It uses no transactions. A full cluster refuses them.
 */
export class PrefixDeletion {
  private counted = 0;
  /** Counted pairs that are records of consumers. */
  private records = 0;
  private deleted = 0;
  /** Pairs that were put after the count began. */
  private kept = 0;
  /** Deletes that were sent, and have no certain answer. */
  private uncertain = 0;
  /** The identity of the cluster whose pairs are counted; null while it is unknown. */
  private identity: string | null = null;

  /** @param interrupt is aborted by Ctrl-C */
  constructor(
    private readonly node: Pick<ClusterOverHttp, 'run'>,
    private readonly prefix: string,
    private readonly shell: Pick<Shell, 'ask' | 'progress'>,
    private readonly interrupt: AbortSignal,
  ) {}

  /** @throws PartialFailure */
  async run({ isConfirmed, identity }: Pick<OneShot, 'isConfirmed' | 'identity'>): Promise<Output> {
    this.identity = identity;
    try {
      const count = await this.count();
      this.counted = count.pairs;
      if (count.pairs > 0) {
        if (isConfirmed !== true) await this.confirm(count);
        await this.deleteUpTo(count.index);
      }
      return this.output(count.index);
    } catch (thrown) {
      throw this.failure(toError(thrown));
    }
  }

  private async count(): Promise<Count> {
    let count: Count | undefined;
    for await (const page of this.pages()) {
      count ??= { index: page.index, pairs: 0, withTtl: 0, firstKey: '', lastKey: '' };
      const pairs = putUpTo(count.index, page.pairs);
      this.records += pairs.filter(({ key }) => isRecordKey(key)).length;
      count = {
        index: count.index,
        pairs: count.pairs + pairs.length,
        withTtl: count.withTtl + pairs.filter(({ ttlMs }) => ttlMs !== undefined).length,
        firstKey: count.firstKey || (pairs[0]?.key ?? ''),
        lastKey: pairs.at(-1)?.key ?? count.lastKey,
      };
      this.shell.progress.show(`${pairsInWords(count.pairs)} counted`);
    }
    return count ?? { index: 0, pairs: 0, withTtl: 0, firstKey: '', lastKey: '' };
  }

  private async confirm({ pairs, withTtl, firstKey, lastKey }: Count): Promise<void> {
    const { ask, progress } = this.shell;
    const keys = pairs === 1 ? quoted(firstKey) : `${quoted(firstKey)} to ${quoted(lastKey)}`;
    const locks = withTtl === 0 ? '' : `; ${grouped(withTtl)} with a TTL, which may be locks in use`;
    const subject = `${pairsInWords(pairs)} with the prefix ${quoted(this.prefix)} (${keys}${locks})`;
    if (ask === undefined) throw badArgument(`this would delete ${subject}: to confirm, add --yes`);
    progress.clear();
    const warning =
      this.records === 0
        ? ''
        : `The prefix covers records of consumers: ${pairsInWords(this.records)}. ${RECORD_RISK}\n`;
    const answer = await ask(`${warning}Delete ${subject}? [y/N] `, this.interrupt);
    if (!isYes(answer)) throw badArgument('the answer was not yes');
  }

  private async deleteUpTo(index: number): Promise<void> {
    const { progress } = this.shell;
    progress.restart();
    for await (const page of this.pages()) {
      const pairs = putUpTo(index, page.pairs);
      this.kept += page.pairs.length - pairs.length;
      const all = Promise.allSettled(pairs.map((pair) => this.delete(pair)));
      const results = await this.untilInterrupt(all, DELETE_LAST_ANSWERS_MS);
      const failed = results.find((result) => result.status === 'rejected');
      if (failed !== undefined) throw failed.reason;
      progress.count(this.deleted, this.counted, 'pairs');
    }
  }

  private async delete({ key, index }: Pair): Promise<void> {
    const identity = this.identity ?? undefined;
    this.uncertain++;
    try {
      await this.node.run({ command: kvDelete, given: { key, ifIndex: index, identity } });
      this.deleted++;
      this.uncertain--;
    } catch (thrown) {
      if (!mayBeDone(thrown)) this.uncertain--;
      if (!(thrown instanceof ConditionFailedError)) throw thrown;
      // A `lastIndex` of 0 means that the pair has expired, or was deleted by someone else.
      if (thrown.lastIndex > 0) this.kept++;
    }
  }

  /**
   * Yields the pairs with the prefix, in at least one page. It checks that the pages for the count and for
   * the deletes all come from one cluster, so that the pairs' indexes can be compared.
   */
  private async *pages(): AsyncGenerator<PairPage> {
    await this.checkCluster();
    for (let after: string | undefined; ;) {
      const list = { command: kvList, given: { key: this.prefix, after } };
      const page = (await this.read(list)) as PairPage;
      await this.checkCluster();
      yield page;
      if (page.next === null) return;
      after = page.next;
    }
  }

  private async checkCluster(): Promise<void> {
    const { identity = null } = (await this.read(INFO)) as NodeInfo;
    // A node that has just started may not know the identity yet.
    this.identity ??= identity;
    if (identity !== null && identity !== this.identity)
      throw new RequestError(
        'POSITION_FOREIGN',
        `the cluster is ${identity}, and not ${this.identity ?? ''}: it was restored or replaced`,
      );
  }

  private async read(command: ParsedCommand): Promise<unknown> {
    const result = await this.untilInterrupt(this.node.run(command), 0);
    if (this.interrupt.aborted) throw interrupted();
    return result;
  }

  /** Waits for `work`. Rejects with UNKNOWN_OUTCOME if it has not settled `ms` after Ctrl-C. */
  private untilInterrupt<T>(work: Promise<T>, ms: number): Promise<T> {
    const { interrupt } = this;
    let cancel = NOTHING;
    const givenUp = new Promise<never>((_resolve, reject) => {
      const start = (): void => {
        cancel();
        cancel = onTimeout(ms, () => reject(interrupted()));
      };
      if (interrupt.aborted) start();
      else cancel = onAbort(interrupt, start);
    });
    return Promise.race([work, givenUp]).finally(() => cancel());
  }

  private output(index: number): Output {
    const { prefix, counted, deleted, kept } = this;
    const others = counted === deleted ? '' : `, of ${grouped(counted)} that were counted`;
    const note = `note: ${pairsInWords(kept)} with this prefix ${kept === 1 ? 'was' : 'were'} put after log ${index}, when the count began, and not deleted`;
    return {
      lines: [`${pairsInWords(deleted)} with the prefix ${quoted(prefix)} deleted${others}`],
      result: { prefix, index, counted, deleted, kept },
      warnings: kept === 0 ? [] : [note],
    };
  }

  private failure(error: Error): Error {
    const { counted, deleted, uncertain } = this;
    if (!(error instanceof RequestError)) return error;
    const perhaps = uncertain === 0 ? '' : `, and perhaps ${grouped(uncertain)} more`;
    const outcome =
      deleted + uncertain === 0
        ? 'nothing was deleted'
        : `${grouped(deleted)} of ${pairsInWords(counted)} deleted${perhaps}: the same command counts and deletes the rest`;
    const message = `${describeOneOfMany(error)}; ${outcome}`;
    return new PartialFailure(error, message, { counted, deleted, uncertain });
  }
}

function interrupted(): RequestError {
  return new RequestError('UNKNOWN_OUTCOME', 'the command was interrupted');
}

function putUpTo(index: number, pairs: readonly Pair[]): Pair[] {
  return pairs.filter((pair) => pair.index <= index);
}

function mayBeDone(thrown: unknown): boolean {
  return (
    !(thrown instanceof RequestError) || ['UNKNOWN_OUTCOME', 'INTERNAL', 'STALE_NONCE'].includes(thrown.code)
  );
}

function pairsInWords(count: number): string {
  return `${grouped(count)} ${count === 1 ? 'pair' : 'pairs'}`;
}

function quoted(key: string): string {
  return escapeControls(JSON.stringify(key));
}
