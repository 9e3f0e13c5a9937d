import { randomUUID } from 'node:crypto';
import {
  AppendManyError,
  type Appended,
  type AppendManyOptions,
  type LogClient,
  type NewLog,
} from '../../client';
import { isTemporary } from '../../client/answers/answers';
import { FileError } from '../../shared/errors';
import { badArgument, ForbiddenKeyError, RequestError } from '../../shared/requestErrors';
import { TRANSFER_FIRST_DEADLINE_MS } from '../../limits/transfer';
import { parseSince } from '../../mokka/pushes/checkPush';
import { grouped } from '../../system/ProgressLine';
import type { CheckedFile } from './CheckedFile';
import { newLogOf, type InputLog } from './logOfLine';
import type { Progress, ProgressFile } from './ProgressFile';
import { readAhead } from './readAhead';
import { withEnding } from './transferErrors';
import { MiB } from '../../limits/bytes';

/**
 * An import saves its progress after this many logs. A save takes a few ms, and importing these logs some
 * hundred ms. When an import continues, a node must search only for the logs since the last save.
 */
export const IMPORT_PART_LOGS_MAX = 16_384;

/**
 * An import saves its progress after this many characters of keys and values, with at least one log between
 * two saves.
 */
export const IMPORT_PART_LENGTH_MAX = 2 * MiB;

/**
 * Logs that a resumed import sends at a time while they may be stored already. Few enough to arrive together
 * and share one search of the node's log.
 */
export const IMPORT_REPEAT_LOGS_MAX = 512;

/**
 * How long, in ms, a resumed import retries the logs that may be stored already. A node may have to read
 * every later log of their keys, and a million take some seconds.
 */
const IMPORT_REPEAT_DEADLINE_MS = 1_800_000;

export type ImportClient = Pick<LogClient, 'appendMany' | 'get' | 'since'>;

export interface ImportParts {
  /** A client of the cluster, with this session. */
  connect(session: string): ImportClient;
  readonly signal: AbortSignal;
  /** Whether a file that has changed since its last import is imported anew, instead of being refused. */
  readonly isChangeAllowed?: boolean | undefined;
  /**
   * Checks the lines after `storedTo`, and rejects to refuse them. It runs before any of them is sent, and
   * before a new progress is saved.
   */
  checkRest?(storedTo: number): Promise<void>;
  /** Runs after all checks, and before this run sends its first log. */
  beforeLogs?(isContinued: boolean): Promise<void>;
  /** Is called with the number of logs that are stored, and of those that an earlier run has stored. */
  onProgress(stored: number, skipped: number): void;
  /** Is called with a sentence for the user. */
  note(text: string): void;
}

/**
 * Stores each log of a file once, in the order of the file, however often the process is killed and started
 * again.
 *
 * A log's id is the import's session, with the number of its line as the nonce. A `since` is the position
 * from which nodes search their logs for an earlier try of that id.
 *
 * The file is sent in parts. Before a part is sent, the progress is saved: all earlier lines are stored, and
 * this part has this `since`. The next run sends that part again with that `since`, and the cluster stores
 * only what it lacks. Later parts get a new `since`, so nodes search their logs for one part at most.
 *
 * Imports that run at the same time share the progress file, and so the session and each `since`. Together
 * they store each log once.
 */
export class FileImport {
  /**
   * Logs from the beginning of the file that are known to be stored, and those that this run did not have to
   * send.
   */
  private stored = 0;
  private skipped = 0;

  constructor(
    private readonly file: CheckedFile,
    private readonly progressFile: ProgressFile,
    private readonly parts: ImportParts,
  ) {}

  /**
   * Resolves with the number of logs that were known to be stored already.
   *
   * @throws RequestError; FileError
   */
  async run(): Promise<number> {
    const progress = await this.begin().catch((thrown: unknown) => {
      throw withEnding(thrown, 'this run has stored nothing');
    });
    if (progress.isComplete) return this.file.logCount;
    if (progress.sentTo > 0) this.parts.note(`continuing the import after line ${progress.storedTo}`);
    try {
      await this.parts.beforeLogs?.(progress.sentTo > 0);
      await this.storeRest(progress);
    } catch (thrown) {
      throw this.interrupted(thrown);
    }
    return this.skipped;
  }

