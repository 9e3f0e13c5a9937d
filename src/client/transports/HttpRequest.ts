import { unreachable, type AnswerHead } from '../answers/answers';
import { Fault } from '../clientErrors';
import { CLIENT_ANSWER_LENGTH_MAX } from '../clientLimits';
import { NOTHING, onAbort, onTimeout, type Cancel } from '../waits';
import { NotSent, reasonOf, type OutgoingRequest, type Transfer, type Transport } from './Transport';

/**
 * One request to one node. Each wait has a time limit, ends when the constructor's `signal` is aborted, and
 * fails with a Fault.
 */
export class HttpRequest {
  /** The response's status and headers; null until they have come. Only this class sets it. */
  head: AnswerHead | null = null;
  /** The timeout that has ended a wait, ms; 0: none has. Only this class sets it. */
  timedOutMs = 0;
  /** How long a healthy node may pause between two pieces of this answer, ms. */
  quietMs = 0;
  /**
   * Called when the response's headers or a chunk of its body have come, and the wait for the next chunk
   * begins.
   */
  onProgress: () => void = NOTHING;
  private transfer: Transfer | null = null;
  /** Whether the answer was read to its end. */
  private whole = false;
  /** Whether the request's body has not ended. A proxy may send its whole refusal before that. */
  private isBodyOpen = false;
  private isClosed = false;
  /** Ends the present wait; null: there is none. */
  private fail: ((reason: unknown) => void) | null = null;
  private readonly unlisten: Cancel;

  constructor(
    private readonly transport: Transport,
    readonly node: string,
    readonly signal: AbortSignal | undefined,
  ) {
    this.unlisten = onAbort(signal, () => this.close());
  }

  get isSent(): boolean {
    return this.transfer !== null;
  }

  /** A new request with the same signal. */
  another(node: string): HttpRequest {
    return new HttpRequest(this.transport, node, this.signal);
  }

  /**
   * Sends the request, and resolves with the status and headers of the answer. After a whole answer it may be
   * called again.
   */
  async open(path: string, request: OutgoingRequest, ms: number): Promise<AnswerHead> {
    this.whole = false;
    this.isBodyOpen = request.staysOpen;
    this.head = await this.within(ms, () => (this.transfer = this.transport(this.node + path, request)).head);
    const promised = Number(this.head.header('mokka-keep-alive'));
    this.quietMs = promised > 0 ? promised : 0;
    return this.head;
  }

  /** Sends more of a body that stays open; null ends it. */
  write(text: string | null): void {
    if (text === null) this.isBodyOpen = false;
    if (!this.isClosed) this.transfer?.write?.(text);
  }

  /** Until the next write, the connection does not keep the process alive. */
  unref(): void {
    this.transfer?.unref?.();
  }

  /** Whether {@link read} would not have to wait. */
  get isReadable(): boolean {
    return this.isClosed || this.transfer?.isReadable?.() === true;
  }

  /** The next piece of the answer; null after the last. */
  async read(ms: number): Promise<string | null> {
    this.onProgress();
    const piece = await this.within(ms, () => this.transfer?.read() ?? Promise.resolve(null));
    this.whole = piece === null;
    return piece;
  }

  /** Returns the whole answer; `ms` is the time limit of each piece. */
  async readAll(ms: () => number, lengthMax = CLIENT_ANSWER_LENGTH_MAX): Promise<string> {
    const arrived = this.transfer?.rest?.() ?? null;
    this.whole = arrived !== null;
    if (arrived !== null) return arrived;
    let text = '';
    for (let piece = await this.read(ms()); piece !== null; piece = await this.read(ms())) {
      text += piece;
      if (text.length > lengthMax) throw this.faultOf('the response is too long to come from a node');
    }
    return text;
  }

  /**
   * Releases the connection, or aborts it if the request has not ended, or the answer was not read to its
   * end.
   */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.onProgress = NOTHING;
    this.unlisten();
    this.fail?.(GIVEN_UP);
    if (!this.whole || this.isBodyOpen) this.transfer?.abort();
  }

  /** Runs one operation of this request, such as a read, with a timeout of `ms`. */
  async within<T>(ms: number, step: () => Promise<T>): Promise<T> {
    if (this.isClosed || this.signal?.aborted === true) throw this.faultOf(GIVEN_UP);
    let cancel = NOTHING;
    try {
      return await new Promise<T>((resolve, reject) => {
        this.fail = reject;
        cancel = onTimeout(ms, () => {
          this.timedOutMs = ms;
          reject(new Error(`no data arrived for ${Math.round(ms)} ms`));
        });
        step().then(resolve, reject);
      });
    } catch (thrown) {
      throw this.faultOf(thrown);
    } finally {
      this.fail = null;
      cancel();
    }
  }

  private faultOf(thrown: unknown): Fault {
    const cause = thrown instanceof NotSent ? thrown.cause : thrown;
    const isSent = this.isSent && !(thrown instanceof NotSent);
    return new Fault(unreachable(this.node, reasonOf(cause), cause), isSent);
  }
}

const GIVEN_UP = 'no answer came';
