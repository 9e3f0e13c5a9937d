import { setTimeout as sleep } from 'node:timers/promises';
import { answerOf, noAnswer, refusalOf, unreachable, type NodeAnswer } from '../../client/answers/answers';
import { parse } from '../../shared/shapes';
import { RequestError } from '../../shared/requestErrors';
import { Fault } from '../../client/clientErrors';
import { Deadline } from '../../client/nodes/Deadline';
import type { HttpRequest } from '../../client/transports/HttpRequest';
import { ENTRIES_TYPE } from '../../shared/contract';
import type { Entry } from '../../entry/Entry';
import { decodeEntries } from '../../entry/entryFrames';
import { MalformedEntryError } from '../../shared/errors';
import { backupHeadSchema } from '../../http/contract/backupHeadJson';
import { TRANSFER_DEADLINE_MS, TRANSFER_FIRST_DEADLINE_MS } from '../../limits/transfer';
import {
  BACKUP_ERASING_POLL_MS,
  BACKUP_ERASING_WAIT_MS,
  BACKUP_EXTENT_BYTES,
  BACKUP_RESPONSE_BYTES_MAX,
} from '../../limits/backups';
import { headOfJson, lastIndexOf, type BackupHead } from '../../backup/BackupHead';
import type { BackupSource, PageRequest } from '../../backup/BackupSource';
import { escapeControls } from '../../text/escapeControls';
import { OWNER_PATHS, type BackupExtent } from '../../http/contract/ownerContract';
import type { Cluster } from '../remote/remoteCluster';
import { ShellRequests } from '../remote/ShellRequests';

/**
 * A cluster as the source of a backup. Each request for entries names the identity and the last entry, so any
 * node may answer it. A node that lacks that entry waits for it.
 *
 * Entries with a wrong hash are requested from another node. A node that checked them would stop at the
 * damage, and one backup could so stop a majority. Only a local node is asked to check its disk.
 */
export class BackupOverHttp implements BackupSource {
  readonly mayChange: boolean;
  private readonly requests: ShellRequests;
  private readonly damaged = new Set<string>();
  /** The time that is left for all waits for erasures, ms. */
  private patienceMs = BACKUP_ERASING_WAIT_MS;

  /** @param extent only a local node has another than `confirmed` */
  constructor(
    private readonly cluster: Cluster,
    private readonly signal: AbortSignal,
    private readonly warn: (line: string) => void,
    private readonly extent: BackupExtent = 'confirmed',
  ) {
    this.mayChange = extent === 'all';
    this.requests = new ShellRequests(cluster);
  }

  async head(withReceipts: boolean): Promise<BackupHead> {
    const { head, isErasing } = await this.presentHead(withReceipts);
    if (!isErasing || this.patienceMs <= 0) return head;
    await this.waitForErasure();
    return (await this.presentHead(withReceipts)).head;
  }

  private async waitForErasure(): Promise<void> {
    this.warn(
      `note: the node is erasing values: waiting up to ${Math.ceil(this.patienceMs / 1000)} s for it`,
    );
    const endAt = performance.now() + this.patienceMs;
    do {
      await sleep(BACKUP_ERASING_POLL_MS, undefined, { signal: this.signal });
      const { isErasing } = await this.presentHead(false);
      this.patienceMs = endAt - performance.now();
      if (!isErasing) return;
    } while (this.patienceMs > 0);
    this.warn(
      'warning: the node is still erasing: see mokka-cluster status. The backup goes on, and gets none of those values',
    );
  }

  private presentHead(withReceipts: boolean): Promise<{ head: BackupHead; isErasing: boolean }> {
    const path = this.cluster.isLocal
      ? `${OWNER_PATHS.backupHead}?extent=${this.extent}${withReceipts ? '&receipts=true' : ''}`
      : `/v1/backup/head${withReceipts ? '?receipts=true' : ''}`;
    return this.get(path, TRANSFER_FIRST_DEADLINE_MS, (answer) => {
      const { data } = backupHeadSchema.safeParse(parse(answer.text));
      if (data === undefined) throw noAnswer(answer);
      const { isErasing = false, ...json } = data;
      return { head: headOfJson(json), isErasing };
    });
  }

  read(from: number, { head, check }: PageRequest): Promise<readonly Entry[]> {
    const { isLocal } = this.cluster;
    const path = isLocal
      ? `${OWNER_PATHS.backupEntries}?extent=${this.extent}&from=${from}&checked=${check !== undefined}`
      : `/v1/backup/entries?identity=${head.identity ?? ''}&from=${from}&to=${lastIndexOf(head)}`;
    return this.get(path, TRANSFER_DEADLINE_MS, (answer) => {
      if (answer.head?.header('content-type')?.startsWith(ENTRIES_TYPE) !== true) throw noAnswer(answer);
      const page = decodeEntries(Buffer.from(answer.text, 'latin1'));
      const fault = isLocal ? null : (check?.(page) ?? null);
      if (fault !== null) throw new MalformedEntryError(fault);
      return page;
    });
  }

  /**
   * Repeats a request until `decode` accepts an answer. A local node gets one try, since no other can help.
   *
   * @param retryMs counts from the first failure, because a slow link may need longer for one good response
   */
  private async get<T>(path: string, retryMs: number, decode: (answer: NodeAnswer) => T): Promise<T> {
    const { requests, signal } = this;
    const attempt = async (request: HttpRequest): Promise<T> => {
      const answer = await this.answerTo(request, path);
      try {
        if (answer.status === 200) return decode(answer);
      } catch (error) {
        throw error instanceof MalformedEntryError ? this.damageAt(answer, error) : error;
      }
      const refusal = refusalOf(answer);
      throw refusal instanceof RequestError && refusal.code === 'INTERNAL'
        ? this.damageAt(answer, refusal)
        : refusal;
    };
    const work = { times: requests.times, length: BACKUP_EXTENT_BYTES, attempt };
    let deadline: Deadline | undefined;
    for (;;) {
      try {
        return await requests.failOver(requests.newRequest(signal), work);
      } catch (thrown) {
        if (this.cluster.isLocal) throw thrown instanceof Fault ? thrown.error : thrown;
        deadline ??= new Deadline(retryMs, signal);
        await deadline.pause(thrown, requests.endpoints.retryAfter());
      }
    }
  }

  /** Warns once of each address whose data are wrong. The returned fault makes another node serve them. */
  private damageAt({ url }: NodeAnswer, cause: Error): Error {
    if (this.cluster.isLocal) return cause;
    const error = unreachable(url, `${cause.message}; stop that node, and verify its data directory`, cause);
    if (!this.damaged.has(url)) this.warn(escapeControls(`warning: ${error.message}`));
    this.damaged.add(url);
    return new Fault(error, false);
  }

  private async answerTo(request: HttpRequest, path: string): Promise<NodeAnswer> {
    const { idle } = this.requests;
    try {
      const head = await this.requests.begin(request, { path }, idle);
      return answerOf(request.node, head, await request.readAll(() => idle, BACKUP_RESPONSE_BYTES_MAX));
    } finally {
      request.close();
    }
  }
}