  /**
   * Returns the saved progress if it is for this content and this cluster. Otherwise it saves and returns the
   * progress of a new import.
   */
  private async begin(): Promise<Progress> {
    const { file, progressFile, parts } = this;
    const session = randomUUID();
    const client = parts.connect(session);
    const since = await client.since({ signal: parts.signal, deadline: TRANSFER_FIRST_DEADLINE_MS });
    const isThisImport = (saved: Progress): boolean =>
      saved.fingerprint === file.fingerprint && identityIn(saved.since) === identityIn(since);
    const earlier = progressFile.read();
    if (earlier !== null && isThisImport(earlier)) {
      if (!earlier.isComplete) await parts.checkRest?.(earlier.storedTo);
      return earlier;
    }
    if (earlier !== null) await this.checkNewImport(earlier, client, identityIn(since));
    await parts.checkRest?.(0);
    const { bytes, fingerprint } = file;
    return progressFile.change((saved) => {
      if (saved !== null && isThisImport(saved)) return saved;
      if (saved?.session !== earlier?.session) throw this.replaced();
      const lines = { storedTo: 0, sentTo: 0, wholeTtlsTo: 0 };
      return { bytes, fingerprint, session, ...lines, since, isComplete: false, startedAt: Date.now() };
    });
  }

  /** Refuses a new import that may repeat the logs of an earlier one, or leave that one unfinished. */
  private async checkNewImport(earlier: Progress, client: ImportClient, identity: string): Promise<void> {
    const { file, parts } = this;
    const { isComplete, storedTo, sentTo } = earlier;
    const isChanged = earlier.fingerprint !== file.fingerprint;
    if (isChanged && parts.isChangeAllowed === true) return;
    // A file without logs, as a failed export leaves it, has nothing that could be repeated.
    if (isComplete && sentTo === 0) return;
    if (isComplete && identityIn(earlier.since) !== identity && (await isEmpty(client, parts.signal))) return;
    if (isChanged) {
      const state = isComplete
        ? `its lines up to ${storedTo} were imported: import only the new or corrected lines from another file`
        : `its import began, which stored its lines up to ${storedTo}, and perhaps up to ${sentTo}: put back the ${earlier.bytes} bytes that it had`;
      throw badArgument(
        `${file.name} has changed since ${state}, or add --anew to import all its lines, even those that are stored already`,
      );
    }
    throw new RequestError(
      'POSITION_FOREIGN',
      `${file.name} was ${isComplete ? '' : 'partly '}imported into the cluster ${identityIn(earlier.since)}, and this one is ${identity}. If it was restored from a backup, it may have these logs. To import all lines here, remove ${this.progressFile.name}, or name another file with --progress`,
    );
  }

  private async storeRest(first: Progress): Promise<void> {
    const { signal } = this.parts;
    const client = this.parts.connect(first.session);
    let progress = first;
    for await (const part of readAhead(partsOf(this.file.logs()))) {
      signal.throwIfAborted();
      const from = part[0]?.line ?? 0;
      const to = part.at(-1)?.line ?? 0;
      const fresh = to > progress.storedTo ? await client.since({ signal }) : progress.since;
      if (to > progress.storedTo) progress = await this.saveSending(progress, from, to, fresh);
      const { storedTo, since, startedAt, wholeTtlsTo } = progress;
      const logs = part
        .filter(({ line }) => line > storedTo)
        .map((log) =>
          Object.assign(newLogOf(log, log.line > wholeTtlsTo ? startedAt : null), { nonce: log.line }),
        );
      this.skipped += part.length - logs.length;
      this.stored += part.length - logs.length;
      const repeated = since === fresh ? 0 : await this.repeat(client, logs, since, fresh);
      await this.send(client, logs.slice(repeated), { since: fresh });
      this.parts.onProgress(this.stored, this.skipped);
    }
    await this.save(progress, (saved) => ({ ...saved, storedTo: saved.sentTo, isComplete: true }));
  }

  /**
   * Resends logs with the `since` of their first try, and returns how many it has sent.
   *
   * For each log that it lacks, a node searches all logs of that key after `since`. That is slow, so the logs
   * go in small batches, until one of them is stored after `fresh`, which is a `since` that was just fetched.
   * The remaining logs can only be stored later still, so the caller can send them with `fresh`.
   */
  private async repeat(
    client: ImportClient,
    logs: readonly NewLog[],
    since: string,
    fresh: string,
  ): Promise<number> {
    let sent = 0;
    while (sent < logs.length) {
      const step = logs.slice(sent, sent + IMPORT_REPEAT_LOGS_MAX);
      const { last } = await this.send(client, step, { since, deadline: IMPORT_REPEAT_DEADLINE_MS });
      sent += step.length;
      // The index in a `since` counts the empty entries too. So a log with a higher index is certainly later.
      if ((last?.index ?? 0) > parseSince(fresh).index) break;
    }
    return sent;
  }

