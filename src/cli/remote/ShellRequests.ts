import http from 'node:http';
import type { ConnectOptions } from '../../client';
import { LogClient } from '../../client/LogClient';
import {
  answerOf,
  refusalOf,
  unreachable,
  type NodeAnswer,
  type AnswerHead,
} from '../../client/answers/answers';
import { RequestError } from '../../shared/requestErrors';
import { Fault } from '../../client/clientErrors';
import { CLIENT_IDLE_MS } from '../../client/clientLimits';
import { Endpoints } from '../../client/nodes/Endpoints';
import { NodeRequests, type RequestContent } from '../../client/nodes/NodeRequests';
import type { HttpRequest } from '../../client/transports/HttpRequest';
import { NodeTransfer } from '../../client/transports/nodeTransport';
import { sharedLookup } from '../../client/transports/sharedLookup';
import type { Transport } from '../../client/transports/Transport';
import { LookupProcess } from './LookupProcess';
import { bestOf, describeProbes, probeNodes, whyNoAnswer, type Probe } from './probeNodes';
import { socketTransport } from '../local/socketTransport';
import { whyUnreachable } from '../local/whyUnreachable';
import type { Cluster } from './remoteCluster';

const TOKEN_OPTION = 'in MOKKA_TOKEN or with --token-file FILE';

/**
 * The rules by which requests give up before their deadline. By default they give up if no address answers at
 * the start.
 */
export interface Patience {
  /** From this many ms after the start, a failed request is only repeated if a node is ready. */
  readonly retryMs?: number;
  /**
   * Called once each time that no node answers any more. If it is given, requests wait for a node at the
   * start too.
   */
  readonly onWait?: (why: string) => void;
}

/**
 * The cluster's addresses, of which the first is selected at the start. If the selected node fails,
 * `isChecked` is cleared, so that all addresses are probed again.
 */
class ShellEndpoints extends Endpoints {
  isChecked = false;

  constructor(urls: readonly string[]) {
    super(urls, (checked) => checked);
    this.prefer(this.urls[0] ?? '');
  }

  /** All addresses, from the current one on. */
  get inTurn(): readonly string[] {
    const at = this.urls.indexOf(this.current);
    return [...this.urls.slice(at), ...this.urls.slice(0, at)];
  }

  override failed(url: string, fault: Fault): void {
    if (url === this.current) this.isChecked = false;
    super.failed(url, fault);
  }
}

/**
 * The requests of a program at the shell, for which a person waits. Before the first one, and after each
 * failure, all addresses are checked at once. So no time is lost at a node that is silent or has no leader,
 * and an error names every address. Errors name the options that help.
 */
export class ShellRequests extends NodeRequests {
  declare readonly endpoints: ShellEndpoints;
  private startedAt = performance.now();
  private hasAnswered = false;
  private isWaiting = false;
  /** The error in the last answer, if a retry may get past it. */
  private lastRefusal: RequestError | null = null;

  constructor(
    private readonly cluster: Cluster,
    private readonly patience: Patience = {},
  ) {
    const { endpoints, token, ca, isLocal } = cluster;
    const transport = isLocal ? socketTransport(endpoints) : transportTrusting(ca);
    super(new ShellEndpoints(endpoints), token, CLIENT_IDLE_MS, transport);
  }

  /** Lets `retryMs` count from now. */
  restartPatience(): void {
    this.startedAt = performance.now();
  }

  /** @throws Fault; RequestError when no retry can help */
  override async begin(request: HttpRequest, content: RequestContent, ms: number): Promise<AnswerHead> {
    if (!this.endpoints.isChecked && request.node === this.endpoints.current) await this.check(request);
    const head = await super.begin(request, content, ms);
    const scope = /scope="(\w+)"/.exec(head.header('www-authenticate') ?? '')?.[1];
    if (head.status === 403 && scope !== undefined)
      throw lackOfScope(scope, refusalOf(answerOf(request.node, head, await request.readAll(() => ms))));
    const refusal = this.refusalIn(head, request.node);
    if (refusal !== null) throw refusal;
    return head;
  }

  override async answerTo(...request: Parameters<NodeRequests['answerTo']>): Promise<NodeAnswer> {
    const answer = await super.answerTo(...request);
    const refusal = answer.status >= 500 ? refusalOf(answer) : null;
    if (refusal instanceof Fault) this.lastRefusal = refusal.error;
    return answer;
  }

