import { type NodeAnswer, unreachable } from './answers';
import { Fault, RequestError } from './clientErrors';
import type { Endpoints } from './Endpoints';
import { HttpRequest } from './HttpRequest';
import type { Retries } from './Retries';
import { NotSent, reasonOf, type AnswerHead, type Transport } from './Transport';

const SINCE = 'mokka-since';
/** A since begins with the identity of the cluster. */
const IDENTITY = /^[0-9a-f]{32}(?=-)/;

/** A request that any node can answer. */
export interface RequestContent {
  readonly path: string;
  readonly method?: 'GET' | 'POST';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** See {@link OutgoingRequest.staysOpen}. */
  readonly staysOpen?: boolean;
  /**
   * Only for requests that change the log: the text of the error when an earlier try without an answer may have
   * succeeded, or may yet.
   */
  readonly doubt?: string;
}

/** An answer that is still being sent. */
export interface OpenAnswer {
  readonly node: string;
  readonly exchange: HttpRequest;
  readonly status: number;
  /** The node's cluster; null: the node did not name it. */
  readonly identity: string | null;
}

/** Sends requests to the given endpoints, and to no other address. */
export class NodeRequests {
  private readonly authorization: Readonly<Record<string, string>>;

  constructor(
    readonly endpoints: Endpoints,
    token: string | undefined,
    /** See {@link ConnectOptions.idle}. */
    readonly idle: number,
    private readonly transport: Transport,
  ) {
    this.authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
  }

  /**
   * Asks one node after another until `read` accepts an answer.
   *
   * @param read throws a Fault when the request should be retried
   * @throws RequestError; the signal's reason.
   */
  async ask<T>(
    question: RequestContent,
    retries: Retries,
    signal: AbortSignal | undefined,
    read: (answer: NodeAnswer) => T,
  ): Promise<T> {
    for (;;) {
      const node = this.endpoints.current;
      try {
        return read(await this.askOnce(node, question, signal, () => this.patience(retries)));
      } catch (thrown) {
        await this.afterFault(node, question, thrown, retries, signal);
      }
    }
  }

  /**
   * Asks one node once.
   *
   * @param patience the time limit for the next piece of the answer, ms
   * @throws Fault
   */
  async askOnce(
    node: string,
    question: RequestContent,
    signal: AbortSignal | undefined,
    patience = (): number => this.idle,
  ): Promise<NodeAnswer> {
    const { exchange, head } = await this.begin(node, question, signal, patience());
    try {
      return {
        status: head.status,
        text: await exchange.readAll(patience),
        since: head.header(SINCE),
        url: node,
      };
    } catch (thrown) {
      throw faultOf(node, thrown);
    } finally {
      exchange.close();
    }
  }

  /** Opens a continuing answer at the current node. @throws Fault */
  async open(
    question: RequestContent,
    retries: Retries,
    signal: AbortSignal | undefined,
  ): Promise<OpenAnswer> {
    const node = this.endpoints.current;
    const { exchange, head } = await this.begin(node, question, signal, this.patience(retries));
    const identity = IDENTITY.exec(head.header(SINCE) ?? '')?.[0] ?? null;
    return { node, exchange, status: head.status, identity };
  }

  /** Sends a request, and resolves with the head of its answer. The caller must close the exchange. @throws Fault */
  async begin(
    node: string,
    { path, method = 'GET', headers, body, staysOpen = false }: RequestContent,
    signal: AbortSignal | undefined,
    ms: number,
  ): Promise<{ readonly exchange: HttpRequest; readonly head: AnswerHead }> {
    const exchange = new HttpRequest(this.transport, signal);
    try {
      const request = { method, headers: { ...headers, ...this.authorization }, body, staysOpen };
      const head = await exchange.open(node + path, request, ms);
      // An answer to GET may come from a cache, and its since is as old as that answer.
      if (method === 'POST') this.endpoints.reported(node, head.header(SINCE), head.header('mokka-role'));
      return { exchange, head };
    } catch (thrown) {
      exchange.close();
      throw faultOf(node, thrown);
    }
  }

  /** The time limit for the next piece of an answer, ms. */
  patience(retries: Retries): number {
    return Math.min(this.idle, retries.left);
  }

  /**
   * Moves on to the next node after a pause.
   *
   * @throws any error that is no Fault, and the error that ends the retries. A refusal becomes UNKNOWN_OUTCOME if an
   * earlier try may have succeeded.
   */
  async afterFault(
    node: string,
    { doubt }: Pick<RequestContent, 'doubt'>,
    thrown: unknown,
    retries: Retries,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    signal?.throwIfAborted();
    if (!(thrown instanceof Fault)) throw thrown instanceof RequestError ? retries.last(thrown) : thrown;
    this.endpoints.failed(node);
    await retries.pause(thrown.error, thrown.mayBeDone ? doubt : undefined);
  }
}

/** Makes a Fault of an error on the way to a node or back. */
export function faultOf(node: string, thrown: unknown): Fault {
  if (thrown instanceof Fault) return thrown;
  const isSent = !(thrown instanceof NotSent);
  const cause = thrown instanceof NotSent ? thrown.cause : thrown;
  return new Fault(unreachable(node, reasonOf(cause), cause), isSent);
}