  private async send(
    client: ImportClient,
    logs: readonly NewLog[],
    options: AppendManyOptions,
  ): Promise<Appended> {
    const appended = await client.appendMany(logs, { ...options, signal: this.parts.signal });
    this.stored += appended.count;
    return appended;
  }

  /** Saves that the lines before `from` are stored, and that those up to `to` are sent next. */
  private saveSending(progress: Progress, from: number, to: number, fresh: string): Promise<Progress> {
    if (identityIn(fresh) !== identityIn(progress.since))
      throw new RequestError(
        'POSITION_FOREIGN',
        `the cluster was restored or replaced during the import, and may lack logs that were stored: see which it has, and import the others from another file`,
      );
    return this.save(progress, (saved) => ({
      ...saved,
      storedTo: Math.max(saved.storedTo, from - 1),
      sentTo: Math.max(saved.sentTo, to),
      since: saved.sentTo >= from ? saved.since : fresh,
    }));
  }

  private save({ session }: Progress, next: (saved: Progress) => Progress): Promise<Progress> {
    return this.progressFile.change((saved) => {
      if (saved?.session !== session) throw this.replaced();
      return next(saved);
    });
  }

  private replaced(): FileError {
    return new FileError(
      'FILE_FAILED',
      `${this.progressFile.name} was removed or replaced during the import, so it cannot continue: import the remaining lines from another file`,
    );
  }

  /** Adds to an error how far the import has come. */
  private interrupted(thrown: unknown): Error {
    const isOfAppend = thrown instanceof AppendManyError;
    const stored = this.stored + (isOfAppend ? thrown.stored : 0);
    const state = `at least the first ${grouped(stored)} of ${grouped(this.file.logCount)} logs are stored`;
    const cause = isOfAppend ? thrown.cause : thrown;
    if (isOfAppend && isStale(cause))
      return new RequestError(
        'STALE_NONCE',
        `the log was trimmed or restored since the next lines were first sent, and cannot show whether they are stored; ${state}, and ${this.progressFile.name} has the last line that was sent as sentTo: import the lines that are missing from another file`,
      );
    if (cause instanceof ForbiddenKeyError)
      return withEnding(cause, `${state}, and the same command continues with a token for the other keys`);
    const canContinue =
      isOfAppend || (cause instanceof RequestError && isTemporary(cause)) || this.parts.signal.aborted;
    return withEnding(cause, canContinue ? `${state}, and the same command continues the import` : state);
  }
}

/**
 * Whether an error or its cause is STALE_NONCE. After a try without a response, the client wraps a refusal in
 * UNKNOWN_OUTCOME.
 */
function isStale(error: unknown): boolean {
  return error instanceof RequestError && (error.code === 'STALE_NONCE' || isStale(error.cause));
}

/**
 * Whether a quorum confirms that the cluster never had a log. A token that may only append cannot find out.
 */
async function isEmpty(client: ImportClient, signal: AbortSignal): Promise<boolean> {
  try {
    return (await client.get(1, { signal })) === null;
  } catch (thrown) {
    if (thrown instanceof RequestError && ['TRIMMED', 'FORBIDDEN'].includes(thrown.code)) return false;
    throw thrown;
  }
}

/** Groups logs into parts, of which none is empty. */
async function* partsOf(chunks: AsyncIterable<readonly InputLog[]>): AsyncGenerator<readonly InputLog[]> {
  let part: InputLog[] = [];
  let length = 0;
  for await (const logs of chunks)
    for (const log of logs) {
      part.push(log);
      length += log.key.length + log.value.length;
      if (part.length < IMPORT_PART_LOGS_MAX && length < IMPORT_PART_LENGTH_MAX) continue;
      yield part;
      part = [];
      length = 0;
    }
  if (part.length > 0) yield part;
}

/** The cluster that a `since` belongs to. */
function identityIn(since: string): string {
  return parseSince(since).identity;
}