  /**
   * Probes all addresses, and chooses the node for the next requests.
   *
   * @throws Fault if `request` must be retried, for instance at another node; RequestError to end the retries
   */
  private async check(request: HttpRequest): Promise<void> {
    const { endpoints } = this;
    const { node } = request;
    const { isLocal } = this.cluster;
    const explain = isLocal ? whyUnreachable : whyNoAnswer;
    if (!isLocal) await request.within(Infinity, () => lookupProcess.prepareFor(endpoints.urls));
    const ending = new AbortController();
    const probes = await request
      .within(Infinity, () => probeNodes(endpoints.inTurn, this.transport, explain, ending.signal))
      .finally(() => ending.abort());
    const best = bestOf(probes);
    const all = describeProbes(endpoints.urls.flatMap((url) => probes.filter((probe) => probe.url === url)));
    const isLate = performance.now() - this.startedAt >= (this.patience.retryMs ?? Infinity);
    // The cause of a local node names its directory.
    const causes = isLocal ? probes[0]?.cause : undefined;
    if (best === undefined) throw this.noneAnswers(probes, causes ?? `no node answers: ${all}`, isLate);
    if (isLate && best.state !== 'ready')
      throw (
        this.lastRefusal ?? new RequestError(best.state === 'unready' ? 'NO_LEADER' : 'NODE_UNREACHABLE', all)
      );
    this.hasAnswered = true;
    this.isWaiting = false;
    endpoints.prefer(best.url);
    endpoints.isChecked = true;
    if (best.url !== node) throw new Fault(unreachable(node, 'the node is not ready'), false);
  }

  private noneAnswers(probes: readonly Probe[], causes: string, isLate: boolean): RequestError | Fault {
    const { onWait } = this.patience;
    const error = new RequestError('NODE_UNREACHABLE', causes);
    const waits = this.hasAnswered || onWait !== undefined;
    if (isLate || !waits || probes.every(({ state }) => state === 'wrong')) return error;
    if (!this.isWaiting) onWait?.(error.message);
    this.isWaiting = true;
    return new Fault(error, false);
  }

  /** The error for an answer that other command-line options would avoid; null for all other answers. */
  private refusalIn(head: AnswerHead, node: string): RequestError | null {
    if (head.status === 401)
      return new RequestError(
        'UNAUTHENTICATED',
        `${node} ${this.cluster.token === undefined ? 'needs a token' : 'does not know the token'}: give a token for this cluster ${TOKEN_OPTION}; ` +
          'mokka-cluster token create makes one on a node’s machine, and the demo cluster’s token is in data/token',
      );
    const location = head.status >= 300 && head.status < 400 ? head.header('location') : null;
    // Redirects are not followed, so that the token goes to no address that the user has not given.
    if (location !== null)
      return unreachable(
        node,
        `it redirects to ${location.replace(/\/v1\/.*|\?.*/, '')}: give a node’s address in --url`,
      );
    return null;
  }
}

/**
 * The error for a token that lacks a scope, with advice for the shell.
 *
 * @param refusal the node's error, whose message also lists the token's prefixes if it has any
 */
function lackOfScope(scope: string, refusal: Error): RequestError {
  const isOfNode = refusal instanceof RequestError && refusal.code === 'FORBIDDEN';
  return new RequestError(
    'FORBIDDEN',
    `${isOfNode ? refusal.message : `the token lacks the scope ${scope}`}; give another ${TOKEN_OPTION}; ` +
      `mokka-cluster token create --scope ${scope} makes one on a node’s machine`,
  );
}

/**
 * A client whose errors name the options of the shell. It sends nothing yet. Calls fail at once while no node
 * has ever answered; later they are retried until their deadline.
 */
export function connectTo(
  cluster: Cluster,
  options: Pick<ConnectOptions, 'deadline' | 'session'>,
): LogClient {
  return new LogClient({ endpoints: cluster.endpoints, ...options }, new ShellRequests(cluster));
}

const lookupProcess = new LookupProcess();
const lookup = sharedLookup(lookupProcess.lookup);

function transportTrusting(ca: string | undefined): Transport {
  // A local command should not wait for TLS to load.
  const https = process.getBuiltinModule('node:https');
  const plain = new http.Agent({ keepAlive: true, lookup });
  // As in curl, a certificate of --ca need not be a root.
  const secure = new https.Agent({ keepAlive: true, lookup, ca, allowPartialTrustChain: ca !== undefined });
  return (url, request) =>
    url.startsWith('https:')
      ? new NodeTransfer(https, secure, url, request)
      : new NodeTransfer(http, plain, url, request);
}
