/**
 * `kv delete --prefix` at a shell: it counts the pairs, has the user confirm, and deletes them page by page.
 */
import type { NodeInfo, Pair, PairPage } from '../../api';
import { describeOneOfMany } from '../../client/answers/answers';
import { isRecordKey } from '../../shared/consumers/records';
import { NOTHING, onAbort, onTimeout } from '../../client/waits';
import { toError } from '../../shared/errors';
import { ConditionFailedError, RequestError, badArgument } from '../../shared/requestErrors';
import { quoted } from '../../text/escapeControls';
import { findCommand } from '../../prompt/commands/CommandTable';
import { RECORD_RISK } from '../../prompt/commands/recordWarning';
import { grouped, countOf } from '../../system/ProgressLine';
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

/**
 * One execution of `kv delete --prefix`. It keeps one page in memory, and reads all pages twice: to count,
 * and to delete. Each delete has its pair's index as a condition.
 *
 * It uses no transactions. A full cluster refuses them.
 */
export class PrefixDeletion {
  private counted = 0;
  private firstKey = '';
  private lastKey = '';
  /** Counted pairs that have a TTL, and those that are records of consumers. */
  private withTtl = 0;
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
      const index = await this.count();
      if (this.counted > 0) {
        if (isConfirmed !== true) await this.confirm();
        await this.deleteUpTo(index);
      }
      return this.output(index);
    } catch (thrown) {
      throw this.failure(toError(thrown));
    }
  }

  /** Returns the index of the last log when the count began. No pair with a later put is deleted. */
  private async count(): Promise<number> {
    let index: number | undefined;
    for await (const page of this.pages()) {
      for (const { key, ttlMs } of putUpTo((index ??= page.index), page.pairs)) {
        this.counted++;
        if (ttlMs !== undefined) this.withTtl++;
        if (isRecordKey(key)) this.records++;
        this.firstKey ||= key;
        this.lastKey = key;
      }
      this.shell.progress.show(`${countOf(this.counted, 'pair')} counted`);
    }
    return index ?? 0;
  }

  private async confirm(): Promise<void> {
    const { counted: pairs, withTtl, firstKey, lastKey } = this;
    const { ask, progress } = this.shell;
    const keys = pairs === 1 ? quoted(firstKey) : `${quoted(firstKey)} to ${quoted(lastKey)}`;
    const locks = withTtl === 0 ? '' : `; ${grouped(withTtl)} with a TTL, which may be locks in use`;
    const subject = `${countOf(pairs, 'pair')} with the prefix ${quoted(this.prefix)} (${keys}${locks})`;
    if (ask === undefined) throw badArgument(`this would delete ${subject}: to confirm, add --yes`);
    progress.clear();
    const warning =
      this.records === 0
        ? ''
        : `The prefix covers records of consumers: ${countOf(this.records, 'pair')}. ${RECORD_RISK}\n`;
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
    const note = `note: ${countOf(kept, 'pair')} with this prefix ${kept === 1 ? 'was' : 'were'} put after log ${index}, when the count began, and not deleted`;
    return {
      lines: [`${countOf(deleted, 'pair')} with the prefix ${quoted(prefix)} deleted${others}`],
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
        : `${grouped(deleted)} of ${countOf(counted, 'pair')} deleted${perhaps}: the same command counts and deletes the rest`;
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
