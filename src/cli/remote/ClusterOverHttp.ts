import type {
  ClusterMembers,
  ClusterNode,
  Db,
  ErasureApi,
  LogPage,
  MemberApi,
  MemberChange,
  PageOptions,
  PairReader,
  PushApi,
  Trimmed,
} from '../../api';
import { LogClient } from '../../client/LogClient';
import { contentOf, type NodeAnswer } from '../../client/answers/answers';
import type { Shape } from '../../shared/shapes';
import { throwWithoutKey } from '../../client/atCaller';
import { requestErasure } from '../../client/calls/erase';
import { Deadline } from '../../client/nodes/Deadline';
import type { RequestContent } from '../../client/nodes/NodeRequests';
import { PairPages } from '../../client/pairs/PairPages';
import { TRIM_ANSWER_MS_MAX } from '../../limits/prompt';
import type { ClusterStatus, ParsedCommand } from '../../prompt/commands/Command';
import { isMembers, isStatus } from './memberShapes';
import { PagedLogs } from './PagedLogs';
import type { Cluster } from './remoteCluster';
import { ShellRequests } from './ShellRequests';
import { TransactionsOverHttp } from './TransactionsOverHttp';
import { LogPages } from '../../client/reads/LogPages';
import { PAGE_LOGS_MAX } from '../../shared/limits';

/**
 * After this time, ms, a command that fails is only repeated if some node is ready. That is
 * several elections. It is less than the 10 s that a node waits for a leader, so that the command ends with
 * that node's first refusal.
 */
const REMOTE_RETRY_MS_MAX = 8000;

/**
 * The deadline of each request of a command, ms: 20 s at a node that falls silent, and 10 s at the
 * next one.
 */
const REMOTE_DEADLINE_MS = 35_000;

const CHANGE_IN_DOUBT = {
  outcome: 'the members may have changed',
  advice: 'it is safe to run the command again',
};

/**
 * A cluster over HTTP, as the node of one command. Its calls fail over to any address, and reject with the
 * errors of the client. These do not repeat the typed key, so that they read as at a prompt.
 */
export class ClusterOverHttp implements ClusterNode, MemberApi {
  readonly client: LogClient;
  private readonly requests: ShellRequests;
  private readonly deadline: number;
  private readonly ending = new AbortController();
  private readonly signal = this.ending.signal;

  /**
   * @param signal ends all calls, as a disposal does
   * @param onWait is called when no node answers. If it is given, calls wait for a node without a deadline
   */
  constructor(cluster: Cluster, signal?: AbortSignal, onWait?: (why: string) => void) {
    if (signal !== undefined) this.signal = AbortSignal.any([signal, this.signal]);
    this.deadline = onWait === undefined ? REMOTE_DEADLINE_MS : Infinity;
    this.requests = new ShellRequests(
      cluster,
      onWait === undefined ? { retryMs: REMOTE_RETRY_MS_MAX } : { onWait },
    );
    this.client = new LogClient({ endpoints: cluster.endpoints, deadline: this.deadline }, this.requests);
  }

  [Symbol.dispose](): void {
    this.ending.abort();
  }

  run({ command, given }: ParsedCommand): Promise<unknown> {
    const logs = new PagedLogs(this.client, this.signal);
    return command.run({ node: this, logs, status: () => this.status() }, given);
  }

  readonly logApi: PushApi = {
    push: (key, { value }, { kv, ...condition } = {}) => {
      const { client, signal } = this;
      const options = { ...condition, signal };
      if (kv === undefined) return client.append(key, value, options).catch(throwWithoutKey);
      const written = kv === 'put' ? client.kv().put(key, value, options) : client.kv().delete(key, options);
      return written.catch(throwWithoutKey);
    },
  };

  readonly pairs: PairReader = {
    get: (key) => this.client.gets.get(key, { signal: this.signal }),
    page: ({ keyPrefix, after, limit } = {}) =>
      new PairPages(this.client.calls, { keyPrefix }, { signal: this.signal }).read(after, limit),
  };

  readonly transactions = new TransactionsOverHttp((content, read) => this.repeat(content, read));

  trim(index: number, options?: Parameters<ClusterNode['trim']>[1]): Promise<Trimmed> {
    return this.client.trim(index, { ...options, signal: this.signal, deadline: TRIM_ANSWER_MS_MAX });
  }

  readonly erasures: ErasureApi = {
    erase: (request) => {
      const { calls } = this.client;
      // An erasure may take minutes, and each of its requests must outlast an election.
      this.requests.restartPatience();
      return requestErasure(calls, request, calls.cluster.identity, { signal: this.signal });
    },
  };

  readonly storedLogs = {
    page: (options: PageOptions): Promise<LogPage> =>
      new LogPages(this.client.calls, options, { signal: this.signal }).read(
        options.from ?? 1,
        Infinity,
        options.limit ?? PAGE_LOGS_MAX,
      ),
  };

  getDb(): Db {
    const { client, signal } = this;
    return {
      getEntry: () => ({
        get: (index) => client.get(index, { signal }),
        latest: (key) => client.latest(key, { signal }).catch(throwWithoutKey),
        history: (key, options) => client.history(key, { ...options, signal }).catch(throwWithoutKey),
      }),
      getState: () => ({
        getInfo: () => client.info({ signal }),
        getStatus: async () => (await this.status()).members,
      }),
    };
  }

  getMembers(): Promise<ClusterMembers> {
    return this.request(isMembers, { path: '/v1/members' });
  }

  changeMembers(change: MemberChange): Promise<ClusterMembers> {
    const path = change.type === 'add' ? '/v1/members' : `/v1/members/${change.node}`;
    if (change.type === 'remove')
      return this.request(isMembers, { path, method: 'DELETE', doubt: CHANGE_IN_DOUBT });
    return this.request(isMembers, {
      path,
      method: change.type === 'add' ? 'POST' : 'PUT',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ address: change.address }),
      doubt: CHANGE_IN_DOUBT,
    });
  }

  /**
   * The result of `status`. It leaves out the members' HTTP addresses, which the command does not have at a
   * prompt.
   */
  private async status(): Promise<ClusterStatus> {
    const { members, level = 0, consumerProblem } = await this.request(isStatus, { path: '/v1/status' });
    for (const member of members) Reflect.deleteProperty(member, 'http');
    return { members, level, ...(consumerProblem !== undefined && { consumerProblem }) };
  }

  private request<T>(shape: Shape<T>, content: RequestContent): Promise<T> {
    return this.repeat(content, (answer) => contentOf(answer, shape));
  }

  private repeat<T>(content: RequestContent, read: (answer: NodeAnswer) => T): Promise<T> {
    const { requests, deadline, signal } = this;
    return requests.request(content, new Deadline(deadline, signal), signal, read);
  }
}
